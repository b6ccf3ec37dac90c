import { expect, test } from 'vitest';
import { KEPT_EVENTS, PastEvents } from '../../../src/monitoring/reports/past-events.ts';
import type { RoleEvent } from '../../../src/host/replica-events.ts';
import { damageReport } from '../../../src/repair/damaged-storage.ts';
import { roleCause } from '../../../src/paxos/leadership/role-causes.ts';
import { DamagedItemError } from '../../../src/storage/database/storage-error.ts';

function role(name: RoleEvent['role'], round: number, leader?: number): RoleEvent {
  return {
    type: 'role',
    role: name,
    ballot: { round, leader: leader ?? 1 },
    leader,
    why: 'why',
    reasonCode: roleCause('leader_silent'),
  };
}

function told(events: PastEvents): readonly string[] {
  return events.all.slice(1).map(({ event, member }) => `${event} ${member ?? ''}`.trim());
}

test('tells who fell silent, came back, joined and left, but not who was slow to start', () => {
  const events = new PastEvents(() => 0);
  const review = (members: Record<number, boolean>): void =>
    events.review(Object.entries(members).map(([id, reachable]) => ({ id: +id, reachable })));
  review({ 1: true, 2: false });
  review({ 1: true, 2: true });
  review({});
  review({ 1: true, 2: false });
  review({ 1: true, 2: true });
  review({ 1: true, 3: false });
  expect(told(events)).toEqual(['unreachable 2', 'reachable 2', 'joined 3', 'left 2']);
});

test('campaigns that fail again and again are one event', () => {
  const events = new PastEvents(() => 0);
  for (const event of [role('follower', 0), role('follower', 1, 2), role('follower', 1)]) {
    events.observe(event);
  }
  for (let round = 2; round < 2 * KEPT_EVENTS; round += 1) {
    events.observe(role('candidate', round));
    events.observe(role('follower', round));
  }
  expect(told(events)).toEqual(['leader 2', 'leaderLost', 'campaignFailed']);
});

test('keeps only the latest events, and never the name of a key', () => {
  const events = new PastEvents(() => 0);
  for (let epoch = 1; epoch <= KEPT_EVENTS; epoch += 1) events.observe({ type: 'letIn', epoch });
  const damage = new DamagedItemError('secret', 'it is missing', 7);
  events.observe({ type: 'damagedState', ...damageReport(damage) });
  expect([events.all.length, events.all[0]?.epoch]).toEqual([KEPT_EVENTS, 2]);
  expect(events.all.at(-1)?.reason).toBe(
    'damaged record: the item of a key of revision 7: it is missing',
  );
  expect(JSON.stringify(events.all)).not.toContain('secret');
});
