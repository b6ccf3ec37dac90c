/**
 * The two rules of an acceptor (PMS 2.2, P1a), shared by single-decree Paxos and the log. Both only
 * look at the highest ballot that the acceptor has promised.
 */
import { isAtLeast, type Ballot } from './ballot.ts';

/**
 * Phase 1a -> 1b: an acceptor promises a ballot unless it has promised a higher one. It repeats a
 * promise for the same ballot, whose owner may have missed the first response.
 */
export function mayPromise(promised: Ballot, ballot: Ballot): boolean {
  return isAtLeast(ballot, promised);
}

/**
 * Phase 2a -> 2b: an acceptor accepts a proposal unless it has promised a higher ballot. The ballot
 * need not equal the promise: an acceptor that missed the `prepare` accepts too, and thereby
 * promises it.
 */
export function mayAccept(promised: Ballot, ballot: Ballot): boolean {
  return isAtLeast(ballot, promised);
}
