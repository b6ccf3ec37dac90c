/**
 * `npm run simulate`: runs simulated clusters on all processors, one for each seed. Exits with 1 if
 * one violates an invariant, after printing the command that replays it and a smaller version.
 */
import { unreachable } from '../src/runtime/assert.ts';
import { runProgram } from '../src/process/command-line/program-run.ts';
import { runBackups } from '../test/harness/simulator/command/backups.ts';
import { runMany } from '../test/harness/simulator/command/many.ts';
import { runOne, runReplay } from '../test/harness/simulator/command/one.ts';
import { type RunRequest, parseOptions } from '../test/harness/simulator/command/options.ts';

async function run(request: RunRequest): Promise<number> {
  switch (request.type) {
    case 'many':
      return runMany(request);
    case 'one':
      return runOne(request);
    case 'replay':
      return runReplay(request);
    case 'backups':
      return runBackups(request);
    default:
      return unreachable(request);
  }
}

// A reader that closes the pipe early, such as `head`, has seen enough.
process.stdout.on('error', () => process.exit());
await runProgram('simulate', () => run(parseOptions(process.argv.slice(2))), { showsBugs: true });
