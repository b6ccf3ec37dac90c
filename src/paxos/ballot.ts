/**
 * A ballot is one attempt to lead. Ballots are totally ordered by round, then by leader (PTP; PMMC
 * 2.2). Two replicas never share a ballot, because it names its leader. A replica never uses a
 * ballot twice, because a new round is durable before its first `prepare` leaves.
 *
 * Compare ballots only with the functions in this file. `a < b` on two objects compiles and is
 * always false.
 */

/** Id of a replica among the members, from 1. */
export type ReplicaId = number;

export interface Ballot {
  readonly round: number;
  readonly leader: ReplicaId;
}

/** Lower than every ballot that a replica can use. */
export const ZERO_BALLOT: Ballot = { round: 0, leader: 0 };

/** Negative if `a` is lower, 0 if they are equal, positive if `a` is higher. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round !== b.round ? a.round - b.round : a.leader - b.leader;
}

export function isHigher(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) > 0;
}

export function isAtLeast(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) >= 0;
}

export function isSame(a: Ballot, b: Ballot): boolean {
  return a.round === b.round && a.leader === b.leader;
}

/** Formats a ballot as `round.leader`, for logs and traces. Do not sort by these strings. */
export function formatBallot(ballot: Ballot): string {
  return `${ballot.round}.${ballot.leader}`;
}
