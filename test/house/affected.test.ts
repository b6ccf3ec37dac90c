/** `npm run test:all -- --since REF` leaves out only suites that a change cannot affect. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { importsOf, readSources } from './source.ts';

const scripts = path.resolve('scripts/check');
const { suitesAffectedBy } = await import(`${scripts}/affected.mjs`);
const { suiteOf, TEST_FILES, USUAL } = await import(`${scripts}/suites.mjs`);

const NAMED =
  /(?<=['"`])(?:README|CHANGELOG|CONTRIBUTING|SECURITY|(?:docs|config|examples|scripts|\.ci)\/)[\w./-]*/g;
const sources = readSources('src', 'scripts', 'test', 'examples/typescript');

/** What each file imports, and the paths that the code of tests names. */
const uses = new Map(
  sources.map(({ path: file, text }) => {
    const imported = importsOf(text)
      .filter((name) => name.startsWith('.'))
      .map((name) => path.posix.join(path.posix.dirname(file), name));
    const code = file.startsWith('test/') ? text.replaceAll(/^ *(\/\/|\/?\*).*/gm, '') : '';
    const named = (code.match(NAMED) ?? [])
      .filter((name) => existsSync(name))
      .map((name) => (statSync(name).isDirectory() ? path.posix.join(name, 'any') : name));
    return [file, [...imported, ...named]];
  }),
);

test.each<string>(USUAL)('%s runs after a change of anything that its tests use', (suite) => {
  const used = new Set<string>(TEST_FILES.filter((file: string) => suiteOf(file) === suite));
  expect(used.size).toBeGreaterThan(0);
  for (const file of used) for (const other of uses.get(file) ?? []) used.add(other);
  expect([...used].filter((file) => !suitesAffectedBy(file).includes(suite))).toEqual([]);
});

function since(change: string): { names: string[]; leftOut: string[] } {
  const cwd = temporaryFolder();
  for (const file of ['docs/internals/a.md', 'src/kv/a.ts', 'test/kv/a.test.ts', '.gitignore']) {
    mkdirSync(path.dirname(path.join(cwd, file)), { recursive: true });
    writeFileSync(path.join(cwd, file), 'runs\n');
  }
  const commit = 'git add -A; git -c user.name=a -c user.email=a@localhost commit -qm a';
  const script = `commit() { ${commit}; }; git init -q; commit; git tag base; ${change}`;
  // The user's settings may sign commits, and a git hook has variables for its own repository.
  const env = { PATH: process.env['PATH'] };
  execFileSync('sh', ['-euc', script], { cwd, env });
  const code = `import { suitesSince } from '${scripts}/affected.mjs';
      console.log(JSON.stringify(suitesSince('base')));`;
  const args = ['--input-type=module', '-e', code];
  return JSON.parse(execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' }));
}

describe('in a repository', () => {
  test.each([
    ['touch runs', ['check']],
    ['echo >> test/kv/a.test.ts', ['check', 'core']],
    ['mkdir test/kv/heavy; touch "test/kv/heavy/新 a.test.ts"; commit', ['check', 'unit']],
    ['mkdir test/kv/thorough; touch test/kv/thorough/a.test.ts', ['check', 'thorough']],
    [
      'git rm -q docs/internals/a.md',
      ['check', 'core', 'unit', 'processes', 'thorough', 'commands'],
    ],
    ['git mv src/kv/a.ts docs/internals/b.md; commit', USUAL],
    ['touch unknown', USUAL],
  ])('"%s" runs %j', (change, names) => {
    const leftOut = USUAL.filter((name: string) => !names.includes(name));
    expect(since(change)).toMatchObject({ names, leftOut });
  });
});
