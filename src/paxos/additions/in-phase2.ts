/**
 * Where phase2.ts calls the additions. They may delay a proposal or a delivery, but have no say in
 * which command is chosen.
 */
import type { ReplicaId } from '../ballot.ts';
import type { Proposal, Slot } from '../command.ts';
import {
  type CoreState,
  type InFlight,
  isNoopChosen,
  type Leader,
  type LeaderAdditions,
} from '../core-state.ts';
import { newLeaderLease } from '../leader-lease/state.ts';
import { startClusterTime } from '../leadership/cluster-time.ts';
import { hearFollower } from '../leadership/election.ts';
import { sendHeartbeats } from '../leadership/heartbeats.ts';
import { roleCause } from '../leadership/role-causes.ts';
import { newLeadership } from '../leadership/state.ts';
import { endBatches, isHandingOver, offerLeadership } from '../leadership/transfer.ts';
import { awaitedHolders, hearHolder, newHolders } from '../member-leases/granting.ts';
import { isVoter } from '../membership.ts';
import type { Accept, Accepted } from '../messages.ts';
import { startReadRound } from '../reads/read-index.ts';
import { noLeaderReads } from '../reads/state.ts';
import { noteProposedStop } from '../reconfiguration/stops.ts';
import { learnersAmong, shareLeaderVote, sharesWith } from '../shared-votes/sharing.ts';
import { peersOf, reportRole, type StepContext } from '../step-context.ts';

/** How many recent slots keep their votes, for log inspection and duplicate detection. */
const RECENT_SLOTS = 1024;

/** What the additions keep for a new leader, whose ballot `promisers` have promised. */
export function leaderState(context: StepContext, promisers: Iterable<ReplicaId>): LeaderAdditions {
  const { core } = context;
  const state: LeaderAdditions = {
    ...newLeadership(peersOf(core)),
    reads: noLeaderReads(),
    sharedUpTo: 0,
    leaderLease: newLeaderLease(core.limits),
    holders: newHolders(context),
    stop: undefined,
  };
  for (const from of promisers) hearHolder(state, from, 0);
  return state;
}

/** Tells the driver of the new role, and starts the clock that stamps commands. */
export function afterElection(context: StepContext, inherited: ReadonlyMap<Slot, Proposal>): void {
  context.core.election.leader = undefined;
  reportRole(context, roleCause('campaign_won'));
  startClusterTime(context, inherited.values());
}

/** False during a handover, after a stop, and while unapplied commands fill their memory. */
export function allowProposal({ acceptor, learner, limits }: CoreState, role: Leader): boolean {
  if (isHandingOver(role)) return false;
  if (role.stop !== undefined) return false;
  if (role.nextSlot > learner.appliedUpTo + limits.openSlots) return false;
  return acceptor.openBytes < limits.openBytes;
}

/** Those of the waiting followers that may count the slot's votes themselves. */
export function countingFollowers(core: CoreState, waiting: readonly ReplicaId[]): ReplicaId[] {
  return waiting.filter((follower) => sharesWith(core, follower));
}

/** Names the followers that get the votes too, and the lease holders whose votes are needed. */
export function acceptFields(
  context: StepContext,
  role: Leader,
  slot: Slot,
  entry: InFlight,
): Pick<Accept, 'learners' | 'holders'> {
  const holders = awaitedHolders(context, role, slot);
  const learners = learnersAmong(context.core, entry.awaitedBy, holders);
  if (holders.length === 0) return learners.length === 0 ? {} : { learners };
  return learners.length === 0 ? { holders } : { learners, holders };
}

/** Notes a stop, and what the `accept` has announced. Keeps the slot's votes for later. */
export function afterProposal(core: CoreState, role: Leader, slot: Slot, entry: InFlight): void {
  if (entry.command.type === 'stop') noteProposedStop(role, slot);
  role.announcedUpTo = core.learner.chosenUpTo;
  role.recentVotes.set(slot, entry.votes);
  role.recentVotes.delete(slot - RECENT_SLOTS);
}

/** A handover may have waited for this batch. */
export function afterBatch(context: StepContext, role: Leader): void {
  endBatches(context, role);
}

/** A vote shows that a lease holder knows of the slot and, if it is new, that its sender lives. */
export function beforeCount(core: CoreState, role: Leader, from: ReplicaId, slot: Slot): void {
  hearHolder(role, from, slot);
  const recent = role.recentVotes.get(slot);
  if (recent === undefined || recent.has(from) || !isVoter(core.membership, from)) return;
  hearFollower(role, from);
  recent.add(from);
}

/** The leader's vote is durable now, so followers may count it. */
export function afterOwnVote(context: StepContext, role: Leader, vote: Accepted): void {
  shareLeaderVote(context, role, vote);
}

/** False while a member could still serve a read from its lease without this chosen slot. */
export function allowDelivery(context: StepContext, role: Leader, slot: Slot): boolean {
  return awaitedHolders(context, role, slot).length === 0;
}

/** Resumes what waited for the slots above `before`, of which none may have been delivered. */
export function afterDeliveries(context: StepContext, role: Leader, before: Slot): void {
  if (context.core.learner.chosenUpTo > before) announceIfAwaited(context, role, before);
  startReadRound(context, role);
}

/**
 * Notifies peers immediately when the leader's `NOOP` is chosen or a pending handover can proceed.
 * Clients are waiting in both cases, so the next heartbeat would be too late.
 */
function announceIfAwaited(context: StepContext, role: Leader, before: Slot): void {
  const { core } = context;
  const isNoopNew = before < role.firstOwnSlot && isNoopChosen(core);
  // Followers submit the old leader's writes again once they have applied this leader's `NOOP`.
  if (isNoopNew && core.limits.announcesNoop) sendHeartbeats(context, role);
  offerLeadership(context, role);
}
