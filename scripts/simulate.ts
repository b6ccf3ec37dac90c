/**
 * `npm run simulate`: runs simulated clusters on all processors, one for each seed. Exits with 1 if
 * one violates an invariant, after printing the command that replays it and a smaller version.
 */
import { keepDebuggerClosed } from '../src/process/debugger-signal.ts';
import { unreachable } from '../src/paxos/assert.ts';
import { UsageError } from '../src/dev/command-line.ts';
import { reportEarlyEnd } from '../src/dev/early-end.ts';
import { runMany } from '../test/harness/simulator/command/many.ts';
import { runOne, runReplay } from '../test/harness/simulator/command/one.ts';
import { type RunRequest, parseOptions, USAGE } from '../test/harness/simulator/command/options.ts';

keepDebuggerClosed();
reportEarlyEnd();

async function main(): Promise<void> {
  // A reader that closes the pipe early, such as `head`, has seen enough.
  process.stdout.on('error', () => process.exit());
  try {
    process.exitCode = await run(parseOptions(process.argv.slice(2)));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`${error.message}\n(see --help)\n`);
    process.exitCode = 2;
  }
}

async function run(request: RunRequest): Promise<number> {
  switch (request.type) {
    case 'help':
      process.stdout.write(USAGE);
      return 0;
    case 'many':
      return runMany(request);
    case 'one':
      return runOne(request);
    case 'replay':
      return runReplay(request);
    default:
      return unreachable(request);
  }
}

await main();
