import type { ClusterStatus } from '../../src/client/routes/cluster.ts';

/** What a ready follower says about a cluster without members, changed by `parts`. */
export function statusWith(parts: Partial<ClusterStatus>): ClusterStatus {
  return {
    clusterId: null,
    replica: 1,
    epoch: 1,
    role: 'follower',
    leader: null,
    leaderUrl: null,
    level: 1,
    quorums: null,
    ballot: { round: 0, leader: 0 },
    ready: true,
    reasons: [],
    warnings: [],
    chosenUpTo: 1,
    appliedUpTo: 1,
    revision: 1,
    floor: 0,
    transfers: [],
    members: [],
    ...parts,
  };
}

export function memberWith(id: number): ClusterStatus['members'][number] {
  return {
    id,
    role: 'voter',
    peerUrl: '',
    clientUrl: '',
    chosenUpTo: 1,
    appliedUpTo: 1,
    floor: 0,
    ballot: { round: 0, leader: 0 },
    lag: 0,
    disk: 'ok',
    memory: 'ok',
    version: '',
    stateHash: null,
    reachable: true,
  };
}
