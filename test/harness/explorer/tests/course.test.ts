/** The rules of Paxos, exactly as the texts of the course state them. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CourseSystem } from '../course/course-system.ts';
import { type Clause, CLAUSES, clausesIn } from '../course/wording.ts';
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

function without(...clauses: readonly Clause[]) {
  const sentences = clauses.flatMap((name) => CLAUSES[name]);
  const text = sentences.reduce((rest, one) => rest.replaceAll(one, ''), PAGE.replaceAll('**', ''));
  return explore(new CourseSystem(clausesIn(text)));
}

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

test(
  'if a promise reports the last vote and accepting promises nothing, two values are chosen',
  { tags: 'search' },
  () => {
    const path = without('voteBinds', 'reportsHighest').violation?.path ?? [];
    expect(path.slice(-7)).toEqual([
      "A2 accepts (2,'cat')",
      "A3 accepts (2,'cat') -- CHOSEN",
      "A3 accepts (1,'bird')",
      'A3 promises 3',
      "ballot 3 proposes (3,'bird'): A1 reports no vote, A3 reports (1,'bird')",
      "A1 accepts (3,'bird')",
      "A2 accepts (3,'bird') -- CHOSEN",
    ]);
  },
);

test.each<Clause>(['voteBinds', 'reportsHighest'])(
  '%s alone may be left out',
  { tags: 'search' },
  (clause) => {
    expect(isClean(without(clause))).toBe(true);
  },
);

test.each<readonly Clause[]>([
  ['oneValue'],
  ['keepsPromise'],
  ['takesHighest'],
  ['takesHighest', 'ownValueLast'],
  ['quorumPromises'],
  ['quorumChooses'],
  ['remembers'],
])('without %s, two values are chosen', { tags: 'search' }, (...clauses) => {
  expect(without(...clauses).violation?.property).toBe('only one value is chosen');
});
