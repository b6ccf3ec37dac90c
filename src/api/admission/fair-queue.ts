/**
 * Starts work within a time slice of each event loop turn, and makes the rest wait. Connections
 * take turns, each in its own order, so work waits for at most one piece of every other connection.
 *
 * A short step needs only time (`run`). Work that lasts needs places too (`tryEnter` or `wait`).
 */
import type { Clock } from '../../runtime/clock.ts';

/** Exactly one of `start` and `drop` is called, and never from within `wait` or `leave`. */
export interface Waiter {
  /** How much of the capacity it takes, from `start` until its owner calls `leave`. */
  readonly places: number;
  isWanted(): boolean;
  start(): void;
  drop(): void;
}

interface Options {
  readonly places?: number;
  /** Nothing more starts in an event loop turn once this time is used up. */
  readonly sliceMs?: number;
  readonly clock?: Clock | undefined;
}

const SWEEP_MS = 100;
const REAL_TIME: Clock = { nowMs: () => performance.now() };
const always = (): boolean => true;

export class FairQueue {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  /** The waiters of each connection, in round-robin order. No line is empty. */
  readonly #lines = new Map<object, Waiter[]>();
  /** One free place admits a waiter of any size, so this can be negative. */
  #free: number;
  #waiting = 0;
  /** When this event loop turn's time slice ends; `undefined` until its first step runs. */
  #untilMs: number | undefined;
  #isScheduled = false;
  #sweeper: NodeJS.Timeout | undefined;

  constructor({ clock = REAL_TIME, places = Infinity, sliceMs = 8 }: Options = {}) {
    this.#clock = clock;
    this.#free = places;
    this.#sliceMs = sliceMs;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** Whether this event loop turn has time left. If not, queue the remaining work with `run`. */
  get hasTime(): boolean {
    return this.#untilMs === undefined || this.#clock.nowMs() < this.#untilMs;
  }

  /** Calls `step` now if the time slice allows, or queues it for a later event loop turn. */
  run(connection: object, step: () => void): void {
    if (this.#waiting > 0 || !this.hasTime)
      return this.#add(connection, { places: 0, isWanted: always, start: step, drop: step });
    if (this.#untilMs === undefined) {
      this.#untilMs = this.#clock.nowMs() + this.#sliceMs;
      setImmediate(() => this.#endSlice());
    }
    step();
  }

  /** Takes places if there is room and nobody waits. Otherwise the caller must `wait`. */
  tryEnter(places: number): boolean {
    if (this.#free <= 0 || this.#waiting > 0) return false;
    this.#free -= places;
    return true;
  }

  wait(connection: object, waiter: Waiter): void {
    this.#add(connection, waiter);
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS).unref();
  }

  leave(places: number): void {
    this.#free += places;
    this.#schedule();
  }

  #add(connection: object, waiter: Waiter): void {
    const line = this.#lines.get(connection);
    if (line === undefined) this.#lines.set(connection, [waiter]);
    else line.push(waiter);
    this.#waiting += 1;
  }

  #endSlice(): void {
    this.#untilMs = undefined;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#waiting === 0 || this.#free <= 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#startWaiters();
      this.#isScheduled = false;
      this.#endSlice();
    });
  }

  #startWaiters(): void {
    this.#untilMs = this.#clock.nowMs() + this.#sliceMs;
    // Map iteration also visits entries that are re-added meanwhile, which gives round-robin order.
    for (const [connection, line] of this.#lines) {
      const waiter = this.#free > 0 ? line.shift() : undefined;
      if (waiter === undefined) return;
      this.#waiting -= 1;
      this.#lines.delete(connection);
      if (line.length > 0) this.#lines.set(connection, line);
      if (waiter.isWanted()) {
        this.#free -= waiter.places;
        waiter.start();
      } else waiter.drop();
      if (!this.hasTime) return;
    }
  }

  /** Drops unwanted waiters even while nothing moves, as during an election. */
  #sweep(): void {
    for (const [connection, line] of this.#lines) {
      const unwanted = new Set(line.filter((waiter) => !waiter.isWanted()));
      if (unwanted.size === 0) continue;
      const rest = line.filter((waiter) => !unwanted.has(waiter));
      if (rest.length === 0) this.#lines.delete(connection);
      else this.#lines.set(connection, rest);
      this.#waiting -= unwanted.size;
      for (const waiter of unwanted) waiter.drop();
    }
    if (this.#waiting > 0) return;
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }
}
