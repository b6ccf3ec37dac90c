/** The rules of Paxos, exactly as the texts of the course state them. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CourseSystem } from '../course/course-system.ts';
import { clausesIn } from '../course/wording.ts';
import { explore, isClean } from '../explorer.ts';
import { CHINESE } from '../../../../src/ui/course/lesson-chinese.ts';
import { ENGLISH } from '../../../../src/ui/course/lesson-english.ts';

const PAGE = readFileSync('docs/learn/paxos.md', 'utf8');
const TEXTS = {
  'docs/learn/paxos.md': PAGE,
  'docs/learn/paxos.zh-CN.md': readFileSync('docs/learn/paxos.zh-CN.md', 'utf8'),
  'the web course': JSON.stringify([ENGLISH.roles, ENGLISH.phases]),
  'the web course in Chinese': JSON.stringify([CHINESE.roles, CHINESE.phases]),
};

test('followed to the letter, the rules of each text choose only one value', () => {
  // Texts that state the same rules share one search.
  const distinct = new Map(
    Object.entries(TEXTS).map(([name, text]) => [[...clausesIn(text)].join(), { name, text }]),
  );
  const unsafe = [...distinct.values()].filter(
    ({ text }) => !isClean(explore(new CourseSystem(clausesIn(text)))),
  );
  expect(unsafe.map(({ name }) => name)).toEqual([]);
});
