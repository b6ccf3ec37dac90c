/**
 * `npm run check-history`: checks recorded histories, for example for linearizability, and prints
 * one line per file. docs/internals/histories.md describes the formats.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileText } from '../src/config/text-encoding.ts';
import { messageOf } from '../src/runtime/errors.ts';
import { oneOf, wholeNumber } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { checkBank } from '../test/harness/checkers/bank/bank.ts';
import { checkCounter } from '../test/harness/checkers/counter.ts';
import { type HistoryEvent, parseHistory } from '../test/harness/checkers/history.ts';
import {
  checkHistory,
  DEFAULT_SEARCH_LIMITS,
  type Verdict,
} from '../test/harness/checkers/linearizability/check.ts';
import { mapModel } from '../test/harness/checkers/linearizability/map.ts';
import { registerModel } from '../test/harness/checkers/linearizability/register.ts';
import type { SearchLimits } from '../test/harness/checkers/linearizability/search.ts';
import { textModel } from '../test/harness/checkers/linearizability/text.ts';
import { checkLock } from '../test/harness/checkers/locks/lock.ts';
import { parseEdnLog } from '../test/harness/checkers/recordings/edn-log.ts';
import { parseJepsenLog } from '../test/harness/checkers/recordings/jepsen-log.ts';
import type { Report } from '../test/harness/checkers/report.ts';
import { checkSet } from '../test/harness/checkers/set.ts';
import { checkStaleness } from '../test/harness/checkers/staleness/staleness.ts';
import { checkWatch } from '../test/harness/checkers/watch/watch.ts';

/** The result for one file. */
interface Outcome {
  readonly result: Result;
  readonly text: string;
  readonly findings: readonly string[];
}

type Check = (text: string, limits: SearchLimits) => Outcome;

const CHECKS: ReadonlyMap<string, Check> = new Map([
  [
    'etcd-register',
    ordered((text, limits) => checkHistory(parseJepsenLog(text), registerModel, limits)),
  ],
  ['kv', ordered((text, limits) => checkHistory(parseEdnLog(text), textModel, limits))],
  ['register', ordered((text, limits) => checkHistory(parseHistory(text), registerModel, limits))],
  ['map', ordered((text, limits) => checkHistory(parseHistory(text), mapModel, limits))],
  ['set', promised(checkSet)],
  ['counter', promised(checkCounter)],
  ['bank', promised(checkBank)],
  ['lock', promised((events) => checkLock(events))],
  ['watch', promised((events) => checkWatch(events))],
  ['staleness', promised(checkStaleness)],
]);

/** Like grep, an error in one file outweighs what was found in others. */
const STATUS = { good: 0, bad: 1, wrong: 2, undecided: 3 } as const;
const GRAVITY = ['good', 'undecided', 'bad', 'wrong'] as const;
type Result = keyof typeof STATUS;
const PROMISED = { passed: 'good', failed: 'bad', undecided: 'undecided' } as const;

const BYTES_PER_MIB = 1024 * 1024;
const DEFAULT_MEMORY_MIB = DEFAULT_SEARCH_LIMITS.maxMemoryBytes / BYTES_PER_MIB;

const ABOUT =
  'Checks recorded histories and prints one line per file: FILE linearizable, FILE not linearizable, ' +
  'or FILE undecided: WHY if a limit was reached. For the models from "set" on it prints FILE passed ' +
  'or FILE failed, and what was counted. docs/internals/histories.md describes the formats.';
const EPILOGUE = `Models:
  etcd-register  one register, in a Jepsen log
  kv             strings with put, append and get, in EDN
  register       registers with read, write and cas, in JSON lines
  map            a map with transactions, in JSON lines
  set            sets that only grow, in JSON lines like all that follow
  counter        counters to which every add must be applied exactly once
  bank           accounts with a constant total
  lock           locks with fences, and leases
  watch          watch streams, and the writes that they report
  staleness      reads that may be stale but name their revision

Exit status: 0 if all files are correct, 1 if one is not, 2 if an option or a file is invalid, 3 if
one is undecided.`;

interface Flags {
  readonly model: Check;
  readonly explain?: boolean;
  readonly steps: number;
  readonly memory: number;
}

const command = scriptCommand('npm run check-history --', ABOUT, EPILOGUE)
  .argument('<file...>')
  .requiredOption('--model <model>', 'one of those below', (name) =>
    CHECKS.get(oneOf([...CHECKS.keys()])(name)),
  )
  .option(
    '--explain',
    'also print the fewest calls that have no valid order, or what else is wrong',
  )
  .option(
    '--steps <N>',
    'maximum number of search steps for one file',
    wholeNumber(),
    DEFAULT_SEARCH_LIMITS.maxSteps,
  )
  .option(
    '--memory <MiB>',
    'maximum memory of the search for one file',
    wholeNumber(),
    DEFAULT_MEMORY_MIB,
  );

function main(): number {
  const {
    explain = false,
    memory,
    model,
    steps,
  } = parseCommandLine(command, process.argv.slice(2)).opts<Flags>();
  const limits = { maxSteps: steps, maxMemoryBytes: memory * BYTES_PER_MIB };
  const results = command.args.map((file) => checkFile(file, model, { limits, explain }));
  const gravest = Math.max(...results.map((result) => GRAVITY.indexOf(result)));
  return STATUS[GRAVITY[gravest] ?? 'wrong'];
}

function checkFile(
  file: string,
  check: Check,
  { limits, explain }: { limits: SearchLimits; explain: boolean },
): Result {
  try {
    const { text, findings, result } = check(
      fileText('the file', readFileSync(pathOf(file))),
      limits,
    );
    process.stdout.write(`${file} ${text}\n`);
    const told = findings.map((finding) => `${finding}\n`.replaceAll(/^(?=.)/gm, '  '));
    if (explain) process.stdout.write(told.join(''));
    return result;
  } catch (error) {
    process.stderr.write(`${file}: ${messageOf(error)}\n`);
    return 'wrong';
  }
}

function ordered(verdictOf: (text: string, limits: SearchLimits) => Verdict): Check {
  return (text, limits) => {
    const { type, findings } = verdictOf(text, limits);
    if (type === 'linearizable') return { result: 'good', text: type, findings };
    if (type === 'notLinearizable') return { result: 'bad', text: 'not linearizable', findings };
    return { result: type, text: `undecided: ${findings.join('; ')}`, findings };
  };
}

function promised(reportOf: (events: readonly HistoryEvent[]) => Report): Check {
  return (text) => {
    const { type, counts, findings } = reportOf(parseHistory(text));
    const counted = Object.entries(counts).filter(([, count]) => count > 0);
    const figures = counted.map(([name, count]) => `${name} ${count}`).join(', ');
    return {
      result: PROMISED[type],
      text: figures === '' ? type : `${type}: ${figures}`,
      findings: findings.map((finding) => finding.text),
    };
  };
}

/**
 * `npm run` changes to the directory of the package, so file names may be relative to the caller's
 * directory.
 */
function pathOf(file: string): string {
  const { INIT_CWD: calledFrom } = process.env;
  if (existsSync(file) || calledFrom === undefined) return file;
  const other = path.resolve(calledFrom, file);
  return existsSync(other) ? other : file;
}

await runProgram('check-history', main, { showsBugs: true });
