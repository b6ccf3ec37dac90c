/**
 * Checks each step of one replica's core: its input, its state, and the effects that it wants.
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import { levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Command, Slot } from '../../../../src/paxos/command.ts';
import type { CoreState } from '../../../../src/paxos/core-state.ts';
import type { Effect, Input, LogRecord, RoleName } from '../../../../src/paxos/effects.ts';
import type { Message, PromiseMessage, ReadIndexed } from '../../../../src/paxos/messages.ts';
import type { StepWatcher } from '../../../../src/replica/ports.ts';
import type { Clock } from '../../../../src/runtime/clock.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { Probes } from '../probes/probes.ts';
import { type ClusterTimes, mayBeginLifetime } from './cluster-times.ts';
import type { EpochGhost, Epochs } from './epochs.ts';
import type { FollowerReads } from './follower-reads.ts';
import { violate } from './invariant.ts';
import type { Learners } from './learners.ts';
import type { Leases } from './read-leases.ts';
import { type Mask, rankOf, type Voters } from './ranks.ts';
import type { Resources } from './resources.ts';

interface RoleSeen {
  readonly role: RoleName;
  readonly ballot: Ballot;
}

export interface StepChecksParts {
  readonly id: ReplicaId;
  readonly replica: () => Replica | undefined;
  readonly epochs: Epochs;
  readonly learners: Learners;
  readonly resources: Resources;
  readonly times: ClusterTimes;
  /** The replica's monotonic clock. */
  readonly clock: Clock;
  readonly leases: Leases;
  readonly followerReads: FollowerReads;
  readonly probes: Probes;
}

export class StepChecks implements StepWatcher {
  readonly #parts: StepChecksParts;
  /**
   * Whether it was a candidate that its leader had called before this step. Such a leader has
   * dropped its lease.
   */
  #isCalled = false;

  constructor(parts: StepChecksParts) {
    this.#parts = parts;
  }

  /** Called at each start and in each new epoch. The replica may campaign immediately. */
  started(core: CoreState, effects: readonly Effect[]): void {
    this.#checkEffects(core, { type: 'campaign' }, effects);
  }

  before(core: CoreState, input: Input): void {
    const { role } = core;
    this.#isCalled = role.name === 'candidate' && role.succeeds !== undefined;
    const isHeard = input.type === 'message' && input.message.epoch === core.membership.epoch;
    if (isHeard) this.#recordArrival(input.from, input.message);
  }

