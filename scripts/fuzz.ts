/** `npm run fuzz`: random connections to the etcd port's HTTP/2, sound ones and damaged ones. */
import { wholeNumber } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { fuzz } from '../test/harness/http2/fuzzer.ts';

const command = scriptCommand(
  'npm run fuzz --',
  "Runs random connections against the etcd port's HTTP/2, one for each seed, and prints how they " +
    'have ended. It needs no network.',
  'Exit status: 0 if no seed failed, 1 if one did, 2 for wrong usage.',
)
  .option('--from <N>', 'the first seed', wholeNumber(), 1)
  .option('--seconds <N>', 'how long to run', wholeNumber(), 60);

async function run(): Promise<number> {
  const { from, seconds } = parseCommandLine(command, process.argv.slice(2)).opts<
    Record<'from' | 'seconds', number>
  >();
  const untilMs = performance.now() + 1000 * seconds;
  const endings = new Map<string, number>();
  let seed = from;
  try {
    for (; performance.now() < untilMs; seed += 1) {
      const ending = fuzz(seed);
      endings.set(ending, (endings.get(ending) ?? 0) + 1);
    }
  } catch (error) {
    console.log(error, `\nSeed ${seed} failed. To repeat it: npm run fuzz -- --from ${seed}`);
    return 1;
  }
  for (const [ending, count] of [...endings].toSorted((a, b) => b[1] - a[1])) {
    console.log(`${`${count}`.padStart(9)}  ${ending}`);
  }
  console.log(`${seed - from} seeds passed, from ${from} to ${seed - 1}.`);
  return 0;
}

await runProgram('fuzz', run, { showsBugs: true });
