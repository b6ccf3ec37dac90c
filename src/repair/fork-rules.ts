/** Whether two replicas have different timelines, and which one continues. forks.ts acts on it. */
import { isAtLeast, isSame, type ReplicaId } from '../paxos/ballot.ts';
import { type EpochProposal, isSameCommand, type Slot } from '../paxos/command.ts';
import { type Epoch, majorities } from '../paxos/membership.ts';
import { compareLineages, type Lineage } from '../storage/state/lineage.ts';
import type { PromiseRecord, RecoveredLog } from '../storage/log/acceptor-log.ts';

type Vote = Omit<EpochProposal, 'slot'>;

/** What a replica has voted for, and how far it knows what is chosen. */
export interface Votes {
  readonly acceptor: { readonly accepted: ReadonlyMap<Slot, Vote> };
  readonly learner: { readonly chosenUpTo: Slot };
}

export function isMajority<Known>(
  voters: readonly Known[],
  counts: (one: Known) => boolean,
): boolean {
  return voters.filter(counts).length >= majorities(voters.length).phase1;
}

/** Whether a majority of the voters has our timeline, up to the slot of a fork. */
export function holdsMajority(
  own: Lineage | undefined,
  voters: readonly (Lineage | undefined)[],
  slot: Slot,
): boolean {
  return isMajority(voters, (one) => {
    return one !== undefined && one.slot >= slot && compareLineages(own, one).type === 'same';
  });
}

/**
 * A rival's claim of a majority may rest on what a peer said before it was reset. Such a claim ends
 * within `validMs`. `claimedForMs` is negative if there is none.
 */
export function mustGiveWay(claimedForMs: number, validMs: number, hasMajority: boolean): boolean {
  return claimedForMs > validMs && !hasMajority;
}

/** A slot at which a peer's timeline differs from ours, given also the epochs of both. */
export function forkSlotOf(
  own: { readonly lineage: Lineage | undefined; readonly epoch: Epoch; readonly chosenUpTo: Slot },
  epoch: Epoch,
  lineage: Lineage,
): Slot | undefined {
  const comparison = compareLineages(own.lineage, lineage);
  if (comparison.type === 'forked') return comparison.slot;
  // In one timeline, a later epoch has a longer log. This finds forks older than the lineages.
  return epoch > own.epoch && lineage.slot <= own.chosenUpTo ? lineage.slot : undefined;
}

/**
 * Our vote against a chosen proposal, if there is one. By P2 (PMS 2.2), a vote in the same or a
 * higher ballot has the chosen command, so one that has not belongs to another timeline.
 */
export function voteAgainst(votes: Votes, chosen: EpochProposal): Vote | undefined {
  const vote = otherVote(votes, chosen);
  return vote !== undefined && isAtLeast(vote.ballot, chosen.ballot) ? vote : undefined;
}

/** Whether a reset leader reuses a ballot, or a chosen slot. Lineages differ once it succeeds. */
export function isReused(votes: Votes, proposal: EpochProposal): boolean {
  const vote = otherVote(votes, proposal);
  if (vote === undefined || !isAtLeast(proposal.ballot, vote.ballot)) return false;
  return proposal.slot <= votes.learner.chosenUpTo || isSame(vote.ballot, proposal.ballot);
}

/**
 * A stop can take a voter's disk out of the membership, and with it the majority that decides a
 * fork. So it gets no vote while an older vote here, which may show a fork, is not yet compared
 * with the sender's chosen slot. Catching up does that, and the leader repeats its proposal.
 */
export function mustCompareFirst(
  { acceptor, learner }: Votes,
  { ballot, command }: EpochProposal,
  senderUpTo: Slot,
): boolean {
  if (command.type !== 'stop') return false;
  return [...acceptor.accepted].some(([slot, vote]) => {
    return slot > learner.chosenUpTo && slot <= senderUpTo && !isSame(vote.ballot, ballot);
  });
}

function otherVote({ acceptor }: Votes, { command, epoch, slot }: EpochProposal): Vote | undefined {
  const vote = acceptor.accepted.get(slot);
  return vote?.epoch === epoch && !isSameCommand(vote.command, command) ? vote : undefined;
}

/** How a member's state hash compared with ours. Our own entry `agrees`. */
export type Agreement = 'agrees' | 'differs' | 'unknown';

/** A state is in doubt if most voters differ from it, or the leader does and no majority agrees. */
export function isStateInDoubt(voters: readonly Agreement[], leader: Agreement): boolean {
  if (isMajority(voters, (one) => one === 'differs')) return true;
  return leader === 'differs' && !isMajority(voters, (one) => one === 'agrees');
}

/**
 * The promise that the loser of a fork keeps in the majority's epoch. Ballots of different epochs
 * cannot be compared, so one that moves to another epoch is above all that the log has seen.
 */
export function keptPromise(
  log: Pick<RecoveredLog, 'epoch' | 'promised' | 'highestRound'>,
  latest: Epoch,
  self: ReplicaId,
): PromiseRecord {
  const epoch = Math.min(log.epoch, latest);
  const isHighest = epoch === log.epoch && log.promised.round === log.highestRound;
  const ballot = isHighest ? log.promised : { round: log.highestRound + 1, leader: self };
  return { type: 'promised', epoch, ballot };
}
