/* oxlint-disable no-thenable -- the name is the API's */
import { expect, test } from 'vitest';
import { ConditionFailed, SynodError } from '../../src/client/client.ts';
import { startStore } from './store.ts';

test('text, bytes and JSON come back as they were', async () => {
  const { store } = await startStore();
  expect(await store.get('greeting')).toBeUndefined();
  const done = await store.put('greeting', 'hello 世界');
  expect(done).toMatchObject({ created: true, version: 1 });
  expect(await store.get('greeting')).toMatchObject({
    key: 'greeting',
    text: 'hello 世界',
    contentType: 'text/plain; charset=utf-8',
    revision: done.revision,
    createRevision: done.revision,
    version: 1,
    ttlMs: undefined,
  });
  const bytes = Uint8Array.of(0, 255, 128, 13, 10);
  await store.put('bytes', bytes);
  expect((await store.get('bytes'))?.bytes).toEqual(bytes);
  await store.putJson('config', { theme: 'dark' });
  expect((await store.get('config'))?.json()).toEqual({ theme: 'dark' });
});

test('a binary or long value has its text, also in a copy of the item', async () => {
  const { store } = await startStore();
  const long = 'é'.repeat(20_000);
  await store.put('binary', Uint8Array.of(0x61, 0xff));
  await store.put('long', long);
  const got = [await store.get('binary'), await store.get('long')];
  for (const items of [got, await store.list('').toArray()])
    expect(structuredClone(items)).toMatchObject([{ text: 'a\uFFFD' }, { text: long }]);
});

test.each(['a b/c?d=e&f#g%h', '.', '..', '../..', 'a/../b', '/', '//', '键/é', 'x/keepalive', '+'])(
  'the key %j is read, listed, watched and deleted as itself',
  async (key) => {
    const { store } = await startStore();
    await store.put(key, 'value');
    expect(await store.get(key)).toMatchObject({ key, text: 'value' });
    expect((await store.list(key).toArray()).map((item) => item.key)).toEqual([key]);
    expect((await store.history(key).toArray()).map(({ item }) => item?.text)).toEqual(['value']);
    expect(await store.delete(key)).toMatchObject({ deleted: 1 });
    expect(await store.count()).toBe(0);
  },
);

test('a key can have any bytes', async () => {
  const { store } = await startStore();
  const key = Uint8Array.of(255, 0, 47, 254);
  await store.put(key, 'value');
  expect(await store.get(key)).toMatchObject({ text: 'value', keyBytes: key });
  const [item] = await store.list().toArray();
  expect(item?.keyBytes).toEqual(key);
  const [only] = await store.keys().toArray();
  expect(only?.keyBytes).toEqual(key);
  expect(await store.delete(key)).toMatchObject({ deleted: 1 });
});

test('an empty key and half a character are refused before anything is sent', async () => {
  const { store } = await startStore();
  await expect(store.get('')).rejects.toThrow('at least one character');
  await expect(store.get('\ud800')).rejects.toThrow('not valid Unicode');
});

test('`ifRevision` writes only what is still as it was seen', async () => {
  const { store } = await startStore();
  const absent = await store.get('greeting');
  const first = await store.put('greeting', 'hello', { ifRevision: absent?.revision });
  // Another client saw the same absent key.
  const late = store.put('greeting', 'hi', { ifRevision: absent?.revision });
  await expect(late).rejects.toBeInstanceOf(ConditionFailed);
  await expect(late).rejects.toMatchObject({
    code: 'condition_failed',
    outcome: 'not_applied',
    retryable: false,
    status: 412,
    current: first.revision,
  });
  const { revision } = await store.put('greeting', 'hi', { ifRevision: first.revision });
  await expect(store.delete('greeting', { ifRevision: first.revision })).rejects.toThrow(
    `the key is at revision ${revision}`,
  );
  expect(await store.put('greeting', 'hey', { prev: true })).toMatchObject({
    prev: { text: 'hi' },
  });
});

