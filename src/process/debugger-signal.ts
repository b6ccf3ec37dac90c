/**
 * Without a listener, SIGUSR1 makes Node open its debugger, through which every user of the machine
 * can run code in this process. Tools such as logrotate send that signal as a matter of course.
 */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => undefined);
}
