/** A figure that stands in more than one place has one value. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';

function figureIn(page: string, pattern: RegExp): string {
  const [, figure] = pattern.exec(readFileSync(page, 'utf8')) ?? [];
  if (figure === undefined) throw new Error(`${page} has nothing like ${String(pattern)}`);
  return figure;
}

test.each([
  {
    what: 'the pause after the leader is killed',
    measured: /^\| leader killed(?:[^|]*\|){5} (\d+) \//m,
    en: /pause for (\d+) ms/,
    zh: /中位数为 (\d+) 毫秒/,
  },
  {
    what: 'the rate with 2.5 million keys',
    measured: /With 2\.5 million keys.*? or (\d+) %/,
    en: /2\.5 million keys, they ran at (\d+) %/,
    zh: /250 万个键时只有 (\d+)%/,
  },
  {
    what: 'the rate with 10 million keys',
    measured: /^\| 10 million keys[^|]*\| (\d+) %/m,
    en: /10 million at (\d+) %/,
    zh: /1000 万个键时只有 (\d+)%/,
  },
])('both READMEs quote $what as it was measured', ({ en, measured, zh }) => {
  const figure = figureIn('docs/guide/performance.md', measured);
  expect([figureIn('README.md', en), figureIn('README.zh-CN.md', zh)]).toEqual([figure, figure]);
});

test('docs/guide/http-api.md gives `jsonDepth` as /v1/limits does', () => {
  const figure = figureIn('docs/guide/http-api.md', /^\| `jsonDepth` +\| (\d+)/m);
  expect(Number(figure)).toBe(DEFAULT_HTTP_LIMITS.jsonDepth);
});
