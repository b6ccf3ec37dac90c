/** The performance targets, and whether a report meets them. Ratios compare Synod with etcd over HTTP. */
import { idleCostsOf, type IdleCost } from './idle.ts';
import { median } from './latency.ts';
import type { RestartTimes } from './restart.ts';
import type { LoadCase, Sample, Memory } from './rounds.ts';
import type { FailoverTimes } from './failover.ts';
import type { ManyKeys } from './many-keys.ts';

/** The part of a report that has targets. */
export interface Measured {
  samples: readonly Sample[];
  memory: readonly Memory[];
  failovers: readonly FailoverTimes[];
  restarts: readonly RestartTimes[];
  /** Puts whose processor time is reported by thread. */
  cost?: readonly Sample[];
  idle?: readonly IdleCost[];
  manyKeys?: ManyKeys;
}

export interface Judged {
  readonly what: string;
  readonly must: string;
  readonly aim: string;
  /** `undefined` if it was not measured. */
  readonly measured: string | undefined;
  readonly verdict: 'aim met' | 'must met' | 'MISSED' | 'not measured';
}

interface Target {
  readonly what: string;
  readonly better: 'higher' | 'lower';
  readonly must: number;
  readonly aim: number;
  readonly unit: 'x' | 'us' | 'ms' | 'MiB';
  /** `NaN` if it was not measured. */
  readonly measure: (measured: Measured) => number;
}

const MILLION = 1_000_000;

const TARGETS: readonly Target[] = [
  {
    what: 'PUT, 1 client, p50',
    better: 'lower',
    must: 0.85,
    aim: 0.65,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'put', connections: 1 }, 3, 'p50Ms'),
  },
  {
    what: 'PUT, 1 client, p99',
    better: 'lower',
    must: 1,
    aim: 0.8,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'put', connections: 1 }, 3, 'p99Ms'),
  },
  {
    what: 'PUT, 64 clients',
    better: 'higher',
    must: 2,
    aim: 3,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'put', connections: 64 }, 3, 'perSecond'),
  },
  {
    what: 'PUT, 256 clients',
    better: 'higher',
    must: 2,
    aim: 4,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'put', connections: 256 }, 3, 'perSecond'),
  },
  {
    what: 'processor time of a PUT, 64 clients',
    better: 'lower',
    must: 130,
    aim: 90,
    unit: 'us',
    measure: (report) => costOfPut(report, 64),
  },
  {
    what: 'processor time of a PUT, 256 clients',
    better: 'lower',
    must: 95,
    aim: 65,
    unit: 'us',
    measure: (report) => costOfPut(report, 256),
  },
  {
    what: 'linearizable GET, 64 clients, at the leader',
    better: 'higher',
    must: 5,
    aim: 8,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'get', connections: 64 }, 3, 'perSecond'),
  },
  {
    what: 'PUT in transactions of 100, 16 clients',
    better: 'higher',
    must: 2,
    aim: 4,
    unit: 'x',
    measure: (report) =>
      ratio(report, { operation: 'transaction', connections: 16 }, 3, 'perSecond'),
  },
  {
    what: '5 replicas, PUT, 64 clients',
    better: 'higher',
    must: 2,
    aim: 3,
    unit: 'x',
    measure: (report) => ratio(report, { operation: 'put', connections: 64 }, 5, 'perSecond'),
  },
  {
    what: 'leader killed, slowest failover',
    better: 'lower',
    must: 150,
    aim: 50,
    unit: 'ms',
    measure: (report) => slowestFailover(report, ['killed']),
  },
  {
    what: 'leader stopped or cut off, slowest failover',
    better: 'lower',
    must: 600,
    aim: 400,
    unit: 'ms',
    measure: (report) => slowestFailover(report, ['stopped', 'cut off']),
  },
  {
    what: 'one follower restarted, to ready',
    better: 'lower',
    must: 700,
    aim: 400,
    unit: 'ms',
    measure: (report) => restartTime(report, 'one follower, to ready'),
  },
  {
    what: 'all replicas killed and restarted, to the next write',
    better: 'lower',
    must: 1_100,
    aim: 700,
    unit: 'ms',
    measure: (report) => restartTime(report, 'all at once, to a write'),
  },
  {
    what: 'processor time of three idle replicas, each second',
    better: 'lower',
    must: 40,
    aim: 25,
    unit: 'ms',
    measure: ({ idle = [] }) => median(idleCostsOf(idle, 'synod')),
  },
  {
    what: "leader's memory, highest ratio",
    better: 'lower',
    must: 1.4,
    aim: 1.1,
    unit: 'x',
    measure: worstMemoryRatio,
  },
  {
    what: '10 million keys: PUT rate compared with 100,000 keys',
    better: 'higher',
    must: 0.6,
    aim: 0.85,
    unit: 'x',
    measure: ({ manyKeys: many }) =>
      many?.manyKeys === 10 * MILLION ? many.many.perSecond / many.few.perSecond : Number.NaN,
  },
  {
    what: 'restart with 1 million slots and keys, until ready',
    better: 'lower',
    must: 5_000,
    aim: 1_000,
    unit: 'ms',
    measure: ({ manyKeys: many }) =>
      many !== undefined && many.slots >= MILLION
        ? Math.max(...many.restarts.flatMap(({ timesMs }) => timesMs))
        : Number.NaN,
  },
  {
    what: 'memory with 10 million keys',
    better: 'lower',
    must: 1_000,
    aim: 400,
    unit: 'MiB',
    measure: ({ manyKeys: many }) => (many?.manyKeys === 10 * MILLION ? many.manyMiB : Number.NaN),
  },
];

