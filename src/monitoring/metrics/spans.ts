/** The recent time spans in which one cause, such as the disk, delayed the replica. */

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  /** The fraction of the span that counts as delay, from 0 to 1. */
  readonly share: number;
}

/** How long spans are kept: longer than the default request timeout and the warnings' window. */
const KEPT_MS = 60_000;

export class Spans {
  /** The recorded spans, in time order and without overlaps. */
  readonly #spans: Span[] = [];

  /** Records a span. `toMs` must never decrease. Overlapping time counts once. */
  add(fromMs: number, toMs: number, share = 1): void {
    const spans = this.#spans;
    let startMs = fromMs;
    for (let last = spans.at(-1); last !== undefined && last.toMs >= startMs; last = spans.at(-1)) {
      if (last.share !== share && last.fromMs < startMs) {
        startMs = last.toMs;
        break;
      }
      startMs = Math.min(startMs, last.fromMs);
      spans.pop();
    }
    spans.push({ fromMs: startMs, toMs, share });
    while ((spans[0]?.toMs ?? toMs) < toMs - KEPT_MS) spans.shift();
  }

  /** Total delay since `sinceMs`, with each time span weighted by its `share`. */
  msSince(sinceMs: number): number {
    let sum = 0;
    for (let at = this.#spans.length - 1; at >= 0; at -= 1) {
      const span = this.#spans[at];
      if (span === undefined || span.toMs <= sinceMs) break;
      sum += span.share * (span.toMs - Math.max(span.fromMs, sinceMs));
    }
    return sum;
  }
}
