/**
 * Group commit: one synced write of the log at a time. Records that arrive during a write form the
 * next one. Actions that depend on a write run when it is durable, in the order in which they were
 * held back.
 */
import type { LogRecord } from '../../paxos/effects.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Meter } from '../ports.ts';

/**
 * Appends a batch to the acceptor's log: either all of it becomes durable, or there is an error.
 */
export interface LogAppender {
  append(
    batch: { readonly records: readonly LogRecord[]; readonly chosenUpTo: Slot },
    done: (error: Error | undefined) => void,
  ): void;
}

/** A callback that is deferred until log record number `after` is durable. */
interface Held {
  readonly after: number;
  release: () => void;
}

export class GroupCommit {
  readonly #log: LogAppender;
  readonly #meter: Meter | undefined;
  #records: LogRecord[] = [];
  #held: Held[] = [];
  /** The latest callback waiting for a log write, by deduplication key (`topic`). */
  readonly #latest = new Map<string, Held>();
  /** The number of the latest log record. It matches the core's numbering of writes. */
  #emitted = 0;
  #durable = 0;
  #startedAtMs: number | undefined;
  #lastStartedAtMs = 0;
  #isProbed = false;
  /** Slots whose latest record is not durable yet, with the number of that record. */
  readonly #unsettled = new Map<Slot, number>();

  constructor(log: LogAppender, meter?: Meter) {
    this.#log = log;
    this.#meter = meter;
  }

  /** How many records have been added. */
  get emitted(): number {
    return this.#emitted;
  }

  get isBusy(): boolean {
    return this.#startedAtMs !== undefined;
  }

  /** Whether there is something to write, and no write is in progress. */
  get isDue(): boolean {
    return (this.#records.length > 0 || this.#isProbed) && !this.isBusy;
  }

  /** When the latest write started. It may have ended already. */
  get lastStartedAtMs(): number {
    return this.#lastStartedAtMs;
  }

  /**
   * The slot just before the first one in [`from`, `upTo`] whose latest log record is not durable
   * yet, or `upTo` if there is no such slot.
   */
  settledUpTo(upTo: Slot, from: Slot = 1): Slot {
    let settled = upTo;
    for (const slot of this.#unsettled.keys()) {
      if (slot >= from) settled = Math.min(settled, slot - 1);
    }
    return settled;
  }

  /** Whether record number `write` is durable. */
  isDurable(write: number): boolean {
    return write <= this.#durable;
  }

  /** How long the write in progress has taken, in ms; 0 if there is none. */
  busyMs(nowMs: number): number {
    return this.#startedAtMs === undefined ? 0 : nowMs - this.#startedAtMs;
  }

  add(record: LogRecord): void {
    this.#emitted += 1;
    this.#records.push(record);
    if (record.type === 'accepted') this.#unsettled.set(record.slot, this.#emitted);
  }

  /** Probes the disk: the next `start` writes a batch even if it is empty. */
  probe(): void {
    this.#isProbed = true;
  }

  /**
   * Calls `release` when record `after` is durable, perhaps at once. If several actions with the
   * same `topic` wait for the same record, only the last one runs, in the place of the first.
   */
  hold(after: number, release: () => void, topic?: string): void {
    if (this.isDurable(after)) return release();
    const earlier = topic === undefined ? undefined : this.#latest.get(topic);
    if (earlier?.after === after) {
      earlier.release = release;
      return;
    }
    const held = { after, release };
    this.#held.push(held);
    if (topic !== undefined) this.#latest.set(topic, held);
  }

  /** Drops all actions waiting for a log write, so that no pending vote is sent. */
  dropHeld(): void {
    this.#held = [];
    this.#latest.clear();
  }

  /** Starts the next write, unless one is in progress or there is nothing to write. */
  start(
    at: { readonly nowMs: number; readonly chosenUpTo: Slot },
    done: (error: Error | undefined) => void,
  ): void {
    if (!this.isDue) return;
    this.#isProbed = false;
    const records = this.#records;
    const upTo = this.#emitted;
    this.#records = [];
    this.#startedAtMs = at.nowMs;
    this.#lastStartedAtMs = at.nowMs;
    this.#meter?.syncBegan(at.nowMs);
    this.#log.append({ records, chosenUpTo: at.chosenUpTo }, (error) => {
      this.#meter?.syncEnded();
      if (error === undefined) this.#finish(upTo);
      done(error);
    });
  }

  #finish(upTo: number): void {
    this.#durable = upTo;
    this.#startedAtMs = undefined;
    for (const [slot, write] of this.#unsettled) if (write <= upTo) this.#unsettled.delete(slot);
    const held = this.#held;
    this.#held = held.filter(({ after }) => after > upTo);
    for (const [topic, { after }] of this.#latest) if (after <= upTo) this.#latest.delete(topic);
    for (const { after, release } of held) if (after <= upTo) release();
  }
}
