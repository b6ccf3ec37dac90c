/** The command line of `npm run bench`. */
import { InvalidArgumentError } from 'commander';
import { listOf, oneOf, wholeNumber } from '../../src/process/command-line/option-values.ts';
import { parseCommandLine, scriptCommand } from '../../src/process/command-line/program-run.ts';
import type { StrictCommand } from '../../src/process/command-line/strict-command.ts';
import { SYSTEM_NAMES, type SystemName } from './system.ts';

const MEASURES = [
  'load',
  'restart',
  'five',
  'transactions',
  'failover',
  'calm',
  'sizes',
  'cost',
  'idle',
  'many',
  'rewrites',
  'snapshot',
  'watchers',
  'stream',
  'turns',
  'etcd-port',
  'paging',
] as const;
/** The others take long, so they need `--only`. */
const USUAL_MEASURES = ['load', 'restart', 'five', 'transactions', 'failover'] as const;
/** If nothing else is measured, there are fewer and shorter rounds. */
const PORT_MEASURES: ReadonlySet<Measure> = new Set(['etcd-port', 'paging']);
type Measure = (typeof MEASURES)[number];

/** The options that only some measures use. */
const MEASURES_OF_OPTION: Readonly<Record<string, readonly Measure[]>> = {
  failovers: ['failover', 'calm'],
  calm: ['calm'],
  'many-keys': ['many'],
  'rewrite-minutes': ['rewrites'],
  'snapshot-mib': ['snapshot'],
  watchers: ['watchers'],
  'stream-keys': ['stream'],
  rows: ['turns'],
};

const CALM_PARTS = ['killed', 'frozen', 'cut', 'stop', 'transfer', 'busy'] as const;
export type CalmPart = (typeof CALM_PARTS)[number];

export interface BenchOptions {
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly connections: readonly number[];
  readonly operations: readonly ('put' | 'get')[];
  readonly measures: readonly Measure[];
  readonly generator: 'auto' | 'wrk' | 'own';
  readonly systems: readonly SystemName[];
  readonly failovers: number;
  readonly calmParts: readonly CalmPart[];
  /** For the measure `many`. */
  readonly manyKeys: number;
  readonly fillConnections: number;
  /** The folder of another build. If given, only the comparison with it is measured. */
  readonly against: string | undefined;
  /** For the measures `rewrites` and `snapshot`. */
  readonly rewriteMinutes: number;
  readonly snapshotMiB: number;
  /** For the measures `watchers` and `stream`. */
  readonly watchers: number;
  readonly streamKeys: number;
  /** For the measure `turns`: only the rows in which this is found. */
  readonly rows: RegExp | undefined;
  readonly directory: string | undefined;
  readonly json: string | undefined;
}

/** What commander gives: each of these has a default, or may be `undefined`. */
interface Flags
  extends
    Omit<BenchOptions, 'measures' | 'calmParts' | 'snapshotMiB' | Scaled>,
    Partial<Pick<BenchOptions, Scaled>> {
  readonly only: readonly Measure[];
  readonly calm: readonly CalmPart[];
  readonly snapshotMib: number;
  readonly quick?: boolean;
}
/** Their defaults depend on other options. */
type Scaled = 'rounds' | 'seconds' | 'keys' | 'failovers';

const QUICK = { rounds: 2, seconds: 2, keys: 10_000, failovers: 3 };
const ABOUT =
  'Measures a cluster of Synod on this machine, and one of etcd under the same load if etcd is ' +
  'installed: over its HTTP gateway, and over gRPC.';
const EPILOGUE = `Measures:
  load          puts and gets, with three replicas
  restart       restarts after SIGKILL
  five          puts with five replicas
  transactions  puts in transactions of 100, by 16 clients
  failover      time without writes after the leader is lost
  calm          errors and pauses of plain clients: leader changes, a busy machine
  sizes         puts of 16 B, 256 B, 4 KiB and 64 KiB, by 64 clients
  cost          processor time of a put, by replica and thread, with 64 and 256 clients
  idle          processor time of three replicas without clients
  many          Synod with many keys
  rewrites      disk and memory while keys are overwritten
  snapshot      puts while a replica receives a snapshot
  watchers      many watchers at one replica
  stream        reading all keys as lines
  turns         the longest turn of the event loop, for every kind of request
  etcd-port     puts, gets and watches through Synod's etcd port, over gRPC and JSON
  paging        all keys in pages of 500 through that port, with their count`;

