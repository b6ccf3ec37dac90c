import { expect, test } from 'vitest';

import { pagingText } from '../../../scripts/bench/paging.ts';
import { reportText } from '../../../scripts/bench/report.ts';
import type { Sample } from '../../../scripts/bench/rounds.ts';
import { EMPTY, puts } from './sample-report.ts';

function linesOf(samples: Sample[]): readonly string[] {
  const lines = reportText({ ...EMPTY, samples }).split('\n');
  return lines.filter((line) => line.startsWith('| put, '));
}

test('both ports of Synod are compared with etcd over gRPC', () => {
  const samples = [puts('synod', 10_000), puts('synod', 8_000, { api: 'v1' }), puts('etcd', 5_000)];
  const latencies = '2.0 / 30 ms | 2.0 / 30 ms | 8.0, 8.0 µs |';
  expect(linesOf(samples)).toEqual([
    `| put, 64 clients | gRPC | 10,000/s | 5,000/s | 2.00 (2.00 to 2.00) | 100 µs | 200 µs | ${latencies}`,
    `| put, 64 clients | \`/v1\` | 8,000/s | 5,000/s | 1.60 (1.60 to 1.60) | 125 µs | 200 µs | ${latencies}`,
  ]);
  expect(linesOf(samples.slice(1))).toEqual([linesOf(samples)[1]]);
});

test('another build is compared over the same port', () => {
  const own = [puts('synod', 9_000), puts('synod', 6_000, { api: 'v1' })];
  const other = [puts('etcd', 3_000), puts('etcd', 4_000, { api: 'v1' })];
  expect(linesOf([...own, ...other])[1]).toContain('| 6,000/s | 4,000/s | 1.50 ');
});

test('ratios are taken within a round', () => {
  const synod = [100, 200, 400].map((rate, round) => puts('synod', rate, { round }));
  const etcd = [400, 100, 200].map((rate, round) => puts('etcd', rate, { round }));
  expect(linesOf([...synod, ...etcd])[0]).toContain('| 200/s | 200/s | 2.00 (0.25 to 2.00) |');
});

test('failed requests are shown, and one system alone has a line', () => {
  expect(linesOf([puts('synod', 50, { failures: 2 })])[0]).toContain(
    '| put, 64 clients (2 FAILED) | gRPC | 50/s | - | - |',
  );
  expect(linesOf([puts('etcd', 50)])).toEqual([expect.stringContaining('| - | 50/s | - |')]);
});

test('one round without its lease fails a row and its target', () => {
  const row = '1 read lease: get at a holder';
  const text = reportText({ ...EMPTY, distance: [{ row, synod: [1, 1, Number.NaN], rival: [] }] });
  expect(text).toContain(`| ${row} | FAILED |`);
  expect(text).toContain('| MISSED |');
});

test('a small ratio keeps two digits', () => {
  const row = '1 read lease: get at a holder';
  const text = reportText({ ...EMPTY, distance: [{ row, synod: [0.2], rival: [100] }] });
  expect(text).toContain(`| ${row} | 0.0040 | 2.00 | 0.0020 (0.0020 to 0.0020) |`);
});

function manyKeysWith(failures: number): string {
  const samples = [puts('synod', 4_000), puts('etcd', 5_000, { failures })];
  const manyKeys = { keys: 2_000_000, samples, leaderMiB: 400, restartsMs: [3_000] };
  return reportText({ ...EMPTY, manyKeys });
}

test('many keys are shown as a ratio, with no second rate for the usual store', () => {
  expect(manyKeysWith(0)).toContain('0.80 (0.80 to 0.80) times');
  expect(manyKeysWith(0)).not.toMatch(/5,000\/s|FAILED/);
  expect(manyKeysWith(2)).toContain('2 puts FAILED');
});

test('the slowest page is that of all rounds', () => {
  const rounds = [
    [30, 2, 3],
    [10, 4, 90],
    [20, 5, 1],
  ].map((pagesMs, at) => ({ round: at + 1, system: 'synod' as const, keys: 1_500, pagesMs }));
  expect(pagingText(rounds)).toContain('| Synod | 20.0 ms | 5.0 ms | 90.0 ms | 35.0 ms |');
});
