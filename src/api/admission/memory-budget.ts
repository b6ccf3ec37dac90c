/**
 * The memory budget for responses, from when they are built until the client has read them. Both
 * ports share one limit, `unsentBytes`.
 *
 * - A large response waits until there is room. A small one never waits.
 * - If large responses on one connection hold a quarter of the budget, its next large response
 *   waits until the client has read some.
 * - One response at a time may exceed the budget. Otherwise partly built responses could deadlock,
 *   and one that is larger than the budget would wait forever.
 * - While others wait for room, a client that reads nothing for a second has its responses dropped.
 * - A response that cannot wait, such as that of a write, evicts the oldest unread responses if it
 *   would exceed the budget by a quarter.
 */
import { ChurnSet } from '../../runtime/churn-map.ts';
import type { Deadline } from './deadline.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { OnLimit } from '../../monitoring/metrics/limit-warnings.ts';
import type { Turns } from './turns.ts';

/** A response up to this size never waits for memory. */
export const SMALL_BYTES = 16 * 1024;
/** Memory overhead per entry of a response, on top of its key and value. */
export const ENTRY_BYTES = 512;

const STALLED_MS = 1000;
const SWEEP_MS = 250;
/** Responses above this size must leave a quarter of the memory budget for smaller ones. */
const HUGE_BYTES = 8 * 1024 * 1024;
/** Large responses that a connection may always have pending, so one big list cannot block it. */
const RESPONSES_OF_CONNECTION = 8;

interface Waiter {
  readonly share: Share;
  readonly bytes: number;
  readonly deadline: Deadline | undefined;
  readonly sinceMs: number;
  readonly done: (hasRoom: boolean) => void;
}

/** Per-connection totals of the memory that its responses hold. */
class Reader {
  bytes = 0;
  unsentBytes = 0;
  largeResponses = 0;
  readAtMs = 0;
  readonly waiters = new Set<Waiter>();
}

export class MemoryBudget {
  onLimit: OnLimit = () => undefined;
  readonly #limitBytes: number;
  readonly #clock: Clock;
  readonly #turns: Turns;
  readonly #readers = new WeakMap<object, Reader>();
  readonly #waiting = new Set<Reader>();
  /** The requests and streams that have unsent response bytes, oldest first. */
  readonly #sending = new ChurnSet<Share>();
  #bytes = 0;
  #overdrawn: Share | undefined;
  #isWaking = false;
  #sweepTimer: NodeJS.Timeout | undefined;

