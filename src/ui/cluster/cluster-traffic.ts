/** The traffic of several replicas as one. Their spans of ten seconds begin at different times. */
import type { Traffic } from '../../client/routes/maintenance.ts';

export type Kind = 'reads' | 'writes';
type Span = Traffic['spans'][number];

export interface Moment {
  readonly agoMs: number;
  /** Of each replica that was running then. */
  readonly spans: readonly Span[];
}

const MS_PER_S = 1_000;
/** A span that has just begun would make a peak of a single request. */
const SHORTEST_MS = 1_000;

/** The oldest first. They are the spans of the replica that has run longest. */
export function momentsOf(traffics: readonly Traffic[]): readonly Moment[] {
  const all = traffics.map(({ spans }) => spans.filter(({ lengthMs }) => lengthMs >= SHORTEST_MS));
  const mostSpans = Math.max(...traffics.map(({ spans }) => spans.length));
  const longest = all[traffics.findIndex(({ spans }) => spans.length === mostSpans)] ?? [];
  return longest.map(({ agoMs, lengthMs }) => {
    const middleMs = agoMs + lengthMs / 2;
    const covers = (span: Span): boolean => middleMs < span.agoMs + span.lengthMs;
    return { agoMs, spans: all.flatMap((spans) => spans.findLast(covers) ?? []) };
  });
}

/** Requests a second, to all replicas together. */
export function rateOf({ spans }: Moment, kind: Kind): number {
  return spans.reduce((sum, span) => sum + (span[kind].count * MS_PER_S) / span.lengthMs, 0);
}

export function countOf(traffics: readonly Traffic[], kind: Kind): number {
  return traffics.reduce((sum, traffic) => sum + traffic[kind].count, 0);
}

/** Quantiles cannot be added, so this is that of the slowest replica. */
export function slowestOf(
  parts: readonly Pick<Traffic, Kind>[],
  kind: Kind,
  quantile: 'p50Ms' | 'p99Ms',
): number | undefined {
  const times = parts.flatMap((one) => one[kind][quantile] ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}
