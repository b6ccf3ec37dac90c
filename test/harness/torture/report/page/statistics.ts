/** The figures that the charts show, computed from operations, faults and samples. */
import type { Sample } from '../../run-record.ts';
import { countUntil, type Operation, type Run } from './run.ts';
import type { Span } from './span.ts';

/** 1, 2 and 5 times a power of ten, and from seconds on what suits a clock. */
export const TIME_STEPS_US = [
  ...[1, 10, 100, 1e3, 1e4, 1e5, 1e6].flatMap((us) => [us, 2 * us, 5 * us]),
  ...[10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600].map((seconds) => seconds * 1e6),
];
/** If more faults overlap, they share the last lane. */
const MAX_LANES = 6;
/** A replica did not respond if a pause between its samples is this much longer than usual. */
const PAUSES_UNTIL_SILENT = 4;
const MIN_SILENCE_US = 1e6;

/** Buckets that cover the span, each at least `leastUs` long, at multiples of a round step. */
export function bucketsOver({ fromUs, toUs }: Span, leastUs: number): readonly Span[] {
  const stepUs = TIME_STEPS_US.find((step) => step >= leastUs) ?? leastUs;
  const first = Math.floor(fromUs / stepUs);
  return Array.from({ length: Math.floor(toUs / stepUs) - first + 1 }, (_, index) => ({
    fromUs: (first + index) * stepUs,
    toUs: (first + index + 1) * stepUs,
  }));
}

/** Counts the operations that ended in a span: ok, failed, and unknown. */
export function endCounter({ operations }: Run): (span: Span) => readonly number[] {
  const ends = ['ok', 'failed', 'unknown'].map((outcome) => {
    const own = operations.filter((operation) => operation.outcome === outcome);
    return new Float64Array(own.map(({ endUs }) => endUs)).toSorted();
  });
  return ({ fromUs, toUs }) =>
    ends.map((all) => countUntil(all, (us) => us >= toUs) - countUntil(all, (us) => us >= fromUs));
}

export interface Latency {
  readonly count: number;
  readonly p50Us: number;
  readonly p99Us: number;
}

/** Measures those operations that began in a span; `undefined` if there are none. */
export function latencyMeter(sorted: readonly Operation[]): (span: Span) => Latency | undefined {
  const durations = new Float64Array(sorted.map(({ beginUs, endUs }) => endUs - beginUs));
  const before = (us: number) => countUntil(sorted, ({ beginUs }) => beginUs >= us);
  return ({ fromUs, toUs }) => {
    const own = durations.subarray(before(fromUs), before(toUs)).toSorted();
    const [p50Us, p99Us] = [0.5, 0.99].map((share) => own[Math.ceil(share * own.length) - 1]);
    if (p50Us === undefined || p99Us === undefined) return undefined;
    return { count: own.length, p50Us, p99Us };
  };
}

/** The lane of each fault, from 0, so that those that overlap are all visible. */
export function faultLanes({ faults, endUs }: Pick<Run, 'faults' | 'endUs'>): readonly number[] {
  const busyUntil: number[] = [];
  return faults.map((fault) => {
    const free = busyUntil.findIndex((until) => until <= fault.beginUs);
    const lane = free === -1 ? Math.min(busyUntil.length, MAX_LANES - 1) : free;
    busyUntil[lane] = Math.max(busyUntil[lane] ?? 0, fault.endUs ?? endUs, fault.beginUs + 1);
    return lane;
  });
}

/** A sample, which holds until the next one unless the replica was silent in between. */
export interface Status extends Sample {
  /** How far it is behind the highest `chosenUpTo` that any replica had reported until then. */
  readonly lag: number;
  /** Equal to `time` if silence follows. */
  readonly untilUs: number;
}

/** By the id of the replica, the lowest first. */
export function statusesOf(samples: readonly Sample[]): ReadonlyMap<number, readonly Status[]> {
  let highest = 0;
  const all = samples
    .toSorted((a, b) => a.time - b.time)
    .map((sample) => {
      highest = Math.max(highest, sample.chosenUpTo);
      return { ...sample, lag: highest - sample.chosenUpTo };
    });
  const ids = [...new Set(all.map(({ replica }) => replica))].toSorted((a, b) => a - b);
  return new Map(ids.map((id) => [id, withEnds(all.filter(({ replica }) => replica === id))]));
}

function withEnds(samples: readonly Omit<Status, 'untilUs'>[]): readonly Status[] {
  const pauses = samples.map(({ time }, index) => (samples[index + 1]?.time ?? time) - time);
  const usualUs = pauses.toSorted((a, b) => a - b)[pauses.length >> 1] ?? 0;
  const silenceUs = Math.max(usualUs * PAUSES_UNTIL_SILENT, MIN_SILENCE_US);
  return samples.map((sample, index) => {
    const pauseUs = pauses[index] ?? 0;
    return { ...sample, untilUs: sample.time + (pauseUs > silenceUs ? 0 : pauseUs) };
  });
}

/** `undefined` while the replica was silent. */
export function statusAt(statuses: readonly Status[], us: number): Status | undefined {
  const status = statuses[countUntil(statuses, ({ time }) => time > us) - 1];
  return status !== undefined && us <= status.untilUs ? status : undefined;
}

/** Joins statuses that follow each other with the same role and leader. */
export function rolesOf(statuses: readonly Status[]): readonly Status[] {
  const roles: Status[] = [];
  for (const status of statuses) {
    const last = roles.at(-1);
    const isSame = last?.role === status.role && last.leader === status.leader;
    if (!isSame || last.untilUs < status.time) roles.push(status);
    else roles[roles.length - 1] = { ...last, untilUs: status.untilUs };
  }
  return roles;
}
