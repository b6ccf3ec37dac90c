/**
 * How many reads and writes this replica served in the last 15 minutes, and how long they took.
 * Each span of ten seconds has a histogram, so the memory does not grow with the traffic.
 */
import type { TrafficReport } from './schemas.ts';

type Kind = 'reads' | 'writes';

interface Span extends Readonly<Record<Kind, Uint32Array>> {
  /** Counts from the start of the process. */
  readonly index: number;
}

const SPAN_MS = 10_000;
const SPANS = 90;
/** The buckets reach from 0.01 ms to over a minute. Each ends 9 % later than the one before. */
const SHORTEST_MS = 0.01;
const BUCKETS_PER_DOUBLING = 8;
const BUCKETS = 184;
const DIGITS = 3;

export class Traffic {
  readonly #startMs: number;
  /** A ring: a new span takes the place of the one from 15 minutes before. */
  readonly #spans = Array.from<Span | undefined>({ length: SPANS });

  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  /** Runs for every read and write, so it must be cheap. */
  add(kind: Kind, fromMs: number, toMs: number): void {
    const span = this.#span(this.#indexAt(toMs));
    const counts = kind === 'reads' ? span.reads : span.writes;
    const doublings = Math.log2(Math.max(1, (toMs - fromMs) / SHORTEST_MS));
    const bucket = Math.min(BUCKETS - 1, Math.ceil(doublings * BUCKETS_PER_DOUBLING));
    counts[bucket] = (counts[bucket] ?? 0) + 1;
  }

  report(nowMs: number): TrafficReport {
    const last = this.#indexAt(nowMs);
    const length = Math.min(SPANS, last + 1);
    const spans = Array.from({ length }, (_, at) => this.#span(last - length + 1 + at));
    return {
      reads: summaryOf(sumOf(spans.map(({ reads }) => reads))),
      writes: summaryOf(sumOf(spans.map(({ writes }) => writes))),
      spans: spans.map(({ index, reads, writes }) => {
        const ageMs = Math.round(nowMs - this.#startMs - index * SPAN_MS);
        const lengthMs = Math.min(SPAN_MS, ageMs);
        return {
          agoMs: ageMs - lengthMs,
          lengthMs,
          reads: summaryOf(reads),
          writes: summaryOf(writes),
        };
      }),
    };
  }

  #indexAt(atMs: number): number {
    return Math.floor((atMs - this.#startMs) / SPAN_MS);
  }

  #span(index: number): Span {
    const kept = this.#spans[index % SPANS];
    if (kept?.index === index) return kept;
    const span = { index, reads: new Uint32Array(BUCKETS), writes: new Uint32Array(BUCKETS) };
    this.#spans[index % SPANS] = span;
    return span;
  }
}

function sumOf(histograms: readonly Uint32Array[]): Uint32Array {
  return new Uint32Array(BUCKETS).map((_, at) =>
    histograms.reduce((sum, one) => sum + (one[at] ?? 0), 0),
  );
}

function summaryOf(counts: Uint32Array): TrafficReport[Kind] {
  const count = counts.reduce((sum, one) => sum + one, 0);
  if (count === 0) return { count, p50Ms: null, p99Ms: null };
  return { count, p50Ms: timeOfRank(counts, count * 0.5), p99Ms: timeOfRank(counts, count * 0.99) };
}

/** The end of the first bucket up to which there are this many requests. */
function timeOfRank(counts: Uint32Array, rank: number): number {
  let seen = 0;
  const bucket = counts.findIndex((count) => (seen += count) >= rank);
  return Number((SHORTEST_MS * 2 ** (bucket / BUCKETS_PER_DOUBLING)).toPrecision(DIGITS));
}
