import { expect, test } from 'vitest';
import { parseOptions } from '../../../scripts/bench/options.ts';
import { type Cost, widthText } from '../../../scripts/bench/width/width-table.ts';
import { widthRows } from '../../../scripts/bench/width/width.ts';

function costs(serversMs: number, callerMs: number): readonly Cost[] {
  return [{ serversMs, callerMs, timeMs: 1 }];
}

test('failed rows come first, then the worst ratio to the sum of the rivals', () => {
  const etcd = { name: 'etcd', costs: costs(1, 1) };
  const start = { name: 'start', costs: costs(0, 8) };
  const text = widthText([
    { row: 'alone', own: costs(99, 99), rivals: [] },
    { row: 'program', own: costs(3, 17), rivals: [etcd, start] },
    { row: 'slow', own: costs(5, 1), rivals: [etcd] },
    { row: 'broken', own: costs(Number.NaN, 1), rivals: [etcd] },
  ]);
  const rows = text.trim().split('\n').slice(2);
  expect(rows.map((row) => row.split(' | ').slice(0, 4))).toEqual([
    ['| broken', 'etcd', 'FAILED', '-'],
    ['| slow', 'etcd', '6.0 / 2.0', '3.00'],
    ['| program', 'etcd + start', '20 / 10', '2.00'],
    ['| alone', '-', '198', '-'],
  ]);
});

test('--rows can pick each row alone', () => {
  const rows = widthRows();
  expect(new Set(rows).size).toBe(rows.length);
  expect(parseOptions(['--only', 'width', '--rows', 'restore 100,000 keys: CLI']).rounds).toBe(3);
});
