/** The command line of `npm run bench`. */
import { InvalidArgumentError } from 'commander';
import { MAX_QUOTAS } from '../../src/kv/quotas/quota.ts';
import { listOf, oneOf, wholeNumber } from '../../src/process/command-line/option-values.ts';
import { parseCommandLine, scriptCommand } from '../../src/process/command-line/program-run.ts';
import type { StrictCommand } from '../../src/process/command-line/strict-command.ts';
import { CATCH_UP_PARTS, type CatchUpPlan, DEFAULT_CATCH_UP } from './catch-up.ts';
import { COLD_ROW, dailyRows } from './daily/daily-work.ts';
import { DISTANCE_ROWS } from './daily/distance.ts';
import { QUIET_ROWS } from './daily/quiet-work.ts';
import { CHECK_LOADS, type CheckPlan } from './etcdctl-checks.ts';
import type { ResumePlan } from './resumed-watches.ts';
import { linesNamed, ROWS } from './rows.ts';
import { SYSTEM_NAMES, type SystemName } from './system.ts';
import { widthRows } from './width/width.ts';

const MEASURES = [
  'daily',
  'zones',
  'distance',
  'wear',
  'load',
  'memory',
  'idle',
  'restart',
  'restart-all',
  'datascale',
  'perf',
  'failover',
  'calm',
  'many',
  'growth',
  'rewrites',
  'snapshot',
  'catch-up',
  'resumed',
  'archive',
  'watchers',
  'stream',
  'turns',
  'paging',
  'width',
] as const;
/** The others need `--only`. */
const USUAL_MEASURES = [
  'daily',
  'zones',
  'distance',
  'load',
  'memory',
  'idle',
  'restart',
  'datascale',
  'perf',
] as const;
export type Measure = (typeof MEASURES)[number];

/** The options that only some measures use. */
const MEASURES_OF_OPTION: Readonly<Record<string, readonly Measure[]>> = {
  load: ['load'],
  quotas: ['load'],
  replicas: ['daily', 'calm'],
  'check-load': ['datascale', 'perf'],
  failovers: ['failover', 'calm'],
  calm: ['calm'],
  'busy-seconds': ['calm'],
  'many-keys': ['many'],
  'rewrite-minutes': ['rewrites'],
  'snapshot-mib': ['snapshot', 'catch-up'],
  'catch-up': ['catch-up'],
  'catch-ups': ['catch-up'],
  'missed-mib': ['catch-up'],
  'missed-value-bytes': ['catch-up'],
  'round-trip-ms': ['catch-up', 'distance'],
  'resumed-watches': ['resumed'],
  'missed-changes': ['resumed'],
  watchers: ['watchers'],
  'stream-keys': ['stream'],
  rows: ['turns', 'daily', 'zones', 'distance', 'growth', 'width'],
};

const CALM_PARTS = ['killed', 'frozen', 'cut', 'stop', 'transfer', 'busy', 'grouped'] as const;
export type CalmPart = (typeof CALM_PARTS)[number];

export interface BenchOptions extends CheckPlan, CatchUpPlan, ResumePlan {
  readonly seconds: number;
  readonly keys: number;
  /** The number of writes that warm a cluster up. */
  readonly warmUp: number;
  readonly valueBytes: number;
  /** The names of rows, or of their lines. */
  readonly load: readonly string[];
  readonly measures: readonly Measure[];
  readonly systems: readonly SystemName[];
  readonly failovers: number;
  readonly quick?: boolean;
  readonly calmParts: readonly CalmPart[];
  readonly busySeconds: number | undefined;
  /** For the measure `many`. */
  readonly manyKeys: number;
  /** For the measures `daily` and `calm`. */
  readonly replicas: number;
  /** The folder of another build, which takes etcd's place in `load` and `daily`. */
  readonly against: string | undefined;
  /** How many quotas Synod has in `load`. The other build has none. */
  readonly quotas?: number;
  /** For the measures `rewrites` and `snapshot`. */
  readonly rewriteMinutes: number;
  readonly snapshotMiB: number;
  /** For the measures `watchers` and `stream`. */
  readonly watchers: number;
  readonly streamKeys: number;
  /** For `daily`, `zones`, `distance`, `growth`, `turns` and `width`: only rows that match. */
  readonly rows: RegExp | undefined;
  readonly directory: string | undefined;
  readonly json: string | undefined;
  /** Files of reports. If given, nothing is measured. */
  readonly publish: readonly string[] | undefined;
}

