/** Merges the traffic statistics of several replicas, whose ten-second buckets are not aligned. */
import type { Traffic } from '../../client/routes/maintenance.ts';

export type Kind = 'reads' | 'writes';
type Span = Traffic['spans'][number];

export interface Moment {
  readonly agoMs: number;
  /** The traffic statistics for this interval, from each replica that was running. */
  readonly spans: readonly Span[];
}

const MS_PER_S = 1_000;
/** Time buckets shorter than this are ignored, because a single request would look like a spike. */
const SHORTEST_MS = 1_000;

/** Aligns all replicas' time buckets to those of the longest-running replica, oldest first. */
export function momentsOf(traffics: readonly Traffic[]): readonly Moment[] {
  const all = traffics.map(({ spans }) => spans.filter(({ lengthMs }) => lengthMs >= SHORTEST_MS));
  const maxSpans = Math.max(...traffics.map(({ spans }) => spans.length));
  const longest = all[traffics.findIndex(({ spans }) => spans.length === maxSpans)] ?? [];
  return longest.map(({ agoMs, lengthMs }) => {
    const middleMs = agoMs + lengthMs / 2;
    const covers = (span: Span): boolean => middleMs < span.agoMs + span.lengthMs;
    return { agoMs, spans: all.flatMap((spans) => spans.findLast(covers) ?? []) };
  });
}

/** Requests per second, summed over all replicas. */
export function rateOf({ spans }: Moment, kind: Kind): number {
  return spans.reduce((sum, span) => sum + (span[kind].count * MS_PER_S) / span.lengthMs, 0);
}

export function countOf(traffics: readonly Traffic[], kind: Kind): number {
  return traffics.reduce((sum, traffic) => sum + traffic[kind].count, 0);
}

/** Returns the slowest replica's latency quantile, because quantiles cannot be merged. */
export function slowestOf(
  parts: readonly Pick<Traffic, Kind>[],
  kind: Kind,
  quantile: 'p50Ms' | 'p99Ms',
): number | undefined {
  const times = parts.flatMap((one) => one[kind][quantile] ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}