export function judge(report: Measured): readonly Judged[] {
  return TARGETS.map((target) => {
    const { what, unit, better } = target;
    const measured = target.measure(report);
    const text = (value: number): string =>
      `${unit === 'x' ? value.toFixed(2) : Math.round(value)} ${unit}`;
    const words = { what, must: text(target.must), aim: text(target.aim) };
    if (!Number.isFinite(measured)) {
      return { ...words, measured: undefined, verdict: 'not measured' };
    }
    const meets = (bound: number): boolean =>
      better === 'higher' ? measured >= bound : measured <= bound;
    return { ...words, measured: text(measured), verdict: verdictOf(target, meets) };
  });
}

function verdictOf(target: Target, meets: (bound: number) => boolean): Judged['verdict'] {
  if (meets(target.aim)) return 'aim met';
  return meets(target.must) ? 'must met' : 'MISSED';
}

/** Compares samples of the same round, because a disturbance then affects both systems. */
export function ratiosOf(
  synod: readonly Sample[],
  etcd: readonly Sample[],
  figure: (sample: Sample) => number,
): readonly number[] {
  return synod.flatMap((sample) => {
    const other = etcd.find((one) => one.round === sample.round);
    return other === undefined ? [] : [figure(sample) / figure(other)];
  });
}

function samplesOf(
  samples: readonly Sample[],
  one: LoadCase & { readonly replicas: number },
  system: Sample['system'],
): readonly Sample[] {
  return samples.filter(
    (sample) =>
      sample.system === system &&
      sample.operation === one.operation &&
      sample.connections === one.connections &&
      sample.replicas === one.replicas,
  );
}

function ratio(
  { samples }: Measured,
  one: LoadCase,
  replicas: number,
  figure: 'perSecond' | 'p50Ms' | 'p99Ms',
): number {
  const synod = samplesOf(samples, { ...one, replicas }, 'synod');
  const etcd = samplesOf(samples, { ...one, replicas }, 'etcd');
  return median(ratiosOf(synod, etcd, (sample) => sample.result[figure]));
}

/** From the puts of the other measures if `cost` was not measured. */
function costOfPut({ samples, cost = samples }: Measured, connections: number): number {
  const own = samplesOf(cost, { operation: 'put', connections, replicas: 3 }, 'synod');
  return median(own.map(({ allUs }) => allUs));
}

function restartTime({ restarts }: Measured, what: RestartTimes['what']): number {
  const own = restarts.filter((one) => one.system === 'synod' && one.what === what);
  return median(own.flatMap(({ timesMs }) => timesMs));
}

function slowestFailover({ failovers }: Measured, faults: readonly string[]): number {
  const ours = failovers.filter(
    ({ system, fault }) => system === 'synod' && faults.includes(fault),
  );
  return Math.max(...ours.flatMap(({ timesMs }) => timesMs));
}

function worstMemoryRatio({ memory }: Measured): number {
  const ratios = memory
    .filter(({ system }) => system === 'synod')
    .flatMap((ours) =>
      memory
        .filter((other) => other.system === 'etcd' && other.when === ours.when)
        .map((other) => ours.leaderMiB / other.leaderMiB),
    );
  return Math.max(...ratios);
}
