/**
 * Probes for the messages that arrive at a core: votes, proposals, confirmations, transfers, chosen
 * slots.
 */
import { isAtLeast, isHigher, isSame, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Proposal, Slot } from '../../../../src/paxos/command.ts';
import type { Candidate, CoreState, Leader } from '../../../../src/paxos/core-state.ts';
import { majorities, type Membership, votersOf } from '../../../../src/paxos/membership.ts';
import type {
  Accept,
  Accepted,
  CampaignChecked,
  LeaderConfirmed,
  Message,
  PromiseMessage,
} from '../../../../src/paxos/messages.ts';
import type { Probes } from './probes.ts';

export function messageArrives(
  probes: Probes,
  core: CoreState,
  from: ReplicaId,
  message: Message,
): void {
  if (core.isSuspect) suspectHears(probes, message);
  switch (message.type) {
    case 'promise':
      return promiseArrives(probes, core, from, message);
    case 'campaignChecked':
      return grantArrives(probes, core, message);
    case 'accept':
      return acceptArrives(probes, core, message);
    case 'accepted':
      return acceptedArrives(probes, core, from, message);
    case 'leaderConfirmed':
      return confirmationArrives(probes, core, message);
    case 'heartbeat':
      return announcementArrives(probes, core, message);
    case 'readIndex':
      return readArrives(probes, core);
    case 'readIndexed':
      if (message.chosenUpTo !== undefined) probes.reached('openReadIndex');
      return undefined;
    case 'announce':
      if (from === core.self && message.chosenUpTo > core.learner.chosenUpTo)
        probes.reached('learnedFromVotes');
      return undefined;
    case 'heard':
      if (message.wantsLease === true && wasSlow(core, from)) probes.reached('holderPaused');
      return undefined;
    case 'leaseReturned':
      if (core.role.name === 'leader') probes.reached('leaseReturned');
      return undefined;
    case 'handOver':
      if (!leadsIn(core, message)) probes.reached('handOverLate');
      return undefined;
    case 'takeOver':
      if (!isSame(message.ballot, core.election.heard)) probes.reached('takeOverLate');
      return undefined;
    default:
      return undefined;
  }
}

function wasSlow({ role }: CoreState, id: ReplicaId): boolean {
  const holder = role.name === 'leader' ? role.holders.get(id) : undefined;
  return holder !== undefined && holder.pauseMs > holder.forMs;
}

function suspectHears(probes: Probes, { type }: Message): void {
  if (type === 'prepare') probes.reached('suspectHeardPrepare');
  else if (type === 'accept') probes.reached('suspectHeardAccept');
  else if (type === 'checkCampaign') probes.reached('suspectHeardCheck');
  else if (type === 'confirmLeader') probes.reached('suspectHeardConfirmation');
}

function leadsIn({ role }: CoreState, { ballot }: Pick<Accepted, 'ballot'>): boolean {
  return role.name === 'leader' && isSame(role.ballot, ballot);
}

function acceptArrives(probes: Probes, core: CoreState, message: Accept): void {
  const { acceptor, learner, limits } = core;
  const { ballot, slot } = message;
  if (core.isSuspect || isHigher(acceptor.promised, ballot)) return;
  if (slot <= acceptor.floor) probes.reached('acceptBelowFloor');
  if (isHigher(ballot, acceptor.promised)) probes.reached('acceptWithoutPrepare');
  if (slot > acceptor.highestSlot + 1) probes.reached('acceptAboveGap');
  if (slot <= learner.appliedUpTo) probes.reached('acceptOfApplied');
  if (slot > learner.appliedUpTo + limits.openSlots) probes.reached('acceptBeyondOpenSlots');
  const entry = acceptor.accepted.get(slot);
  if (entry === undefined) return;
  if (isSame(entry.ballot, ballot)) probes.reached('duplicateAccept');
  else probes.reached('acceptReplaces');
}

function acceptedArrives(
  probes: Probes,
  core: CoreState,
  from: ReplicaId,
  message: Accepted,
): void {
  const { role } = core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) {
    if (message.ballot.leader === core.self) probes.reached('staleAccepted');
    else if (from !== message.ballot.leader && message.slot > core.acceptor.highestSlot)
      probes.reached('voteBeforeProposal');
    return;
  }
  const entry = role.inFlight.get(message.slot);
  const isNext = message.slot === core.learner.chosenUpTo + 1;
  if (entry?.chosen === true && isNext && role.holders.has(from))
    probes.reached('slotWaitedForHolder');
  if (entry === undefined || entry.chosen) probes.reached('acceptedAfterChosen');
  if (role.recentVotes.get(message.slot)?.has(from) === true) probes.reached('duplicateAccepted');
}

