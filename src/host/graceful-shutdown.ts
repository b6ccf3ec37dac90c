/**
 * Shuts a replica down without disturbing its clients: it logs the cluster time, hands leadership
 * to another replica, lets pending requests finish, and writes the state to the disk. Only then does
 * it stop.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { bestSuccessor } from '../replica/membership/successor-rules.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';
import type { Replica } from '../replica/replica.ts';

/** Poll interval while shutdown waits for the handover or for pending requests. */
const POLL_MS = 10;
/** Timeout of the whole leadership handover. The other replicas then elect a leader themselves. */
const HAND_OVER_MS = 1_000;
/** How long to wait for one successor: a little more than the usual leader timeout. */
const ATTEMPT_MS = 350;

export interface HandOverOptions {
  readonly replica: Replica;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/**
 * Hands leadership to the best successor. If that one does not take over in time, for instance
 * because its disk has started to hang, the next best one is tried.
 *
 * `done` is called once: when another replica leads, when this one does not lead, or when time is
 * up. The returned function cancels the attempt.
 */
export function handOver(options: HandOverOptions, done: () => void): () => void {
  const { clock, replica, scheduler } = options;
  const untilMs = clock.nowMs() + HAND_OVER_MS;
  const asked = new Set<ReplicaId>();
  let isWaiting = false;
  const isOver = (): boolean => {
    const { core, peers } = replica;
    if (replica.isStopped || clock.nowMs() >= untilMs) return true;
    // Wait for the successor's election: shutting down now would compete with it for CPU and disk.
    if (isWaiting) return false;
    if (core.role.name !== 'leader') return true;
    const to = bestSuccessor(
      core,
      peers.members(core).filter(({ id }) => !asked.has(id)),
    );
    if (to === undefined) return true;
    asked.add(to);
    isWaiting = true;
    const attemptEnded = (): void => {
      isWaiting = false;
    };
    replica.members.leadershipTransfer.start({
      to,
      deadlineMs: ATTEMPT_MS,
      isLeaving: true,
      done: attemptEnded,
    });
    return false;
  };
  if (isOver()) {
    done();
    return () => undefined;
  }
  const stopLooking = scheduler.every(POLL_MS, () => {
    if (!isOver()) return;
    stopLooking();
    done();
  });
  return stopLooking;
}

export interface GracefulShutdownOptions extends HandOverOptions {
  readonly withinMs: number;
}

export class GracefulShutdown {
  readonly #options: GracefulShutdownOptions;
  readonly #done: () => void;
  readonly #startedAtMs: number;
  #stopLooking: () => void = () => undefined;
  #stopHandingOver: () => void = () => undefined;
  #isHandedOver = false;
  #isFlushing = false;
  #isOver = false;

  constructor(options: GracefulShutdownOptions, done: () => void) {
    this.#options = options;
    this.#done = done;
    this.#startedAtMs = options.clock.nowMs();
  }

  start(): void {
    this.#options.replica.leaderWrites.idleTime.saveBeforeStop();
    this.#stopHandingOver = handOver(this.#options, () => {
      this.#isHandedOver = true;
    });
    const { scheduler } = this.#options;
    this.#stopLooking = scheduler.every(POLL_MS, () => this.#look());
  }

  #look(): void {
    const { clock, replica, withinMs } = this.#options;
    const elapsedMs = clock.nowMs() - this.#startedAtMs;
    if (elapsedMs >= withinMs || replica.isStopped) {
      this.#end();
      return;
    }
    if (!this.#isHandedOver) return;
    replica.beginClosing();
    const { reads, requests } = replica.waiting;
    // If the whole cluster is stopping, no leader will come to finish the pending requests.
    const isWorthWaiting = reads + requests > 0 && !replica.isLongLeaderless;
    if (isWorthWaiting || replica.requests.readLease.isOwed || this.#isFlushing) return;
    this.#isFlushing = true;
    replica.flusher.flushBeforeClose(() => this.#end());
  }

  /** Completes the shutdown. Idempotent: a hung disk may finish its flush after the timeout. */
  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopHandingOver();
    this.#stopLooking();
    this.#options.replica.close();
    this.#done();
  }
}
