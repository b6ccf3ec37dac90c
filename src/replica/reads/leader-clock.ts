/**
 * Reads the leader's clocks from any replica. Writes are dated by the leader, so a backup that was
 * dated by a follower's clock would claim writes that it does not have.
 */
import { leaderOf } from '../../paxos/core-state.ts';
import type { Replica } from '../replica.ts';
import { isSameStamp, markOf } from '../../applier/stamp.ts';
import type { ReplicaOptions } from '../replica-options.ts';

export interface LeaderClock {
  readonly wallMs: number;
  /** Cluster time (paxos/leadership/cluster-time.ts). At a follower, that of the last heartbeat. */
  readonly clusterMs: number;
}

export function readLeaderClock(
  replica: Replica,
  options: Pick<ReplicaOptions, 'network' | 'wallMs'>,
  deadlineMs: number,
  done: (clock: LeaderClock | undefined) => void,
): void {
  const { membership, self } = replica.core;
  const [leader, mark] = [leaderOf(replica.core), markOf(replica.store)];
  // The read shows that the clock was a leader's, and brings in what was acknowledged until then.
  const confirm = (wallMs: number | undefined): void => {
    if (wallMs === undefined || replica.isStopped) return done(undefined);
    replica.read({ consistency: 'linearizable', deadlineMs }, ({ type }) => {
      const { core, store } = replica;
      const isSameLeader = leaderOf(core) === leader && isSameStamp(markOf(store), mark);
      const clusterMs = leader === self ? replica.clusterTimeMs() : core.stampMs;
      done(type === 'granted' && isSameLeader ? { wallMs, clusterMs } : undefined);
    });
  };
  const member = membership.members.find(({ id }) => id === leader);
  if (leader === self) confirm(options.wallMs());
  else if (member === undefined) done(undefined);
  else options.network.probe(member, (probed) => confirm(probed?.wallMs));
}
