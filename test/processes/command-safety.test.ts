/** A command does what it says, or fails: it does not widen, skip or expose anything by itself. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { startStore } from '../client/store.ts';
import { textsOf } from '../support/copy.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { SynodCommand } from './synod-command.ts';

const KEYS = { 'billing/rate': '19', 'shop/theme': 'dark' };

/** `run` splits its line at spaces, and `""` is an empty word. */
async function setUp() {
  const { store, url } = await startStore();
  for (const [key, value] of Object.entries(KEYS)) await store.put(key, value);
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'a.yaml'), 'theme: light\n');
  const synod = new SynodCommand([url]);
  const run = (line: string, ...more: readonly string[]) =>
    synod.run([...line.split(' ').map((word) => word.replace('""', '')), ...more], { cwd });
  return { run, store };
}

test.each([
  'del --prefix "" --yes',
  'del --prefix= --end z --yes',
  'del --start "" --yes',
  'apply a.yaml --prefix "" --prune',
  'apply a.yaml --prefix ""',
  'diff a.yaml --prefix "" --prune',
  'undo 1..2 --prefix "" --yes',
  'undo 1..2 --start "" --yes',
  'rollback "" --to 1 --yes',
  'import --from-etcd http://127.0.0.1:1 --prefix ""',
  'export ""',
  'render --prefix "" --format json',
  'exec --prefix shop/ --prefix "" -- env',
  'watch --prefix "" --initial --count 1 -- env',
  'watch --start "" --initial --count 1 -- env',
  'access add web --write keys:',
  'access change web --read locks:',
  'quota set "" --keys 1',
  'del --all --prefix shop/ --yes',
  'del --all shop/theme --yes',
  'apply a.yaml --all --prefix shop/ --prune',
  'exec --all --prefix shop/ -- env',
])('%s is refused', async (line) => {
  const { run, store } = await setUp();
  const stderr = expect.stringMatching(/^synod: .*(is empty|--all)/);
  expect(await run(line)).toEqual({ status: 2, stdout: '', stderr });
  expect(await textsOf(store, '')).toEqual(KEYS);
});

test('--all stands for every key', async () => {
  const { run, store } = await setUp();
  expect((await run('del --prefix ""')).stderr).toContain('every key of the cluster:  --all');
  expect((await run('exec --all -- printenv billing_rate')).stdout).toBe('19\n');
  expect((await run('watch --all --initial --count 2 -- cat')).stdout).toBe('19dark');
  await run('apply a.yaml --all --prune');
  expect(await textsOf(store, '')).toEqual({ theme: 'light' });
  await run('rollback --all --to 2 --yes');
  expect(await textsOf(store, '')).toEqual(KEYS);
  expect(await run('del --all')).toMatchObject({ status: 2 });
  await run('del --all --yes');
  expect(await store.count()).toBe(0);
});
