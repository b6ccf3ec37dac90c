/** Each rule of Paxos that the course states is needed. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CourseSystem } from '../../harness/explorer/course/course-system.ts';
import { type Clause, CLAUSES, clausesIn } from '../../harness/explorer/course/wording.ts';
import { explore, isClean } from '../../harness/explorer/explorer.ts';

const PAGE = readFileSync('docs/learn/paxos.md', 'utf8');

function without(...clauses: readonly Clause[]) {
  const sentences = clauses.flatMap((name) => CLAUSES[name]);
  const text = sentences.reduce((rest, one) => rest.replaceAll(one, ''), PAGE.replaceAll('**', ''));
  return explore(new CourseSystem(clausesIn(text)));
}

test('if a promise reports the last vote and accepting promises nothing, two values are chosen', () => {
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
});

test.each<Clause>(['voteBinds', 'reportsHighest'])('%s alone may be left out', (clause) => {
  expect(isClean(without(clause))).toBe(true);
});

test.each<readonly Clause[]>([
  ['oneValue'],
  ['keepsPromise'],
  ['takesHighest'],
  ['takesHighest', 'ownValueLast'],
  ['quorumPromises'],
  ['quorumChooses'],
  ['remembers'],
])('without %s, two values are chosen', (...clauses) => {
  expect(without(...clauses).violation?.property).toBe('only one value is chosen');
});
