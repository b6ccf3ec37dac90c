/**
 * A client call as the services see it, independent of the transport (gRPC or JSON).
 *
 * A call ends exactly once: with a response, a failure, a disconnect or an expired deadline.
 * Anything sent after that is dropped. Long-lived calls are also cancelled when the port closes,
 * when the caller loses a required right, or when they require a leader and the replica has been
 * without one for too long.
 */
import { mayPropose, type Right } from '../api/access/rights.ts';
import type { Caller, Denial, Subject } from '../api/caller.ts';
import type { Share } from '../api/admission/memory-budget.ts';
import type { Requester } from '../api/admission/request-queues.ts';
import { isAccessOperation } from '../kv/access/access-codec.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import type { Operation } from '../kv/operation.ts';
import { countParts } from '../kv/transactions/transaction.ts';
import type { ReadGrant, ReadOptions, WriteOutcome } from '../replica/outcomes.ts';
import { denied, Failure, FAILURES, notDone, refusalIn } from './failures.ts';
import { PARTS_AT_ONCE } from './limits.ts';
import type { EtcdReplica, PortContext } from './port-context.ts';
import type { Outgoing } from './protocol/messages.ts';
import type { MethodName } from './protocol/methods.ts';
import type { StoreReader } from '../storage/state/state.ts';

/** How long a serializable read waits for a revision that this replica has not reached. */
const UNDER_WAY_MS = 1_000;

/** The transport underneath a call: gRPC or JSON. */
export interface Wire<Response> {
  readonly share: Share;
  readonly connection?: object;
  /** The memory that the call's request takes. */
  readonly heldBytes?: number;
  /** The consistency that a lease read got, for the response header `synod-consistency`. */
  consistency?: ReadOptions['consistency'] | undefined;
  /** More headers for the response of a stream, unless they have been sent. */
  metadata?: Failure['metadata'] | undefined;
  /** Returns false on backpressure. The transport calls `drained` once the client catches up. */
  send(response: Response): boolean;
  /** Sends the response of a unary call and ends the call. */
  respond(response: Response): void;
  end(failure?: Failure): void;
  /** Stops delivering requests and the half-close until `resume`. */
  pause(): void;
  resume(): void;
  /** Tells the transport that the call has become long-lived. */
  makeLongLived?(): void;
}

/** Call metadata from the request headers. */
export interface CallHead {
  readonly method: MethodName;
  readonly caller: Caller;
  /** The client's timeout, or `Infinity` if it set no deadline. */
  readonly timeoutMs: number;
  readonly needsLeader: boolean;
}

/** How long a call may wait for its turn in a burst, unless its client's deadline is earlier. */
const PATIENCE_MS = 60_000;

export class Call<Response = never> implements Requester {
  readonly port: PortContext;
  readonly method: MethodName;
  readonly caller: Caller;
  /** Whether the client requires a leader, which it signals with the `hasleader` metadata. */
  readonly needsLeader: boolean;
  /** From when an outage ends a watch without `hasleader`. Clients resume no other such call. */
  readonly endsInOutageFromMs: number;
  readonly #wire: Wire<Response>;
  readonly #untilMs: number;
  #onEnd: Set<() => void> | undefined;
  #onDrain: (() => void) | undefined;
  #subject: (() => Subject) | undefined;
  #isOver = false;
  #isFull = false;
  #isLongLived = false;

  constructor(port: PortContext, wire: Wire<Response>, head: CallHead) {
    this.port = port;
    this.method = head.method;
    this.caller = head.caller;
    this.needsLeader = head.needsLeader;
    this.#wire = wire;
    const nowMs = port.clock.nowMs();
    this.#untilMs = nowMs + head.timeoutMs;
    this.endsInOutageFromMs =
      head.method === 'Watch' && !head.needsLeader
        ? port.api.outage.endsWatchFromMs(nowMs)
        : Infinity;
    port.inFlight.requests += 1;
  }

