/** The output and the exit status of `npm run mutants`. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTwoFilesPatch } from 'diff';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  copySource,
  PROJECT,
  removeCopy,
  type SourceCopy,
} from '../harness/mutants/source-copy.ts';
import type { Mutation } from '../support/mutant.ts';
import {
  APPLIES_OWN_TIME,
  MISSING_EXPORT,
  PUT_HANGS,
  PUT_THROWS,
  SYNTAX_ERROR,
  TYPE_ERROR,
} from '../support/mutations.ts';

const directory = mkdtempSync(join(tmpdir(), 'synod-mutants-'));
let copy: SourceCopy;

beforeAll(async () => {
  copy = await copySource(`command-${process.pid}`, () => Promise.resolve());
});

afterAll(async () => {
  rmSync(directory, { recursive: true });
  await removeCopy(copy);
});

function run(...args: string[]): { status: number | null; text: string } {
  const script = join(copy.directory, 'dist/scripts/mutants.js');
  const { status, stderr, stdout } = spawnSync(process.execPath, [script, ...args], {
    encoding: 'utf8',
    cwd: PROJECT,
  });
  return { status, text: `${stdout}${stderr}` };
}

function writePatch(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

/** A diff that replaces this text in one file. */
function diffOf({ file: name, find, replace }: Mutation): string {
  const file = `src/${name}`;
  const before = readFileSync(join(PROJECT, file), 'utf8');
  expect(before).toContain(find);
  const after = before.replace(find, replace);
  return createTwoFilesPatch(`a/${file}`, `b/${file}`, before, after);
}

describe('npm run mutants', () => {
  test('--list prints all mutants, and those that are not planted', () => {
    const { status, text } = run('--list');
    expect(status).toBe(0);
    expect(text).toMatch(/^M01 +P0 .*\[.*I5.*\]$/m);
    expect(text).toMatch(/^not planted: M89/m);
  });

  test('--only selects mutants, and the results are saved', () => {
    const json = join(directory, 'found.json');
    const markdown = join(directory, 'found.md');
    const files = ['--json', json, '--markdown', markdown];
    const { status, text } = run('--only', 'M75a,M75b', '--baseline', '2', ...files);
    expect(text).toContain('2 of 2 killed as expected');
    expect(status).toBe(0);
    const rows: unknown = JSON.parse(readFileSync(json, 'utf8'));
    expect(rows).toMatchObject([
      { id: 'M75a', verdict: 'killed', invariant: 'I12' },
      { id: 'M75b', verdict: 'killed', invariant: 'I12' },
    ]);
    expect(readFileSync(markdown, 'utf8')).toMatch(/^\| M75a \| P0 \|.*\| I12 \|/m);
  });

  test('a surviving mutant is a failure', () => {
    const { status, text } = run('--only', 'O109', '--seeds', '1', '--baseline', '0');
    expect(text).toContain('0 of 1 killed as expected; O109 survived');
    expect(status).toBe(1);
  });

  test.each([
    ['--only', 'M00'],
    ['--seeds', '0'],
    ['--nonsense', '1'],
    ['--patch', 'no/such.patch'],
  ])('%s %s is refused', (...args) => expect(run(...args).status).toBe(2));
});

describe('npm run mutants -- --patch', () => {
  const few = ['--seeds', '4', '--baseline', '1'];

  test('finds bugs, including one that throws and one that hangs, and prints a command to replay them', () => {
    const patches = [
      ['hung', diffOf(PUT_HANGS)],
      ['bug', diffOf(APPLIES_OWN_TIME)],
      ['thrown', diffOf(PUT_THROWS)],
    ].flatMap(([name, diff = '']) => ['--patch', writePatch(`${name}.patch`, diff)]);
    // A sound seed takes up to 4 s of a slow CPU, while V8 is still compiling the simulator.
    const { status, text } = run(...patches, ...few, '--seed-seconds', '10', '--jobs', '2');
    expect(text).toMatch(/bug\.patch: killed by I12 with seed \d, .*\n {2}I12: /);
    expect(text).toContain('thrown.patch: killed by TypeError');
    expect(text).toMatch(/hung\.patch: killed by I25 with seed \d, .*\n {2}I25: hung/);
    expect(status).toBe(0);
    // Results appear as soon as they are known, not in the order of the patches.
    expect(text.indexOf('bug.patch: killed')).toBeLessThan(text.indexOf('hung.patch: killed'));
    const [, script = '', seed = ''] = /replay: node (\S+) --seed (\d+) --trace/.exec(text) ?? [];
    const replay = [script, '--seed', seed, '--trace', '--no-shrink'];
    const again = spawnSync(process.execPath, replay, { encoding: 'utf8', cwd: PROJECT });
    expect(again.stdout).toContain('VIOLATES I12');
    expect(again.status).toBe(1);
  });

  test('a patch without a bug survives, even with a type error', () => {
    const none = diffOf(TYPE_ERROR);
    const { status, text } = run('--patch', writePatch('none.patch', none), ...few);
    expect(text).toContain('none.patch: survived 4 seeds');
    expect(text).toContain('warning: type errors');
    expect(status).toBe(1);
  });

  test.each([
    [
      'escapes',
      '--- a/src/../../x.ts\n+++ b/src/../../x.ts\n@@ -1 +1 @@\n-a\n+b\n',
      'only files in src/',
    ],
    [
      'does not apply',
      '--- a/src/main.ts\n+++ b/src/main.ts\n@@ -1 +1 @@\n-a\n+b\n',
      'does not apply',
    ],
    ['is not a program', diffOf(SYNTAX_ERROR), 'does not compile'],
    ['does not load', diffOf(MISSING_EXPORT), 'cannot be loaded'],
  ])('one that %s is refused', (name, text, problem) => {
    const refused = run('--patch', writePatch(`${name}.patch`, text), ...few);
    expect(refused.text).toContain(problem);
    expect(refused.status).toBe(2);
  });
});
