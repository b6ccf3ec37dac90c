/** What keeps the comparison fair, and the rows that show what a warm cluster hides. */
import { expect, test } from 'vitest';

import { COLD_ROW, dailyMean } from '../../../scripts/bench/daily/daily-work.ts';
import { loadText } from '../../../scripts/bench/load-table.ts';
import { expectGroupsWork, expectOwnGroups } from '../../../scripts/bench/scheduling-groups.ts';
import { puts } from './sample-report.ts';

test("the ceiling is the rate that would keep the leader's main thread busy", () => {
  const samples = [
    ...[40, 50, 90].map((mainThreadUs) => puts('synod', 5_000, { mainThreadUs })),
    puts('synod', 300, { row: 'put-1', mainThreadUs: 900 }),
    puts('etcd', 4_000),
  ];
  const text = loadText(samples, 'Synod', 'etcd');
  expect(text).toContain('| put, 64 clients | gRPC | 50 µs | 20,000/s |');
  expect(text).toContain('| put, 1 client | gRPC | 900 µs | - |');
  expect(loadText([puts('synod', 5_000)], 'Synod', 'etcd')).not.toContain('ceiling');
});

test('the cold cluster is not part of the mean of daily work', () => {
  const warm = { row: 'put at a follower', synod: [2], rival: [1] };
  expect(dailyMean([warm, { row: COLD_ROW, synod: [8], rival: [1] }])).toBe(2);
});

test.runIf(process.platform === 'linux')('a missing scheduling group is noticed', async () => {
  expect(() => expectOwnGroups([process.pid])).toThrow(/shares its scheduling group|ENOENT/);
  await expect(expectGroupsWork([])).rejects.toThrow('not in effect');
});
