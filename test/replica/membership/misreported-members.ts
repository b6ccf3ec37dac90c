/** States of a member that are hard to hold for long in a running cluster. */
import { assert } from 'vitest';
import type { MemberStatus, Peers } from '../../../src/replica/peers/peers.ts';
import type { CalmWorld } from '../calm-world.ts';

/** What the leader knows of its peers. */
export function peersOf(world: CalmWorld): Peers {
  const { replica } = world.host(world.leader);
  assert(replica !== undefined);
  return replica.peers;
}

/** From now on, the leader sees this member with these fields. */
export function misreport(
  world: CalmWorld,
  id: number,
  fieldsOf: (status: MemberStatus) => Partial<MemberStatus>,
): void {
  const peers = peersOf(world);
  const members = peers.members.bind(peers);
  peers.members = (core) =>
    members(core).map((one) => (one.id === id ? { ...one, ...fieldsOf(one) } : one));
}
