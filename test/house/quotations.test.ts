/**
 * Planted bugs, the course and the labs quote the source. This lists every quotation that no longer
 * fits, without running what uses it. Update the quotation: never shape the code to fit one.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SOURCE_LINES } from '../../src/course/engine/source-lines.ts';
import { CORE_BUGS } from '../harness/explorer/tests/core-bugs.ts';
import { EPOCH_BUGS } from '../harness/explorer/tests/epoch-bugs.ts';
import { EXAMPLE_BUGS } from '../harness/explorer/tests/example-bugs.ts';
import { FOLLOWER_BUGS } from '../harness/explorer/tests/follower-bugs.ts';
import { CATALOGUE } from '../harness/mutants/catalogue.ts';
import { SINGLE_DECREE_BUGS } from '../paxos/single-decree-bugs.ts';
import { rulesOf } from '../scenarios/broken-rules.ts';
import { labOf, RIGHT, RUNAWAYS, WRONG } from '../scripts/lab/repairs.ts';
import type { Mutation } from '../support/mutant.ts';
import * as MUTATIONS from '../support/mutations.ts';
import { readSources } from './source.ts';

type Bug = { readonly name: string } & (Mutation | { readonly mutations: readonly Mutation[] });

const CATALOGUE_FOLDER = 'test/harness/mutants/catalogue/';
const rulesIn = (page: string) => rulesOf(page).map((rule) => ({ name: rule.invariant, ...rule }));

/** By the place where they are written. */
const BUGS: Readonly<Record<string, readonly Bug[]>> = {
  [CATALOGUE_FOLDER]: CATALOGUE.map(({ id, mutations }) => ({ name: id, mutations })),
  'test/harness/explorer/tests/core-bugs.ts': CORE_BUGS,
  'test/harness/explorer/tests/epoch-bugs.ts': EPOCH_BUGS,
  'test/harness/explorer/tests/example-bugs.ts': EXAMPLE_BUGS,
  'test/harness/explorer/tests/follower-bugs.ts': FOLLOWER_BUGS,
  'test/paxos/single-decree-bugs.ts': SINGLE_DECREE_BUGS,
  'test/support/mutations.ts': Object.entries(MUTATIONS).map(([name, bug]) => ({
    name,
    mutations: [bug].flat(),
  })),
  'docs/learn/paxos.md': rulesIn('docs/learn/paxos.md'),
  'docs/learn/paxos.zh-CN.md': rulesIn('docs/learn/paxos.zh-CN.md'),
};

function textOf(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Each mutation sees its file as the earlier ones left it. */
function staleIn(owner: string, mutations: readonly Mutation[], maxTimes = 1): string[] {
  const texts = new Map<string, string>();
  return mutations.flatMap(({ file, find, replace }) => {
    const path = join('src', file);
    const text = texts.get(path) ?? textOf(path);
    const times = text.split(find).length - 1;
    texts.set(
      path,
      text.replace(find, () => replace),
    );
    return times > 0 && times <= maxTimes ? [] : [`${owner}: ${times} times in ${path}: ${find}`];
  });
}

test('each planted bug quotes text that occurs once', () => {
  const stale = Object.entries(BUGS).flatMap(([place, bugs]) =>
    bugs.flatMap((bug) =>
      staleIn(`${place} ${bug.name}`, 'mutations' in bug ? bug.mutations : [bug]),
    ),
  );
  expect(stale).toEqual([]);
});

test('each planted bug expects only messages that the source contains', () => {
  const sources = readSources('src');
  const isKnown = (words: string) =>
    /^[A-Z]\d+[a-z]?$/.test(words) || sources.some(({ text }) => text.includes(words));
  const stale = CATALOGUE.flatMap(({ expected, id }) =>
    expected
      .filter((words) => !isKnown(words))
      .map((words) => `${CATALOGUE_FOLDER} ${id}: ${words}`),
  );
  expect(stale).toEqual([]);
});

test('src/course/engine/source-lines.ts quotes whole lines that occur once', () => {
  const stale = Object.values(SOURCE_LINES).filter(({ code, file }) => {
    const lines = textOf(file).split('\n');
    return lines.filter((line) => line.trim() === code).length !== 1;
  });
  expect(stale).toEqual([]);
});

test('test/scripts/lab/repairs.ts quotes text of the labs', () => {
  const runaways = RUNAWAYS.map(([find, code]) => [3, code, [[find, code]]] as const);
  const stale = [...RIGHT, ...WRONG, ...runaways].flatMap(([lab, name, edits]) => {
    const file = `course/labs/exercises/${labOf(lab).file}`;
    const mutations = edits.map(([find, replace]) => ({ file, find, replace }));
    return staleIn(name, mutations, Infinity);
  });
  expect(stale).toEqual([]);
});

test('no other file has a quotation, which belongs in test/support/mutations.ts', () => {
  const places = Object.keys(BUGS);
  const quoting = readSources('test', 'scripts').filter(({ text }) =>
    /\b(find:|const find =)\s+['"`A-Z]/.test(text),
  );
  const paths = quoting.map(({ path }) => path);
  expect(paths).toContain('test/support/mutations.ts');
  expect(paths.filter((path) => !places.some((place) => path.startsWith(place)))).toEqual([]);
});

test('missing text, repeated text and a missing file are all listed', () => {
  const { ACCEPTS_ALL } = MUTATIONS;
  const wrong = ['no such text', 'export'].map((find) => ({ ...ACCEPTS_ALL, find }));
  expect(staleIn('bug', [...wrong, { ...ACCEPTS_ALL, file: 'gone.ts' }])).toHaveLength(3);
});
