/**
 * I17 for read leases: by true time, no two replicas hold an unexpired lease, as long as no clock
 * is more wrong than leases tolerate. What counts is whether a replica would answer a read under
 * its lease at this moment, whatever its clocks show. The leases that the membership names may
 * overlap, and are checked in follower-reads.ts.
 */
import { isHigher, isSame, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { CoreState, Leader, Role } from '../../../../src/paxos/core-state.ts';
import type { Epoch, Member } from '../../../../src/paxos/membership.ts';
import type { Probes } from '../probes/probes.ts';
import { violate } from './invariant.ts';

type Elected = Pick<CoreState, 'role'> & {
  readonly membership: { readonly epoch: Epoch; readonly members?: readonly Member[] };
};

interface Holder {
  readonly requests: { readonly readLease: { readonly isHeld: boolean } };
  readonly core: Elected;
}

/** The running replicas. The function returns undefined while a replica is down or starting. */
export type Holders = ReadonlyMap<ReplicaId, () => Holder | undefined>;

export class Leases {
  readonly #holders: Holders;
  readonly #probes: Probes;
  /** The role of each replica when it was last seen with a lease. */
  readonly #held = new Map<ReplicaId, Leader>();

  constructor(holders: Holders, probes: Probes) {
    this.#holders = holders;
    this.#probes = probes;
  }

  /** Call after each step of a core. */
  checkStep(id: ReplicaId, role: Role): void {
    const hadOne = this.#held.get(id);
    this.#held.delete(id);
    if (role.name !== 'leader' || role.leaderLease === undefined) return;
    if (this.#holders.get(id)?.()?.requests.readLease.isHeld === true) {
      this.#held.set(id, role);
      this.checkOnlyHolder(id);
    } else if (hadOne !== undefined && isSame(hadOne.ballot, role.ballot)) {
      this.#probes.reached('leaseExpired');
    }
  }

  /**
   * Call when a replica was elected without being called by its leader: no other replica may hold a
   * lease then. Old promises may elect a replica in a ballot or epoch that is over. That is
   * harmless, since nothing new is chosen there.
   */
  checkElected(id: ReplicaId, core: Elected): void {
    for (const [other, holder] of this.#holders) {
      const held = holder()?.core;
      if (other !== id && held !== undefined && isLater(core, held))
        this.#check(id, other, holder());
    }
  }

  /** Call when a replica holds a lease, or takes a read under it. */
  checkOnlyHolder(id: ReplicaId): void {
    if (isNamed(id, this.#holders.get(id)?.())) return;
    for (const [other, holder] of this.#holders) if (other !== id) this.#check(id, other, holder());
  }

  #check(id: ReplicaId, other: ReplicaId, holder: Holder | undefined): void {
    if (holder?.requests.readLease.isHeld !== true || isNamed(other, holder)) return;
    violate(
      'I17: only one replica holds a read lease',
      `replica ${id}, while replica ${other} has one`,
    );
  }
}

function isNamed(id: ReplicaId, holder: Holder | undefined): boolean {
  return holder?.core.membership.members?.find((one) => one.id === id)?.readLeaseMs !== undefined;
}

function isLater(one: Elected, other: Elected): boolean {
  const epochs = one.membership.epoch - other.membership.epoch;
  if (epochs !== 0) return epochs > 0;
  if (one.role.name !== 'leader' || other.role.name !== 'leader') return false;
  return isHigher(one.role.ballot, other.role.ballot);
}
