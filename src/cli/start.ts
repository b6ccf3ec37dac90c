/** CLI startup, loaded by `launch.ts`: prepares the process and runs the command line. */
import { CHECKOUT, INSTALLED } from '../dev/called-as.ts';
import { guardOutput } from '../process/lost-output.ts';
import { endWithNpm } from '../process/npm-parent.ts';
import { runCli } from './program.ts';

export async function startCli(alias?: string): Promise<void> {
  guardOutput();
  if (alias !== undefined) endWithNpm();
  const words = process.argv.slice(2);
  await (alias === undefined ? runCli(words, INSTALLED) : runCli([alias, ...words], CHECKOUT));
}
