/** Node's exit status for an unsettled top-level await. */
const UNSETTLED = 13;

/**
 * Reports if Node exits while a script still awaits something. That happens when no timer or
 * connection is left that could end the wait. Some versions of Node exit without a message then.
 */
export function reportEarlyEnd() {
  process.once('exit', (code) => {
    if (code !== UNSETTLED && process.exitCode !== UNSETTLED) return;
    process.stderr.write('ended before the work was done: this is a bug, please report it\n');
    process.exitCode = 1;
  });
}
