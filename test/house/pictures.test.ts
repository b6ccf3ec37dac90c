/** The pictures of the docs. `npm run pictures` makes all but those of the concepts. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';

const files = readdirSync('docs/pictures').map((name) => `docs/pictures/${name}`);

test('the pictures together stay below 1 MB', () => {
  expect(files.reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThan(1_000_000);
});

test.each([
  { language: 'en', suffix: '' },
  { language: 'zh-CN', suffix: '.zh-CN' },
] as const)('the pages in $language show the pictures in that language', ({ suffix }) => {
  const pages = ['README', 'docs/guide/comparison', 'docs/guide/concepts'];
  const text = pages.map((page) => readFileSync(`${page}${suffix}.md`, 'utf8')).join('');
  const own = ['console.png', 'cluster.gif', 'benchmark.svg', 'concepts.svg'];
  expect(text.match(/(?<=!\[.+\]\(.*pictures\/)[^)]+/g)).toEqual(
    own.map((name) => name.replace('.', `${suffix}.`)),
  );
});
