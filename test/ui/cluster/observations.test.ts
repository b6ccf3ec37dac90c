import { expect, test } from 'vitest';
import { happeningsOf } from '../../../src/ui/cluster/happenings.ts';
import {
  NOTHING_SEEN,
  observe,
  type Observations,
  SAMPLED_MS,
  changesPerSecond,
} from '../../../src/ui/cluster/observations.ts';
import type { ClusterStatus } from '../../../src/client/routes/cluster.ts';
import { memberWith, statusWith } from './status.ts';

const without3 = statusWith({
  members: [memberWith(1), memberWith(2), memberWith(3, { reachable: false })],
});

/** One status a second. */
function seen(...statuses: readonly ClusterStatus[]): Observations {
  return statuses.reduce((before, status, at) => observe(before, status, at * 1000), NOTHING_SEEN);
}

test('tells since when a replica does not answer, until it is back', () => {
  expect(seen(statusWith(), without3, without3).silentSinceMs.get(3)).toBe(1000);
  const back = seen(statusWith(), without3, statusWith());
  expect(back.silentSinceMs.size).toBe(0);
  expect(back.changes.map(({ type }) => type)).toEqual(['back', 'silent']);
});

test('does not invent a time for a replica that was away before the web UI looked', () => {
  const { changes, silentSinceMs } = seen(without3, without3);
  expect([changes.length, silentSinceMs.size]).toEqual([0, 0]);
});

test('notices new members, new leaders, and those that left', () => {
  const members = [memberWith(1), memberWith(2), memberWith(4)];
  const later = statusWith({ members, leader: 2, ballot: { round: 5, leader: 2 } });
  expect(seen(statusWith(), later).changes).toEqual([
    { type: 'leads', replica: 2, round: 5, atMs: 1000 },
    { type: 'left', replica: 3, atMs: 1000 },
    { type: 'joined', replica: 4, atMs: 1000 },
  ]);
});

test('a replica that starts and knows no members yet is not news about the others', () => {
  const starting = statusWith({ members: [], leader: null });
  expect(seen(starting, statusWith()).changes).toEqual([]);
});

test('forgets old samples, and all of them when the store was restored', () => {
  const first = observe(NOTHING_SEEN, statusWith(), 0);
  expect(observe(first, statusWith(), SAMPLED_MS + 1).samples).toHaveLength(1);
  expect(observe(first, statusWith({ revision: 3 }), 1).samples).toEqual([
    { atMs: 1, revision: 3 },
  ]);
});

test('an election that the replica told is not told twice', () => {
  const changes = [
    { type: 'leads', replica: 2, round: 5, atMs: 10 },
    { type: 'silent', replica: 1, atMs: 30 },
  ] as const;
  const ballot = { round: 5, leader: 2 };
  const events = [{ type: 'leader', atMs: 20, facts: { ballot } }];
  const types = happeningsOf(changes, events).map(({ atMs, source }) => [atMs, source]);
  expect(types).toEqual([
    [30, 'ui'],
    [20, 'replica'],
  ]);
});

test('the growth of the revision is the rate of changes', () => {
  const first = observe(NOTHING_SEEN, statusWith({ revision: 7 }), 0);
  expect(changesPerSecond(first)).toBeUndefined();
  expect(changesPerSecond(observe(first, statusWith({ revision: 27 }), 2000))).toBe(10);
});
