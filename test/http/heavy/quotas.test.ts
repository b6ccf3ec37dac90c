/** `/v1/quotas`, and what a write gets at a quota. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { expect, test } from 'vitest';
import type { AuditEntry } from '../../../src/api/access/audit.ts';
import { type Client, connect } from '../../../src/client/client.ts';
import type { Rules } from '../../../src/kv/access/rules.ts';
import { startStore } from '../../client/store.ts';
import { addToken, textOf, turnOn } from '../access/tokens.ts';

const ADMIN = 'the-admin-token-of-this-test';
const NO_KEYS = { maxKeys: 0, maxBytes: null };

async function guarded(rules: Rules) {
  const audited: AuditEntry[] = [];
  const audit = (entry: AuditEntry): void => void audited.push(entry);
  const { replica, store, url } = await startStore({ token: ADMIN }, { adminToken: ADMIN, audit });
  await addToken(replica, 'team', rules);
  await turnOn(replica);
  return { admin: store, audited, team: connect(url, { token: textOf('team') }) };
}

test('quotas are listed by prefix, with the keys that were there before', async () => {
  const { store } = await startStore();
  await store.put('é/1', 'abc');
  await store.quotas.set(Uint8Array.of(0xff), NO_KEYS);
  await store.quotas.set('é/', { maxKeys: null, maxBytes: Number.MAX_SAFE_INTEGER });
  await store.quotas.set('', NO_KEYS);
  expect((await store.quotas.list()).quotas).toMatchObject([
    { prefix: '', ...NO_KEYS, keys: 1, bytes: 7 },
    { prefix: 'é/', maxKeys: null, maxBytes: Number.MAX_SAFE_INTEGER, keys: 1, bytes: 7 },
    { prefix64: '_w', ...NO_KEYS, keys: 0, bytes: 0 },
  ]);
  await expect(store.put(Uint8Array.of(0xff), '')).rejects.toMatchObject({
    problem: { prefix64: '_w' },
  });
});

test.each<[string, (store: Client) => Promise<unknown>]>([
  ['a put', (store) => store.put('a/1', 'v')],
  ['an increment', (store) => store.kv.increment('a/1', 1)],
  [
    'a transaction',
    (store) => store.kv.txn({ then: ['b', 'a/1'].map((key) => ({ op: 'put', key, value: '' })) }),
  ],
])('%s at a quota changes nothing, is not retried, and names the quota', async (_, write) => {
  const { store, url } = await startStore();
  await store.quotas.set('a/', NO_KEYS);
  let attempts = 0;
  const counted = connect(url, { fetch: (...request) => ((attempts += 1), fetch(...request)) });
  await expect(write(counted)).rejects.toMatchObject({
    name: 'SynodError',
    code: 'quota_exceeded',
    status: 422,
    outcome: 'not_applied',
    retryable: false,
    detail: expect.stringMatching(/the quota on "a\/" limits keys to 0.*synod quota set/),
    problem: { prefix: 'a/', limit: 'maxKeys', max: 0, actual: 1 },
  });
  expect([attempts, (await store.kv.count({})).count]).toEqual([1, 0]);
});

test('a limit that is left out stays, is in the response, and is not in the log', async () => {
  const { store } = await startStore();
  expect(await store.quotas.set('a/', { maxKeys: 5 })).toMatchObject({
    maxKeys: 5,
    maxBytes: null,
  });
  expect(await store.quotas.set('a/', { maxBytes: 9 })).toMatchObject({ maxKeys: 5, maxBytes: 9 });
  expect((await store.request('GET', '/v1/log')).text).toContain('"prefix":"a/","maxBytes":9}');
});

test('the outcome stays unknown if an earlier attempt may still find room', async () => {
  const { store, url } = await startStore();
  await store.quotas.set('a/', NO_KEYS);
  let deliver: (() => Promise<Response>) | undefined;
  const delayed = connect(url, {
    fetch: (target, init) => {
      if (deliver !== undefined) return fetch(target, init);
      deliver = () => fetch(target, { ...init, signal: null });
      return Promise.reject(new Error('reset'));
    },
  });
  await expect(delayed.put('a/1', 'late')).rejects.toMatchObject({
    name: 'UnknownOutcome',
    code: 'quota_exceeded',
    problem: { outcome: 'unknown', attempt: 'not_applied' },
  });
  await store.quotas.delete('a/');
  expect((await deliver?.())?.status).toBe(201);
});

test.each<[Rules, string[]]>([
  [[{ allow: 'read', keys: 'a/' }], ['', 'a/', 'a/deep/']],
  [[{ allow: 'write', locks: '' }], []],
  [[{ allow: 'read', cluster: true }], ['', 'a/', 'a/deep/', 'a0', 'b/']],
  [[{ allow: 'read', access: true }], ['', 'a/', 'a/deep/', 'a0', 'b/']],
])('a token with %j sees the quotas %j', async (rules, seen) => {
  const { admin, team } = await guarded(rules);
  for (const prefix of ['', 'a/', 'a/deep/', 'a0', 'b/']) await admin.quotas.set(prefix, NO_KEYS);
  expect((await team.quotas.list()).quotas.map(({ prefix }) => prefix)).toEqual(seen);
});

test('the audit and the log show changes of quotas, which a team cannot make', async () => {
  const { admin, audited, team } = await guarded([{ allow: 'write', keys: 'a/' }]);
  await admin.quotas.set('a/', NO_KEYS);
  await expect(team.put('a/1', '')).rejects.toMatchObject({ status: 422 });
  await expect(team.quotas.delete('a/')).rejects.toMatchObject({ status: 403 });
  await admin.quotas.delete('a/');
  expect(audited).toMatchObject([
    { token: 'admin', operation: 'setQuota', on: ['a/*'], outcome: 'done' },
    { token: 'team', operation: 'putKey', on: ['a/1'], outcome: 'refused', status: 422 },
    { token: 'team', operation: 'deleteQuota', on: ['a/*'], outcome: 'refused' },
    { token: 'admin', operation: 'deleteQuota', on: ['a/*'], outcome: 'done' },
  ]);
  const { text } = await admin.request('GET', '/v1/log');
  expect(text).toContain('"op":"quotaSet","prefix":"a/","maxKeys":0,"maxBytes":null}');
  expect(text).toContain('"op":"quotaDelete","prefix":"a/"}');
});

test.each([
  [undefined, NO_KEYS, /`prefix` is required/],
  ['x'.repeat(257), NO_KEYS, /at most 256 bytes/],
  ['a/', {}, /`maxKeys` or `maxBytes` is required/],
  ['a/', { maxKeys: 1, maxBytes: '1MiB' }, /maxBytes.*whole number/],
  ['a/', { maxKeys: -1, maxBytes: null }, /maxKeys/],
  ['a/', { maxKeys: 2 ** 53, maxBytes: null }, /too large/],
])('a wrong quota is refused with its reason (%#)', async (prefix, limits, reason) => {
  const { store } = await startStore();
  const headers = { 'content-type': 'application/json' };
  const request = { query: { prefix }, headers, body: JSON.stringify(limits) };
  await expect(store.request('PUT', '/v1/quotas', request)).rejects.toMatchObject({
    status: 400,
    detail: expect.stringMatching(reason),
  });
});
