import { expect, test } from 'vitest';
import type { ReplicaStatus } from '../../src/host/api.ts';
import { startingStatus } from '../../src/host/status.ts';
import type { NoticeCode } from '../../src/notices/notice.ts';
import { StartProgress } from '../../src/process/start-progress.ts';

const HOUR_S = 3_600;

type Change = (second: number) => object;

function endOfStart(code: NoticeCode, change: Change): number | undefined {
  const reason = { code, values: {}, text: '' };
  const base = startingStatus(1, undefined, reason, { transfers: [], warningCodes: [] });
  const start = new StartProgress();
  for (let second = 0; second <= 2 * HOUR_S; second += 1) {
    const status: ReplicaStatus = { ...base, ...change(second) };
    if (start.isOver(status, 1000 * second)) return second;
  }
  return undefined;
}

const voters = (...reachable: boolean[]) => ({
  members: [false, ...reachable].map((is, at) => ({ id: at + 1, role: 'voter', reachable: is })),
});
const fetching = (bytes: number) => ({ transfers: [{ direction: 'from', bytes }] });
const readyAt = (second: number) => ({ ready: second >= HOUR_S });

test.for<[string, NoticeCode, Change, number]>([
  ['a first start', 'awaiting_members', () => ({}), 3],
  ['the first machine of a stopped old cluster', 'upgrade_waits', () => ({}), 3],
  ['a full disk', 'awaiting_disk_space', () => ({}), 3],
  ['no room for a conversion', 'conversion_needs_disk', () => ({}), 3],
  ['a long conversion', 'converting', readyAt, HOUR_S],
  ['a boot without a majority', 'no_leader', () => voters(false, false), 10],
  ['a majority that goes away', 'no_leader', (s) => voters(s <= 20, false), 30],
  ['a majority without a leader', 'no_leader', () => voters(true, false), 60],
  ['no state and no peer', 'replacing_state', () => ({}), 10],
  ['a lost disk that is not let in', 'awaiting_rejoin', () => ({}), 60],
  ['a suspect in a busy cluster', 'suspect', (s) => ({ leader: 2, appliedUpTo: s }), 60],
  ['a removed replica', 'removed', () => ({}), 0],
  ['a long check', 'checking_state', readyAt, HOUR_S],
  ['a long catch-up', 'catching_up', (s) => ({ leader: 2, appliedUpTo: s, ...readyAt(s) }), HOUR_S],
  ['a stalled catch-up', 'catching_up', (s) => ({ leader: 2, appliedUpTo: Math.min(s, 5) }), 65],
  ['a long download', 'missed_epoch', (s) => ({ ...fetching(s), ...readyAt(s) }), HOUR_S],
  ['a download that never fits', 'too_far_behind', (s) => fetching(s % 10), 69],
])('the start ends in time after %s', ([, code, change, second]) => {
  expect(endOfStart(code, change)).toBe(second);
});
