/**
 * Client writes in progress at this replica: waiting for a slot, proposed, or forwarded to the
 * leader. An answer finds its request by command id, never by slot, because another command may be
 * chosen in that slot.
 *
 * A command has at most one attempt under way, and is submitted again only when that one can never
 * be applied (stamp.ts). Every request ends exactly once: as `applied`; as `notApplied`, but only if
 * no attempt is under way; or as `unknown`.
 */
import type { CommandAnswer } from '../../kv/answer.ts';
import type { CommandId } from '../../kv/command-id.ts';
import { assert } from '../../runtime/assert.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { ChurnMap } from '../../runtime/churn-map.ts';
import type { NotDoneReason, WriteOutcome, WriteTimer } from '../outcomes.ts';
import type { Meter } from '../ports.ts';
import type { TracedWrite } from '../traces/traced-write.ts';
import { isBelow, type Stamp } from '../../applier/stamp.ts';

/** The queue's array is compacted once this many dequeued entries have accumulated. */
const COMPACT_AFTER = 1024;

/** One submission of a command, either to a leader or to this replica's own log. */
export interface Attempt {
  readonly to: ReplicaId | 'log';
  /** The leader's epoch and ballot. */
  readonly stamp: Stamp;
  /** When the command was last sent, and how often it was resent within its ballot. */
  readonly sentAtMs: number;
  readonly repeats: number;
}

export interface PendingWrite {
  readonly id: CommandId;
  /** The encoded command. */
  bytes: Uint8Array;
  readonly deadlineAtMs: number;
  /** The peer that forwarded the request. Such a request is not forwarded again. */
  readonly origin: ReplicaId | undefined;
  settle: (outcome: WriteOutcome) => void;
  /** The submission in flight, if any. While it is set, the command may still be applied. */
  sent: Attempt | undefined;
  /** True if the command starts no timer, such as a TTL or lease (kv/operation.ts). */
  readonly isTimeless: boolean;
  /** Fail the write early once this replica has had no leader for `noLeaderMs`. */
  readonly requiresLeader?: boolean | undefined;
  /** Present if the write is traced. */
  trace?: TracedWrite | undefined;
  timer?: WriteTimer | undefined;
}

const NO_BYTES = new Uint8Array(0);
const LEADER_GONE: WriteOutcome = { type: 'notApplied', reason: 'noLeader' };
const SETTLED = (): void => undefined;

export interface PendingWriteLimits {
  readonly pendingRequests: number;
  readonly pendingBytes: number;
}

export class PendingWrites {
  readonly #limits: PendingWriteLimits;
  readonly #onLimit: Meter['onLimit'] | undefined;
  readonly #byId = new ChurnMap<CommandId, PendingWrite>();
  #queue: PendingWrite[] = [];
  #head = 0;
  #bytes = 0;
  #resubmitted = 0;