test('deleting says how many keys there were', async () => {
  const { store } = await startStore();
  for (const key of ['a/1', 'a/2', 'b']) await store.put(key, key);
  expect(await store.delete('b', { prev: true })).toMatchObject({
    deleted: 1,
    prev: { text: 'b' },
  });
  expect(await store.delete('b')).toMatchObject({ deleted: 0, prev: undefined });
  expect(await store.deletePrefix('a/')).toMatchObject({ deleted: 2 });
  await expect(store.deletePrefix('')).rejects.toMatchObject({ status: 400 });
  expect(await store.deletePrefix('', { all: true })).toMatchObject({ deleted: 0 });
});

test('a list has all pages of one revision', async () => {
  const { store } = await startStore();
  const keys = Array.from({ length: 1005 }, (_, at) => `n/${String(at).padStart(4, '0')}`);
  for (let at = 0; at < keys.length; at += 100) {
    await store.transaction({ then: keys.slice(at, at + 100).map((key) => put(key)) });
  }
  const { revision } = await store.put('other', '1');
  const list = store.list('n/');
  expect(() => list.revision).toThrow('once you have begun to read');
  const seen: string[] = [];
  for await (const item of list) {
    if (seen.length === 0) await store.put('n/late', 'not seen');
    seen.push(item.key);
  }
  expect(seen).toEqual(keys);
  expect(list.revision).toBe(revision);
  expect(await store.count('n/')).toBe(1006);
  const some = await store.keys({ start: 'n/1003', end: 'n/late' }).toArray();
  expect(some.map(({ key }) => key)).toEqual(['n/1003', 'n/1004']);
});

function put(key: string) {
  return { op: 'put', key, value: key } as const;
}

test('an increment adds to the stored number, and returns the sum', async () => {
  const { store } = await startStore();
  expect(await store.increment('visits')).toBe(1);
  expect(await store.increment('visits', -3)).toBe(-2);
  await store.put('word', 'hello');
  await expect(store.increment('word')).rejects.toMatchObject({ code: 'not_a_number' });
});

test('a key can be read at an older revision, and its history lists its changes', async () => {
  const { store } = await startStore();
  const { revision } = await store.put('a', '1');
  await store.put('a', '2');
  await store.delete('a');
  expect(await store.get('a', { revision })).toMatchObject({ text: '1' });
  const history = await store.history('a').toArray();
  expect(history.map((entry) => [entry.revision, entry.item?.text])).toEqual([
    [3, undefined],
    [2, '2'],
    [1, '1'],
  ]);
  expect(await store.history('never').toArray()).toEqual([]);
});

test('a transaction has a result for each action', async () => {
  const { store } = await startStore();
  const bytes = Uint8Array.of(200, 1);
  const done = await store.transaction({
    if: [{ key: 'a', exists: false }],
    then: [
      { op: 'put', key: 'a', value: bytes, ttlMs: 60_000 },
      { op: 'get', key: 'a' },
      { op: 'get', key: 'absent' },
      { op: 'incr', key: 'n', incr: 2 },
      { op: 'delete', key: 'absent' },
      { op: 'list', prefix: '', keys: true },
      { op: 'list', prefix: 'n' },
    ],
  });
  expect(done).toMatchObject({
    succeeded: true,
    revision: 1,
    results: [
      { op: 'put', created: true },
      { op: 'get', item: { bytes } },
      { op: 'get', item: undefined },
      { op: 'incr', value: 2 },
      { op: 'delete', deleted: 0 },
      { op: 'list', keys: [{ key: 'a' }, { key: 'n' }], more: false },
      { op: 'list', items: [{ key: 'n', text: '2' }] },
    ],
  });
  const failing = store.transaction({
    if: [
      { key: 'n', value: '2' },
      { key: 'a', revision: 1, op: '>' },
    ],
    then: [{ op: 'delete', key: 'a' }],
  });
  await expect(failing).rejects.toMatchObject({ name: 'ConditionFailed', failed: [1] });
});

test('`request` reaches a route by its method and path', async () => {
  const { store } = await startStore();
  const answer = await store.request('GET', '/v1/limits');
  expect(answer.json()).toMatchObject({ keyBytes: 1536 });
  const wrong = store.request('PUT', '/v1/kv/a', { query: { tll: '3s' }, body: 'x' });
  await expect(wrong).rejects.toBeInstanceOf(SynodError);
  await expect(wrong).rejects.toMatchObject({
    code: 'unknown_parameter',
    problem: { parameter: 'tll' },
    outcome: 'not_applied',
  });
});
