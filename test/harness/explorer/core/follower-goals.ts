/** What an exploration of followers' quorums and of read leases must reach (reachable.ts). */
import { isHigher, isSame } from '../../../../src/paxos/ballot.ts';
import type { Leader } from '../../../../src/paxos/core-state.ts';
import type { Property } from '../system.ts';
import type { Ghost } from './ghost.ts';
import { HOLDERS_END_MS, LEASE_MS } from './lease-clock.ts';
import { leasedIndexOf, type Machine } from './machine.ts';
import type { CoreScope } from './scope.ts';

/** A state of the system without its network. */
export interface Cluster {
  readonly ghost: Ghost;
  readonly machines: readonly Machine[];
}

interface Goal extends Property<Cluster> {
  readonly isIn: (scope: CoreScope) => boolean;
}

/** A follower's lease takes three heartbeats: for the request, the confirmation and the grant. */
export const BEATS_FOR_LEASE = 3;

const QUORUM_GOALS: readonly Goal[] = [
  {
    name: 'a follower delivers a slot before its leader',
    isIn: ({ learners }) => learners.length > 0,
    holds: ({ machines }) =>
      machines.some(({ core: { learner } }) =>
        leadersOf(machines).some(
          ({ ballot, inFlight }) =>
            isSame(ballot, learner.announced.ballot) && inFlight.has(learner.chosenUpTo),
        ),
      ),
  },
  {
    name: 'a follower collects the quorum for a read',
    isIn: ({ collects }) => collects,
    holds: ({ ghost: { read } }) => read?.stage === 'readCollected',
  },
  {
    name: 'a follower collects the quorum for a read that follows a write',
    isIn: ({ collects, nextVoters }) => collects && nextVoters.length === 0,
    holds: ({ ghost: { read } }) => read?.stage === 'readCollected' && read.mustSee > 1,
  },
];

const LEASE_GOALS: readonly Goal[] = [
  {
    name: 'a follower has a lease',
    isIn: hasFollowingHolder,
    holds: ofHolder((holder) => hasLease(holder) && holder.core.role.name === 'follower'),
  },
  {
    name: 'a leader has a lease',
    isIn: ({ holders }) => holders.includes(1),
    holds: ofHolder((holder) => hasLease(holder) && holder.core.role.name === 'leader'),
  },
  {
    name: 'a lease is valid after a command was delivered',
    isIn: ({ commands, nextVoters }) => commands && nextVoters.length === 0,
    holds: ofHolder((holder, { ghost }) => hasLease(holder) && (ghost.deliveredUpTo ?? 0) > 1),
  },
  {
    name: 'a chosen slot waits for a lease that has ended only for its holder',
    isIn: (scope) => scope.expiry && (hasFollowingHolder(scope) || scope.proposers > 1),
    holds: ofHolder(
      (holder, { machines }) =>
        holder.nowMs === HOLDERS_END_MS && !hasLease(holder) && leadersOf(machines).some(isWaiting),
    ),
  },
  {
    name: 'a slot is delivered without a holder whose lease has ended',
    isIn: (scope) => scope.expiry && (hasFollowingHolder(scope) || scope.proposers > 1),
    holds: ofHolder((holder, cluster) => holder.nowMs === LEASE_MS && isLeftOut(holder, cluster)),
  },
  {
    name: 'a holder has a new lease after the end of the first',
    isIn: ({ beats, expiry }) => expiry && beats >= BEATS_FOR_LEASE,
    holds: ofHolder((holder) => holder.nowMs === LEASE_MS && hasLease(holder)),
  },
  {
    name: 'a new leader waits for a valid lease of an earlier ballot',
    isIn: ({ proposers }) => proposers > 1,
    holds: ofHolder(
      (holder, { machines }) =>
        hasLease(holder) &&
        leadersOf(machines).some(
          (role) => isHigher(role.ballot, holder.core.memberLease.ballot) && isWaiting(role),
        ),
    ),
  },
  {
    name: 'a slot is delivered without a holder that has returned its lease',
    isIn: ({ returns }) => returns,
    holds: ofHolder(
      (holder, cluster) =>
        holder.nowMs === 0 && holder.core.memberLease.isReturned && isLeftOut(holder, cluster),
    ),
  },
  {
    name: 'a holder has a new lease after a crash',
    isIn: ({ beats, crashes }) => crashes > 0 && beats >= BEATS_FOR_LEASE,
    holds: ofHolder((holder) => holder.core.firstNonce !== 0 && hasLease(holder)),
  },
];

export function followerGoals(scope: CoreScope): readonly Property<Cluster>[] {
  const goals = scope.holders.length === 0 ? QUORUM_GOALS : [...QUORUM_GOALS, ...LEASE_GOALS];
  return goals.filter(({ isIn }) => isIn(scope));
}

function hasFollowingHolder({ holders }: CoreScope): boolean {
  return holders.some((id) => id !== 1);
}

function ofHolder(holds: (holder: Machine, cluster: Cluster) => boolean): Goal['holds'] {
  return (cluster) =>
    cluster.machines.some((one) => one.core.memberLease.ballot.round > 0 && holds(one, cluster));
}

function hasLease(machine: Machine): boolean {
  return leasedIndexOf(machine) !== undefined;
}

function isLeftOut({ core }: Machine, { ghost }: Cluster): boolean {
  return core.acceptor.highestSlot < (ghost.deliveredUpTo ?? 0);
}

function leadersOf(machines: readonly Machine[]): readonly Leader[] {
  return machines.flatMap(({ core: { role } }) => (role.name === 'leader' ? [role] : []));
}

/** Whether the leader's next slot to deliver has its quorum. */
function isWaiting({ inFlight }: Leader): boolean {
  const [next] = inFlight.values();
  return next?.chosen === true;
}