  constructor(limits: PendingWriteLimits, onLimit?: Meter['onLimit']) {
    this.#onLimit = onLimit;
    this.#limits = limits;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** How many times commands were requeued after a leader change. */
  get resubmitted(): number {
    return this.#resubmitted;
  }

  get(id: CommandId): PendingWrite | undefined {
    return this.#byId.get(id);
  }

  get all(): Iterable<PendingWrite> {
    return this.#byId.values();
  }

  /** Queues a request, or refuses it at once if too many are pending. */
  add(request: PendingWrite): void {
    const earlier = this.#byId.get(request.id);
    // Drop a pending write with the same id: peers resubmit only if it can no longer be applied.
    if (earlier !== undefined) this.settle(earlier, LEADER_GONE);
    const areTooMany = this.#byId.size >= this.#limits.pendingRequests;
    if (areTooMany || this.#bytes + request.bytes.length > this.#limits.pendingBytes) {
      this.#onLimit?.(areTooMany ? 'pendingRequests' : 'pendingBytes');
      request.settle({ type: 'notApplied', reason: 'overloaded' });
      return;
    }
    this.#byId.set(request.id, request);
    this.#bytes += request.bytes.length;
    this.#queue.push(request);
  }

  /** How many requests have no slot yet. A few of them may have ended already. */
  get unsent(): number {
    return this.#queue.length - this.#head;
  }

  /** How many entries the queue holds in memory, including some whose requests have ended. */
  get queued(): number {
    return this.#queue.length;
  }

  /** The first request that has no slot yet. It stays in the queue. */
  peek(): PendingWrite | undefined {
    while (this.#head < this.#queue.length) {
      const request = this.#queue[this.#head];
      if (request !== undefined && this.#byId.get(request.id) === request) return request;
      this.#advance();
    }
    return undefined;
  }

  /** Advances the queue's head. Compacts periodically, as under load the queue is never empty. */
  #advance(): void {
    this.#head += 1;
    if (this.#head < COMPACT_AFTER && this.#head < this.#queue.length) return;
    this.#queue = this.#queue.slice(this.#head);
    this.#head = 0;
  }

  /** Dequeues the first request. It stays pending until it has an outcome. */
  take(attempt: Attempt): void {
    const request = this.peek();
    if (request === undefined) return;
    assert(request.sent === undefined, 'I14: a write has one attempt under way');
    request.sent = attempt;
    request.timer?.begin(attempt.to === 'log' ? 'replicate' : 'forward');
    this.#advance();
  }

  applied(id: CommandId, slot: Slot, answer: CommandAnswer): void {
    const request = this.#byId.get(id);
    if (request === undefined) return;
    this.settle(request, { type: 'applied', slot, answer });
  }

  /**
   * Resubmits writes that were sent to a leader older than the given epoch and ballot (stamp.ts).
   * None is applied twice: a write that was applied has been answered and is no longer pending.
   */
  passed(mark: Stamp): void {
    for (const request of this.#byId.values()) {
      const stamp = request.sent?.stamp;
      if (stamp !== undefined && isBelow(stamp, mark)) this.submitAgain(request);
    }
  }

  /** Requeues a write that was lost in a leader change. A forwarded write is refused instead. */
  submitAgain(request: PendingWrite): void {
    if (request.origin !== undefined) return this.settle(request, LEADER_GONE);
    assert(request.sent !== undefined, 'I14: only an attempt under way is replaced');
    request.sent = undefined;
    request.trace?.restart();
    request.timer?.begin('batch');
    this.#queue.push(request);
    this.#resubmitted += 1;
  }

  /** Fails all pending writes at shutdown. Those already submitted get the outcome `unknown`. */
  close(reason: NotDoneReason): void {
    this.refuse(reason, () => true);
    for (const request of this.#byId.values()) {
      this.settle(request, { type: 'unknown', reason: 'interrupted' });
    }
  }

  /** Refuses the matching writes, except those that are already proposed or forwarded. */
  refuse(reason: NotDoneReason, isMeant: (request: PendingWrite) => boolean): void {
    for (const request of this.#byId.values()) {
      if (request.sent === undefined && isMeant(request)) {
        this.settle(request, { type: 'notApplied', reason });
      }
    }
  }

  /** Ends writes past their deadline: unsent ones with `reason`, the others as `unknown`. */
  expire(nowMs: number, reason: 'deadline' | 'noLeader'): void {
    this.refuse(reason, ({ deadlineAtMs }) => deadlineAtMs <= nowMs);
    for (const request of this.#byId.values()) {
      if (request.sent === undefined || request.deadlineAtMs > nowMs) continue;
      this.settle(request, { type: 'unknown', reason: 'deadline' });
    }
  }

  settle(request: PendingWrite, outcome: WriteOutcome): void {
    if (!this.#byId.delete(request.id)) return;
    const { settle } = request;
    this.#bytes -= request.bytes.length;
    releaseMemory(request);
    settle(outcome);
  }
}

/**
 * Clears a finished request's references. A frequently changed `Map` leaves old tables behind,
 * which retain its entries until the next full garbage collection. Without this, the HTTP request,
 * its response and the command stay alive too, and GC takes a third of a leader's time.
 */
function releaseMemory(request: PendingWrite): void {
  request.settle = SETTLED;
  request.trace = undefined;
  if (request.timer !== undefined) request.timer = undefined;
  request.bytes = NO_BYTES;
}
