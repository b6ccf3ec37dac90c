/** I17 for read leases. Each rule is broken once. */
import { expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../../../src/paxos/core-limits.ts';
import type { Leader } from '../../../../../src/paxos/core-state.ts';
import { newLeaderLease } from '../../../../../src/paxos/leader-lease/state.ts';
import { noBeats } from '../../../../../src/paxos/leadership/state.ts';
import { type Holders, Leases } from '../../ghost/read-leases.ts';
import { Probes } from '../../probes/probes.ts';
import { ballotOf, violated } from './forbidden.ts';

function leaderOf(leader: number): Leader {
  return {
    name: 'leader',
    ballot: ballotOf(leader, leader),
    nextSlot: 2,
    inFlight: new Map(),
    firstOwnSlot: 1,
    stop: undefined,
    announcedUpTo: 0,
    sharedUpTo: 0,
    ticksSinceHeard: new Map(),
    unlinked: new Set(),
    beats: noBeats(),
    heartbeatIn: 0,
    reads: { round: undefined, queue: [], quickest: undefined },
    leaderLease: newLeaderLease({ ...DEFAULT_CORE_LIMITS, leaseGrantMs: 300 }),
    holders: new Map(),
    transfer: undefined,
    recentVotes: new Map(),
  };
}

/** `holding` contains the replicas that would answer reads under a lease now. */
function story() {
  const holding = new Set<number>();
  const holders: Holders = new Map(
    [1, 2].map((id) => {
      const core = { role: leaderOf(id), membership: { epoch: 2 } };
      return [id, () => ({ requests: { readLease: { isHeld: holding.has(id) } }, core })];
    }),
  );
  const probes = new Probes();
  return { holding, probes, leases: new Leases(holders, probes) };
}

test('two replicas never hold a read lease at the same time', () => {
  const { holding, leases } = story();
  holding.add(1);
  expect(violated(() => leases.checkStep(1, leaderOf(1)))).toBeUndefined();
  holding.add(2);
  expect(violated(() => leases.checkStep(2, leaderOf(2)))).toBe('I17');
  expect(violated(() => leases.checkOnlyHolder(1))).toBe('I17');
  holding.delete(1);
  expect(violated(() => leases.checkStep(2, leaderOf(2)))).toBeUndefined();
});

test('no replica holds a lease while another is elected without being called', () => {
  const { holding, leases } = story();
  const membership = { epoch: 2 };
  const after = { role: leaderOf(2), membership };
  const before = { role: { ...leaderOf(2), ballot: ballotOf(0, 2) }, membership };
  const [earlier, later] = [{ epoch: 1 }, { epoch: 3 }];
  expect(violated(() => leases.checkElected(2, after))).toBeUndefined();
  holding.add(1);
  expect(violated(() => leases.checkElected(2, after))).toBe('I17');
  // An election by old promises, in a ballot that is over.
  expect(violated(() => leases.checkElected(2, before))).toBeUndefined();
  // In an epoch that is over, and in a later one.
  expect(violated(() => leases.checkElected(2, { ...after, membership: earlier }))).toBeUndefined();
  expect(violated(() => leases.checkElected(2, { ...before, membership: later }))).toBe('I17');
});

test('a lease that is not renewed ends', () => {
  const { holding, leases, probes } = story();
  const leader = leaderOf(1);
  holding.add(1);
  leases.checkStep(1, leader);
  expect(probes.names).toEqual([]);
  holding.delete(1);
  leases.checkStep(1, leader);
  expect(probes.names).toEqual(['leaseExpired']);
});
