/** Names the cause of a slow request, from what held the replica up while the request took. */
import type { ReplicaId } from '../../paxos/ballot.ts';

/** Each in ms. They may overlap. */
export interface Holdups {
  readonly tookMs: number;
  /** In long syncs of the log. */
  readonly diskMs: number;
  /** The event loop was overdue. */
  readonly stalledMs: number;
  /** The event loop had work. */
  readonly busyMs: number;
  readonly leaderlessMs: number;
  /** Writes or reads of this replica waited long for the cluster. */
  readonly clusterMs: number;
}

export interface ClusterFacts {
  readonly hasPeers: boolean;
  /** Whether the replica found a leader while the request took. */
  readonly isLeaderNew: boolean;
}

export type Cause = 'disk' | 'processor' | 'noLeader' | 'peer' | 'request';

/**
 * What was measured at this replica comes first. A wait for the cluster that none of that explains
 * was a wait for a peer.
 */
export function causeOf(holdups: Holdups, { hasPeers, isLeaderNew }: ClusterFacts): Cause {
  const { busyMs, clusterMs, diskMs, leaderlessMs, stalledMs, tookMs } = holdups;
  const mostMs = Math.max(diskMs, leaderlessMs, tookMs / 3);
  // A busy machine also stalls while a request waits for something else, so that takes more.
  if (stalledMs > Math.max(mostMs, tookMs / 2)) return 'processor';
  if (diskMs === mostMs) return 'disk';
  if (leaderlessMs === mostMs) return 'noLeader';
  if (busyMs >= tookMs / 2) return 'processor';
  if (clusterMs < tookMs / 2 || !hasPeers) return 'request';
  // A silent leader counts as the leader until the timeout.
  return isLeaderNew ? 'noLeader' : 'peer';
}

/** `follows`: the leader, unless it is this replica. */
export function causeText(cause: Cause, follows?: ReplicaId): string {
  const peer =
    follows === undefined
      ? 'it waited for the other replicas: their disks, their processors or the network are slow'
      : `it waited for the leader, replica ${follows}: see its log, or check the network to it`;
  return {
    disk: 'the disk was slow to sync',
    processor: 'the process was busy, paused or short of processor time',
    noLeader: 'there was no leader',
    peer,
    request: 'nothing else held it up, so it had much to read or to change',
  }[cause];
}