  get replica(): EtcdReplica {
    return this.port.replica;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Timeout for the next read or write: `requestMs`, capped by the client's deadline. Once the call
   * has ended, the cap no longer applies, so that a service can clean up.
   */
  get deadlineMs(): number {
    const { clock, limits } = this.port;
    if (this.#isOver) return limits.requestMs;
    return Math.max(1, Math.min(limits.requestMs, Math.ceil(this.#untilMs - clock.nowMs())));
  }

  /** Time left until the client's deadline; infinite if it set none. */
  get timeLeftMs(): number {
    return this.#untilMs - this.port.clock.nowMs();
  }

  get patienceMs(): number {
    // Without a leader, waiting longer than usual would only keep the client from another replica.
    return this.port.isLongLeaderless() ? 0 : Math.min(PATIENCE_MS, this.timeLeftMs);
  }

  get span(): Requester['span'] {
    return this.caller.trace?.span;
  }

  get connection(): object {
    return this.#wire.connection ?? this;
  }

  get heldBytes(): number {
    return this.#wire.heldBytes ?? 0;
  }

  /** Tracks this call's usage of the shared memory budget for responses. */
  get share(): Share {
    return this.#wire.share;
  }

  get isOverdue(): boolean {
    return this.port.clock.nowMs() > this.#untilMs;
  }

  header(revision?: number): Outgoing<'ResponseHeader'> {
    return this.port.header(revision);
  }

  /** Ends a unary call. */
  respond(response: Response): void {
    if (this.#isOver) return;
    this.#isOver = true;
    try {
      this.#wire.respond(response);
    } catch (error) {
      this.port.api.survive(error);
      this.#wire.end(FAILURES.bug);
    }
    this.#release();
  }

  /** Runs `step`. A bug in it fails only this call, if the replica can survive it. */
  attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.port.api.survive(error);
      this.fail(FAILURES.bug);
    }
  }

  fail(failure: Failure): void {
    this.end(failure);
  }

  /** Ends a stream, after everything that was sent. */
  end(failure?: Failure): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#wire.end(failure);
    this.#release();
  }

  /**
   * Sends a stream message. Returns false on backpressure: hold back non-urgent messages until the
   * `onDrain` listener runs. The call is aborted if the client then reads nothing for `sendMs`.
   */
  send(response: Response): boolean {
    this.#isFull = this.#isOver || !this.#wire.send(response);
    return !this.#isFull;
  }

  /** Adds headers to a stream. It has no effect after the first message. */
  setMetadata(metadata: Failure['metadata']): void {
    this.#wire.metadata = metadata;
  }

  /** Calls `resume` once backpressure clears, unless the call ends. Do not mix with `onDrain`. */
  whenRoom(resume: () => void): void {
    this.#onDrain = undefined;
    if (this.#isFull) this.#onDrain = () => this.whenRoom(resume);
    else resume();
  }

  /** Sets the single listener that is called each time backpressure clears. */
  onDrain(listener: () => void): void {
    this.#onDrain = listener;
  }

  /** Pauses delivery of the client's stream messages, including its half-close, until `resume`. */
  pause(): void {
    if (!this.#isOver) this.#wire.pause();
  }

  /** Resumes a paused stream. May deliver requests synchronously. */
  resume(): void {
    if (!this.#isOver) this.#wire.resume();
  }

  /** Calls `listener` when the call ends, or now if it has. Returns an unsubscribe function. */
  onEnd(listener: () => void): () => void {
    if (this.#isOver) listener();
    else (this.#onEnd ??= new Set()).add(listener);
    return () => this.#onEnd?.delete(listener);
  }

  get isLongLived(): boolean {
    return this.#isLongLived;
  }

  /**
   * Marks the call as long-lived. Streams always are; a unary call must be marked before it waits
   * for other clients. Returns false if the call has ended or is rejected.
   */
  makeLongLived(): boolean {
    const { port } = this;
    if (this.#isOver || this.#isLongLived) return !this.#isOver;
    // Unauthenticated streams get half the stream limit, to leave room for authenticated ones.
    const streams = port.limits.streams / (this.#isPublicStream ? 2 : 1);
    if (port.longLived.size >= port.limits.streams / 2)
      port.spent.values().next().value?.fail(FAILURES.busy);
    if (port.isClosing) this.fail(FAILURES.stopped);
    else if (this.hasLostAccess()) this.fail(FAILURES.invalidToken);
    else if (port.longLived.size >= streams) {
      port.api.onLimit('streams', 'etcd');
      this.fail(FAILURES.tooManyRequests);
    } else {
      this.#isLongLived = true;
      port.inFlight.requests -= 1;
      port.longLived.add(this);
      this.#wire.makeLongLived?.();
    }
    return this.#isLongLived;
  }

  /** Sets what the client is trying to access, for the audit log in case access is denied. */
  asksFor(subject: () => Subject): void {
    this.#subject = subject;
  }

  /** Returns and audits the refusal if the caller lacks this right; otherwise `undefined`. */
  refusalOf(right: Right, subject = this.#subject): Failure | undefined {
    return this.caller.has(right)
      ? undefined
      : this.#deny(subject?.() ?? [], this.caller.denialOf(right));
  }

  /** Fails the call if the caller lacks this right. Use `withRight` for a call's first check. */
  allows(right: Right): boolean {
    const refusal = this.refusalOf(right);
    if (refusal !== undefined) this.fail(refusal);
    return refusal === undefined;
  }

  /** Calls `serve` if the caller has this right, and fails the call if not. */
  withRight(right: Right, serve: () => void): void {
    if (this.caller.has(right)) serve();
    else
      this.caller.catchUp(() => this.attempt(() => this.allows(right) && !this.#isOver && serve()));
  }

  hasLostAccess(): boolean {
    return !this.#isPublicStream && this.caller.hasLostAccess();
  }

  /**
   * Waits until a read can be served at the requested consistency, then calls `done` with the
   * store's revision, or fails the call. `right` is rechecked after the wait, in case it was
   * revoked.
   */
  read(
    options: Pick<ReadOptions, 'consistency' | 'keys'> & { readonly revision?: number | undefined },
    right: Right,
    done: (revision: number, store: StoreReader) => void,
  ): void {
    if (!this.caller.has(right))
      return this.withRight(right, () => this.read(options, right, done));
    if (this.#isLongLived) this.caller.needs(right);
    const { consistency, keys, revision = 0 } = options;
    const { deadlineMs, needsLeader: requiresLeader } = this;
    const wanted = { consistency, keys, deadlineMs, requiresLeader };
    const onGrant = (grant: ReadGrant): void => {
      if (grant.type === 'refused') return this.fail(notDone(grant.reason));
      if (consistency === 'lease') this.#wire.consistency = grant.consistency;
      try {
        this.attempt(
          () => !this.#isOver && this.allows(right) && done(grant.revision, grant.store),
        );
      } catch (error) {
        // An item is corrupt. Fail the call, and rethrow so that the replica replaces its state.
        this.fail(FAILURES.unreadable);
        throw error;
      }
    };
    const isUrgent = consistency === 'local' || this.method === 'LeaseKeepAlive';
    if (consistency === 'local' && revision > this.replica.revision) {
      // Another replica may have shown that revision a moment ago. A quorum knows, if one answers.
      const briefMs = Math.min(deadlineMs / 2, UNDER_WAY_MS);
      const latest = {
        consistency: 'linearizable',
        deadlineMs: briefMs,
        requiresLeader: true,
      } as const;
      this.replica.read(latest, () => this.replica.read(wanted, onGrant));
    } else if (isUrgent) this.replica.read(wanted, onGrant);
    else this.port.api.capacity.queues.read(this, wanted, onGrant);
  }

  /**
   * Submits a write and calls `done` with the state machine's result, even if the call has ended.
   * If the write fails or is refused (`refusalIn`), fails the call instead.
   */
  write(operation: Operation, done: (answer: CommandAnswer) => void): void {
    this.tryWrite(operation, (result) => {
      if (result instanceof Failure) this.fail(result);
      else done(result);
    });
  }

  /** Submits a write, even if the call has ended. Unlike `write`, passes failures to `done`. */
  tryWrite(
    operation: Operation,
    done: (result: CommandAnswer | Failure) => void,
    deadlineMs = this.deadlineMs,
  ): void {
    const { caller, port } = this;
    const { token } = caller;
    const right = mayPropose({ operation });
    const untilMs = port.clock.nowMs() + deadlineMs;
    const recheckRights = (): void =>
      caller.recheckRights(right, token, (isAllowed) => {
        if (isAllowed) this.tryWrite(operation, done, Math.max(1, untilMs - port.clock.nowMs()));
        else done(this.#deny(operation, caller.denialOf(right)));
      });
    if (!caller.has(right)) return recheckRights();
    const denial = caller.admitWrite(operation, this.replica.store);
    if (denial !== undefined) return done(this.#deny(operation, denial));
    const options = { deadlineMs, by: caller.sender, requiresLeader: this.needsLeader };
    const onOutcome = (outcome: WriteOutcome): void => {
      if (outcome.type === 'applied' && outcome.answer.type === 'tooManyLeases')
        port.api.onLimit('leases');
      const result = resultOf(outcome);
      if (result === FAILURES.permissionDenied) return recheckRights();
      const isGranted = !(result instanceof Failure) && result.type === 'leaseGranted';
      this.record(isGranted ? [`${result.lease}`] : operation, result);
      done(result);
    };
    const submit = (): void => port.api.capacity.queues.write(this, operation, options, onOutcome);
    // Defer a large transaction: authorizing and encoding it together would stall the event loop.
    const isLarge = operation.type === 'transaction' && countParts(operation) > PARTS_AT_ONCE;
    if (isLarge) port.api.capacity.turns.later(() => this.attempt(submit));
    else submit();
  }

  /** Records a change in the audit log. `write` and `tryWrite` do this themselves. */
  record(subject: Subject, result: Failure | { readonly revision?: number }): void {
    // Access changes are audited even while access control is off: they decide who gets in later.
    if (!this.caller.isAudited && !('type' in subject && isAccessOperation(subject))) return;
    if (result instanceof Failure) {
      // In the audit log, 504 means that the outcome is unknown.
      const status = result === FAILURES.unknownOutcome ? 504 : result.httpStatus;
      this.caller.recordChange(subject, { status });
    } else this.caller.recordChange(subject, { status: 200, revision: result.revision });
  }

  /** Called by the transport when the client has read everything sent so far. */
  drained(): void {
    this.#isFull = false;
    if (!this.#isOver) this.#onDrain?.();
  }

  /** Called by the transport when the client has disconnected or cancelled. */
  abandon(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#release();
  }

  get #isPublicStream(): boolean {
    return this.method === 'HealthWatch';
  }

  #deny(subject: Subject, denial: Denial): Failure {
    const failure = denied(denial);
    this.caller.recordRefusal(subject, failure.httpStatus);
    return failure;
  }

  #release(): void {
    if (this.#isLongLived) this.port.longLived.delete(this);
    else this.port.inFlight.requests -= 1;
    if (this.#onEnd !== undefined) for (const listener of this.#onEnd) listener();
    this.#onEnd = undefined;
  }
}

function resultOf(outcome: WriteOutcome): CommandAnswer | Failure {
  if (outcome.type === 'applied') return refusalIn(outcome.answer) ?? outcome.answer;
  return outcome.type === 'unknown' ? FAILURES.unknownOutcome : notDone(outcome.reason);
}
