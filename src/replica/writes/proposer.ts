/**
 * Moves clients' commands towards the log: the leader puts them into slots, any other replica
 * forwards them to the leader (forwarding.ts).
 *
 * A batch is cut only when no write of the log is in progress. Commands that arrive during a write
 * form the next batch, so one synced write and one round trip carry many commands. Under load the
 * leader waits a little longer (batch-timing.ts).
 */
import { encodeBatch } from '../../kv/batch-codec.ts';
import { encodeCommand } from '../../kv/command-codec.ts';
import { isTimeless, type Operation } from '../../kv/operation.ts';
import { type Ballot, isSame, type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import { isNoopChosen } from '../../paxos/core-state.ts';
import { bytesInFlight, canPropose } from '../../paxos/phase2.ts';
import type { WriteDone, WriteOptions } from '../outcomes.ts';
import { BatchTiming, WRITE_BATCHING } from '../batch-timing.ts';
import { commandId } from './forward-filter.ts';
import { Forwarding, type ForwardingOptions } from './forwarding.ts';
import type { RoleChange } from '../loop.ts';
import type { Scheduler } from '../../runtime/clock.ts';
import type { Attempt, PendingWrite } from './pending-writes.ts';
import { type LeaseStore, RenewalBatching } from './renewal-batching.ts';
import { isSameStamp, markOf, type Stamp, stampOf } from '../../applier/stamp.ts';
import { TimedSlots } from '../traces/timed-slots.ts';
import type { TracedWrite } from '../traces/traced-write.ts';
import { WriteTraces, type WriteTracesOptions } from '../traces/write-traces.ts';

/**
 * Maximum bytes of proposals in flight. Heartbeats queue behind proposals, so too many large ones
 * would make them late.
 */
const MAX_FLIGHT_BYTES = 2 * 1024 * 1024;

export interface ProposerOptions
  extends WriteTracesOptions, Omit<ForwardingOptions, keyof WriteTracesOptions | 'traces'> {
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly store: ForwardingOptions['store'] & LeaseStore;
  readonly bootNonce: string;
  readonly wallMs: () => number;
  /** The followers that should learn from the votes for a batch with commands of `origins`. */
  readonly learnersFor: (origins: readonly ReplicaId[], nowMs: number) => readonly ReplicaId[];
  readonly limits: WriteTracesOptions['limits'] &
    ForwardingOptions['limits'] & { readonly slotBytes: number };
}

export class Proposer {
  readonly traces: WriteTraces;
  readonly timedSlots: TimedSlots;
  readonly forwarding: Forwarding;
  readonly #options: ProposerOptions;
  readonly #timing: BatchTiming;
  readonly #renewals: RenewalBatching;
  /** Counter for the ids of commands that originate at this replica. */
  #counter = 0;
  /** The leader and its ballot, as last reported. */
  #leader: ReplicaId | undefined;
  #ballot: Ballot = ZERO_BALLOT;
  /** The traced writes of the most recent batch. */
  #traced: TracedWrite[] = [];
  /** The store's epoch and leader ballot after the last applied slot (stamp.ts). */
  #mark: Stamp;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#timing = new BatchTiming(WRITE_BATCHING, options.scheduler, () => options.loop.wake());
    this.#renewals = new RenewalBatching(options.store);
    this.traces = new WriteTraces(options);
    this.timedSlots = new TimedSlots(options);
    this.forwarding = new Forwarding({ ...options, traces: this.traces });
    this.#mark = markOf(options.store);
  }

  /** Queues a command of a client of this replica. `done` is called once, with the outcome. */
  add(operation: Operation, options: WriteOptions, done: WriteDone): void {
    const { bootNonce, clock, loop, writes } = this.#options;
    this.#counter += 1;
    const id = commandId(bootNonce, this.#counter);
    const { by, deadlineMs, fence, idempotency, note, requiresLeader, timer } = options;
    timer?.begin('batch');
    const trace = options.trace === true ? this.traces.begin() : undefined;
    const bytes = encodeCommand({ id, operation, idempotency, fence, by, note });
    loop.noteCommand(bytes.length);
    const nowMs = clock.nowMs();
    const deadlineAtMs = nowMs + deadlineMs;
    this.#renewals.add(operation, deadlineMs, writes.size, nowMs);
    writes.add({
      id,
      bytes,
      deadlineAtMs,
      origin: undefined,
      isTimeless: isTimeless({ idempotency, operation }),
      settle:
        trace === undefined ? done : this.traces.settlingOwn(trace, { id, deadlineAtMs }, done),
      sent: undefined,
      requiresLeader,
      trace,
      timer,
    });
  }

  /**
   * Resubmits pending writes if the applied slot shows a leader change. Call it after answering
   * that slot's clients.
   */
  onApplied(): void {
    const { store, writes } = this.#options;
    const mark = markOf(store);
    if (isSameStamp(mark, this.#mark)) return;
    this.#mark = mark;
    writes.passed(mark);
  }

  /** A forwarded command is only ever proposed in the ballot that it was meant for. */
  onRole({ role, ballot, leader }: RoleChange): void {
    const { loop, writes } = this.#options;
    const { self } = loop.core;
    const isNew = leader !== this.#leader || !isSame(ballot, this.#ballot);
    if (!isNew) return;
    if (this.#leader === self) writes.refuse('noLeader', isForwardedHere);
    this.#leader = leader;
    this.#ballot = ballot;
    if (role === 'leader') this.forwarding.onLeading();
  }

  /**
   * Handles the end of an epoch. All commands that its leader proposed precede the stop command, so
   * they are chosen, and their clients are answered when they are applied. Forwarded commands
   * without a slot are refused. Commands of the leader's own clients wait for the next leader.
   */
  onEpochEnded(): void {
    const { loop, writes } = this.#options;
    if (this.#leader !== loop.core.self) return;
    this.#leader = undefined;
    writes.refuse('noLeader', isForwardedHere);
  }

  run(nowMs: number): void {
    const { core } = this.#options.loop;
    this.traces.expire(nowMs);
    if (this.#renewals.holds(this.#options.writes.unsent, nowMs)) return;
    if (core.role.name === 'leader') this.#propose(core.role.ballot, nowMs);
    else this.forwarding.run(nowMs);
  }

  #propose(ballot: Ballot, nowMs: number): void {
    const { clock, loop, writes } = this.#options;
    if (loop.commit.isBusy || writes.peek() === undefined) return;
    if (!this.#timing.isDue(writes.unsent, clock.nowMs())) return;
    const stamp = stampOf(loop.core.membership, ballot);
    const attempt: Attempt = { to: 'log', stamp, sentAtMs: nowMs, repeats: 0 };
    const wallMs = this.#options.wallMs();
    while (this.#next() !== undefined && this.#canPropose()) {
      const { commands, origins } = this.#cutBatch(attempt);
      const awaitedBy = this.#options.learnersFor(origins, nowMs);
      if (this.#traced.length > 0) this.#traceNext(commands.length);
      const bytes = encodeBatch(commands, ballot, wallMs);
      loop.input({ type: 'propose', bytes, awaitedBy });
    }
  }

  /**
   * The next command to propose. One that may start a TTL or lease waits until the leader's initial
   * no-op is chosen. Otherwise its expiry time could depend on a clock that later leaders do not
   * know (paxos/leadership/cluster-time.ts). Later commands wait too, to preserve their order.
   */
  #next(): PendingWrite | undefined {
    const { loop, writes } = this.#options;
    const request = writes.peek();
    return request?.isTimeless === true || isNoopChosen(loop.core) ? request : undefined;
  }

  #canPropose(): boolean {
    const { core } = this.#options.loop;
    return canPropose(core) && bytesInFlight(core) < MAX_FLIGHT_BYTES;
  }

  /** Takes as many commands from the queue as fit into one slot, but at least one. */
  #cutBatch(attempt: Attempt): { commands: Uint8Array[]; origins: ReplicaId[] } {
    const { limits, writes } = this.#options;
    const open = writes.size;
    const commands: Uint8Array[] = [];
    const origins = new Set<ReplicaId>();
    let bytes = 0;
    for (let request = this.#next(); request !== undefined; request = this.#next()) {
      bytes += request.bytes.length;
      if (commands.length > 0 && bytes > limits.slotBytes) break;
      commands.push(request.bytes);
      if (request.origin !== undefined) origins.add(request.origin);
      if (request.trace !== undefined) this.#traced.push(request.trace);
      if (request.timer !== undefined) this.timedSlots.add(request.timer);
      writes.take(attempt);
    }
    this.#timing.cut(open, commands.length, bytes);
    return { commands, origins: [...origins] };
  }

  /** Traces the batch that gets the next slot. */
  #traceNext(commands: number): void {
    const { role } = this.#options.loop.core;
    const traced = this.#traced;
    this.#traced = [];
    if (role.name === 'leader') this.traces.propose(traced, role.ballot, role.nextSlot, commands);
  }
}

function isForwardedHere({ origin }: PendingWrite): boolean {
  return origin !== undefined;
}
