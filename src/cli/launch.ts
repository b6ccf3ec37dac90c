/** The launcher shared by all CLI entry points. */
import { enableCompileCache } from '../process/compile-cache.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';

/** Starts the CLI. The checkout scripts in `aliases` pass the command that they stand for. */
export function launchCli(alias?: string): void {
  keepDebuggerClosed();
  enableCompileCache();
  // A static import would be compiled before the cache is on.
  void import('./start.ts').then(({ startCli }) => startCli(alias));
}
