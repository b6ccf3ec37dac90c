/** The client as JavaScript calls it, without a compiler. */
/* oxlint-disable no-thenable, typescript/no-explicit-any -- the API's name; calls without types */
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { A, replicas, written } from './replicas.ts';
import { startStore } from './store.ts';

type Call = (store: any) => unknown;
const open: (...args: readonly any[]) => unknown = (...args) => connect(args[0], args[1]);
const PUT = { op: 'put', key: 'a', value: '1' };
const PEM = '-----BEGIN CERTIFICATE-----';

test.each<[Call, string]>([
  [(s) => s.put('n', 5), 'put: the value must be a string or a Uint8Array (putJson'],
  [(s) => s.put('n', { a: 1 }), 'not a value of type Object'],
  [(s) => s.put('n'), 'not undefined'],
  [(s) => s.put('n', null), 'not null'],
  [(s) => s.put('n', ['a']), 'not a value of type Array'],
  [(s) => s.put('n', new Uint16Array(2)), 'not a value of type Uint16Array'],
  [(s) => s.put('n', '\uD83D'), 'half a surrogate pair'],
  [(s) => s.put('n', '1', { NX: true }), 'unknown option "NX"; use ifAbsent: true'],
  [(s) => s.put('n', '1', { ttl: 1000 }), 'unknown option "ttl"; use ttlMs, in milliseconds'],
  [(s) => s.put('n', '1', { EX: 60 }), 'use ttlMs'],
  [(s) => s.put('n', '1', 'EX', 60), 'put: expected an object with ttlMs, lease'],
  [(s) => s.put('n', '1', { ttlMs: '1s' }), 'put: ttlMs must be a number'],
  [(s) => s.put('n', '1', { ifRevision: null }), 'ifRevision must be a number, not null'],
  [(s) => s.put('n', '1', { lease: { id: '1' } }), 'lease.id'],
  [(s) => s.put('n', '1', { fence: 'job=3' }), 'lock.fence'],
  [(s) => s.put('n', '1', { toString: 1 }), 'unknown option "toString"'],
  [(s) => s.putJson('n', { seen: new Set([1]) }), 'a value of type Set cannot be written'],
  [(s) => s.putJson('n', [Number.NaN]), 'NaN cannot be written'],
  [(s) => s.putJson('n', Uint8Array.of(1)), 'Uint8Array cannot be written as JSON: store bytes'],
  [(s) => s.putJson('n', [{ salt: Uint8Array.of(1) }]), 'written as JSON (in "salt"): store bytes'],
  [(s) => s.putJson('n', runInNewContext('Float64Array.of(1)')), 'Float64Array cannot be written'],
  [(s) => s.putJson('n', [new ArrayBuffer(1)]), 'ArrayBuffer cannot be written'],
  [(s) => s.putJson('n', { error: new Error('lost') }), 'Error cannot be written'],
  [(s) => s.putJson('n', { pattern: /a/ }), 'RegExp cannot be written'],
  [(s) => s.putJson('n', new Map([[1, 2]]).keys()), 'Map Iterator cannot be written'],
  [(s) => s.putJson('n', new URLSearchParams('a=1')), 'URLSearchParams cannot be written'],
  [(s) => s.putJson('n', { at: new Date('never') }), 'an invalid Date cannot be written'],
  [(s) => s.putJson('n', { id: 1n }), 'BigInt cannot be written as JSON (in "id")'],
  [(s) => s.putJson('n', [Math.abs]), 'Function cannot be written'],
  [(s) => s.putJson('n', [Symbol('a')]), 'Symbol cannot be written'],
  [(s) => s.putJson('n', 1, { ttl: 1 }), 'putJson: unknown option'],
  [(s) => s.get(), 'get: the key must be a string or a Uint8Array, not undefined'],
  [(s) => s.get('a', AbortSignal.abort()), 'not a value of type AbortSignal'],
  [(s) => s.get('a', { signal: new AbortController() }), 'signal must be an AbortSignal'],
  [(s) => s.get('a', { timeoutMs: '500' }), 'timeoutMs must be a number'],
  [(s) => s.get('a', { consistency: 'stale' }), 'one of linearizable lease local'],
  [(s) => s.history('a', { revision: 3 }), 'history: unknown option "revision"'],
  [(s) => s.list({ prefix: 'a', limit: 0 }), 'list: limit must be a positive integer'],
  [(s) => s.keys(Buffer.from('a')), 'keys: expected an object with prefix'],
  [(s) => s.count({ prefix: Uint8Array.of(1) }), 'count: prefix must be a string'],
  [(s) => s.delete('a', 'b'), 'delete: expected an object'],
  [(s) => s.delete('a', { prefix: true }), 'unknown option "prefix"'],
  [(s) => s.deletePrefix(undefined, { all: true }), 'the prefix must be a string'],
  [(s) => s.deleteRange({ prefix: 'a', maxRevision: 3 }), 'unknown range option "maxRevision"'],
  [(s) => s.deleteRange({ start: undefined, end: 'z' }), 'deleteRange: start is undefined'],
  [(s) => s.deleteRange({ start: 'a', end: undefined }), 'deleteRange: end is undefined'],
  [(s) => s.kv.deleteRange({ prefix: undefined, start: 'a' }), 'prefix is undefined'],
  [
    (s) => s.transaction({ then: [{ op: 'deleteRange', start: undefined, end: 'z' }] }),
    'then[0]: start is undefined',
  ],
  [
    (s) => s.kv.txn({ then: [], else: [{ op: 'deleteRange', start: 'a', end64: undefined }] }),
    'else[0]: end64 is undefined',
  ],
  [
    (s) => s.transaction({ then: [{ op: 'deletePrefix', prefix: undefined, all: true }] }),
    'then[0]: prefix is undefined',
  ],
  [(s) => s.increment('a', { ifRevision: 1 }), 'the amount must be a number'],
  [(s) => s.compact(), 'the revision must be a whole number'],
  [(s) => s.transaction({ compare: [], then: [PUT] }), 'unknown field "compare"; use if'],
  [(s) => s.transaction({ if: [] }), 'transaction: then must be an array, not undefined'],
  [(s) => s.transaction({ then: [{ ...PUT, value: 5 }] }), 'then[0]: value must be a string'],
  [(s) => s.transaction({ then: [{ ...PUT, value: undefined }] }), 'then[0]: value must be'],
  [(s) => s.transaction({ then: [{ ...PUT, ttl: 5 }] }), 'ttlMs takes a number'],
  [(s) => s.transaction({ then: [], else: [PUT, null] }), 'else[1].op must be one of put'],
  [(s) => s.transaction({ if: [{ key: 'a', value: 5 }], then: [] }), 'if[0]: value must be'],
  [(s) => s.transaction({ then: [{ op: 'txn', iff: [], then: [] }] }), 'unknown field "iff"'],
  [(s) => s.watch(), 'watch: expected an object with key, prefix'],
  [(s) => s.watch({ key: 'a', startRevision: 3 }), 'use since'],
  [(s) => s.watch({ key: 'a' }, { since: 3 }), 'all options go into one object'],
  [(s) => s.kv.put('n', '1', { ttl: 30 }), 'kv.put: ttl must be a string such as "30s"'],
  [(s) => s.kv.range({ limit: 1 }), 'kv.range: unknown range option "limit"'],
  [(s) => s.kv.txn({ then: [{ ...PUT, value: 5 }] }), 'then[0]: value must be a string'],
  [(s) => s.leases.grant(30), 'leases.grant: the ttl must be a string'],
  [(s) => s.locks.release('job'), 'locks.release: the fence must be the fence of a lock'],
  [(s) => s.cluster.memberAdd({ id: 4 }), 'cluster.memberAdd: peerUrl must be a string'],
  [(s) => s.cluster.memberRemove('3/promote'), 'the id must be a whole number'],
  [(s) => s.cluster.memberRemove(3, { dry_run: true }), 'use dryRun'],
  [(s) => s.auth.tokenDelete('..'), 'a token cannot have the name ".."'],
  [(s) => s.maintenance.events({ kinds: 'leader' }), 'kinds must be an array of strings'],
  [(s) => s.lease(30), 'lease: expected an object with ttlMs'],
  [(s) => s.lock(), 'lock: the name must be a string'],
  [(s) => s.lock('a', { wait: 0 }), 'use waitMs'],
  [(s) => s.withLock('a', {}, () => 1), 'the second argument must be a function'],
  [(s) => s.elect('a'), 'elect: the value must be'],
  [(s) => s.request('PUT', '/v1/kv/a', { body: {} }), 'body must be a string or a Uint8Array'],
  [(s) => s.request('GET', '/v1/kv', { headers: new Headers() }), 'a plain object'],
  [(s) => s.request('GET', 'v1/kv'), 'begins with /'],
  [(s) => s.open('/v1/kv', { body: 'a' }), 'open: unknown option "body"'],
  [() => open(), 'connect: the first argument must be a string such as'],
  [() => open('http://root:secret@a:7600'), 'no user or password: give a token'],
  [() => open({ hosts: A }), 'pass the hosts as the first argument'],
  [() => open(A, { timeout: 5 }), 'use timeoutMs'],
  [() => open(A, { ca: '/etc/ca.pem' }), 'ca must be the content of a PEM file'],
  [() => open(A, { cert: PEM }), 'cert and key must be given together'],
  [() => open(A, { ca: PEM, fetch }), 'do not apply to a custom fetch'],
])('%s throws a TypeError, and sends nothing', async (call, message) => {
  const { seen, store } = replicas({ [A]: written });
  const called = (async () => call(store))();
  await expect(called).rejects.toBeInstanceOf(TypeError);
  await expect(called).rejects.toThrow(message);
  expect(seen).toEqual([]);
});

