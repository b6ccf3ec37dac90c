/** The pictures of the READMEs, which `npm run pictures` makes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { chartOf } from '../../scripts/bench/chart.ts';

const files = readdirSync('docs/pictures').map((name) => `docs/pictures/${name}`);

test('together they stay below 1 MB', () => {
  expect(files.reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThan(1_000_000);
});

test.each([
  { language: 'en', suffix: '' },
  { language: 'zh-CN', suffix: '.zh-CN' },
] as const)(
  'the README in $language shows all three, with current figures',
  ({ language, suffix }) => {
    const shown = readFileSync(`README${suffix}.md`, 'utf8').match(/(?<=!\[.+\]\()[^)]+/g);
    const own = [`cluster${suffix}.gif`, `console${suffix}.png`, `benchmark${suffix}.svg`];
    expect(shown).toEqual(own.map((name) => `docs/pictures/${name}`));
    expect(readFileSync(`docs/pictures/benchmark${suffix}.svg`, 'utf8')).toBe(
      chartOf(readFileSync('docs/guide/performance.md', 'utf8'), language),
    );
  },
);
