/** The command line of `npm run bench`. */
import { oneOf, readCommandLine, refuseUnused, wholeNumber } from '../../src/dev/command-line.ts';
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
const USUAL_MEASURES = 'load,restart,five,transactions,failover';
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

export const USAGE = `usage: npm run bench -- [options]

Measures a cluster of Synod on this machine, and one of etcd under the same load if etcd is installed:
over its HTTP gateway, and over gRPC.

  --only LIST            what to measure (default: ${USUAL_MEASURES}):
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
                         paging        all keys in pages of 500 through that port, with their count
  --quick                2 rounds of 2 s, 10,000 keys, 3 failovers of each kind
  --rounds N             rounds in which the systems take turns (default: 5; 3 for only etcd-port, paging or calm)
  --seconds N            length of one measurement (default: 8; 4 for only etcd-port and paging; 120 for only calm)
  --keys N               number of keys (default: 100000)
  --value-bytes N        size of a value (default: 256)
  --connections LIST     numbers of clients (default: 1,64,256)
  --operations LIST      put, get (default: both)
  --systems LIST         synod, etcd (over HTTP), etcd-grpc (default: all, if etcd is on the PATH)
  --generator NAME       load generator: wrk, own, or auto (default: auto, which is wrk if it is on the PATH);
                         gRPC always uses own
  --failovers N          repetitions of each kind of failover (default: 10; 20 for only calm)
  --calm LIST            parts of "calm" (default: ${CALM_PARTS.join(',')}); --rounds and
                         --seconds are for busy, --failovers for the others
  --many-keys N          number of keys for "many" (default: 10000000)
  --rewrite-minutes N    duration of "rewrites" (default: 30)
  --snapshot-mib N       size of the snapshot for "snapshot" (default: 1024)
  --watchers N           number of watchers for "watchers" (default: 10000)
  --stream-keys N        number of keys for "stream" (default: 1000000)
  --rows PATTERN         only the rows of "turns" that match, such as 'lease.*gRPC'
  --fill-connections N   clients that write Synod's keys first; fewer clients fill more slots (default: 128)
  --against DIR          only compare puts and gets with the build in this checkout
  --directory DIR        folder for the data (default: a new temporary folder)
  --json FILE            file for the report (default: runs/bench-TIME.json)
  --help                 print this help`;

export function parseOptions(args: readonly string[]): BenchOptions {
  const { given, values } = readCommandLine({
    args: [...args],
    options: {
      rounds: { type: 'string' },
      seconds: { type: 'string' },
      quick: { type: 'boolean', default: false },
      keys: { type: 'string' },
      'value-bytes': { type: 'string', default: '256' },
      connections: { type: 'string', default: '1,64,256' },
      operations: { type: 'string', default: 'put,get' },
      only: { type: 'string', default: USUAL_MEASURES },
      'many-keys': { type: 'string', default: '10000000' },
      'rewrite-minutes': { type: 'string', default: '30' },
      'snapshot-mib': { type: 'string', default: '1024' },
      watchers: { type: 'string', default: '10000' },
      'stream-keys': { type: 'string', default: '1000000' },
      'fill-connections': { type: 'string', default: '128' },
      generator: { type: 'string', default: 'auto' },
      systems: { type: 'string', default: SYSTEM_NAMES.join(',') },
      failovers: { type: 'string' },
      calm: { type: 'string', default: CALM_PARTS.join(',') },
      rows: { type: 'string' },
      against: { type: 'string' },
      directory: { type: 'string' },
      json: { type: 'string' },
    },
  });
  const measures = values.only.split(',').map((one) => oneOf('--only', one, MEASURES));
  const isAgainst = values.against !== undefined;
  if (isAgainst) refuseUnused(given, (name) => name === 'only', 'with --against');
  for (const [option, needed] of Object.entries(MEASURES_OF_OPTION)) {
    if (!isAgainst && needed.some((one) => measures.includes(one))) continue;
    refuseUnused(given, (name) => name === option, `without --only ${needed.join(' or ')}`);
  }
  const usual = usualFor(measures);
  return {
    rounds: wholeNumber('--rounds', values.rounds ?? (values.quick ? '2' : usual.rounds)),
    seconds: wholeNumber('--seconds', values.seconds ?? (values.quick ? '2' : usual.seconds)),
    keys: wholeNumber('--keys', values.keys ?? (values.quick ? '10000' : '100000')),
    valueBytes: wholeNumber('--value-bytes', values['value-bytes']),
    connections: values.connections.split(',').map((one) => wholeNumber('--connections', one)),
    operations: values.operations
      .split(',')
      .map((one) => oneOf('--operations', one, ['put', 'get'])),
    measures,
    generator: oneOf('--generator', values.generator, ['auto', 'wrk', 'own']),
    systems: values.systems.split(',').map((one) => oneOf('--systems', one, SYSTEM_NAMES)),
    failovers: wholeNumber(
      '--failovers',
      values.failovers ?? (values.quick ? '3' : usual.failovers),
    ),
    calmParts: values.calm.split(',').map((one) => oneOf('--calm', one, CALM_PARTS)),
    manyKeys: wholeNumber('--many-keys', values['many-keys']),
    rewriteMinutes: wholeNumber('--rewrite-minutes', values['rewrite-minutes']),
    snapshotMiB: wholeNumber('--snapshot-mib', values['snapshot-mib']),
    watchers: wholeNumber('--watchers', values.watchers),
    streamKeys: wholeNumber('--stream-keys', values['stream-keys']),
    fillConnections: wholeNumber('--fill-connections', values['fill-connections']),
    rows: values.rows === undefined ? undefined : new RegExp(values.rows),
    against: values.against,
    directory: values.directory,
    json: values.json,
  };
}

function usualFor(
  measures: readonly Measure[],
): Record<'rounds' | 'seconds' | 'failovers', string> {
  if (measures.every((one) => one === 'calm'))
    return { rounds: '3', seconds: '120', failovers: '20' };
  const isPort = measures.every((one) => PORT_MEASURES.has(one));
  return { rounds: isPort ? '3' : '5', seconds: isPort ? '4' : '8', failovers: '10' };
}
