/**
 * Questions about the state of simulated replicas. They are asked after every event, so they read
 * single fields where possible, and not a replica's whole status.
 */
import { isSame, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Epoch } from '../../../../src/paxos/membership.ts';
import type { SimulatedReplica } from './simulated-replica.ts';

export function haveAppliedTheSame(replicas: readonly SimulatedReplica[]): boolean {
  const [first] = replicas;
  if (first === undefined) return false;
  const applied = appliedBy(first);
  return replicas.every((replica) => appliedBy(replica) === applied);
}

/** By the last status that it heard of each member, which may be outdated behind a cut link. */
export function knowsOfFullDisk({ host }: SimulatedReplica): boolean {
  return (
    host?.status().members.some(({ disk, reachable }) => reachable && disk === 'full') === true
  );
}

export function staysFull({ diskSpace }: SimulatedReplica): boolean {
  return diskSpace.staysFull;
}

/** Whether it leads although its disk stays nearly full. */
export function leadsWithFullDisk(replica: SimulatedReplica): boolean {
  return staysFull(replica) && isLeading(replica);
}

export function isLeading(replica: SimulatedReplica): boolean {
  return replica.host?.replica?.core.role.name === 'leader';
}

/** Whether one replica leads, and all others know its ballot. */
export function followOneLeader(replicas: readonly SimulatedReplica[]): boolean {
  const [leader, other] = replicas.filter(isLeading);
  const ballot = leader?.host?.replica?.core.acceptor.promised;
  if (ballot === undefined || other !== undefined) return false;
  return replicas.every(({ host }) => {
    const core = host?.replica?.core;
    return core !== undefined && isSame(core.acceptor.promised, ballot);
  });
}

export function isReady(replica: SimulatedReplica): boolean {
  return replica.host?.status().ready === true;
}

/** Why those that run are not ready, for the report of a failure. */
export function reasonsOf(replicas: readonly SimulatedReplica[]): string {
  const statuses = replicas.flatMap(({ host }) => host?.status() ?? []);
  return statuses
    .map(({ reasons, replicaId, role }) => `${replicaId}: ${reasons.join(', ') || role}`)
    .join('; ');
}

/** -1 if the replica is down. */
export function appliedBy({ host }: SimulatedReplica): number {
  if (host === undefined) return -1;
  return host.replica?.store.appliedUpTo ?? 0;
}

/** The latest epoch that the replica knows. */
export function epochOf(replica: SimulatedReplica): Epoch {
  return replica.host?.status().epoch ?? 0;
}

export function idsOf(replicas: readonly SimulatedReplica[]): ReplicaId[] {
  return replicas.map(({ id }) => id);
}

/** Whether its log lacks slots that it received with a peer's snapshot. */
export function hasGap({ host }: SimulatedReplica): boolean {
  const { log, store } = host?.replica ?? {};
  return log !== undefined && store !== undefined && log.floor < store.base;
}

/** Whether only the state covers some slots, because the log does not hold them. */
export function needsState(replica: SimulatedReplica): boolean {
  return hasGap(replica) || (replica.host?.replica?.log.floor ?? 0) > 0;
}

export function leadsRest(replica: SimulatedReplica): boolean {
  return replica.host?.replica?.isResting === true && isLeading(replica);
}
