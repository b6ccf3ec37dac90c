import { expect, test } from 'vitest';
import { LimitWarnings } from '../../../src/monitoring/metrics/limit-warnings.ts';
import { textsOf } from '../../../src/notices/notice.ts';

test('a limit is logged at once, then once a minute, and its warning ends after a quiet minute', () => {
  const lines: string[] = [];
  const write = (_: unknown, text: string): void => void lines.push(text);
  const limits = new LimitWarnings(2, { info: write, warn: write });
  for (let atMs = 0; atMs < 149_000; atMs += 1_000) {
    if (atMs < 90_000) limits.add('watches', 'etcd', atMs);
    limits.tick(atMs);
  }
  const [warning] = textsOf(limits.warnings);
  expect(warning).toMatch(/^replica 2 turns clients away at the limit watches of the etcd port: /);
  limits.tick(149_000);
  expect(limits.warnings).toEqual([]);
  expect(lines).toEqual([
    warning,
    `${warning} (60 more since the last line)`,
    `${warning} (29 more since the last line)`,
    'resolved: the limit watches of the etcd port has turned no client away for a minute',
  ]);
  limits.add('watches', 'etcd', 150_000);
  expect(lines.slice(4)).toEqual([warning]);
  expect([...limits.totals]).toEqual([['watches', 91]]);
});
