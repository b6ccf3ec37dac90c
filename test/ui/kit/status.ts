/** A status of a healthy cluster of three, to be changed by each test. */
import type { ClusterStatus, Member } from '../../../src/client/routes/cluster.ts';

const BALLOT = { round: 4, leader: 1 };

export function memberWith(id: number, change: Partial<Member> = {}): Member {
  return {
    id,
    role: 'voter',
    peerUrl: `http://10.0.0.${id}:7601`,
    clientUrl: `http://10.0.0.${id}:7600`,
    ballot: BALLOT,
    chosenUpTo: 9,
    appliedUpTo: 9,
    floor: 0,
    lag: 0,
    stateHash: null,
    disk: 'ok',
    memory: 'ok',
    version: '0.8.0',
    reachable: true,
    ...change,
  };
}

export function statusWith(change: Partial<ClusterStatus> = {}): ClusterStatus {
  return {
    clusterId: 'c',
    epoch: 1,
    level: 8,
    quorums: { phase1: 2, phase2: 2 },
    leader: 1,
    leaderUrl: 'http://10.0.0.1:7600',
    replica: 1,
    role: 'leader',
    ballot: BALLOT,
    ready: true,
    reasons: [],
    warnings: [],
    chosenUpTo: 9,
    appliedUpTo: 9,
    revision: 7,
    floor: 0,
    transfers: [],
    members: [1, 2, 3].map((id) => memberWith(id)),
    ...change,
  };
}
