/** The performance targets, and whether a report meets them. Ratios are to etcd over gRPC. */
import { type CatchUp, type CatchUpPart, DEFAULT_CATCH_UP, medianCatchUp } from './catch-up.ts';
import { type Costs, isFailed } from './daily/costs.ts';
import type { CheckResult } from './etcdctl-checks.ts';
import type { FailoverTimes } from './failover.ts';
import { idleCostsOf, type IdleCost, idleWakeUpsOf } from './idle.ts';
import { median } from './latency.ts';
import type { ManyKeys } from './many-keys.ts';
import type { Memory } from './memory.ts';
import type { Api } from './requests.ts';
import type { RestartTimes } from './restart.ts';
import { etcdMsOf, type Resumed } from './resumed-watches.ts';
import { ratiosOf, type Sample, samplesOf } from './rounds.ts';
import type { System } from './system.ts';

/** The part of a report that has targets. */
export interface Measured {
  readonly options: { readonly roundTripMs: number };
  readonly samples: Sample[];
  readonly memory: Memory[];
  readonly failovers: FailoverTimes[];
  readonly restarts: RestartTimes[];
  readonly checks: CheckResult[];
  distance?: readonly Costs[];
  idle?: readonly IdleCost[];
  manyKeys?: ManyKeys;
  catchUps?: readonly CatchUp[];
  resumed?: readonly Resumed[];
}

export interface Judged {
  readonly what: string;
  readonly must: string;
  readonly aim: string;
  readonly measured: string;
  readonly verdict: 'aim met' | 'must met' | 'MISSED';
}

/** Higher is better if the aim is above the must. `measure` gives `NaN` if it was not measured. */
type Target = readonly [
  what: string,
  must: number,
  aim: number,
  unit: keyof typeof DECIMALS,
  measure: (measured: Measured) => number,
];

const DECIMALS = { x: 2, 'round trips': 2, ms: 0, MB: 0, 'a second': 0 } as const;
const MANY_KEYS = 10_000_000;
const MB_PER_MIB = 1.048_576;

const TARGETS: readonly Target[] = [
  roundTrips('3 replicas: put at a follower', 1.22),
  roundTrips('3 replicas: get at a follower', 1.15),
  roundTrips('3 replicas: event at a follower', 0.75),
  roundTrips('5 replicas: event at a follower', 1.35),
  roundTrips('5 replicas: put at a follower', 1.9),
  roundTrips('5 replicas: get at a follower', 1.3),
  roundTrips('1 read lease: put at a holder', 1.4),
  roundTrips('1 read lease: get at a holder', 0.15),
  roundTrips('1 read lease: get at a holder, beside 10 puts a second', 0.55),
  roundTrips('2 read leases: put at a holder', 1.9),
  roundTrips('2 read leases: get at a holder', 0.15),
  roundTrips('2 read leases: get at a holder, beside 10 puts a second', 0.55),
  ['put over gRPC, 64 clients', 1.5, 2.2, 'x', ratio('put-64', 'grpc')],
  ['put over gRPC, 256 clients', 1.5, 2.2, 'x', ratio('put-256', 'grpc')],
  ['put over /v1, 64 clients', 1.1, 1.6, 'x', ratio('put-64', 'v1')],
  ['put over /v1, 256 clients', 1.1, 1.6, 'x', ratio('put-256', 'v1')],
  ['puts in transactions of 100 over gRPC', 1.2, 2, 'x', ratio('txn', 'grpc')],
  ['guarded transactions over gRPC, 64 clients', 0.92, 1.1, 'x', ratio('guarded', 'grpc')],
  ['get over gRPC, 64 clients', 1.2, 2, 'x', ratio('get-64', 'grpc')],
  ['get over /v1, 64 clients', 1, 1.3, 'x', ratio('get-64', 'v1')],
  ['put of 4 KiB over gRPC', 1, 1.3, 'x', ratio('put-4k', 'grpc')],
  ['put of 64 KiB over gRPC', 0.6, 1, 'x', ratio('put-64k', 'grpc')],
  ['put over gRPC, 1 client, p50', 1.5, 1, 'x', ratio('put-1', 'grpc', 'p50Ms')],
  ['10 million keys: rate against that of few', 0.6, 0.85, 'x', ofMany(ratio('put-64', 'grpc'))],
  ['10 million keys: memory', 1_000, 700, 'MB', ofMany((many) => many.leaderMiB * MB_PER_MIB)],
  ['10 million keys: restart', 6_000, 3_000, 'ms', ofMany((many) => median(many.restartsMs))],
  ['one follower restarted, to ready', 1_000, 500, 'ms', restart('one follower, to ready')],
  ['all replicas restarted, to a write', 1_100, 700, 'ms', restart('all at once, to a write')],
  ["leader's memory, highest ratio", 1.3, 1, 'x', worstMemoryRatio],
  ['CPU time of three idle replicas', 0.5, 0.5, 'x', idleRatio],
  ['wake-ups of three idle replicas', 30, 30, 'a second', idleWakeUps],
  ['etcdctl check datascale, time', 1, 0.5, 'x', datascaleRatio],
  ['leader killed, slowest failover', 150, 50, 'ms', slowestFailover(['killed'])],
  ['leader shut down, slowest handover', 150, 50, 'ms', slowestFailover(['ended'])],
  ['leader stopped or cut off, slowest', 600, 400, 'ms', slowestFailover(['stopped', 'cut off'])],
  ['catch-up of 160 MiB at 50 ms, from the log', 12_000, 4_000, 'ms', catchUp('log')],
  ['catch-up of 160 MiB at 50 ms, by snapshot', 12_000, 4_000, 'ms', catchUp('snapshot')],
  ['catch-up of 160 MiB at 50 ms, by snapshot, ratio', 3, 3, 'x', snapshotRatio],
  ['catch-up of 1 GiB while clients write', 60_000, 30_000, 'ms', catchUp('busy')],
  ['CPU time of resumed watches, highest ratio', 3, 1, 'x', worstResumedRatio],
];

