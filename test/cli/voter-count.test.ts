import { expect, test } from 'vitest';
import { countVoters, votersSentence } from '../../src/cli/cluster/cluster-view.ts';
import { notice, reasonFields } from '../../src/notices/notice.ts';
import { memberWith, statusWith } from '../ui/kit/status.ts';

test('a suspect is one of the voters, but not of those that answer', () => {
  const members = [
    memberWith(1),
    memberWith(2, { role: 'suspect' }),
    memberWith(3, { reachable: false }),
  ];
  const view = statusWith({ members, quorums: { phase1: 2, phase2: 2 } });
  expect(countVoters(view)).toEqual({ all: 3, answering: 1, hung: 0, spare: -1, canWrite: false });
});

test.each([
  [[3], 'but the disk of one hangs: the cluster serves, and can lose no more.'],
  [[2, 3], 'but the disks of 2 hang: the cluster does not serve until one more voter is back.'],
])('voters %j with hung disks answer, but do not count for a quorum', (ids, sentence) => {
  const view = statusWith();
  const unready = new Map(ids.map((id) => [id, reasonFields([notice('disk_hung')])]));
  expect(votersSentence(countVoters(view, unready), view)).toBe(
    `3 of 3 voters answer, ${sentence}`,
  );
});
