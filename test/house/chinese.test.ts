/** The Chinese texts have the commands of the English ones, and one word for each idea. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readSources } from './source.ts';

const pages = [
  'README.zh-CN.md',
  ...readdirSync('docs', { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
]
  .filter((path) => path.endsWith('.zh-CN.md'))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));

const BLOCK = /^```[^]*?^```$/gm;
/** Each settled term, and what must not stand for it. An English word counts beside Chinese text. */
const TERMS = [
  ['领导者', /[\p{sc=Han}，。；：] ?leader\b|\bleader ?[\p{sc=Han}，。；：]|主节点|领袖/iu],
  ['跟随者', /[\p{sc=Han}，。；：] ?follower\b|\bfollower ?[\p{sc=Han}，。；：]|从节点|追随者/iu],
  ['空缺', /空洞/u],
] as const;

// The course translates its drawings, and its own tests compare them.
test.each(pages.filter(({ path }) => !path.startsWith('docs/learn/')))(
  '$path has the code blocks of the English page',
  ({ path, text }) => {
    const english = readFileSync(path.replace('.zh-CN', ''), 'utf8');
    expect(text.match(BLOCK)).toEqual(english.match(BLOCK));
  },
);

test.each(TERMS)('%s has no other name', (_, other) => {
  const lines = [...pages, ...readSources('src', 'scripts')].flatMap(({ path, text }) =>
    text.split('\n').map((line) => `${path}: ${line}`),
  );
  expect(lines.filter((line) => other.test(line))).toEqual([]);
});
