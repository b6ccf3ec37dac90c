/** The output and the exit status of `npm run simulate`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseTrace } from '../harness/simulator/trace/trace-file.ts';
import { copyBuild } from '../support/mutant-build.ts';
import { DIST, directory, simulate } from '../support/simulate-command.ts';
import { FORGETS_SEED } from '../support/mutations.ts';

test('many seeds end with a summary and status 0', () => {
  const ran = simulate(DIST, directory(), '--seeds', '12', '--from', '5', '--jobs', '2');
  expect(ran.stdout).toMatch(/^seeds +12, from 5 to 16$/m);
  expect(ran.stdout).toMatch(/^violations +0$/m);
  expect(ran.stdout).toMatch(/^run twice +1 seeds, and compared \(I26\)$/m);
  expect(ran.stdout).toMatch(/^probes +\d+ reached, \d+ missed$/m);
  // Progress lines appear on a slow machine.
  expect(ran.stderr.replaceAll(/^\d+ of 12 seeds, .*\n/gm, '')).toBe('');
  expect(ran.status).toBe(0);
});

test('--minutes runs as many seeds as fit', () => {
  const ran = simulate(DIST, directory(), '--minutes', '0.02', '--jobs', '1');
  expect(ran.stdout).toMatch(/^seeds +[1-9]\d*, from 1 to \d+$/m);
  expect(ran.status).toBe(0);
});

test('wrong options are reported with status 2', () => {
  const ran = simulate(DIST, directory(), '--seeds', 'many');
  expect(ran.stderr).toMatch(
    /^simulate: .*--seeds.*'many' is invalid. It must be a whole number, from 1 to 2147483647\.$/m,
  );
  expect(ran).toMatchObject({ status: 2, stdout: '' });
  const missing = simulate(DIST, directory(), '--replay', 'nowhere.jsonl');
  expect(missing.stderr).toContain('--replay nowhere.jsonl: ENOENT');
  expect(missing.status).toBe(2);
});

test('the trace of a seed can be printed, saved and replayed', () => {
  const cwd = directory();
  const ran = simulate(DIST, cwd, '--seed', '8', '--trace', '--save', 'out/eight.jsonl');
  expect(ran.stdout).toMatch(/^ +ms {2}R1/m);
  expect(ran.stdout).toContain('every invariant holds');
  expect(ran.status).toBe(0);
  const { case: tried, trace } = parseTrace(readFileSync(join(cwd, 'out', 'eight.jsonl'), 'utf8'));
  expect(tried).toEqual({ seed: 8 });
  expect(trace.length).toBeGreaterThan(1_000);
  const again = simulate(DIST, cwd, '--replay', 'out/eight.jsonl');
  expect(again.stdout).toContain('out/eight.jsonl: the same happened, trace hash ');
  expect(again.status).toBe(0);
});

test('two runs of a seed that differ violate I26', () => {
  const dist = copyBuild([FORGETS_SEED], ['src', 'scripts', 'test']);
  const ran = simulate(dist, directory(), '--seed', '3');
  expect(ran.stdout).toContain('seed 3 VIOLATES I26: two runs of a seed are the same');
  expect(ran.status).toBe(1);
});
