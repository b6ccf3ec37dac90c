/**
 * `npm run mutants`: plants bugs in copies of the source, and runs the simulator until it finds
 * them. See docs/internals/testing.md.
 */
import { runProgram } from '../src/process/command-line/program-run.ts';
import { UsageError } from '../src/process/exit-status.ts';
import { CATALOGUE, OMISSIONS } from '../test/harness/mutants/catalogue.ts';
import { runCatalogue } from '../test/harness/mutants/catalogue-run.ts';
import { type Options, readOptions } from '../test/harness/mutants/options.ts';
import { runPatches } from '../test/harness/mutants/patch-run.ts';
import { killAllProcesses } from '../test/harness/mutants/seed-runner.ts';
import { PlantingError } from '../test/harness/mutants/source-copy.ts';
import { formatList } from '../test/harness/mutants/table.ts';

/** The exit status of an interrupted command. */
const INTERRUPTED = 130;

async function main(): Promise<number> {
  try {
    return await run(readOptions(process.argv.slice(2)));
  } catch (error) {
    throw error instanceof PlantingError ? new UsageError(error.message) : error;
  }
}

function run(options: Options): number | Promise<number> {
  if (options.isList) {
    process.stdout.write(formatList(CATALOGUE, OMISSIONS));
    return 0;
  }
  return options.patches.length > 0 ? runPatches(options) : runCatalogue(options);
}

process.on('exit', killAllProcesses);
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => process.exit(INTERRUPTED));
}
await runProgram('mutants', main, { showsBugs: true });
