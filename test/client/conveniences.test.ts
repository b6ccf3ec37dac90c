/** `update`, `getMany`, namespaces, watches of the whole state, and `connect()` from variables. */
// oxlint-disable no-thenable -- the name is the API's
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, expectTypeOf, onTestFinished, test, vi } from 'vitest';
import {
  type Action,
  ConditionFailed,
  connect,
  type Item,
  type WatchEvent,
} from '../../src/client/client.ts';
import { withScheme } from '../../src/client/environment.ts';
import { makeFolder } from '../support/pipe.ts';
import { useSteppedClock } from '../support/fake-clock.ts';
import { startStore } from './store.ts';

const keysOf = (entries: readonly { key: string }[]) => entries.map(({ key }) => key);

async function take(events: AsyncIterator<WatchEvent>, count: number): Promise<string[]> {
  const seen = [];
  while (seen.length < count) {
    const { value } = await events.next();
    seen.push(`${value.type} ${value.key} ${value.item?.text ?? ''}`.trim());
  }
  return seen;
}

describe('update', () => {
  test('loses none of many changes at once', async () => {
    const { store } = await startStore();
    const add = () => store.update('n', (item) => `${Number(item?.text ?? 0) + 1}`);
    const items = await Promise.all(Array.from({ length: 12 }, add));
    expect(new Set(items.map((item) => item?.text)).size).toBe(12);
    expect(items.find((item) => item?.text === '12')).toEqual(await store.get('n'));
  });

  test('keeps the type and the lifetime, deletes with null, and can leave a key alone', async () => {
    const { store } = await startStore();
    await using lease = await store.lease();
    await store.putJson('timed', 1, { ttlMs: 60_000 });
    await store.put('leased', 'a', { lease: lease.id });
    for (const key of ['timed', 'leased']) await store.update(key, () => '2');
    const [timed, leased] = await store.getMany(['timed', 'leased']);
    expect(timed).toMatchObject({ text: '2', contentType: 'application/json' });
    expect(timed?.ttlMs).toBeGreaterThan(0);
    expect(leased).toMatchObject({ text: '2', lease: lease.id });
    expect(await store.update('timed', (item) => item)).toMatchObject({ version: 2 });
    await expect(store.update('timed', () => undefined)).rejects.toThrow(
      'the result of the function',
    );
    expect(await store.update('timed', () => null)).toBeUndefined();
    expect(await store.get('timed')).toBeUndefined();
  });

  test('gives up when its time is over', async () => {
    useSteppedClock();
    const { store } = await startStore();
    const change = async () => (await store.put('n', 'faster')).revision.toString();
    await expect(store.update('n', change, { timeoutMs: 500 })).rejects.toThrow(ConditionFailed);
    expect((await store.get('n'))?.text).toBe('faster');
  });
});

test('getMany reads one revision, even while the keys change', async () => {
  const { store, url } = await startStore();
  const keys = Array.from({ length: 40 }, (_, at) => `k${at}`);
  await store.put('k39', 'old');
  const racing = connect(url, {
    async fetch(target, init) {
      if (target.includes('/k39')) await store.put('k39', 'new');
      return fetch(target, init);
    },
  });
  const items = await racing.getMany(keys, { consistency: 'linearizable' });
  expect(items.map((item) => item?.text)).toEqual([...Array.from({ length: 39 }), 'old']);
  expect(await store.getMany([])).toEqual([]);
});

test('getMany takes one request, unless the values exceed the limit of a transaction', async () => {
  const { store, url } = await startStore();
  const binary = Uint8Array.of(0xff, 0);
  await store.namespace('app/').put(binary, binary, { ttlMs: 60_000 });
  let requests = 0;
  const app = connect(url, {
    fetch(target, init) {
      requests += 1;
      return fetch(target, init);
    },
  }).namespace('app/');
  expect(await app.getMany(['absent', binary])).toMatchObject([
    undefined,
    { keyBytes: binary, bytes: binary, version: 1, ttlMs: expect.any(Number) },
  ]);
  expect(requests).toBe(1);
  await app.put('large', 'x'.repeat(1_000_000));
  const items = await app.getMany(Array.from({ length: 5 }, () => 'large'));
  expect(items.map((item) => item?.text.length)).toEqual(Array(5).fill(1_000_000));
});

