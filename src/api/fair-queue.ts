/**
 * Limits how much work runs at once, and makes the rest wait. Connections take turns, each in its
 * own order, so a request waits for at most one request of every other connection.
 */
import type { Clock } from './deadline.ts';

/** Exactly one of `start` and `drop` is called, and never from within `wait` or `leave`. */
export interface Waiter {
  /** How much of the capacity it takes, from `start` until its owner calls `leave`. */
  readonly places: number;
  isWanted(): boolean;
  start(): void;
  drop(): void;
}

const SWEEP_MS = 100;
/** Time slice for starting waiters in one event loop turn. */
const TURN_MS = 5;

export class FairQueue {
  readonly #clock: Clock;
  /** The waiters of each connection, in round-robin order. No line is empty. */
  readonly #lines = new Map<object, Set<Waiter>>();
  /** One free place admits a waiter of any size, so this can be negative. */
  #free: number;
  #waiting = 0;
  #isScheduled = false;
  #sweeper: NodeJS.Timeout | undefined;

  constructor(places: number, clock: Clock) {
    this.#free = places;
    this.#clock = clock;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** Takes places if there is room and nobody waits. Otherwise the caller must `wait`. */
  tryEnter(places: number): boolean {
    if (this.#free <= 0 || this.#waiting > 0) return false;
    this.#free -= places;
    return true;
  }

  wait(connection: object, waiter: Waiter): void {
    this.#lines.set(connection, (this.#lines.get(connection) ?? new Set()).add(waiter));
    this.#waiting += 1;
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS).unref();
  }

  leave(places: number): void {
    this.#free += places;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#waiting === 0 || this.#free <= 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#startWaiters();
      this.#isScheduled = false;
      this.#schedule();
    });
  }

  #startWaiters(): void {
    const untilMs = this.#clock.nowMs() + TURN_MS;
    // Map iteration also visits entries that are re-added meanwhile, which gives round-robin order.
    for (const [connection, line] of this.#lines) {
      const [waiter] = line;
      if (waiter === undefined || this.#free <= 0) return;
      this.#remove(connection, line, waiter);
      if (this.#lines.delete(connection)) this.#lines.set(connection, line);
      if (waiter.isWanted()) {
        this.#free -= waiter.places;
        waiter.start();
      } else waiter.drop();
      if (this.#clock.nowMs() >= untilMs) return;
    }
  }

  /** Drops unwanted waiters even while nothing moves, as during an election. */
  #sweep(): void {
    for (const [connection, line] of this.#lines) {
      for (const waiter of line) {
        if (waiter.isWanted()) continue;
        this.#remove(connection, line, waiter);
        waiter.drop();
      }
    }
    if (this.#waiting > 0) return;
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  #remove(connection: object, line: Set<Waiter>, waiter: Waiter): void {
    this.#waiting -= 1;
    line.delete(waiter);
    if (line.size === 0) this.#lines.delete(connection);
  }
}
