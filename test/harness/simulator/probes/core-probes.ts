/** Probes for each step of a replica's core: its input, its effects, and its read lease. */
import { isHigher, isSame } from '../../../../src/paxos/ballot.ts';
import type { Candidate, CoreState, Role } from '../../../../src/paxos/core-state.ts';
import type { Effect, Input } from '../../../../src/paxos/effects.ts';
import { isSticky } from '../../../../src/paxos/leadership/election.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import { mayCampaign } from '../../../../src/paxos/lost-votes/suspect.ts';
import type { StepWatcher } from '../../../../src/replica/ports.ts';
import { elected, fetchedArrives, leads, leaves, messageArrives } from './message-probes.ts';
import type { ProbeName, Probes } from './probes.ts';

/** Reasons for the end of a role, in the words of the core. */
const REASONS: ReadonlyMap<string, ProbeName> = new Map([
  ['its disk does not answer', 'stepDownDisk'],
  ['it reaches no quorum', 'stepDownNoQuorum'],
  ['a higher ballot was promised', 'stepDownRejected'],
  ['the campaign found no quorum', 'campaignBackOff'],
  ['the leader closed its connection', 'leaderClosed'],
  ['the leader is silent', 'leaderSilent'],
]);

/** From this many failures on, the wait is at its longest. */
const MANY_FAILED = 3;

export class StepProbes implements StepWatcher {
  readonly #probes: Probes;
  /** The role before the step. */
  #role: Role = { name: 'follower' };
  #wasTransferring = false;
  #wasPromised = false;
  #failedCampaigns = 0;
  #lease = NOTHING_SEEN;

  constructor(probes: Probes) {
    this.#probes = probes;
  }

  started(core: CoreState, effects: readonly Effect[]): void {
    this.#starts(core);
    if (effects.some(({ type }) => type === 'chosen')) this.#probes.reached('restartWithChosen');
  }

  #starts({ acceptor, isSuspect, learner }: CoreState): void {
    if (isSuspect) this.#probes.reached('restartAsSuspect');
    if (acceptor.highestSlot > learner.chosenUpTo) this.#probes.reached('restartWithVotes');
    for (let slot = learner.chosenUpTo + 1; slot < acceptor.highestSlot; slot += 1) {
      if (!acceptor.accepted.has(slot)) this.#probes.reached('restartWithGap');
    }
  }

  before(core: CoreState, input: Input): void {
    this.#role = core.role;
    this.#lease = seeLease(core, input);
    this.#failedCampaigns = core.election.failedCampaigns;
    this.#wasTransferring = core.role.name === 'leader' && core.role.transfer !== undefined;
    if (input.type === 'message') {
      const { from, message } = input;
      const { promised } = core.acceptor;
      this.#wasPromised = message.type === 'prepare' && isSame(message.ballot, promised);
      messageArrives(this.#probes, core, from, message);
    } else if (input.type === 'fetched') {
      fetchedArrives(this.#probes, core, input.proposals);
    }
  }

  after(core: CoreState, input: Input, effects: readonly Effect[]): void {
    if (input.type === 'fetched' && input.floor !== undefined)
      this.#probes.reached('servedTrimmed');
    for (const effect of effects) this.#wants(core, input, effect);
    leaseStepped(this.#probes, core, input, this.#lease);
    if (input.type === 'tick') this.#ticked(core, input.diskStalled);
    else if (input.type === 'transfer') this.#transfers(core);
    else if (input.type === 'propose') this.#proposed(core);
    else if (input.type === 'message' && input.message.type === 'accepted') {
      this.#counted(core, input.message.slot);
    }
  }

  #wants(core: CoreState, input: Input, effect: Effect): void {
    switch (effect.type) {
      case 'send':
        return this.#sends(core, input, effect.message);
      case 'fetch':
        return this.#fetches(core, input, effect.to);
      case 'fetchSnapshot':
        return this.#probes.reached('snapshotNeeded');
      case 'roleChanged':
        return this.#changesRole(core, input, effect);
      case 'readRefused':
        return this.#probes.reached(input.type === 'read' ? 'readRefused' : 'readRefusedByPeer');
      default:
        return undefined;
    }
  }

  #sends({ role }: CoreState, input: Input, message: Message): void {
    switch (message.type) {
      case 'rejected':
        return this.#rejects(input, message);
      case 'campaignChecked':
        if (!message.granted) this.#probes.reached('campaignNotGranted');
        return undefined;
      case 'prepare':
        if (message.from === 1) this.#probes.reached('campaignFromZero');
        if (role === this.#role) this.#probes.reached('prepareRetransmitted');
        return undefined;
      case 'promise':
        if (message.parts > 1) this.#probes.reached('promiseInParts');
        if (input.type === 'message' && this.#wasPromised) this.#probes.reached('promisedAgain');
        return undefined;
      case 'accept':
        if (input.type === 'tick' && role === this.#role) {
          this.#probes.reached('acceptRetransmitted');
        }
        return undefined;
      case 'confirmLeader':
        if (input.type === 'tick') this.#probes.reached('readRoundRetried');
        if (role.name === 'leader' && (role.reads.round?.waiters.length ?? 0) > 1) {
          this.#probes.reached('readRoundShared');
        }
        return undefined;
      default:
        return undefined;
    }
  }

  #rejects(input: Input, { ballot, promised }: Extract<Message, { type: 'rejected' }>): void {
    if (input.type !== 'message') return;
    const isPromised = isHigher(promised, ballot);
    switch (input.message.type) {
      case 'prepare':
        if (!isPromised && this.#lease.isFreePrepare) this.#probes.reached('leaseHeldPrepare');
        return this.#probes.reached(isPromised ? 'prepareBelowPromise' : 'prepareStuck');
      case 'accept':
        return this.#probes.reached('acceptBelowPromise');
      case 'heartbeat':
        return this.#probes.reached('heartbeatBelowPromise');
      case 'confirmLeader':
        return this.#probes.reached('confirmationBelowPromise');
      default:
        return undefined;
    }
  }

  #fetches({ election, role }: CoreState, input: Input, to: number): void {
    if (to !== election.leader) this.#probes.reached('fetchFromFollower');
    const isNext = input.type === 'fetched' && (input.proposals?.length ?? 0) > 0;
    if (isNext) this.#probes.reached('fetchOfSeveralPages');
    const isPromised = input.type === 'message' && input.message.type === 'promise';
    if (role.name === 'candidate' && isPromised) this.#probes.reached('candidateBehind');
  }

  #changesRole(
    { learner, membership, role }: CoreState,
    input: Input,
    effect: Extract<Effect, { type: 'roleChanged' }>,
  ): void {
    const before = this.#role;
    const probe = REASONS.get(effect.why);
    if (probe !== undefined) this.#probes.reached(probe);
    else if (effect.why.startsWith('ballot ')) {
      this.#probes.reached(before.name === 'leader' ? 'stepDownYields' : 'candidateYields');
    }
    const isLed = effect.role === 'leader' && role.name === 'leader';
    if (before.name === 'leader' && role !== before) leaves(this.#probes, before);
    if (!isLed || !isCandidate(before)) return;
    leads(this.#probes, before, role, learner.chosenUpTo + 1);
    elected(this.#probes, membership);
    if (input.type === 'fetched') this.#probes.reached('ledAfterFetch');
  }

  #transfers({ role }: CoreState): void {
    if (role.name !== 'leader' || role.transfer === undefined) return;
    if (role.inFlight.size > 0) this.#probes.reached('transferWaits');
  }

  #ticked({ election, role }: CoreState, diskStalled: boolean): void {
    const { failedCampaigns, ticksSinceLeader, timeoutTicks } = election;
    if (failedCampaigns > this.#failedCampaigns) {
      if (failedCampaigns >= MANY_FAILED) this.#probes.reached('longBackOff');
    } else if (diskStalled && role.name === 'follower' && ticksSinceLeader >= timeoutTicks) {
      this.#probes.reached('campaignHeldByDisk');
    }
    if (this.#role.name === 'checking' && role.name === 'follower') {
      this.#probes.reached('questionBackOff');
    }
    if (this.#wasTransferring && role.name === 'leader' && role.transfer === undefined) {
      this.#probes.reached('transferGivenUp');
    }
    if (this.#wasTransferring && role.name === 'follower' && timeoutTicks === 0) {
      this.#probes.reached('promisedInVain');
    }
  }

  #proposed({ acceptor, learner, limits, role }: CoreState): void {
    if (role.name !== 'leader') return;
    if (!isSame(acceptor.promised, role.ballot)) this.#probes.reached('promisedInAdvance');
    const last = role.nextSlot - 1;
    if (last - learner.chosenUpTo >= limits.proposalWindow) this.#probes.reached('windowFull');
    if (last - learner.appliedUpTo >= limits.openSlots) this.#probes.reached('openSlotsFull');
  }

  #counted({ learner, role }: CoreState, slot: number): void {
    if (role.name !== 'leader' || slot <= learner.chosenUpTo) return;
    if (role.inFlight.get(slot)?.chosen === true) this.#probes.reached('chosenOutOfOrder');
  }
}