function confirmationArrives(probes: Probes, core: CoreState, message: LeaderConfirmed): void {
  const { role } = core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
  if (role.reads.round !== undefined && role.reads.round.nonce !== message.nonce) {
    probes.reached('lateConfirmation');
  }
}

function announcementArrives(
  probes: Probes,
  { acceptor, learner }: CoreState,
  { ballot, chosenUpTo }: Extract<Message, { type: 'heartbeat' }>,
): void {
  if (chosenUpTo <= learner.chosenUpTo || !isAtLeast(ballot, acceptor.promised)) return;
  const entry = acceptor.accepted.get(learner.chosenUpTo + 1);
  if (entry !== undefined && !isSame(entry.ballot, ballot)) {
    probes.reached('announcedUnderOtherBallot');
  }
}

function readArrives(probes: Probes, { learner, role }: CoreState): void {
  if (role.name !== 'leader') probes.reached('readAtNoLeader');
  else if (learner.chosenUpTo < role.firstOwnSlot) probes.reached('readBeforeOwnNoop');
  else if (role.reads.round !== undefined) probes.reached('readBehindRound');
}

export function fetchedArrives(
  probes: Probes,
  { acceptor, learner, role }: CoreState,
  proposals: readonly Proposal[] | undefined,
): void {
  if (proposals === undefined || proposals.length === 0) {
    probes.reached(proposals === undefined ? 'fetchFailed' : 'fetchedNothing');
    return;
  }
  const isNew = (slot: Slot): boolean => slot > learner.chosenUpTo;
  if (role.name === 'leader' && proposals.some(({ slot }) => isNew(slot))) {
    probes.reached('leaderFetched');
  }
  for (const { ballot, slot } of proposals) {
    if (!isNew(slot)) probes.reached('fetchedKnownSlot');
    const own = isNew(slot) ? acceptor.accepted.get(slot) : undefined;
    if (own !== undefined && isHigher(ballot, own.ballot)) {
      probes.reached('fetchedOverLostProposal');
    }
  }
}

function promiseArrives(
  probes: Probes,
  { role }: CoreState,
  from: ReplicaId,
  message: PromiseMessage,
): void {
  if (role.name === 'leader' && isSame(role.ballot, message.ballot)) {
    probes.reached('latePromise');
    return;
  }
  if (role.name !== 'candidate' || !isSame(role.ballot, message.ballot)) {
    probes.reached('stalePromise');
    return;
  }
  const report = role.reports.get(from);
  const received = report?.received.size ?? 0;
  if (report !== undefined && received === report.parts) probes.reached('duplicatePromise');
  else if (message.part > received) probes.reached('promisePartOutOfOrder');
}

function grantArrives(
  probes: Probes,
  { role }: CoreState,
  { ballot, granted }: CampaignChecked,
): void {
  const isAsked = role.name === 'checking' && isSame(role.ballot, ballot);
  if (granted && !isAsked) probes.reached('lateGrant');
}

/** `candidate`: the role before it became leader. */
export function leads(probes: Probes, candidate: Candidate, role: Leader, from: Slot): void {
  if (candidate.succeeds !== undefined) probes.reached('transferSucceeded');
  if (role.stop !== undefined) probes.reached('stopInherited');
  const { firstOwnSlot } = role;
  if (firstOwnSlot > from) probes.reached('ownNoopNotFirst');
  const reported = new Map<Slot, Proposal>();
  for (const { parts, received } of candidate.reports.values()) {
    if (received.size < parts) continue;
    for (const accepted of received.values()) {
      for (const proposal of accepted) {
        if (proposal.slot < from) continue;
        const other = reported.get(proposal.slot);
        if (other === undefined) reported.set(proposal.slot, proposal);
        else if (!isSame(other.ballot, proposal.ballot)) probes.reached('inheritedFromTwoBallots');
      }
    }
  }
  const own = [...(candidate.reports.get(role.ballot.leader)?.received.values() ?? [])].flat();
  const accepted = new Set(own.map(({ slot }) => slot));
  if ([...reported.keys()].some((slot) => !accepted.has(slot))) probes.reached('inheritedFromPeer');
  if (reported.size > 1) probes.reached('inheritedSeveral');
  if (reported.size < firstOwnSlot - from) probes.reached('gapFilledByNoop');
}

/** Which quorum elected the leader. */
export function elected(probes: Probes, membership: Membership): void {
  const voters = votersOf(membership).length;
  const { phase1 } = membership.quorums;
  if (phase1 !== majorities(voters).phase1) probes.reached('ledByFlexibleQuorum');
  if (phase1 === 1 && voters > 1) probes.reached('ledByOwnPromise');
}

/** What a leader had not finished when it stepped down. */
export function leaves(probes: Probes, { inFlight, reads }: Leader): void {
  if (inFlight.size > 0) probes.reached('leftOpenSlots');
  if (reads.round !== undefined || reads.queue.length > 0) probes.reached('leftReads');
}
