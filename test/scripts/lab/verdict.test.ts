/** How the labs fail. Right repairs take longer to test, and are in test/commands/lab.test.ts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verdictOn } from '../../../scripts/lab/verdict.ts';
import { LABS } from '../../../src/course/labs.ts';
import { STORIES } from '../../../src/course/engine/stories.ts';
import type { Language } from '../../../src/course/engine/words.ts';
import { directory } from '../../support/simulate-command.ts';
import { edited, labOf, proposes, WRONG } from './repairs.ts';

function verdictOf(number: number, source: string, language: Language = 'en') {
  const file = join(directory(), labOf(number).file);
  writeFileSync(file, source);
  return verdictOn(labOf(number), file, language);
}

/** The explanation as one line, or `passed`. */
async function resultOf(number: number, source: string): Promise<string> {
  const { hasPassed, text } = await verdictOf(number, source);
  return hasPassed ? 'passed' : text.replaceAll('\n', ' ');
}

test.each([
  [1, /step 7\. A3 refused accept\(1,'cat'\)/],
  [2, /A2 crashes.*TWO VALUES.*A2 reported no vote/],
  [3, /TWO VALUES.*It must propose 'cat'/],
  [4, /TWO VALUES.*only 1 of 3/],
  [5, /L1 announces 'cat'.*'dog' is chosen/],
])('lab %i fails as given, and shows the harm', async (lab, explanation) => {
  expect(await resultOf(lab, edited(lab, []))).toMatch(explanation);
});

test.each(WRONG)('lab %i fails if %s', async (lab, _, edits, explanation) => {
  const result = await resultOf(lab, edited(lab, edits));
  expect(result).toContain(explanation);
  expect(Number(/FAILED at step (\d+)/.exec(result)?.[1])).toBeLessThan(40);
});

test.each([
  ['a syntax error', '\nexport class {', /does not compile.*proposer\.ts:2/],
  ['a missing import', "import './gone.ts';", /does not compile.*gone\.ts/],
  ['an empty file', '', /must have "export class Proposer"/],
  ['a missing method', 'export class Proposer {}', /must have "Proposer\.start\(\)"/],
  [
    'an exception',
    'type A = 1;\n\nexport class Proposer {\nstart() { this.a.b; } }',
    /TypeError.*proposer\.ts:4\)/,
  ],
  ['endless recursion', 'export class Proposer { start() { this.start(); } }', /RangeError/],
  ['a result of the wrong type', edited(3, [proposes('7')]), /returned 7, but must return string/],
  [
    'console output',
    edited(3, [proposes('console.log("got", votes)')]),
    /promise\(1\) +console: got \[\]/,
  ],
  [
    'a file with BOM and CRLF',
    `\uFEFF${edited(3, []).replaceAll('\n', '\r\n')}`,
    /It must propose/,
  ],
])('it handles %s', async (_, source, explanation) => {
  expect(await resultOf(3, source)).toMatch(explanation);
});

test.each([
  ['docs/learn/labs.md', 'en'],
  ['docs/learn/labs.zh-CN.md', 'zh-CN'],
] as const)('%s has every lab, and the real output', async (page, language) => {
  const text = readFileSync(page, 'utf8');
  for (const { file } of LABS) expect(text).toContain(file);
  expect(text).toContain((await verdictOf(3, edited(3, []), language)).text);
});

test('each lab names a scenario of the course', () => {
  for (const { scenario } of LABS) expect(STORIES.map(({ name }) => name)).toContain(scenario);
});
