/**
 * A learner of one instance: it counts votes.
 *
 * Invariant: it learns a value only if a quorum of acceptors accepted it in the same ballot (PMS
 * 2.3). Votes from different ballots are never added up, even if they are for the same value.
 */
import { assert, unreachable } from '../../runtime/assert.ts';
import { formatBallot } from '../ballot.ts';
import { majorities } from '../membership.ts';
import type { Learned, Send } from './effects.ts';
import type { Ask, Party, ToLearner, Value, Vote } from './messages.ts';

/** The acceptors that are known to have accepted `value` in one ballot. */
interface Tally {
  readonly value: Value;
  readonly voters: Set<number>;
}

export interface Learner {
  readonly id: number;
  readonly acceptors: readonly number[];
  /** One entry per ballot that has votes, by `formatBallot`. Cleared once a value is learned. */
  readonly tallies: Map<string, Tally>;
  learned: Vote | undefined;
}

type LearnerInput =
  | { readonly type: 'message'; readonly from: Party; readonly message: ToLearner }
  /** Asks all acceptors to resend their votes. Repeat it periodically until a value is learned. */
  | { readonly type: 'ask' };

type LearnerEffect = Send<Ask> | Learned;

/** A learner needs no disk, because the acceptors can repeat their votes. */
export function newLearner(id: number, acceptors: readonly number[]): Learner {
  return { id, acceptors, tallies: new Map(), learned: undefined };
}

export function stepLearner(learner: Learner, input: LearnerInput): readonly LearnerEffect[] {
  if (learner.learned !== undefined) return [];
  switch (input.type) {
    case 'message':
      return onAccepted(learner, input.from, input.message);
    case 'ask':
      return learner.acceptors.map((id) => {
        return { type: 'send', after: 0, to: { role: 'acceptor', id }, message: { type: 'ask' } };
      });
    default:
      return unreachable(input);
  }
}

/** Counts a phase 2b vote, and learns the value once a quorum has voted in its ballot (PMS 2.3). */
function onAccepted(learner: Learner, from: Party, vote: ToLearner): readonly LearnerEffect[] {
  const { ballot, value } = vote;
  if (!learner.acceptors.includes(from.id)) return [];
  const key = formatBallot(ballot);
  const tally = learner.tallies.get(key) ?? { value, voters: new Set() };
  assert(tally.value === value, `one ballot, one value: ${key}`);
  learner.tallies.set(key, tally);
  // Voters are a set, so that a duplicated vote counts once.
  tally.voters.add(from.id);
  if (tally.voters.size < majorities(learner.acceptors.length).phase2) return [];
  learner.learned = { ballot, value };
  learner.tallies.clear();
  return [{ type: 'learned', ballot, value }];
}
