/**
 * Reads the leader's clocks from any replica. Writes are dated by the leader, so a backup that was
 * dated by a follower's clock would claim writes that it does not have.
 */
import { leaderOf } from '../paxos/core-state.ts';
import type { Replica } from '../replica/replica.ts';
import { isSameStamp, markOf } from '../replica/writes/stamp.ts';
import type { LeaderClock } from './api.ts';
import type { HostOptions } from './host-options.ts';

export function readLeaderClock(
  replica: Replica,
  options: Pick<HostOptions, 'network' | 'wallMs'>,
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
