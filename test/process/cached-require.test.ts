/** The loader of the CLI, in processes of its own: it stores its cache when they end. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { makeFolder } from '../support/pipe.ts';

const LOADER = pathToFileURL('dist/src/process/cached-require.js').href;

function makeProgram() {
  const folder = makeFolder();
  const [code, cache] = [path.join(folder, 'code'), path.join(folder, 'cache')];
  const write = (word: string) =>
    writeFileSync(`${code}/word.cjs`, `exports.word = () => '${word}';`);
  mkdirSync(code);
  writeFileSync(`${code}/main.cjs`, "console.log(require('./word.cjs').word());");
  write('one');
  const run = (after = '') => {
    const script = `import { cachedRequire } from '${LOADER}';
      cachedRequire(...process.argv.slice(1))('./main.cjs'); ${after}`;
    const args = ['--input-type=module', '-e', script, code, cache];
    const { stderr, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    return stdout + stderr;
  };
  const files = () => readdirSync(cache).map((name) => path.join(cache, name));
  return { cache, files, run, write };
}

test('the second start uses the cache of the first', () => {
  const { files, run } = makeProgram();
  expect(run()).toBe('one\n');
  const inodes = () => files().map((file) => statSync(file).ino);
  const first = inodes();
  expect(first).toHaveLength(2);
  expect(run()).toBe('one\n');
  expect(inodes()).toEqual(first);
});

test('changed code of the same length does not run from the old cache', () => {
  const { run, write } = makeProgram();
  run();
  write('two');
  expect(run()).toBe('two\n');
});

test('a cache that V8 rejects is replaced', () => {
  const { files, run } = makeProgram();
  run();
  for (const file of files()) writeFileSync(file, 'no code');
  expect(run()).toBe('one\n');
  for (const file of files()) expect(readFileSync(file, 'latin1')).not.toBe('no code');
});

test('a failed run stores nothing, and a cache that cannot be written is no error', () => {
  const { cache, files, run } = makeProgram();
  run('process.exitCode = 2;');
  expect(files).toThrow('ENOENT');
  writeFileSync(cache, 'not a folder');
  expect(run()).toBe('one\n');
});
