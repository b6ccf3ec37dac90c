/**
 * Traces of single writes, for clients that ask for one:
 *
 *   leader --trace--> all      "how long do you take for this slot?"; just before its accept
 *   leader <--traced-- each    just before its accepted
 *
 * The core knows nothing about this. While a write is traced, the steps of the core are watched
 * from outside. The number of traces at a time is limited; other writes are made without one.
 */
import type { CommandId } from '../../kv/command-id.ts';
import { type Ballot, isSame, type ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import { isVoter } from '../../paxos/membership.ts';
import type { Announce } from '../../paxos/messages.ts';
import { peersOf } from '../../paxos/step-context.ts';
import { leaderTimeoutTicksOf } from '../../paxos/leadership/timeouts.ts';
import type { Trace, Traced } from '../../transport/messages/messages.ts';
import type { Network } from '../../transport/network.ts';
import type { WriteTrace } from '../../transport/write-trace.ts';
import type { WriteDone, WriteOutcome } from '../outcomes.ts';
import type { Loop } from '../loop.ts';
import type { StepWatchers } from './step-watchers.ts';
import type { StepWatcher } from '../ports.ts';
import type { Clock } from '../../runtime/clock.ts';
import { TracedAccepts } from './traced-accepts.ts';
import { TracedWrite } from './traced-write.ts';

export interface WriteTracesOptions {
  readonly loop: Loop;
  readonly network: Network;
  readonly clock: Clock;
  readonly stepWatchers: StepWatchers;
  readonly limits: { readonly tracedWrites: number; readonly tickMs: number };
}

/** The result of a forwarded write, held back until the leader's trace arrives. */
interface HeldResult {
  readonly write: TracedWrite;
  readonly untilMs: number;
  readonly settle: () => void;
}

export class WriteTraces implements StepWatcher {
  readonly #options: WriteTracesOptions;
  readonly #accepts: TracedAccepts;
  readonly #open = new Set<TracedWrite>();
  readonly #bySlot = new Map<Slot, readonly TracedWrite[]>();
  readonly #held = new Map<CommandId, HeldResult>();

  constructor(options: WriteTracesOptions) {
    this.#options = options;
    this.#accepts = new TracedAccepts(options);
  }

  /** Starts to trace a write that has just arrived. `undefined` if too many are being traced. */
  begin(): TracedWrite | undefined {
    const { clock, limits, stepWatchers } = this.#options;
    if (this.#open.size >= limits.tracedWrites) return undefined;
    const write = new TracedWrite(clock);
    if (this.#open.size === 0) stepWatchers.add(this);
    this.#open.add(write);
    return write;
  }

  /** Wraps `done` so that it also gets the trace, if the write is traced. */
  settling(write: TracedWrite | undefined, done: WriteDone): (outcome: WriteOutcome) => void {
    if (write === undefined) return done;
    return (outcome) => {
      this.#end(write);
      done(outcome, write.trace(this.#options.loop.core.self, outcome.type === 'applied'));
    };
  }

  /**
   * Wraps a local client's `done` to add the trace. A follower can know the result before the
   * leader has sent its trace, and then waits up to a leader timeout for that.
   */
  settlingOwn(
    write: TracedWrite,
    { deadlineAtMs, id }: { readonly id: CommandId; readonly deadlineAtMs: number },
    done: WriteDone,
  ): (outcome: WriteOutcome) => void {
    const { clock, limits, loop } = this.#options;
    const settle = this.settling(write, done);
    return (outcome) => {
      if (outcome.type !== 'applied' || !write.awaitsLeader) return settle(outcome);
      const timeoutAtMs = clock.nowMs() + leaderTimeoutTicksOf(loop.core) * limits.tickMs;
      const untilMs = Math.min(deadlineAtMs, timeoutAtMs);
      this.#held.set(id, { write, untilMs, settle: () => settle(outcome) });
    };
  }

  /** Returns a held result to its client, with the leader's trace if there is one. */
  release(id: CommandId, leaderTrace?: WriteTrace): void {
    const held = this.#held.get(id);
    this.#held.delete(id);
    if (leaderTrace !== undefined) held?.write.addLeaderTrace(leaderTrace);
    held?.settle();
  }

  /** Returns the held results whose wait for the leader's trace is over. */
  expire(nowMs: number): void {
    for (const [id, { untilMs }] of this.#held) if (untilMs <= nowMs) this.release(id);
  }

  /** Starts tracing a slot. Call it right before the core proposes the batch with these writes. */
  propose(writes: readonly TracedWrite[], ballot: Ballot, slot: Slot, commands: number): void {
    const { loop, network } = this.#options;
    const { epoch } = loop.core.membership;
    for (const peer of peersOf(loop.core)) network.send(peer, { type: 'trace', ballot, slot });
    for (const write of writes) write.propose({ slot, epoch, ballot, commands });
    this.#bySlot.set(slot, writes);
  }

  /** Handles a leader's request to trace a slot at this acceptor. */
  receiveTrace(from: ReplicaId, message: Trace): void {
    this.#accepts.expect(from, message);
  }

  receiveTraced(from: ReplicaId, { ballot, heldUs, slot }: Traced): void {
    for (const write of this.#at(slot, ballot)) write.held(from, heldUs);
  }

  /** Stops watching the core's steps when the replica shuts down. */
  close(): void {
    this.expire(Infinity);
    this.#accepts.close();
    this.#bySlot.clear();
    this.#options.stepWatchers.remove(this);
  }

  started(): void {}

  before(core: CoreState, input: Input): void {
    if (input.type !== 'message') return;
    const { from, message } = input;
    if (message.type === 'announce' && from === core.self) this.#noteLearned(core, message);
    if (message.type !== 'accepted' || !isVoter(core.membership, from)) return;
    for (const write of this.#at(message.slot, message.ballot)) write.acceptedBy(from);
  }

  after(core: CoreState, input: Input, effects: readonly Effect[]): void {
    if (core.role.name !== 'leader') return;
    if (input.type === 'propose') this.#awaitSync(core, core.role.nextSlot - 1);
    const handedOn = effects.flatMap((effect) => (effect.type === 'chosen' ? [effect.slot] : []));
    for (const slot of this.#bySlot.keys()) {
      const isChosen = handedOn.includes(slot) || core.role.inFlight.get(slot)?.chosen === true;
      if (isChosen) for (const write of this.#in(slot)) write.chosen();
    }
  }

  /** A follower announces slots to itself when it has counted their votes (paxos/shared-votes). */
  #noteLearned({ learner, self, tally }: CoreState, { ballot, chosenUpTo }: Announce): void {
    if (!isSame(ballot, tally.ballot)) return;
    for (let slot = learner.chosenUpTo + 1; slot <= chosenUpTo; slot += 1) {
      const from = [ballot.leader, self, ...(tally.votes.get(slot) ?? [])];
      for (const write of this.#open) write.learned(slot, from);
    }
  }

  #awaitSync(core: CoreState, slot: Slot): void {
    const { commit } = this.#options.loop;
    commit.hold(core.writes, () => {
      for (const write of this.#in(slot)) write.durable(core.self, commit.lastStartedAtMs);
    });
  }

  /** The traced writes whose current attempt is in this slot. */
  #in(slot: Slot): readonly TracedWrite[] {
    return (this.#bySlot.get(slot) ?? []).filter(({ place }) => place?.slot === slot);
  }

  #at(slot: Slot, ballot: Ballot): readonly TracedWrite[] {
    return this.#in(slot).filter(
      ({ place }) => place !== undefined && isSame(place.ballot, ballot),
    );
  }

  #end(write: TracedWrite): void {
    this.#open.delete(write);
    // Check every slot, because a resubmitted write may be in several.
    for (const slot of this.#bySlot.keys()) {
      const left = (this.#bySlot.get(slot) ?? []).filter((one) => one !== write);
      if (left.length > 0) this.#bySlot.set(slot, left);
      else this.#bySlot.delete(slot);
    }
    if (this.#open.size === 0) this.#options.stepWatchers.remove(this);
  }
}
