/**
 * Decides when the leader puts the queued commands into a slot.
 *
 * Each slot costs every replica a synced write and several wake-ups, whatever it carries. Most
 * clients send their next request as soon as they have an answer. If a batch were always cut as soon
 * as the log is free, it would hold the commands of only half of these clients: the other half would
 * still be in the previous slot, and the two halves would keep taking turns. So the leader waits
 * for as many commands as there usually are, but only for a short time. With few clients, or with
 * large values, there is nothing to gain, and it does not wait at all.
 */

/** Below this number of open commands, the leader does not wait. */
const MIN_OPEN = 16;
/** A batch of this many commands is cut at once. */
const ENOUGH_COMMANDS = 192;
/** Share of the usual number of commands that is enough. Some clients pause or leave. */
const SHARE = 0.9;
/** For longer commands, the cost of a slot hardly matters. */
const MAX_MEAN_BYTES = 4_096;
/** How long the leader waits for more commands. */
export const GATHER_MS = 5;

export class BatchTiming {
  /** Commands that were open when the last batches were cut: queued, or in a slot. */
  #usual = 0;
  #waitsSinceMs: number | undefined;

  /**
   * How long to wait for more commands, in whole ms. 0: cut the batch now. A timer may fire slightly
   * early. Waiting again for the tiny rest could continue forever if the clock does not advance by
   * it.
   */
  waitMs(queued: number, nowMs: number): number {
    if (this.#usual < MIN_OPEN || queued >= Math.min(ENOUGH_COMMANDS, SHARE * this.#usual))
      return 0;
    this.#waitsSinceMs ??= nowMs;
    return Math.max(0, Math.round(this.#waitsSinceMs + GATHER_MS - nowMs));
  }

  /** A batch was cut while this many commands were open. */
  cut(open: number, commands: number, bytes: number): void {
    this.#waitsSinceMs = undefined;
    this.#usual = bytes > commands * MAX_MEAN_BYTES ? 0 : Math.max(open, this.#usual / 2);
  }
}
