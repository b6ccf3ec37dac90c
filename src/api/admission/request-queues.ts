/**
 * Backpressure between the client ports and the replica, which would refuse what it has no room
 * for. Reads and writes wait in separate queues, so that a burst of one does not hold up the other.
 */
import type { ReplicaApi } from '../../host/api.ts';
import type { Operation } from '../../kv/operation.ts';
import type { ReadGrant, ReadOptions, WriteDone, WriteOptions } from '../../replica/outcomes.ts';
import type { Clock } from '../../runtime/clock.ts';
import { FairQueue } from './fair-queue.ts';
import type { RequestSpan } from '../../monitoring/tracing/request-trace.ts';

/** The request on whose behalf a read or write is made. */
export interface Requester {
  readonly replica: Pick<ReplicaApi, 'read' | 'write'>;
  readonly connection: object;
  readonly heldBytes: number;
  /** True once nobody waits for the response. */
  readonly isOver: boolean;
  /** The time for waiting and working together, if it is more than the `deadlineMs` of the work. */
  readonly patienceMs?: number;
  readonly span?: RequestSpan | undefined;
  /** Runs the request's own code, so that what it throws does not reach the replica's loop. */
  attempt(step: () => void): void;
}

/** The writes of nine replicas together stay below the leader's `pendingRequests`. */
export const PLACES = 1024;
/** A write takes one more place for this many bytes, which limits the writes in flight to 16 MiB. */
const PLACE_BYTES = 16 * 1024;
const SLICE_MS = 5;

interface Work {
  readonly places: number;
  readonly deadlineMs: number;
  readonly start: (deadlineMs: number) => void;
  readonly drop: () => void;
}

/** Reads without queueing, as a step of the request's span if it has one. */
export function timedRead(
  by: Requester,
  options: ReadOptions,
  done: (grant: ReadGrant) => void,
): void {
  const { replica, span } = by;
  span?.begin('confirm read');
  replica.read(options, (grant) => {
    span?.endStep();
    by.attempt(() => done(grant));
  });
}

export class RequestQueues {
  readonly #clock: Clock;
  readonly #reads: FairQueue;
  readonly #writes: FairQueue;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#reads = new FairQueue({ clock, places: PLACES, sliceMs: SLICE_MS });
    this.#writes = new FairQueue({ clock, places: PLACES, sliceMs: SLICE_MS });
  }

  get waiting(): number {
    return this.#reads.waiting + this.#writes.waiting;
  }

  /** A write that is cancelled or runs out of time while it waits is never applied. */
  write(by: Requester, operation: Operation, options: WriteOptions, done: WriteDone): void {
    const { span } = by;
    this.#write(by, operation, span ? { timer: span, ...options } : options, (outcome, trace) => {
      span?.endStep();
      by.attempt(() => done(outcome, trace));
    });
  }

  #write(by: Requester, operation: Operation, options: WriteOptions, done: WriteDone): void {
    // A late renewal loses its lease. A request that is over only cleans up, and must not be dropped.
    const isUrgent = operation.type === 'leaseRenew' || operation.type === 'lockRenew' || by.isOver;
    if (isUrgent) return by.replica.write(operation, options, done);
    const places = 1 + Math.floor(by.heldBytes / PLACE_BYTES);
    const leave: WriteDone = (outcome, trace) => {
      this.#writes.leave(places);
      done(outcome, trace);
    };
    const submit = (timed: WriteOptions): void => {
      try {
        by.replica.write(operation, timed, leave);
      } catch (error) {
        // The operation could not be encoded, so `leave` will never be called.
        this.#writes.leave(places);
        throw error;
      }
    };
    if (this.#writes.tryEnter(places)) return submit(options);
    this.#wait(this.#writes, by, {
      places,
      deadlineMs: options.deadlineMs,
      start: (deadlineMs) => by.attempt(() => submit({ ...options, deadlineMs })),
      drop: () => done({ type: 'notApplied', reason: 'deadline' }),
    });
  }

  read(by: Requester, options: ReadOptions, done: (grant: ReadGrant) => void): void {
    const leave = (grant: ReadGrant): void => {
      this.#reads.leave(1);
      done(grant);
    };
    if (this.#reads.tryEnter(1)) return timedRead(by, options, leave);
    this.#wait(this.#reads, by, {
      places: 1,
      deadlineMs: options.deadlineMs,
      start: (deadlineMs) => timedRead(by, { ...options, deadlineMs }, leave),
      drop: () => done({ type: 'refused', reason: 'deadline' }),
    });
  }

  #wait(queue: FairQueue, by: Requester, { deadlineMs, drop, places, start }: Work): void {
    const clock = this.#clock;
    const untilMs = clock.nowMs() + Math.max(deadlineMs, by.patienceMs ?? 0);
    by.span?.begin('queue');
    queue.wait(by.connection, {
      places,
      isWanted: () => !by.isOver && clock.nowMs() < untilMs,
      start: () => start(Math.max(1, Math.min(deadlineMs, Math.ceil(untilMs - clock.nowMs())))),
      drop,
    });
  }
}
