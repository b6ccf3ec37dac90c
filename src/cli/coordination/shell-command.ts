/** Runs a short command line of the user, such as a check, within a time limit. */
import { once } from 'node:events';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { ProcessFamily } from './process-family.ts';

interface ShellCommand {
  /** Names the command in errors, such as "check". */
  readonly what: string;
  readonly command: string;
  readonly args?: readonly string[];
  readonly environment?: Readonly<NodeJS.ProcessEnv>;
  readonly timeoutMs: number;
  /** Kills the command. */
  readonly signal?: AbortSignal;
}

/** Throws unless the command exits with 0. */
export async function runCommand(toRun: ShellCommand): Promise<void> {
  const { args = [], command, environment = {}, signal, timeoutMs, what } = toRun;
  signal?.throwIfAborted();
  const family = new ProcessFamily(['/bin/sh', '-c', command, what, ...args], environment, true, {
    graceMs: 0,
  });
  family.child.stdin?.end();
  const kill = (): void => family.signal('SIGKILL', 'all');
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    kill();
  }, timeoutMs);
  signal?.addEventListener('abort', kill);
  try {
    const [status, endedBy] = await once(family.child, 'exit');
    if (status === 0) return;
    const how = isLate
      ? `did not end within ${timeoutMs} ms`
      : `failed with ${endedBy ?? `status ${status}`}`;
    throw new CommandError(EXIT.failed, `the ${what} ${how}`);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', kill);
    family.watchdog?.dismiss();
  }
}
