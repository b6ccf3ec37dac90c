/**
 * Tracks which revisions are at least halfway to the history's age or size limit. Watchers at such
 * a revision should be told a newer revision to resume from, before theirs is discarded.
 */

/** A group of consecutive flushes whose changes all share the first flush's timestamp. */
interface Span {
  readonly timeMs: number;
  /** Total size of the items superseded before this group of flushes. */
  readonly bytesBefore: number;
  revision: number;
}

interface AgeLimits {
  readonly historyMs: number;
  readonly historyBytes: number;
}

/** Flushes are grouped until a group covers this fraction of the history's age or size limit. */
const SPAN_SHARE = 1 / 16;
const AGING_SHARE = 1 / 2;

export class HistoryAges {
  readonly #limits: AgeLimits;
  /** Groups of flushes that are not yet halfway to a history retention limit, oldest first. */
  readonly #spans: Span[] = [];
  #revision = 0;
  #bytes = 0;
  #agingUpTo = 0;

  constructor(limits: AgeLimits) {
    this.#limits = limits;
  }

  /** Records changes up to `revision`, made at or after `timeMs`, that superseded `bytes` bytes. */
  add(timeMs: number, revision: number, bytes: number): void {
    if (revision === this.#revision) return;
    const last = this.#spans.at(-1);
    if (last !== undefined && !this.#hasUsed(SPAN_SHARE, last, timeMs)) last.revision = revision;
    else this.#spans.push({ timeMs, bytesBefore: this.#bytes, revision });
    this.#revision = revision;
    this.#bytes += bytes;
    this.#dropAging(timeMs);
  }

  agingUpTo(nowMs: number): number {
    this.#dropAging(nowMs);
    return this.#agingUpTo;
  }

  #dropAging(nowMs: number): void {
    for (let [span] = this.#spans; span !== undefined; [span] = this.#spans) {
      if (!this.#hasUsed(AGING_SHARE, span, nowMs)) return;
      this.#agingUpTo = span.revision;
      this.#spans.shift();
    }
  }

  #hasUsed(share: number, { bytesBefore, timeMs }: Span, nowMs: number): boolean {
    const { historyBytes, historyMs } = this.#limits;
    return nowMs - timeMs > share * historyMs || this.#bytes - bytesBefore > share * historyBytes;
  }
}
