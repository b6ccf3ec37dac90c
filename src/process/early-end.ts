/**
 * Reports if Node exits before the returned function is called. That happens when no timer or
 * connection is left that could end a wait, and Node would exit with status 0 or without a message.
 */
export function reportEarlyEnd() {
  process.once('beforeExit', report);
  return () => void process.off('beforeExit', report);
}

function report() {
  if (process.exitCode !== undefined) return;
  process.stderr.write('ended before the work was done: this is a bug, please report it\n');
  process.exitCode = 1;
}
