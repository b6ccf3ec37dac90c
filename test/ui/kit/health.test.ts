import { expect, test } from 'vitest';
import { Traffic } from '../../../src/monitoring/metrics/traffic.ts';
import { NO_SOURCES } from '../../../src/monitoring/reports/cluster-reports.ts';
import { unreadyMembers } from '../../../src/client/member-readiness.ts';
import { notice, reasonFields } from '../../../src/notices/notice.ts';
import { healthOf } from '../../../src/ui/kit/health.ts';
import { memberWith, statusWith } from './status.ts';

const silent = { reachable: false };

test('three of three answer, and one may fail', () => {
  expect(healthOf(statusWith())).toMatchObject({ answering: 3, spare: 1, state: 'good' });
});

test('with one of three away the cluster serves, and no other may fail', () => {
  const members = [memberWith(1), memberWith(2), memberWith(3, silent)];
  const health = healthOf(statusWith({ members }));
  expect(health).toMatchObject({ answering: 2, silent: [3], spare: 0, state: 'worse' });
});

test('with two of three away nothing can be written until one is back', () => {
  const members = [memberWith(1), memberWith(2, silent), memberWith(3, silent)];
  const health = healthOf(statusWith({ leader: null, members }));
  expect(health).toMatchObject({ silent: [2, 3], spare: -1, state: 'bad' });
});

test('without a leader nothing can be written, although every replica answers', () => {
  expect(healthOf(statusWith({ leader: null }))).toMatchObject({ spare: 1, state: 'bad' });
});

test('a replica that may have lost votes answers, but does not count', () => {
  const members = [memberWith(1), memberWith(2), memberWith(3, { role: 'suspect' })];
  const health = healthOf(statusWith({ members }));
  expect(health).toMatchObject({ answering: 3, silent: [], mute: [3], spare: 0, state: 'worse' });
});

test('a member without a vote is missed, but its failure costs nothing', () => {
  const members = [...statusWith().members, memberWith(4, { ...silent, role: 'nonVoting' })];
  const health = healthOf(statusWith({ members }));
  expect(health).toMatchObject({ members: 4, silent: [4], spare: 1, state: 'worse' });
});

test('the quorums of the cluster decide, where they are not majorities', () => {
  const members = [1, 2, 3, 4, 5].map((id) => memberWith(id, { reachable: id <= 3 }));
  const health = healthOf(statusWith({ members }), { phase1: 4, phase2: 2 });
  // Two voters are enough to write, but no new leader can be elected.
  expect(health).toMatchObject({ spare: -1, state: 'worse' });
});

test('a replica that reports a reason is named, and no other may fail', () => {
  const report = {
    ...NO_SOURCES.figures(),
    events: [],
    uptimeMs: 0,
    traffic: new Traffic(0).report(0),
    reasons: ['the disk has not answered for several seconds'],
  };
  const status = statusWith();
  const unready = unreadyMembers(status, [{ id: 3, report }]);
  expect(healthOf(status, null, unready)).toMatchObject({ unready: [3], spare: 0, state: 'worse' });
});

test('a voter that is heard but does not answer is not relied on', () => {
  const status = statusWith();
  const unready = unreadyMembers(status, [{ id: 3, report: null, missing: 'noAnswer' }]);
  expect([healthOf(status, null, new Map()).spare, healthOf(status, null, unready).spare]).toEqual([
    1, 0,
  ]);
});

test('with two of three disks hung nothing can be written, although every replica answers', () => {
  const unready = new Map([2, 3].map((id) => [id, reasonFields([notice('disk_hung')])]));
  expect(healthOf(statusWith(), null, unready)).toMatchObject({ spare: -1, state: 'bad' });
});