function isCandidate(role: Role): role is Candidate {
  return role.name === 'candidate';
}

/** The state before a step. */
export interface LeaseSeen {
  readonly role: Role;
  readonly hasLease: boolean;
  readonly isGranted: boolean;
  /** A prepare arrived, and no recently heard leader is a reason to refuse it. */
  readonly isFreePrepare: boolean;
}

const NOTHING_SEEN: LeaseSeen = {
  role: { name: 'follower' },
  hasLease: false,
  isGranted: false,
  isFreePrepare: false,
};

function seeLease(core: CoreState, input: Input): LeaseSeen {
  const { role, limits } = core;
  if (limits.leaseGrantMs === 0) return NOTHING_SEEN;
  const lease = role.name === 'leader' ? role.leaderLease : undefined;
  const isPrepare = input.type === 'message' && input.message.type === 'prepare';
  return {
    role,
    hasLease: lease !== undefined,
    isGranted: lease !== undefined && lease.untilMs.size > 0,
    isFreePrepare: isPrepare && !isStickyTo(core, input),
  };
}

function isStickyTo(core: CoreState, input: Input): boolean {
  if (input.type !== 'message' || input.message.type !== 'prepare') return false;
  return isSticky(core, input.from, input.message.succeeds);
}

function leaseStepped(probes: Probes, core: CoreState, input: Input, seen: LeaseSeen): void {
  const { limits, role } = core;
  if (limits.leaseGrantMs === 0) return;
  if (input.type === 'machinePaused' && seen.isGranted) probes.reached('leaseVoided');
  if (input.type === 'tick' && !input.diskStalled) ticked(probes, core);
  if (!seen.hasLease || role !== seen.role || role.name !== 'leader') return;
  if (role.leaderLease !== undefined) return;
  probes.reached(role.stop === undefined ? 'leaseDropped' : 'leaseEndedByStop');
}

/** A campaign was due, and only a lease that this replica has granted can have delayed it. */
function ticked(probes: Probes, core: CoreState): void {
  const { election, grantedLeaderLease, role } = core;
  const isDue = election.ticksSinceLeader >= election.timeoutTicks;
  if (role.name !== 'follower' || !isDue || !mayCampaign(core)) return;
  probes.reached(grantedLeaderLease.last === undefined ? 'leaseWaitedOut' : 'leaseHeldCampaign');
}
