/** The recent spans of time in which one thing, such as the disk, held the replica up. */

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  /** How much of it counts, from 0 to 1. */
  readonly share: number;
}

/** Longer than a request may take by default, and than a warning looks back. */
const KEPT_MS = 60_000;

export class Spans {
  /** In order, and without overlaps. */
  readonly #spans: Span[] = [];

  /** `toMs` never decreases. Time that is added twice counts once. */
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

  /** How much of the time since `sinceMs` they take. */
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