/** Leaves out the targets that were not measured. */
export function judge(report: Measured): readonly Judged[] {
  return TARGETS.flatMap(([what, must, aim, unit, measure]): Judged[] => {
    const measured = measure(report);
    if (Number.isNaN(measured)) return [];
    const text = (value: number): string => `${value.toFixed(DECIMALS[unit])} ${unit}`;
    const meets = (bound: number): boolean => (aim > must ? measured >= bound : measured <= bound);
    const verdict = meets(must) ? 'must met' : 'MISSED';
    const figures = { must: text(must), aim: text(aim), measured: text(measured) };
    return [{ what, ...figures, verdict: meets(aim) ? 'aim met' : verdict }];
  });
}

function ratio(row: string, api: Api, figure: 'perSecond' | 'p50Ms' = 'perSecond') {
  return ({ samples }: { readonly samples: readonly Sample[] }): number =>
    median(ratiosOf(samplesOf(samples, row, api), figure));
}

function ofMany(measure: (many: ManyKeys) => number) {
  return ({ manyKeys }: Measured): number =>
    manyKeys?.keys === MANY_KEYS ? measure(manyKeys) : Number.NaN;
}

function restart(what: RestartTimes['what']) {
  return ({ restarts }: Measured): number => {
    const own = restarts.filter((one) => one.system === 'synod' && one.what === what);
    return median(own.flatMap(({ timesMs }) => timesMs));
  };
}

function slowestFailover(faults: readonly string[]) {
  return ({ failovers }: Measured): number => {
    const own = failovers.filter((one) => one.system === 'synod' && faults.includes(one.fault));
    return highest(own.flatMap(({ timesMs }) => timesMs));
  };
}

/** Only the default sizes have a target. */
function catchUp(part: CatchUpPart, system: System['name'] = 'synod') {
  const { missedMiB, roundTripMs, snapshotMiB } = DEFAULT_CATCH_UP;
  const [mib, ms] = part === 'busy' ? [snapshotMiB, 0] : [missedMiB, roundTripMs];
  return ({ catchUps = [] }: Measured): number => {
    const own = medianCatchUp(catchUps, system, part);
    return own?.missedMiB === mib && own.roundTripMs === ms ? own.ms : Number.NaN;
  };
}

function snapshotRatio(measured: Measured): number {
  return catchUp('snapshot')(measured) / catchUp('snapshot', 'etcd')(measured);
}

/** The figures include the work, so only the default distance has a target. */
function roundTrips(row: string, most: number): Target {
  const measure = ({ distance = [], options: { roundTripMs } }: Measured): number => {
    const costs = distance.find((one) => one.row === row);
    if (costs === undefined || roundTripMs !== DEFAULT_CATCH_UP.roundTripMs) return Number.NaN;
    return isFailed(costs) ? Infinity : median(costs.synod) / roundTripMs;
  };
  return [row, most, most, 'round trips', measure];
}

function idleWakeUps({ idle = [] }: Measured): number {
  return median(idleWakeUpsOf(idle));
}

function worstResumedRatio({ resumed = [] }: Measured): number {
  const own = resumed.filter(({ system }) => system === 'synod');
  return highest(own.map((one) => one.cpuMs / etcdMsOf(resumed, one)));
}

function worstMemoryRatio({ memory }: Measured): number {
  const ratios = memory
    .filter(({ system }) => system === 'synod')
    .flatMap((ours) =>
      memory
        .filter((other) => other.system === 'etcd' && other.when === ours.when)
        .map((other) => ours.leaderMiB / other.leaderMiB),
    );
  return highest(ratios);
}

function idleRatio({ idle = [] }: Measured): number {
  return median(idleCostsOf(idle, 'synod')) / median(idleCostsOf(idle, 'etcd'));
}

/** A check that Synod has failed misses the target, however soon it ended. */
function datascaleRatio({ checks }: Measured): number {
  const of = (name: System['name']): readonly CheckResult[] =>
    checks.filter(({ check, system }) => check === 'datascale' && system === name);
  if (of('synod').some(({ hasPassed }) => !hasPassed)) return Infinity;
  const time = (name: System['name']): number => median(of(name).map(({ seconds }) => seconds));
  return time('synod') / time('etcd');
}

function highest(values: readonly number[]): number {
  return values.length === 0 ? Number.NaN : Math.max(...values);
}