/** What commander gives: each of these has a default, or may be `undefined`. */
interface Flags
  extends
    Omit<BenchOptions, 'measures' | 'calmParts' | 'snapshotMiB' | 'missedMiB' | 'load' | Scaled>,
    Partial<Pick<BenchOptions, 'load' | Scaled>> {
  readonly only: readonly Measure[];
  readonly calm: readonly CalmPart[];
  readonly snapshotMib: number;
  readonly missedMib: number;
}
/** Their defaults depend on other options. */
type Scaled = 'rounds' | 'seconds' | 'keys' | 'failovers' | 'warmUp';

const QUICK = { rounds: 2, seconds: 2, keys: 10_000, failovers: 3, warmUp: 500 };
const ABOUT =
  'Measures a cluster of Synod on this machine, and one of etcd under the same load if etcd is ' +
  'installed.';
const EPILOGUE = `Measures:
  daily         a few clients at all replicas that watch, lock and update
  zones         the same with TLS and access control, and 2 ms between the replicas
  distance      latency with delayed links between three and five replicas, and with read leases
  wear          what a quiet replica writes to the block device of --directory
  load          peak throughput, and the leader's memory
  memory        the leader's memory with the default history
  idle          CPU time and wake-ups of three replicas without clients
  restart       a follower, restarted after SIGKILL
  restart-all   all replicas, restarted after SIGKILL
  datascale     etcdctl check datascale
  perf          etcdctl check perf
  failover      time without writes after the leader is lost
  calm          errors and pauses of plain clients: leader changes, a busy machine
  many          Synod with many keys, beside Synod with few
  growth        the cost of an operation among many watches, locks and so on, and of large inputs
  rewrites      disk and memory while keys are overwritten
  snapshot      puts while a replica receives a snapshot
  catch-up      a follower that has missed writes, to its first linearizable read
  resumed       CPU time for watches that resume far back in the history
  archive       the cost of backup --follow, and the speed of a restore
  watchers      many watchers at one replica
  stream        reading all keys as lines
  turns         the longest turn of the event loop, for every kind of request
  paging        all keys in pages of 500 over gRPC, with their count
  width         each feature through each interface, beside etcd; the worst first

Rows of "distance":
${DISTANCE_ROWS.map((row) => `  ${row}`).join('\n')}

Rows of "load":
${ROWS.map(({ apis, label, name }) => `  ${name.padEnd(16)}${label} (${apis.join(', ')})`).join('\n')}`;

function benchCommand(): StrictCommand {
  const count = wholeNumber();
  return scriptCommand('npm run bench --', ABOUT, EPILOGUE)
    .option(
      '--only <list>',
      'what to measure, of those below',
      listOf(oneOf(MEASURES)),
      USUAL_MEASURES,
    )
    .option('--quick', '2 rounds of 2 s, 10,000 keys, 3 failovers of each kind, a warm-up of 500')
    .option(
      '--warm-up <N>',
      'writes and gets before a cluster is measured (default: 15000; 5000 for only width)',
      count,
    )
    .option(
      '--rounds <N>',
      'rounds in which the systems take turns (default: 5; 3 for only calm or width)',
      count,
    )
    .option('--seconds <N>', 'length of one measurement (default: 8; 120 for only calm)', count)
    .option('--replicas <N>', 'for "daily" and "calm": 3, 5 or 7', oneOf([3, 5, 7]), 3)
    .option('--keys <N>', 'number of keys (default: 100000)', count)
    .option('--value-bytes <N>', 'size of a value', count, 256)
    .option(
      '--load <list>',
      'rows of "load", over all their APIs or over one: put-64,txn/grpc (default: all)',
      listOf(loadName),
    )
    .option(
      '--systems <list>',
      'etcd is measured if it is on the PATH',
      listOf(oneOf(SYSTEM_NAMES)),
      SYSTEM_NAMES,
    )
    .option('--check-load <size>', 'the --load of "datascale" and "perf"', oneOf(CHECK_LOADS), 's')
    .option(
      '--failovers <N>',
      'repetitions of each kind of failover (default: 10; 20 for only calm)',
      count,
    )
    .option(
      '--calm <list>',
      'parts of "calm"; --rounds and --seconds are for busy and grouped, --failovers for the others',
      listOf(oneOf(CALM_PARTS)),
      CALM_PARTS,
    )
    .option(
      '--busy-seconds <N>',
      'length of a round of busy or grouped (default: --seconds)',
      count,
    )
    .option('--many-keys <N>', 'number of keys for "many"', count, 10_000_000)
    .option('--rewrite-minutes <N>', 'duration of "rewrites"', count, 30)
    .option(
      '--snapshot-mib <N>',
      'size of the snapshot for "snapshot", and for the part busy of "catch-up"',
      count,
      DEFAULT_CATCH_UP.snapshotMiB,
    )
    .option(
      '--catch-up <list>',
      'parts of "catch-up": log and snapshot over delayed links, busy on loopback with writes',
      listOf(oneOf(CATCH_UP_PARTS)),
      CATCH_UP_PARTS,
    )
    .option('--catch-ups <N>', 'repetitions of each catch-up; the median is shown', count, 1)
    .option(
      '--missed-mib <N>',
      'data to fetch over delayed links',
      count,
      DEFAULT_CATCH_UP.missedMiB,
    )
    .option(
      '--round-trip-ms <N>',
      'round trip of delayed links',
      count,
      DEFAULT_CATCH_UP.roundTripMs,
    )
    .option('--missed-value-bytes <N>', 'size of a value for "catch-up"', count, 16_384)
    .option('--resumed-watches <N>', 'number of watches for "resumed"', count, 500)
    .option('--missed-changes <N>', 'changes of other keys for "resumed"', count, 100_000)
    .option('--watchers <N>', 'number of watchers for "watchers"', count, 10_000)
    .option('--stream-keys <N>', 'number of keys for "stream"', count, 1_000_000)
    .option(
      '--rows <pattern>',
      `only the rows of "daily", "zones", "distance", "growth", "turns" or "width" that match, such as 'lease.*gRPC'`,
      patternOf,
    )
    .option(
      '--against <dir>',
      'measure "load" (the default) or "daily" beside the build in this checkout instead of etcd',
    )
    .option(
      '--quotas <N>',
      'with --against: only this build has quotas on its keys',
      wholeNumber({ max: MAX_QUOTAS }),
    )
    .option('--directory <dir>', 'folder for the data (default: a new temporary folder)')
    .option('--json <file>', 'file for the report (default: runs/bench-TIME.json)')
    .option(
      '--publish <files>',
      'measure nothing, and put the rows of these reports on the performance page',
      listOf(String),
    );
}

