/**
 * Reports a premature exit, meaning one before the returned function is called. If the event loop
 * runs empty while a promise is pending, Node otherwise exits silently or with status 0.
 */
export function reportEarlyEnd(): () => void {
  process.once('beforeExit', report);
  return () => void process.off('beforeExit', report);
}

function report(): void {
  if (process.exitCode !== undefined) return;
  process.stderr.write('ended before the work was done: this is a bug, please report it\n');
  process.exitCode = 1;
}