test('an unusual argument is accepted if it has only one meaning', async () => {
  const store: any = (await startStore()).store;
  const bytes = [Uint8Array.of(104, 105).buffer, runInNewContext('Uint8Array.of(104, 105)')];
  for (const value of [...bytes, Buffer.from('hi')]) {
    await store.put('a', value, { ttlMs: '60000', ttl: undefined, idempotencyKey: null });
    await store.transaction({ then: [{ op: 'put', key: 'b', value, ttl: '1m' }] });
    expect([(await store.get('a')).text, (await store.get('b')).text]).toEqual(['hi', 'hi']);
  }
  expect([await store.increment('n', '2'), await store.increment('n', 3n)]).toEqual([2, 5]);
  expect(await store.count({ prefix: Buffer.from('n') })).toBe(1);
  const lock = await store.lock(17);
  await store.put('c', '1', { lease: Number(lock.lease), fence: lock.fence, ifRevision: '0' });
  await store.close();
});

test('`get` knows the lease of a key, as `list` does', async () => {
  const { store } = await startStore();
  await using lease = await store.lease();
  await store.put('leased', '1', { lease: lease.id });
  await store.put('timed', '1', { ttlMs: 60_000 });
  const items = [await store.get('leased'), await store.get('timed')];
  expect(items.map((item) => item?.lease)).toEqual([lease.id, undefined]);
});

