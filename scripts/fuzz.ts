/** `npm run fuzz`: random connections to the etcd port's HTTP/2, sound ones and damaged ones. */
import { wholeNumber } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { fuzz, STATES } from '../test/harness/http2/fuzzer.ts';

/** Each state must be reached once for every so many seeds. */
const SEEDS_PER_STATE = 200;

const command = scriptCommand(
  'npm run fuzz --',
  "Runs random connections against the etcd port's HTTP/2, one for each seed, and prints how they " +
    'have ended. It needs no network.',
  'Exit status: 0 if no seed failed, 1 if one did or a state was reached too rarely, 2 for wrong usage.',
)
  .option('--from <N>', 'the first seed', wholeNumber(), 1)
  .option('--seconds <N>', 'how long to run', wholeNumber(), 60)
  .option('--seeds <N>', 'run this many seeds, however long it takes', wholeNumber());

async function run(): Promise<number> {
  const { from, seconds, seeds } = parseCommandLine(command, process.argv.slice(2)).opts<
    Record<'from' | 'seconds', number> & { seeds?: number }
  >();
  const untilMs = performance.now() + 1000 * seconds;
  const endings = new Map<string, number>();
  const reached = new Map(STATES.map((state) => [state, 0]));
  let seed = from;
  try {
    for (; seeds === undefined ? performance.now() < untilMs : seed < from + seeds; seed += 1) {
      const { ending, states } = fuzz(seed);
      for (const state of states) reached.set(state, (reached.get(state) ?? 0) + 1);
      endings.set(ending, (endings.get(ending) ?? 0) + 1);
    }
  } catch (error) {
    console.log(
      error,
      `\nSeed ${seed} failed. To repeat it: npm run fuzz -- --from ${seed} --seeds 1`,
    );
    return 1;
  }
  for (const [ending, count] of [...endings].toSorted((a, b) => b[1] - a[1])) {
    console.log(`${`${count}`.padStart(9)}  ${ending}`);
  }
  console.log('States that were reached:');
  for (const [state, count] of reached) console.log(`${`${count}`.padStart(9)}  ${state}`);
  const needed = Math.floor((seed - from) / SEEDS_PER_STATE);
  if (Math.min(...reached.values()) < needed) {
    console.log(`The run failed: each state must be reached by at least ${needed} of its seeds.`);
    return 1;
  }
  console.log(`${seed - from} seeds passed, from ${from} to ${seed - 1}.`);
  return 0;
}

await runProgram('fuzz', run, { showsBugs: true });