  #epochOf({ membership }: CoreState): EpochGhost {
    return this.#parts.epochs.of(membership.epoch);
  }

  #recordArrival(from: ReplicaId, message: Message): void {
    const { epochs, id, learners } = this.#parts;
    const { acceptors, campaigns, proposals, voters } = epochs.of(message.epoch);
    switch (message.type) {
      case 'promise':
        if (from === id) acceptors.sentInBallot(id, message.ballot);
        if (message.ballot.leader === id) campaigns.promised(from, message);
        return undefined;
      case 'accepted': {
        if (from === id) acceptors.checkOwnVote(id, message.slot, message.ballot);
        if (message.ballot.leader !== id) return undefined;
        const attempt = proposals.find(message.slot, rankOf(message.ballot));
        if (attempt !== undefined) attempt.counted |= voters.bitOf(from);
        return undefined;
      }
      case 'leaderConfirmed':
        return learners.confirmed(id, message.nonce, voters.bitOf(from));
      default:
        return undefined;
    }
  }

  after(core: CoreState, input: Input, effects: readonly Effect[]): void {
    const { clock, id, leases, replica, resources, times } = this.#parts;
    this.#checkEffects(core, input, effects);
    times.check(core, clock.nowMs());
    leases.checkStep(id, core.role);
    this.#parts.followerReads.checkStep(core, input, effects, this.#epochOf(core).voters);
    if (input.type === 'propose') resources.checkProposed(core);
    if (input.type === 'propose' && core.role.name === 'leader') {
      const isEarly = core.learner.chosenUpTo < core.role.firstOwnSlot;
      if (!isEarly || mayBeginLifetime(input.bytes))
        times.proposed(core.role.nextSlot - 1, core.stampMs);
    }
    if (input.type !== 'tick') return;
    const running = replica();
    if (running !== undefined) resources.check(running);
  }

  #checkEffects(core: CoreState, input: Input, effects: readonly Effect[]): void {
    const { learners } = this.#parts;
    let promises: PromiseMessage[] | undefined;
    for (const effect of effects) {
      switch (effect.type) {
        case 'write':
          this.#checkWrite(core, input, effect.record);
          break;
        case 'chosen':
          this.#checkChosen(core, input, effect.slot);
          learners.chosen(core.self, effect.slot, effect.command);
          break;
        case 'send':
          if (effect.message.type === 'promise') (promises ??= []).push(effect.message);
          else this.#checkSent(core, input, effect.message);
          break;
        case 'roleChanged':
          this.#checkRoleChange(core, effect);
          break;
        case 'readIndexed':
          if (!isTold(input)) learners.readIndexed(core.self, this.#epochOf(core).voters);
          break;
        default:
          break;
      }
    }
    if (promises !== undefined) this.#checkPromise(core, input, promises);
  }

  #checkWrite(core: CoreState, input: Input, record: LogRecord): void {
    const { id, resources } = this.#parts;
    const { acceptors, campaigns, proposals } = this.#epochOf(core);
    acceptors.decided(id, record);
    if (record.type !== 'accepted') return;
    const { ballot, command, slot } = record;
    const isFetched = input.type === 'fetched';
    if (!isFetched && ballot.leader === id) {
      proposals.attempt(slot, ballot, command);
      campaigns.proposed(slot, ballot, command);
      if (levelOf(core.membership) < 8) this.#checkOldProposal(core, slot, command);
    }
    if (input.type === 'message' && input.message.type === 'accept')
      resources.checkAccept(core, slot);
  }

  /** I33: in an old epoch, a leader's own proposals are no-ops and the stop that ends it. */
  #checkOldProposal({ role, self }: CoreState, slot: Slot, command: Command): void {
    const isOwn = role.name === 'leader' && slot > role.firstOwnSlot;
    if (command.type === 'noop' || (command.type === 'stop' && levelOf(command.membership) > 8))
      return;
    if (isOwn) violate('I33: nothing is written in an old epoch', `slot ${slot}, replica ${self}`);
    this.#parts.probes.reached(command.type === 'stop' ? 'oldStopInherited' : 'oldBatchInherited');
  }

  /** I9: if a vote makes a leader consider a slot chosen, it has a quorum of votes. */
  #checkChosen(core: CoreState, input: Input, slot: Slot): void {
    const { role, self } = core;
    if (role.name !== 'leader' || input.type !== 'message') return;
    if (input.message.type !== 'accepted') return;
    const { ballot } = role;
    this.#parts.learners.counted(self, { slot, ballot }, this.#epochOf(core));
  }

  #checkSent(core: CoreState, input: Input, message: Message): void {
    const { id, learners } = this.#parts;
    const { acceptors, voters } = this.#epochOf(core);
    switch (message.type) {
      case 'leaderConfirmed':
        return acceptors.confirmed(id, message);
      case 'confirmLeader': {
        const round = core.role.name === 'leader' ? core.role.reads.round : undefined;
        return learners.probed(
          id,
          message.nonce,
          round?.nonce === message.nonce ? round.waiters : undefined,
        );
      }
      case 'readIndexed':
        if (message.readIndex === undefined) return undefined;
        return learners.readIndexed(id, voters, confirmedByRequest(input, message, voters));
      default:
        return undefined;
    }
  }

  /** A campaign may end in the step in which it began, but its prepare is still sent. */
  #checkRoleChange(core: CoreState, change: RoleSeen): void {
    const { learner, role } = core;
    const { clock, id, leases, times } = this.#parts;
    const { campaigns, voters } = this.#epochOf(core);
    const isOwn = change.ballot.leader === id;
    if (change.role === 'candidate' && isOwn) campaigns.started(id, change.ballot);
    if (role.name !== 'leader' || change.role !== 'leader') return;
    campaigns.won(learner, role, voters);
    times.becameLeader(id, clock.nowMs());
    if (!this.#isCalled) leases.checkElected(id, core);
  }

  /** I7: checks a promise when it is made. All parts belong to one report. */
  #checkPromise(core: CoreState, input: Input, parts: readonly PromiseMessage[]): void {
    const { id, learners } = this.#parts;
    const { acceptors } = this.#epochOf(core);
    const { chosenUpTo } = core.learner;
    const from = askedFrom(core, input);
    if (parts.some((part) => part.chosenUpTo !== chosenUpTo)) {
      violate('I7: a promise reports how far the log is chosen', `replica ${id}`);
    }
    learners.announced(id, chosenUpTo);
    acceptors.checkReport(id, { from, chosenUpTo, parts });
  }
}

/** Passes each step to both watchers, in this order. */
export function bothOf(one: StepWatcher, other: StepWatcher): StepWatcher {
  return {
    started: (core, effects) => {
      one.started(core, effects);
      other.started(core, effects);
    },
    before: (core, input) => {
      one.before(core, input);
      other.before(core, input);
    },
    after: (core, input, effects) => {
      one.after(core, input, effects);
      other.after(core, input, effects);
    },
  };
}

/** The first slot that the answered `prepare` asked for, whether a peer's or the replica's own. */
function askedFrom({ role }: CoreState, input: Input): Slot {
  if (input.type === 'message' && input.message.type === 'prepare') return input.message.from;
  return role.name === 'candidate' ? role.from : 1;
}

/** Whether the leader has sent this read index. It was checked then, or is in follower-reads.ts. */
function isTold(input: Input): boolean {
  if (input.type !== 'message') return false;
  return input.message.type === 'readIndexed' || input.message.type === 'readConfirmed';
}

/** Who confirms a read that is answered as its request arrives; `undefined` for any other read. */
function confirmedByRequest(input: Input, response: ReadIndexed, voters: Voters): Mask | undefined {
  if (input.type !== 'message' || input.message.type !== 'readIndex') return undefined;
  const { nonce, promised } = input.message;
  if (promised === undefined || nonce !== response.nonce) return 0;
  return rankOf(promised) <= rankOf(response.ballot) ? voters.bitOf(input.from) : 0;
}
