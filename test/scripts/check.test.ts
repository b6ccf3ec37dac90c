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
import { ISOLATED } from '../../vitest.config.ts';
import { eventually } from '../support/until.ts';

const PASSES = `test('passes', () => {});`;
const TESTS = { name: 'tests', workers: 1, files: ['test/own/a.test.ts'] };
const CONFIG = `export default { test: { globals: true } };`;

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

test('each suite has its time in the summary, and each file in a list that is kept', () => {
  const folder = projectWith({
    'test/own/a.test.ts': `beforeAll(() => new Promise((done) => setTimeout(done, 1000))); ${PASSES}`,
  });
  const ran = run(folder, { one: { steps: [shell('true')] }, two: { steps: [TESTS] } }, true);
  expect(ran).toMatchObject({ status: 0, last: '2 passed, 0 failed' });
  expect(ran.stdout).toMatch(/^one +1 +0 +0 +\d+\.\d\ntwo +1 +0 +0 +\d+\.\d\ntotal +2 /m);
  const [file = ''] = /runs\/times\/\S+/.exec(ran.stdout) ?? [];
  expect(readFileSync(path.join(folder, file), 'utf8')).toMatch(
    /^[1-9]\d*\.\d\ttwo\ttest\/own\/a\.test\.ts$/m,
  );
});

test.each([
  [[], 'tests: no test ran'],
  [[...TESTS.files, 'test/own/b.ts'], 'test/own/b.ts: it did not run'],
])('the run fails if vitest would not run the files %j', (files, failure) => {
  const folder = projectWith({ 'test/own/a.test.ts': PASSES });
  expect(run(folder, { one: { steps: [{ ...TESTS, files }] } })).toMatchObject({
    status: 1,
    stdout: expect.stringContaining(`FAILED: ${failure}`),
  });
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

test('SIGTERM ends the step that is running', async () => {
  const folder = projectWith({});
  const steps = [shell('trap "touch ended; exit" TERM; kill $PPID; while sleep 0.1; do :; done')];
  expect(run(folder, { one: { steps } }).status).toBeNull();
  await eventually(() => readdirSync(folder).includes('ended'), 'the end of the step');
});

test('an option that npm has taken for itself is not lost silently', () => {
  const args = ['run', '--silent', 'test:all', '--strict', 'no-suite'];
  expect(spawnSync('npm', args, { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('npm run test:all -- --strict'),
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

  test('keeps a tool in the home folder, for the next run', () => {
    const worksOnce = `#!/bin/sh -e
      mkdir used; mkdir -p "$5/bin"; echo 'echo "  s3 "' > "$5/bin/rclone"; chmod +x "$5/bin/rclone"`;
    const folder = projectWith({ 'bin/micromamba': worksOnce, ...TOO_OLD });
    const suites = { one: { tools: ['rclone'], steps } };
    expect([run(folder, suites).status, run(folder, suites).status]).toEqual([0, 0]);
    expect(readdirSync(path.join(folder, '.cache/synod-tests/tools/bin'))).toEqual(['rclone']);
  });
});

test('a whole run has each test file once, except those for Docker', () => {
  const { stdout } = evaluate(`import { SUITES, USUAL } from './scripts/check/suites.mjs';
    console.log(JSON.stringify(USUAL.flatMap((name) => {
      const { background = [], steps } = SUITES[name];
      return [...background, ...steps].flatMap(({ files = [] }) => files);
    })));`);
  const all = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((name) => /^(?!docker\/|setup\/).*\.test\.ts$/.test(name))
    .map((name) => `test/${name}`);
  expect(JSON.parse(stdout).toSorted()).toEqual(all.toSorted());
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
  ['--strcit', 2, /unknown option "--strcit".* --strict/],
  ['units', 2, /unknown suite "units".* unit,/],
  ['--since', 2, /--since needs one branch/],
  ['--since a --since=b', 2, /--since needs one branch/],
  ['--since HEAD core', 2, /--since chooses the suites/],
  ['--since no-such-branch', 2, /--since: .*git/],
])('%s ends with status %i, and runs nothing', (line, expected, text) => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['scripts/check.mjs', ...line.split(' ')],
    {
      encoding: 'utf8',
    },
  );
  expect([status, stdout + stderr]).toEqual([expected, expect.stringMatching(text)]);
});
