/**
 * Watches the parent shell of a process started by one of Synod's npm scripts. npm forwards SIGTERM
 * to that shell, but some shells exit without forwarding it to their child. The `start` and
 * `cluster` scripts replace their shell with `exec`, so that npm also waits for them.
 */
const SCRIPTS = ['restore', 'recover'];
const POLL_MS = 500;

let timer: NodeJS.Timeout | undefined;

export function endWithNpm(): void {
  const { npm_lifecycle_event: script = '', npm_package_name: name } = process.env;
  // An IPC channel means that Synod, not npm, spawned this process: npm's variables are inherited.
  if (name !== 'synod' || !SCRIPTS.includes(script) || process.channel !== undefined) return;
  const { ppid } = process;
  timer ??= setInterval(() => {
    if (process.ppid === ppid) return;
    clearInterval(timer);
    process.kill(process.pid, 'SIGTERM');
  }, POLL_MS).unref();
}

/** Stops polling the parent once shutdown has begun: a second signal would cut it short. */
export function stopWatchingNpm(): void {
  clearInterval(timer);
}
