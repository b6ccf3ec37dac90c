/** The launcher shared by all CLI entry points. */
import { enableCompileCache } from '../process/compile-cache.ts';
import { ignoreEarlyReloads, keepDebuggerClosed } from '../process/early-signals.ts';
import { endOnSignalsIfFirst } from '../process/first-process.ts';

/** Starts the CLI. The entry points in `aliases/` pass their subcommand as `alias`. */
export function launchCli(alias?: string): void {
  keepDebuggerClosed();
  if (alias === undefined && process.argv[2] === 'serve') ignoreEarlyReloads();
  endOnSignalsIfFirst();
  enableCompileCache();
  // Import dynamically: a static import would be compiled before the compile cache is enabled.
  void import('./start.ts').then(({ startCli }) => startCli(alias));
}
