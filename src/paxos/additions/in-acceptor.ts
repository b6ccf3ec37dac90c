/** Where acceptor.ts calls the additions. They may withhold a promise or vote, but never add one. */
import type { ReplicaId } from '../ballot.ts';
import { isBoundByLeaderLease } from '../leader-lease/granting.ts';
import { isRoundTooHigh, isSticky } from '../leadership/election.ts';
import { followWithoutVote, mayVote } from '../lost-votes/suspect.ts';
import { noteVoted } from '../member-leases/holding.ts';
import type { Accept, Accepted, Prepare } from '../messages.ts';
import { violatesEpoch } from '../reconfiguration/stops.ts';
import { shareFollowerVote } from '../shared-votes/sharing.ts';
import { learnFromVotes, noteHolders } from '../shared-votes/tally.ts';
import type { StepContext } from '../step-context.ts';

/** Whether to answer a `prepare` at all. An implausible one raises an alarm. */
export function admitPrepare(context: StepContext, from: ReplicaId, { ballot }: Prepare): boolean {
  return !isRoundTooHigh(context, from, ballot) && mayVote(context.core);
}

/** Whether to refuse a candidate because the current leader is alive, or may hold its lease. */
export function protectsLeader(context: StepContext, from: ReplicaId, message: Prepare): boolean {
  const { succeeds } = message;
  return isSticky(context.core, from, succeeds) || isBoundByLeaderLease(context, from, succeeds);
}

/** Whether to answer an `accept` at all. A replica that must not vote still learns from it. */
export function admitAccept(context: StepContext, from: ReplicaId, message: Accept): boolean {
  if (isRoundTooHigh(context, from, message.ballot)) return false;
  if (violatesEpoch(context, from, message)) return false;
  if (mayVote(context.core)) return true;
  followWithoutVote(context, message);
  return false;
}

/** A vote raises the read index of a member's lease, and goes to the followers that count too. */
export function afterVote(context: StepContext, message: Accept, vote: Accepted): void {
  noteVoted(context.core, message);
  shareFollowerVote(context, message, vote);
  noteHolders(context.core, message);
}

/** Shared votes may have arrived before their proposal. */
export function afterAccept(context: StepContext, { slot }: Accept): void {
  if (slot <= context.core.tally.leaderUpTo) learnFromVotes(context);
}