export function parseOptions(args: readonly string[]): BenchOptions {
  const command = benchCommand();
  const { calm, missedMib, only, snapshotMib, ...rest } = parseCommandLine(
    command,
    args,
  ).opts<Flags>();
  if (rest.publish !== undefined)
    command.refuseUnused((name) => name !== 'publish', 'with --publish');
  const isAgainst = rest.against !== undefined;
  if (!isAgainst) command.refuseUnused((name) => name === 'quotas', 'without --against');
  const isUsual = command.getOptionValueSource('only') === 'default';
  const measures: readonly Measure[] = isAgainst && isUsual ? ['load'] : only;
  if (isAgainst && measures.some((one) => one !== 'load' && one !== 'daily'))
    command.error('--against works only with --only load or daily');
  for (const [option, needed] of Object.entries(MEASURES_OF_OPTION)) {
    if (needed.some((one) => measures.includes(one))) continue;
    command.refuseUnused((name) => name === option, `without --only ${needed.join(' or ')}`);
  }
  const usual = rest.quick === true ? QUICK : usualFor(measures);
  if (selectsNoRow(measures, { ...usual, ...rest }))
    command.error(`--rows matches no row of ${measures.join(', ')}`);
  if (measures.includes('width') && !rest.systems.includes('synod'))
    command.error('--only width needs synod in --systems');
  const load = ROWS.map(({ name }) => name);
  const sizes = { missedMiB: missedMib, snapshotMiB: snapshotMib };
  return { ...usual, load, ...rest, measures, calmParts: calm, ...sizes };
}

function selectsNoRow(
  measures: readonly Measure[],
  { keys, replicas, rows }: Pick<BenchOptions, 'keys' | 'replicas' | 'rows'>,
): boolean {
  if (rows === undefined || measures.includes('turns') || measures.includes('growth')) return false;
  const daily = measures.some((one) => one === 'daily' || one === 'zones')
    ? Object.keys(dailyRows(replicas))
    : [];
  const plain = measures.includes('daily') ? [COLD_ROW, ...Object.keys(QUIET_ROWS)] : [];
  const width = measures.includes('width') ? widthRows(keys) : [];
  const distance = measures.includes('distance') ? DISTANCE_ROWS : [];
  return ![...daily, ...plain, ...distance, ...width].some((row) => rows.test(row));
}

function loadName(text: string): string {
  if (linesNamed([text]).length > 0) return text;
  throw new InvalidArgumentError('It must name rows that --help lists, such as put-64,txn/grpc.');
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new InvalidArgumentError('It must be a regular expression.');
  }
}

function usualFor(measures: readonly Measure[]): Record<Scaled, number> {
  const sizes = { keys: 100_000, warmUp: 15_000 };
  if (measures.every((one) => one === 'calm'))
    return { rounds: 3, seconds: 120, ...sizes, failovers: 20 };
  if (measures.every((one) => one === 'width'))
    return { rounds: 3, seconds: 8, ...sizes, warmUp: 5_000, failovers: 10 };
  return { rounds: 5, seconds: 8, ...sizes, failovers: 10 };
}
