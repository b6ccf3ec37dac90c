/** What every entry into the CLI does first. */
import { CHECKOUT, INSTALLED } from '../dev/called-as.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { guardOutput } from '../process/lost-output.ts';
import { endWithNpm } from '../process/npm-parent.ts';
import { useCompileCache } from '../process/server-loader.ts';

/** The files in `aliases` name the command for which they stand in a checkout. */
export async function startCli(alias?: string): Promise<void> {
  keepDebuggerClosed();
  guardOutput();
  if (alias !== undefined) endWithNpm();
  // Only code that is loaded later gets into the cache.
  useCompileCache();
  const { runCli } = await import('./program.ts');
  const words = process.argv.slice(2);
  await (alias === undefined ? runCli(words, INSTALLED) : runCli([alias, ...words], CHECKOUT));
}
