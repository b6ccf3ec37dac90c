/**
 * Ignores SIGUSR1, which tools such as logrotate send routinely. By default it opens Node's
 * debugger, through which any local user could run code in this process.
 */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => undefined);
}