test('a time to live may have more digits in ms than the API takes', async () => {
  const { store } = await startStore();
  const ttlMs = 30 * 86_400_000;
  await using lease = await store.lease({ ttlMs });
  await using lock = await store.lock('a', { ttlMs });
  await store.put('a', '1', { ttlMs });
  await store.put('b', '1', { lease: lease.id });
  await store.put('c', '1', { lease: lock.lease });
  await store.transaction({ then: [{ op: 'put', key: 'd', value: '1', ttlMs }] });
  const days = (await store.list().toArray()).map((item) =>
    Math.round((item.ttlMs ?? 0) / 86_400_000),
  );
  expect(days).toEqual([30, 30, 30, 30]);
});

test('`putJson` writes values with `toJSON` or with fields as `JSON.stringify` does', async () => {
  const { store } = await startStore();
  const value = {
    withToJson: [new Date(0), Buffer.from('hi'), new URL(A)],
    withFields: [
      { [Symbol.toStringTag]: 'Row', id: 1 },
      Object.assign(new Error('a'), { code: 1 }),
    ],
    empty: [{}, [], Object.create(null), null, undefined, Object(''), Object(0)],
    absent: undefined,
    method: Math.abs,
  };
  await store.putJson('a', value);
  expect((await store.get('a'))?.text).toBe(JSON.stringify(value));
});

test('`json` skips a byte order mark, and `text` keeps it', async () => {
  const { store } = await startStore();
  await store.put('a', '\uFEFF{"b":1}');
  for (const item of [await store.get('a'), ...(await store.list().toArray())]) {
    expect([item?.json(), item?.text]).toEqual([{ b: 1 }, '\uFEFF{"b":1}']);
  }
});

const THIRD_MS = 100_000 / 3;

test.each<[Call, string]>([
  [(s) => s.put('a', '1', { ttlMs: THIRD_MS }), '33334ms'],
  [(s) => s.put('a', '1', { ttlMs: 1e-7 }), '=1ms'],
  [(s) => s.put('a', '1', { ttlMs: 999_999_999.5 }), '1000000s'],
  [(s) => s.put('a', '1', { ttlMs: 5000n }), '5000ms'],
  [(s) => s.transaction({ then: [{ ...PUT, ttlMs: THIRD_MS }] }), '33334ms'],
  [(s) => s.lease({ ttlMs: THIRD_MS }), '33334ms'],
  [(s) => s.lock('a', { ttlMs: THIRD_MS, graceMs: 0 }), '33334ms'],
  [(s) => s.locks.acquire('a', '10s', { waitMs: THIRD_MS }), '33334ms'],
  [(s) => s.cluster.setReadLease(1, { lengthMs: THIRD_MS }), '33334}'],
  [(s) => s.kv.moment({ agoMs: THIRD_MS }), 'agoMs=33334 '],
  [(s) => s.maintenance.recordBackup({ ageMs: 0.5, everyMs: 1.5 }), '{"ageMs":1,"everyMs":2}'],
  [(s) => s.get('a', { consistency: 'local', maxStalenessMs: THIRD_MS }), '33333ms'],
])('%s rounds its duration, and sends %s', async (call, expected) => {
  const sent: string[] = [];
  const refuse = async (url: string, { body, headers }: RequestInit): Promise<Response> => {
    sent.push(
      `${url} ${new Headers(headers).get('max-staleness')} ${await new Response(body).text()}`,
    );
    return new Response('', { status: 400 });
  };
  await expect(call(connect(A, { fetch: refuse }))).rejects.toThrow('status 400');
  expect(sent).toEqual([expect.stringContaining(expected)]);
});
