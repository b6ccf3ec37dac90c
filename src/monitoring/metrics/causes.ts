/** Diagnoses a slow request from what delayed the replica while the request was running. */
import type { ReplicaId } from '../../paxos/ballot.ts';

/** The delays measured during a request, in ms. They may overlap. */
export interface Holdups {
  readonly tookMs: number;
  /** Time spent in slow fsyncs of the log. */
  readonly diskMs: number;
  /** Time in which the event loop was stalled. */
  readonly stalledMs: number;
  /** Time in which the event loop was busy. */
  readonly busyMs: number;
  readonly leaderlessMs: number;
  /** Time in which the replica fetched a snapshot or missed slots. */
  readonly catchUpMs: number;
  /** Time that this replica's reads or writes waited for the cluster. Only long waits count. */
  readonly clusterMs: number;
}

export interface ClusterFacts {
  readonly hasPeers: boolean;
  /** Whether the replica found a leader during the request. */
  readonly isLeaderNew: boolean;
}

export type Cause = 'disk' | 'processor' | 'noLeader' | 'catchUp' | 'peer' | 'request';

/**
 * Picks the cause of a slow request. Locally measured delays come first. A wait for the cluster
 * that they do not explain is blamed on a peer.
 */
export function causeOf(holdups: Holdups, { hasPeers, isLeaderNew }: ClusterFacts): Cause {
  const { busyMs, catchUpMs, clusterMs, diskMs, leaderlessMs, stalledMs, tookMs } = holdups;
  // Catching up keeps the CPU busy too, but the request waited for the data.
  if (catchUpMs >= tookMs / 2 && diskMs < tookMs / 2) return 'catchUp';
  const maxMs = Math.max(diskMs, leaderlessMs, tookMs / 3);
  // A busy machine also stalls during other waits, so blaming the CPU has a higher threshold.
  if (stalledMs > Math.max(maxMs, tookMs / 2)) return 'processor';
  if (diskMs === maxMs) return 'disk';
  if (leaderlessMs === maxMs) return 'noLeader';
  if (busyMs >= tookMs / 2) return 'processor';
  if (clusterMs < tookMs / 2 || !hasPeers) return 'request';
  // If the leader has changed, the request was waiting for a failed leader to time out.
  return isLeaderNew ? 'noLeader' : 'peer';
}

/** Describes why a request was slow. `follows` is the leader's id if this replica is a follower. */
export function causeText(cause: Cause, follows?: ReplicaId): string {
  const peer =
    follows === undefined
      ? 'it waited for the other replicas: their disks, their CPUs or the network are slow'
      : `it waited for the leader, replica ${follows}: see its log, or check the network to it`;
  return {
    disk: 'the disk was slow to sync',
    processor: 'the process was busy, paused or short of CPU time',
    noLeader: 'there was no leader',
    catchUp: 'this replica was behind, and waited for a snapshot or slots from a peer',
    peer,
    request: 'no other delay was found, so the request itself was expensive',
  }[cause];
}
