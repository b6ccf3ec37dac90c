/** Small scopes for followers' quorums and read leases. All begin with replica 1 as the leader. */
import { type CoreScope, DEFAULT_CORE_SCOPE } from '../core/scope.ts';

const SETTLED: CoreScope = { ...DEFAULT_CORE_SCOPE, settled: true, proposers: 1, crashes: 0 };
/** Replica 2 campaigns. Its `NOOP` is the write that a read must not miss. */
const RIVAL = { proposers: 2, commands: false };
/** Replica 4 has no vote, so a rival can be elected while neither it nor replica 1 notices. */
const OBSERVER = { ...SETTLED, replicas: 4, nonVoting: [4] };
const STOP = { slots: 3, nextVoters: [1, 2] };
const PAIR = { ...SETTLED, replicas: 2, nonVoting: [2], holders: [2] };

export const ALL_VOTES: CoreScope = {
  ...SETTLED,
  phase2: 3,
  learners: [3],
  reader: 3,
  collects: true,
};
export const FIVE: CoreScope = {
  ...SETTLED,
  replicas: 5,
  learners: [5],
  reader: 5,
  collects: true,
};
export const SLOW_LEADER: CoreScope = { ...OBSERVER, learners: [4], reader: 2, crashes: 1 };
export const READ_AND_RIVAL: CoreScope = { ...OBSERVER, ...RIVAL, reader: 4, collects: true };
export const READ_AND_STOP: CoreScope = { ...ALL_VOTES, ...STOP, learners: [] };

const LEASE = { ...SETTLED, holders: [3], expiry: true };
export const TWO_HOLDERS: CoreScope = {
  ...LEASE,
  holders: [2, 3],
  learners: [2, 3],
  returns: true,
};
export const LEASE_AND_CRASH: CoreScope = { ...LEASE, learners: [2], crashes: 1 };
export const LEASE_AND_STOP: CoreScope = { ...LEASE, ...STOP, beats: 1 };
export const LEASE_AND_RIVAL: CoreScope = { ...OBSERVER, ...RIVAL, holders: [4], expiry: true };
export const HOLDER_LEADS: CoreScope = { ...LEASE, ...RIVAL, holders: [1], beats: 1 };
export const ALL_HOLD: CoreScope = { ...LEASE, holders: [1, 2, 3], learners: [3], proposers: 2 };
/** One promise elects, so replica 2 leads as soon as it campaigns. */
export const GRANT_AND_RIVAL: CoreScope = {
  ...LEASE,
  ...RIVAL,
  nonVoting: [3],
  phase2: 2,
  beats: 2,
};
export const RENEWAL: CoreScope = { ...PAIR, expiry: true, beats: 3 };
export const RESTART: CoreScope = { ...PAIR, returns: true, crashes: 1, beats: 3 };
