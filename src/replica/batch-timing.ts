/**
 * Decides when to batch the queued commands into a slot, and the queued reads into a confirmation.
 *
 * A slot or a confirmation costs several wake-ups on several replicas, whatever it carries. Most
 * clients send their next request as soon as they have a response. If a batch were always cut as
 * soon as possible, it would hold the requests of only some of these clients: the others would
 * still be in the previous one, and the groups would keep taking turns. So the replica waits for as
 * many requests as there usually are, but only for a short time. With few clients, or with large
 * values, there is nothing to gain, and it does not wait at all.
 */
import type { Scheduler } from '../runtime/clock.ts';

export interface Gathering {
  /** A batch is sent without delay once it has this many requests. */
  readonly enough: number;
  /** Maximum time to wait for more requests to join a batch. */
  readonly gatherMs: number;
}

export const WRITE_BATCHING: Gathering = { enough: 192, gatherMs: 5 };
export const READ_BATCHING: Gathering = { enough: 32, gatherMs: 2 };

/** With fewer concurrent requests than this, batches are sent without delay. */
const MIN_OPEN = 16;
/** Fraction of the usual concurrency that fills a batch. Below 1, as clients may pause or leave. */
const SHARE = 0.9;
/** Above this mean command size, batches are not delayed: the per-slot overhead hardly matters. */
const MAX_MEAN_BYTES = 4_096;

export class BatchTiming {
  readonly #gathering: Gathering;
  readonly #scheduler: Pick<Scheduler, 'every'>;
  readonly #wake: () => void;
  /** Estimated concurrency: a decaying peak of the requests queued or in flight at each batch. */
  #usual = 0;
  #waitsSinceMs: number | undefined;
  #stopTimer: (() => void) | undefined;

  /** `wake` is called when the wait for more requests to batch is over. */
  constructor(gathering: Gathering, scheduler: Pick<Scheduler, 'every'>, wake: () => void) {
    this.#gathering = gathering;
    this.#scheduler = scheduler;
    this.#wake = wake;
  }

  /** Whether to send the batch now. If not, `wake` is called when the wait ends. */
  isDue(queued: number, nowMs: number): boolean {
    const waitMs = this.waitMs(queued, nowMs);
    if (waitMs === 0) return true;
    this.#stopTimer ??= this.#scheduler.every(waitMs, () => {
      this.#endWait();
      this.#wake();
    });
    return false;
  }

  /**
   * How long to wait for more requests, rounded to whole ms. Without rounding, a timer that fires
   * slightly early could be rescheduled forever for a remainder too small to advance the clock.
   */
  waitMs(queued: number, nowMs: number): number {
    const { enough, gatherMs } = this.#gathering;
    if (this.#usual < MIN_OPEN || queued >= Math.min(enough, SHARE * this.#usual)) return 0;
    this.#waitsSinceMs ??= nowMs;
    return Math.max(0, Math.round(this.#waitsSinceMs + gatherMs - nowMs));
  }

  /** Records that a batch was sent while `open` requests were queued or in flight. */
  cut(open: number, requests: number, bytes: number): void {
    this.#endWait();
    this.#waitsSinceMs = undefined;
    this.#usual = bytes > requests * MAX_MEAN_BYTES ? 0 : Math.max(open, this.#usual / 2);
  }

  #endWait(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }
}
