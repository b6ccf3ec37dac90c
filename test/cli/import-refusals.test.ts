/** Files that `synod import` refuses, because the keys would not be what the file means. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { importKeys } from '../../src/cli/keys/import.ts';
import { BOOLEAN_TYPE } from '../../src/kv/literal-types.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

const own = (key: string): string => JSON.stringify({ key, value: 'v' });
const consul = (key: string): string => JSON.stringify({ key, flags: 0, value: 'dg==' });
const etcd = (key: string): string =>
  JSON.stringify({ key: btoa(key), mod_revision: 1, value: 'dg==' });
const list = (entry: typeof own): string => `[${['a', 'b', 'a'].map(entry).join(',\n')}]`;

function imported(endpoints: string, text: string, dryRun = false): Promise<string> {
  const file = path.join(temporaryFolder(), 'keys.json');
  writeFileSync(file, text);
  return run({ endpoints }, importKeys, file, { dryRun });
}

test.each([
  ['lines', ['a', 'b', 'a'].map(own).join('\n'), 1],
  ['sorted lines', ['0', 'a', 'a'].map(own).join('\n'), 2],
  ['two spellings', `${own('a')}\n${own('b')}\n{"key64":"YQ","value":"w"}`, 1],
  ['a page', `{"items":${list(own)}}`, 1],
  ['Consul', list(consul), 1],
  ['etcd', `{"kvs":${list(etcd)}}`, 1],
])('a key twice, in %s', async (_, text, first) => {
  const { store, url } = await startStore();
  expect(await imported(url, text)).toMatch(
    new RegExp(`^1: synod: line 3: the key "a" is in line ${first} too.*nothing was written`, 's'),
  );
  expect(await store.count()).toBe(0);
});

test.each([
  '{"key":"flag","value":"n/a"}',
  `{"key":"new","value":"auto","contentType":"${BOOLEAN_TYPE}"}`,
])('other text for a boolean, also in a dry run: %s', async (line) => {
  const { store, url } = await startStore();
  await store.put('flag', 'true', { contentType: BOOLEAN_TYPE });
  const text = `{"key":"a","value":"v","contentType":"text/plain"}\n${line}`;
  for (const dryRun of [true, false])
    expect(await imported(url, text, dryRun)).toMatch(/^1: .*line 2: "\w+" is a typed key/);
  expect(await store.count()).toBe(1);
});

test('a key without a type stays a boolean beside keys that have one', async () => {
  const { store, url } = await startStore();
  await store.put('flag', 'true', { contentType: BOOLEAN_TYPE });
  await imported(url, '{"key":"a","value":"v","contentType":"a/b"}\n{"key":"flag","value":"no"}');
  expect(await store.get('flag')).toMatchObject({ text: 'no', contentType: BOOLEAN_TYPE });
});
