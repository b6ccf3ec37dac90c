/**
 * Every replica is proposer and acceptor at once, and a leader votes for its own proposals without
 * asking `mayAccept`. So it must stop proposing before its own acceptor promises a higher ballot
 * (P1a; PMMC 2.2 calls this being preempted).
 */
import { type Ballot, isHigher } from './ballot.ts';
import { stepDown } from './leadership/election.ts';
import { roleCause } from './leadership/role-causes.ts';
import type { StepContext } from './step-context.ts';

/** Steps down if this replica leads or campaigns in a lower ballot. */
export function yieldTo(context: StepContext, ballot: Ballot): void {
  const { role } = context.core;
  if (role.name !== 'leader' && role.name !== 'candidate') return;
  if (isHigher(ballot, role.ballot))
    stepDown(context, roleCause('overtaken', { ballot: `${ballot.round}.${ballot.leader}` }));
}
