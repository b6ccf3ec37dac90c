/** `npm run test:all` is green only if its tests ran and passed. */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import config, { ISOLATED } from '../../vitest.config.ts';

const PASSES = `test('passes', () => {});`;
const TESTS = { name: 'tests', projects: ['own'], withoutTags: ['slow'] };
const CONFIG = `export default { test: { projects: ['own', 'setup'].map((name) => ({
  test: { name, globals: true, include: [\`test/\${name}/*\`], tags: [{ name: 'slow' }] },
})) } };`;

function projectWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-suites-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ['scripts', 'test/own', 'test/setup', 'bin']) {
    mkdirSync(path.join(folder, name), { recursive: true });
  }
  copyFileSync('scripts/fetch-tools', path.join(folder, 'scripts/fetch-tools'));
  for (const [name, text] of Object.entries({ 'vitest.config.mjs': CONFIG, ...files })) {
    writeFileSync(path.join(folder, name), text, { mode: 0o755 });
  }
  return folder;
}

function evaluate(code: string, cwd = '.') {
  const PATH = `${cwd}/bin:${path.resolve('node_modules/.bin')}:${process.env['PATH']}`;
  const env = { PATH, NO_COLOR: '1', HOME: cwd };
  return spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    cwd,
    env,
    timeout: 50_000,
    encoding: 'utf8',
  });
}

function run(folder: string, suites: object, isStrict = false) {
  const { status, stdout } = evaluate(
    `import { runSuites } from ${JSON.stringify(path.resolve('scripts/check/run.mjs'))};
     process.exitCode = (await runSuites(${JSON.stringify(suites)}, { isStrict: ${isStrict} })) ? 0 : 1;`,
    folder,
  );
  return { status, stdout, last: stdout.trimEnd().split('\n').at(-1) };
}

const shell = (line: string) => ({ name: 'tool', command: ['sh', '-c', line] });

test('a tagged test runs once, in the suite of its tag, and each suite has its time', () => {
  const folder = projectWith({
    'test/own/a.test.ts': `${PASSES} test('b', { tags: 'slow' }, () => {});`,
  });
  const slow = { steps: [{ name: 'tag', projects: ['own'], tag: 'slow' }] };
  const ran = run(folder, { quick: { steps: [TESTS] }, slow }, true);
  expect(ran).toMatchObject({ status: 0, last: '2 passed, 0 failed' });
  expect(ran.stdout).toMatch(/^quick +1 +0 +0 +\d+\.\d\nslow +1 +0 +0 +\d+\.\d\ntotal +2 /m);
});

test('a skip is named, and is a failure with --strict', () => {
  const folder = projectWith({
    'test/own/a.test.ts': `${PASSES} test('b', ({ skip }) => skip('helm is missing'));`,
  });
  const suites = { one: { steps: [TESTS, shell('echo "SKIPPED  nginx: not installed"')] } };
  const ran = run(folder, suites);
  expect(ran).toMatchObject({ status: 0, last: '2 passed, 0 failed' });
  expect(ran.stdout).toContain('SKIPPED because helm is missing');
  expect(ran.stdout).toContain(
    'SKIPPED: test/own/a.test.ts > b\nSKIPPED: tool > nginx: not installed',
  );
  expect(run(folder, suites, true)).toMatchObject({ status: 1, last: '2 passed, 2 failed' });
});

test('--strict also refuses a test that passes without one of its parts', () => {
  const folder = projectWith({
    'test/own/a.test.ts': `console.error('SKIPPED: no etcdctl'); ${PASSES}`,
  });
  expect(run(folder, { one: { steps: [TESTS] } }, true)).toMatchObject({
    status: 1,
    last: '1 passed, 1 failed',
  });
});

test.each([
  ['a test fails', `${PASSES} test('b', () => expect(1).toBe(2));`, 'test/own/a.test.ts > b'],
  ['a file cannot be loaded', `import 'missing';`, 'tests: no test ran'],
  ['a hook fails', `${PASSES} afterAll(() => expect(1).toBe(2));`, 'tests: an error outside'],
  ['all tests are skipped', `test('b', ({ skip }) => skip());`, 'every test was skipped'],
])('the run fails if %s', (_, text, failure) => {
  const ran = run(projectWith({ 'test/own/a.test.ts': text }), { one: { steps: [TESTS] } });
  expect(ran).toMatchObject({ status: 1, stdout: expect.stringContaining(`FAILED: ${failure}`) });
});