  constructor(limitBytes: number, clock: Clock, turns: Turns) {
    this.#limitBytes = limitBytes;
    this.#clock = clock;
    this.#turns = turns;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether allocating `bytes` more would stay within the memory budget. */
  fits(bytes: number): boolean {
    return this.#withinBytes + bytes <= this.#limitBytes;
  }

  /** Starts tracking a request's or stream's memory until `close`. `cut` drops the client. */
  open(connection: object, cut: () => void): Share {
    let reader = this.#readers.get(connection);
    if (reader === undefined) this.#readers.set(connection, (reader = new Reader()));
    return new Share(this, reader, cut);
  }

  /** Whether a request may reserve `bytes` more. Only `Share` calls this and the methods below. */
  admits(share: Share, bytes: number): boolean {
    if (share === this.#overdrawn || share.keptBytes + bytes <= SMALL_BYTES) return true;
    if (this.#isBehind(share)) return false;
    if (this.#hasRoom(share, bytes)) return true;
    this.#overdrawn ??= share;
    return this.#overdrawn === share;
  }

  wait(waiter: Omit<Waiter, 'sinceMs'>): void {
    const { reader } = waiter.share;
    reader.waiters.add({ ...waiter, sinceMs: this.#clock.nowMs() });
    this.#waiting.add(reader);
    this.#sweepLater();
    this.#wakeLater();
  }

  endWaits(share: Share): void {
    for (const waiter of share.reader.waiters)
      if (waiter.share === share) this.#endWait(waiter, false);
  }

  /** Updates the budget's totals by the change in one request's reserved and unsent bytes. */
  count(share: Share, keptBytes: number, unsentBytes: number): void {
    const bytes = keptBytes + unsentBytes;
    const { reader } = share;
    this.#bytes += bytes;
    reader.bytes += bytes;
    reader.largeResponses +=
      Number(share.bytes > SMALL_BYTES) - Number(share.bytes - bytes > SMALL_BYTES);
    if (unsentBytes !== 0) this.#countUnsent(share, unsentBytes);
    if (bytes >= 0) return;
    if (share === this.#overdrawn && share.bytes === 0) this.#overdrawn = undefined;
    this.#wakeLater();
  }

  noteReading(reader: Reader): void {
    reader.readAtMs = this.#clock.nowMs();
  }

  get #withinBytes(): number {
    return this.#bytes - (this.#overdrawn?.bytes ?? 0);
  }

  #hasRoom({ keptBytes }: Share, bytes: number): boolean {
    return this.fits(bytes + (keptBytes > HUGE_BYTES ? this.#limitBytes / 4 : 0));
  }

  /**
   * Whether the client must read earlier responses before it gets more memory. A large response in
   * progress is exempt, because finishing it frees memory.
   */
  #isBehind({ bytes, reader }: Share): boolean {
    if (bytes > SMALL_BYTES || reader.largeResponses < RESPONSES_OF_CONNECTION) return false;
    return reader.bytes > this.#limitBytes / 4;
  }

  #countUnsent(share: Share, bytes: number): void {
    if (share.reader.unsentBytes === 0) this.noteReading(share.reader);
    share.reader.unsentBytes += bytes;
    if (share.unsentBytes === 0) this.#sending.delete(share);
    else this.#sending.add(share);
    if (bytes < 0 || this.fits(0)) return;
    this.#sweepLater();
    for (const oldest of this.#sending) {
      if (this.fits(-this.#limitBytes / 4)) return;
      if (oldest !== this.#overdrawn && oldest !== share) oldest.cut('unsentBytes');
    }
  }

  /**
   * Schedules a check for clients that have stopped reading. The cutoff time is computed now, so
   * that a stall of this process is not blamed on them.
   */
  #sweepLater(): void {
    if (this.#sweepTimer !== undefined || (this.#waiting.size === 0 && this.fits(0))) return;
    const stalledAtMs = this.#clock.nowMs() - STALLED_MS;
    this.#sweepTimer = setTimeout(() => {
      this.#sweepTimer = undefined;
      this.#sweep(stalledAtMs);
      this.#sweepLater();
    }, SWEEP_MS).unref();
  }

  #sweep(stalledAtMs: number): void {
    let isScarce = !this.fits(0);
    for (const reader of this.#waiting) {
      for (const waiter of reader.waiters) {
        isScarce ||= !this.#isBehind(waiter.share) && !this.#hasRoom(waiter.share, waiter.bytes);
        if (waiter.deadline?.isPastWaiting !== true) continue;
        this.onLimit('unsentBytes');
        this.#endWait(waiter, false);
      }
    }
    if (!isScarce) return;
    for (const share of this.#sending)
      if (share.reader.readAtMs <= stalledAtMs) share.cut('unsentBytes');
  }

  #wakeLater(): void {
    if (this.#isWaking || this.#waiting.size === 0) return;
    this.#isWaking = true;
    this.#turns.sendLater(() => this.#wake());
  }

  /** Wakes the oldest and newest connections alternately, so a backlog cannot starve a new one. */
  #wake(): void {
    this.#isWaking = false;
    const readers = [...this.#waiting];
    for (let turn = 0; turn < readers.length; turn += 1) {
      const reader = readers.at(turn % 2 === 0 ? turn / 2 : -(turn + 1) / 2);
      for (const waiter of reader?.waiters ?? [])
        if (waiter.share.take(waiter.bytes)) this.#endWait(waiter, true);
    }
  }

  #endWait(waiter: Waiter, hasRoom: boolean): void {
    const { reader } = waiter.share;
    reader.waiters.delete(waiter);
    if (reader.waiters.size === 0) this.#waiting.delete(reader);
    waiter.deadline?.addWait(this.#clock.nowMs() - waiter.sinceMs);
    this.#turns.later(() => waiter.done(hasRoom && !waiter.share.isClosed));
  }
}

/** The part of the memory budget held by one request or stream. Accounting stops at `close`. */
export class Share {
  readonly reader: Reader;
  /** Bytes collected or reserved for a response that is not built yet. */
  keptBytes = 0;
  /** Bytes of built responses that the client has not read yet. */
  unsentBytes = 0;
  isClosed = false;
  readonly #budget: MemoryBudget;
  readonly #cut: () => void;
  #hasWaited = false;

  constructor(budget: MemoryBudget, reader: Reader, cut: () => void) {
    this.#budget = budget;
    this.reader = reader;
    this.#cut = cut;
  }

  get bytes(): number {
    return this.keptBytes + this.unsentBytes;
  }

  /** Reserves bytes if the budget allows it, and returns whether it did. */
  take(bytes: number): boolean {
    if (this.isClosed || !this.#budget.admits(this, bytes)) return false;
    this.keep(bytes);
    return true;
  }

  /**
   * Reserves `bytes` as soon as the memory budget allows. Calls `done` asynchronously, with false
   * if the deadline has passed or this share of the budget is closed.
   */
  takeLater(bytes: number, deadline: Deadline | undefined, done: (hasRoom: boolean) => void): void {
    this.#hasWaited = true;
    this.#budget.wait({ share: this, bytes, deadline, done });
    if (this.isClosed) this.#budget.endWaits(this);
  }

  /** Reserves bytes even if that exceeds the budget. A negative number releases them. */
  keep(bytes: number): void {
    this.#change(bytes, 0);
  }

  /** Counts a built response as unsent, in place of the bytes reserved for it. */
  send(bytes: number): void {
    this.#change(-Math.min(bytes, this.keptBytes), bytes);
  }

  /** Releases all reserved bytes. */
  release(): void {
    if (this.keptBytes !== 0) this.keep(-this.keptBytes);
  }

  /** Frees the bytes that the client has just read. */
  sent(bytes: number): void {
    this.#budget.noteReading(this.reader);
    this.#change(0, -bytes);
  }

  /** Disconnects the client, and reports which limit it exceeded. */
  cut(limit: 'sendMs' | 'unsentBytes'): void {
    if (!this.isClosed) this.#budget.onLimit(limit);
    this.close();
    this.#cut();
  }

  close(): void {
    this.#change(-this.keptBytes, -this.unsentBytes);
    this.isClosed = true;
    if (this.#hasWaited) this.#budget.endWaits(this);
  }

  #change(keptBytes: number, unsentBytes: number): void {
    if (this.isClosed) return;
    this.keptBytes += keptBytes;
    this.unsentBytes += unsentBytes;
    this.#budget.count(this, keptBytes, unsentBytes);
  }
}