test('`getJson` parses a value, `ifAbsent` only creates, and `limit` cuts a list short', async () => {
  const { store } = await startStore();
  await store.putJson('a', { b: 1 }, { ifAbsent: true });
  await expect(store.put('a', 'x', { ifAbsent: true })).rejects.toThrow(ConditionFailed);
  await expect(store.put('a', 'x', { ifAbsent: true, ifRevision: 1 })).rejects.toThrow('either');
  expect([await store.getJson('a'), await store.getJson('none')]).toEqual([{ b: 1 }, undefined]);
  for (const key of ['b', 'c', 'c']) await store.put(key, 'text');
  await expect(store.getJson('b')).rejects.toThrow('the value of "b" is not JSON');
  expect(keysOf(await store.list('', { limit: 2 }).toArray())).toEqual(['a', 'b']);
  expect(keysOf(await store.keys({ descending: true, limit: 1 }).toArray())).toEqual(['c']);
  expect(await store.history('c', { limit: 1 }).toArray()).toHaveLength(1);
});

describe('a namespace', () => {
  test('sees and changes only its own keys, without its prefix', async () => {
    const { store } = await startStore();
    const own = store.namespace('应用/').namespace('a/');
    const binary = Uint8Array.of(255, 0);
    for (const key of ['a', '应用/a0', '应用/b/x']) await store.put(key, 'foreign');
    const { revision } = await own.put('x', '1');
    await own.put(binary, '2');
    expect((await store.get('应用/a/x'))?.text).toBe('1');
    expect((await own.put('x', '3', { prev: true })).prev?.key).toBe('x');
    expect(await own.list().toArray()).toMatchObject([{ key: 'x' }, { keyBytes: binary }]);
    expect(keysOf(await own.keys({ start: 'a', end: 'y' }).toArray())).toEqual(['x']);
    expect(await own.history('x').toArray()).toMatchObject([{ item: { key: 'x' } }, {}]);
    const events = own.watch({ key: 'x', since: revision })[Symbol.asyncIterator]();
    expect(await take(events, 1)).toEqual(['put x 3']);
    await events.return();
    const { results } = await own.transaction({
      if: [
        { key: 'x', value: '3' },
        { prefix: 'b', exists: false },
      ],
      then: [
        { op: 'txn', then: [{ op: 'get', key: 'x' }] },
        { op: 'list', prefix: 'x', keys: true },
      ],
    });
    expect(results).toMatchObject([
      { results: [{ item: { key: 'x' } }] },
      { keys: [{ key: 'x' }] },
    ]);
    expect(await own.deletePrefix('', { all: true })).toMatchObject({ deleted: 2 });
    expect([await own.count(), await store.count()]).toEqual([0, 3]);
    await own.withLock('job', async (fence) => {
      await own.put('done', '', { fence });
      expect((await store.locks.list()).items).toMatchObject([{ name: '应用/a/job' }]);
    });
  });

  test('refuses what would leave it, or empty it by accident', async () => {
    const own = (await startStore()).store.namespace('a/');
    const run = (action: Action) => own.transaction({ then: [action] });
    await expect(own.put('', 'x')).rejects.toThrow('at least one character');
    await expect(own.deletePrefix('')).rejects.toThrow('needs all: true');
    await expect(own.deleteRange({})).rejects.toThrow('needs all: true');
    await expect(run({ op: 'deleteRange', start: '' })).rejects.toThrow('needs all: true');
    await expect(run(JSON.parse('{"op":"get","key64":"YQ"}'))).rejects.toThrow(
      'cannot be used in a namespace',
    );
    expect(() => own.namespace('')).toThrow('must not be empty');
  });
});