test('a command that is killed fails, whatever it printed', () => {
  const steps = [shell('echo "3 passed, 0 failed"; kill -9 $$')];
  expect(run(projectWith({}), { one: { steps } })).toMatchObject({
    status: 1,
    last: '3 passed, 1 failed',
  });
});

test('a background step runs beside earlier suites, and counts for its own', () => {
  const first = { steps: [shell('until [ -e begun ]; do sleep 0.1; done')] };
  const second = { background: [shell('touch begun; false')], steps: [] };
  const ran = run(projectWith({ 'scripts/build.mjs': '' }), { first, second });
  expect(ran).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^first +1 +0 .*\nsecond +0 +1 /m),
  });
});

describe('the set-up', () => {
  const steps = [shell('true')];
  const TOO_OLD = { 'bin/rclone': '#!/bin/sh' };

  test('runs once for all suites, and its failure fails the run', () => {
    const folder = projectWith({
      'test/setup/old.test.ts': `test('builds', () => expect(1).toBe(2));`,
    });
    const suite = { setup: ['old'], steps };
    expect(run(folder, { one: suite, two: suite })).toMatchObject({
      status: 1,
      last: '2 passed, 1 failed',
    });
  });

  test('fails if a download fails', () => {
    const folder = projectWith({
      'bin/micromamba': '#!/bin/sh\necho no route; exit 1',
      ...TOO_OLD,
    });
    expect(run(folder, { one: { tools: ['rclone'], steps } })).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('Could not fetch rclone:\nno route'),
    });
  });

  test('keeps a tool for the next run', () => {
    const worksOnce = `#!/bin/sh -e
      mkdir used; mkdir -p "$5/bin"; echo 'echo "  s3 "' > "$5/bin/rclone"; chmod +x "$5/bin/rclone"`;
    const folder = projectWith({ 'bin/micromamba': worksOnce, ...TOO_OLD });
    const suites = { one: { tools: ['rclone'], steps } };
    expect([run(folder, suites).status, run(folder, suites).status]).toEqual([0, 0]);
  });
});

test('each project and each tag of vitest belongs to a suite', () => {
  const { stdout } = evaluate(`import { SUITES } from './scripts/check/suites.mjs';
    console.log(JSON.stringify(Object.values(SUITES).flatMap((one) => [...one.steps, ...(one.background ?? [])])));`);
  const steps = z
    .array(z.object({ projects: z.array(z.string()).default([]), tag: z.string().optional() }))
    .parse(JSON.parse(stdout));
  const named = z.object({ name: z.string() });
  const projects = z
    .array(z.object({ test: named.extend({ tags: z.array(named) }) }))
    .parse(config.test?.projects)
    .map((project) => project.test);
  expect(new Set(['setup', ...steps.flatMap((step) => (step.tag ? [] : step.projects))])).toEqual(
    new Set(projects.map(({ name }) => name)),
  );
  expect(new Set(steps.flatMap(({ tag }) => tag ?? []))).toEqual(
    new Set(projects.flatMap(({ tags }) => tags.map(({ name }) => name))),
  );
});

test('an asynchronous test that counts or drains the fake timers has its own worker', () => {
  const users = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `test/${name}`)
    .filter((file) => {
      const text = readFileSync(file, 'utf8');
      return /vi\.(getTimerCount|runAllTimers)/.test(text) && /vi\.\w+Async\(/.test(text);
    });
  expect(ISOLATED).toEqual(expect.arrayContaining(users));
  expect(users).not.toEqual([]);
});

test.each([
  ['--help', 0, /^usage: /],
  ['--lnog', 2, /unknown option "--lnog".* --long/],
  ['units', 2, /unknown suite "units".* unit,/],
])('%s ends with status %i, and runs nothing', (word, expected, text) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['scripts/check.mjs', word], {
    encoding: 'utf8',
  });
  expect([status, stdout + stderr]).toEqual([expected, expect.stringMatching(text)]);
});