function benchCommand(): StrictCommand {
  const count = wholeNumber();
  return scriptCommand('npm run bench --', ABOUT, EPILOGUE)
    .option(
      '--only <list>',
      'what to measure, of those below',
      listOf(oneOf(MEASURES)),
      USUAL_MEASURES,
    )
    .option('--quick', '2 rounds of 2 s, 10,000 keys, 3 failovers of each kind')
    .option(
      '--rounds <N>',
      'rounds in which the systems take turns (default: 5; 3 for only etcd-port, paging or calm)',
      count,
    )
    .option(
      '--seconds <N>',
      'length of one measurement (default: 8; 4 for only etcd-port and paging; 120 for only calm)',
      count,
    )
    .option('--keys <N>', 'number of keys (default: 100000)', count)
    .option('--value-bytes <N>', 'size of a value', count, 256)
    .option('--connections <list>', 'numbers of clients', listOf(count), [1, 64, 256])
    .option('--operations <list>', 'what the clients do', listOf(oneOf(['put', 'get'])), [
      'put',
      'get',
    ])
    .option(
      '--systems <list>',
      'etcd is measured over HTTP; both need etcd on the PATH',
      listOf(oneOf(SYSTEM_NAMES)),
      SYSTEM_NAMES,
    )
    .option(
      '--generator <name>',
      'load generator: wrk, own, or auto, which is wrk if it is on the PATH; gRPC always uses own',
      oneOf(['auto', 'wrk', 'own']),
      'auto',
    )
    .option(
      '--failovers <N>',
      'repetitions of each kind of failover (default: 10; 20 for only calm)',
      count,
    )
    .option(
      '--calm <list>',
      'parts of "calm"; --rounds and --seconds are for busy, --failovers for the others',
      listOf(oneOf(CALM_PARTS)),
      CALM_PARTS,
    )
    .option('--many-keys <N>', 'number of keys for "many"', count, 10_000_000)
    .option('--rewrite-minutes <N>', 'duration of "rewrites"', count, 30)
    .option('--snapshot-mib <N>', 'size of the snapshot for "snapshot"', count, 1024)
    .option('--watchers <N>', 'number of watchers for "watchers"', count, 10_000)
    .option('--stream-keys <N>', 'number of keys for "stream"', count, 1_000_000)
    .option(
      '--rows <pattern>',
      `only the rows of "turns" that match, such as 'lease.*gRPC'`,
      patternOf,
    )
    .option(
      '--fill-connections <N>',
      "clients that write Synod's keys first; fewer clients fill more slots",
      count,
      128,
    )
    .option('--against <dir>', 'only compare puts and gets with the build in this checkout')
    .option('--directory <dir>', 'folder for the data (default: a new temporary folder)')
    .option('--json <file>', 'file for the report (default: runs/bench-TIME.json)');
}

export function parseOptions(args: readonly string[]): BenchOptions {
  const command = benchCommand();
  const {
    calm,
    only: measures,
    quick,
    snapshotMib,
    ...rest
  } = parseCommandLine(command, args).opts<Flags>();
  const isAgainst = rest.against !== undefined;
  if (isAgainst) command.refuseUnused((name) => name === 'only', 'with --against');
  for (const [option, needed] of Object.entries(MEASURES_OF_OPTION)) {
    if (!isAgainst && needed.some((one) => measures.includes(one))) continue;
    command.refuseUnused((name) => name === option, `without --only ${needed.join(' or ')}`);
  }
  const usual = quick === true ? QUICK : usualFor(measures);
  return { ...usual, ...rest, measures, calmParts: calm, snapshotMiB: snapshotMib };
}

function patternOf(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new InvalidArgumentError('It must be a regular expression.');
  }
}

function usualFor(measures: readonly Measure[]): Record<Scaled, number> {
  const keys = 100_000;
  if (measures.every((one) => one === 'calm'))
    return { rounds: 3, seconds: 120, keys, failovers: 20 };
  const isPort = measures.every((one) => PORT_MEASURES.has(one));
  return { rounds: isPort ? 3 : 5, seconds: isPort ? 4 : 8, keys, failovers: 10 };
}