describe('a watch with `initial`', () => {
  test('begins with the keys, and reports the differences after history was lost', async () => {
    const { store } = await startStore();
    for (const key of ['c/changed', 'c/gone', 'c/same']) await store.put(key, '1');
    const watch = store.watch({ prefix: 'c/', initial: true });
    const events = watch[Symbol.asyncIterator]();
    expect(await take(events, 3)).toEqual(['put c/changed 1', 'put c/gone 1', 'put c/same 1']);
    // The watch has not connected yet, and finds its revision gone when it does.
    await store.put('c/changed', '2');
    await store.delete('c/gone');
    await store.compact((await store.put('c/new', '3')).revision);
    expect(await take(events, 3)).toEqual(['put c/changed 2', 'put c/new 3', 'delete c/gone']);
    const later = take(events, 1);
    await watch.ready;
    await store.delete('c/same');
    expect(await later).toEqual(['delete c/same']);
    await events.return();
  });

  test('is not ready if it ends before', async () => {
    const { store } = await startStore();
    const watch = store.watch({ key: 'a', initial: true, signal: AbortSignal.abort() });
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toThrow('was aborted');
    await expect(watch.ready).rejects.toThrow('was aborted');
    expect(() => store.watch({ key: 'a', initial: true, since: 1 })).toThrow('either');
  });
});

test('observe follows an election, and repeats no leader', async () => {
  const { store } = await startStore();
  const leaders = store.observe('boss');
  const next = async () => (await leaders.next()).value?.text;
  expect(await next()).toBeUndefined();
  const anna = await store.elect('boss', 'anna');
  expect(await next()).toBe('anna');
  const late = store.observe('boss');
  expect((await late.next()).value?.text).toBe('anna');
  await anna.release();
  expect([await next(), await late.next()]).toEqual([undefined, { done: false, value: undefined }]);
  await Promise.all([leaders.return(), late.return()]);
});

test('the results of a transaction have the types of its actions', async () => {
  const { store } = await startStore();
  const done = await store.transaction({
    if: [{ key: 'a', exists: true }],
    then: [{ op: 'get', key: 'a' }],
    else: [
      { op: 'incr', key: 'n', incr: 2 },
      { op: 'deletePrefix', prefix: 'p' },
    ],
  });
  if (done.succeeded) expectTypeOf(done.results[0].item).toEqualTypeOf<Item | undefined>();
  expect(done.succeeded || [done.results[0].value, done.results[1].deleted]).toEqual([2, 0]);
});

describe('connect() without endpoints', () => {
  test('reads the variables of the CLI, and a renewed token', async () => {
    const { url } = await startStore();
    const file = path.join(makeFolder(), 'token');
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv('SYNOD_ENDPOINTS', ` ${new URL(url).host} ,`);
    vi.stubEnv('SYNOD_TOKEN_FILE', file);
    expect(() => connect()).toThrow('cannot read SYNOD_TOKEN_FILE');
    writeFileSync(file, '\uFEFFfirst\r\n');
    const sent: unknown[] = [];
    const spy = (target: string, init: RequestInit) => {
      sent.push(new Headers(init.headers).get('authorization'));
      return fetch(target, init);
    };
    const store = connect({ fetch: spy });
    await store.get('a');
    writeFileSync(file, 'second');
    await store.get('a');
    await connect(url, { fetch: spy }).get('a');
    expect(sent).toEqual(['Bearer first', 'Bearer second', null]);
    vi.stubEnv('SYNOD_TIMEOUT', '10');
    expect(() => connect()).toThrow('SYNOD_TIMEOUT must be a duration');
  });

  test.for([
    ['db1', 'https://db1:7600'],
    ['10.0.0.1:80', 'https://10.0.0.1:80'],
    ['127.0.0.1.example', 'https://127.0.0.1.example:7600'],
    ['http://db1', 'http://db1'],
    ['127.0.0.2', 'http://127.0.0.2:7600'],
    ['localhost:1', 'http://localhost:1'],
    ['[::1]', 'http://[::1]:7600'],
  ] as const)('sends a token for %s to %s', async ([given, origin]) => {
    const send = vi.fn<(url: string) => Promise<Response>>(async () => new Response('ok'));
    await connect(given, { token: 'secret', fetch: send }).request('GET', '/livez');
    expect(send.mock.calls[0]?.[0]).toBe(`${origin}/livez`);
  });

  test.for([
    ['db1', false, 'http://db1:7600'],
    ['[::1]:2379', true, 'https://[::1]:2379'],
    ['http://db1', true, 'http://db1'],
    ['7600', false, '7600'],
  ] as const)('completes %s', ([given, hasTls, url]) =>
    expect(withScheme(given, { hasTls })).toBe(url),
  );
});
