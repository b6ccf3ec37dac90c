/** The figures in the docs are those of the code and of the saved benchmark. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { calmTable } from '../../scripts/bench/calm.ts';
import { headlineText } from '../../scripts/bench/headline.ts';
import { filesShowing, SAVED_RUN } from '../../scripts/bench/performance-page.ts';
import { readRun } from '../../scripts/bench/saved-run.ts';

const run = readRun(SAVED_RUN);

function figureIn(page: string, pattern: RegExp): string {
  const [, figure] = pattern.exec(readFileSync(page, 'utf8')) ?? [];
  if (figure === undefined) throw new Error(`${page} has nothing like ${String(pattern)}`);
  return figure;
}

/** Removes the padding that the formatter adds to tables. */
function unpadded(page: string): string {
  return page.replaceAll(/([ -])\1+/g, '$1').trim();
}

test.each(Object.entries(filesShowing(run)))('%s shows the saved run', (file, content) => {
  expect(unpadded(readFileSync(file, 'utf8'))).toBe(unpadded(content));
});

test.each([
  [4, '2.00 (worse)'],
  [1, '0.50'],
])("the README gives daily work of %d ms against etcd's 2 ms as %s", (ms, cell) => {
  const daily = (run.daily ?? []).map(({ row }) => ({ row, synod: [ms], rival: [2] }));
  expect(headlineText({ ...run, daily }, 'en')).toContain(`loopback** | ${cell} |`);
});

test.each(['en', 'zh-CN'] as const)(
  'the README in %s gives the ratio of three zones',
  (language) => {
    const costs = (run.daily ?? []).map(({ row }) => ({ row, synod: [7], rival: [8] }));
    const zones = { costs, link: { roundTripMs: 2, cpuMs: 0.1 } };
    expect(headlineText({ ...run, zones }, language)).toContain('TLS** | 0.88 |');
  },
);

test.each(['daily', 'distance', 'samples', 'calm', 'idle', 'memory', 'catchUps'])(
  'a run without %s is refused for the README',
  (part) => {
    expect(() => headlineText({ ...run, [part]: [] }, 'en')).toThrow('lacks a figure');
  },
);

test('the rounds on a busy machine add up to one row', () => {
  const counts = {
    writes: 10,
    largeWrites: 1,
    errors: { late: 2 },
    lost: 3,
    doubled: 4,
    elections: 5,
  };
  const rounds = [30, 10, 20].map(
    (ms) => ({ program: 'synod', part: 'busy', pausesMs: [ms], ...counts }) as const,
  );
  expect(calmTable(rounds).split('\n').slice(2)).toEqual([
    expect.stringContaining('3 times | Synod | 30 (3) | 6 | 9 | 12 | 15 | 20 / 30 ms |'),
  ]);
});

test('docs/guide/http-api.md gives `jsonDepth` as /v1/limits does', () => {
  const figure = figureIn('docs/guide/http-api.md', /^\| `jsonDepth` +\| (\d+)/m);
  expect(Number(figure)).toBe(DEFAULT_HTTP_LIMITS.jsonDepth);
});
