import { expect, test, vi } from 'vitest';
import { type Client, connect, pagesOf } from '../../../src/client/client.ts';
import { startStore, type StoreFixture } from '../../client/store.ts';
import { addToken, bearer, revoke, textOf, turnOn } from '../access/tokens.ts';

const WAIT_MS = 600_000;

/** Adds waiters that have no request at this replica, like those of another one. */
async function queue(replica: StoreFixture['replica'], name: string, count: number): Promise<void> {
  const operation = { type: 'lockAcquire', name, ttlMs: 10_000, waitMs: WAIT_MS } as const;
  const add = () => new Promise((done) => replica.write(operation, { deadlineMs: WAIT_MS }, done));
  await Promise.all(Array.from({ length: count }, add));
}

async function holders({ locks }: Client): Promise<string[]> {
  return (await locks.list()).items.flatMap(({ holder }) => holder ?? []);
}

test('the pages of locks are of one revision, by name, within the prefix', async () => {
  const { store } = await startStore();
  for (const name of ['b/2', 'a', 'b/1', 'b/3', 'c']) await store.locks.acquire(name, '1h');
  const names: string[][] = [];
  for await (const { items } of pagesOf((cursor) =>
    store.locks.list({ prefix: 'b/', limit: 2, cursor }),
  )) {
    names.push(items.map(({ name }) => name));
    if (names.length > 1) continue;
    await store.locks.release({ name: 'b/3', number: (await store.locks.get('b/3')).fence });
    await store.locks.acquire('b/4', '1h');
  }
  expect(names).toEqual([['b/1', 'b/2'], ['b/3']]);
});

test('a token sees only its own locks, and no other name in a cursor', async () => {
  const { replica, store, url } = await startStore();
  for (const name of ['a/1', 'b/1', 'c/1']) await store.locks.acquire(name, '1h');
  await addToken(replica, 'app', [{ allow: 'read', locks: 'b/' }]);
  await turnOn(replica);
  const token = Object.values(bearer('app')).join().replace('Bearer ', '');
  expect(await connect(url, { token }).locks.list({ limit: 1 })).toMatchObject({
    items: [{ name: 'b/1', ttl: '3600s' }],
    next: null,
  });
});

test('each lock counts its own waiters, but not those whose wait has timed out', async () => {
  const { replica, store } = await startStore();
  for (const name of ['a', 'ab', 'b']) await store.locks.acquire(name, '1h');
  await Promise.all([queue(replica, 'a', 2), queue(replica, 'ab', 1)]);
  const waiters = async () => (await store.locks.list()).items.map((lock) => lock.waiters);
  expect(await waiters()).toEqual([2, 1, 0]);
  const laterMs = replica.clusterTimeMs() + 2 * WAIT_MS;
  vi.spyOn(replica, 'clusterTimeMs').mockReturnValue(laterMs);
  expect(await waiters()).toEqual([0, 0, 0]);
});

test('the holder is the short text of an election, if the token may read its key', async () => {
  const { replica, store, url } = await startStore();
  const values = { a: '主机 "1"', b: 'hidden', c: 'x'.repeat(257), d: Uint8Array.of(255) };
  for (const [name, value] of Object.entries(values)) {
    await store.put(name, value, { lease: (await store.locks.acquire(name, '1h')).lease });
  }
  await store.put('other', '', { lease: (await store.locks.acquire('e', '1h')).lease });
  await store.put('e', 'not from the holder');
  expect(await holders(store)).toEqual([values.a, values.b]);
  await addToken(replica, 'app', [
    { allow: 'read', locks: '' },
    { allow: 'read', keys: 'a' },
  ]);
  await turnOn(replica);
  const token = Object.values(bearer('app')).join().replace('Bearer ', '');
  expect(await holders(connect(url, { token }))).toEqual([values.a]);
});

async function withTokens(): Promise<StoreFixture & { as: (name: string) => Client }> {
  const fixture = await startStore();
  const { replica, url } = fixture;
  for (const name of ['anna', 'ben'])
    await addToken(replica, name, [{ allow: 'write', locks: '' }]);
  await addToken(replica, 'reader', [{ allow: 'read', locks: '' }]);
  await addToken(replica, 'auditor', [
    { allow: 'read', locks: '' },
    { allow: 'read', access: true },
  ]);
  await turnOn(replica);
  return { ...fixture, as: (name) => connect(url, { token: textOf(name) }) };
}

test('a lock names its process, and its token to those who may take it or read `access`', async () => {
  const { as, replica } = await withTokens();
  const process = '主机 "1", 100%';
  await as('anna').locks.acquire('job', '1h', { process });
  const author = { type: 'token', name: 'anna', createdRevision: expect.any(Number) };
  for (const name of ['ben', 'auditor', 'reader']) {
    const { locks } = as(name);
    for (const lock of [await locks.get('job'), ...(await locks.list()).items])
      expect([lock.author, lock.process]).toEqual([
        name === 'reader' ? undefined : author,
        process,
      ]);
  }
  for (const waitMs of [0, 1]) {
    const refused = as('ben').locks.acquire('job', '1h', { waitMs });
    await expect(refused).rejects.toMatchObject({ code: 'lock_held', author, process });
  }
  await revoke(replica, 'anna');
  await addToken(replica, 'anna', []);
  expect((await as('ben').locks.get('job')).author).toEqual({ ...author, removed: true });
});

test('a lock that passes to a waiter names the waiter', async () => {
  const { as } = await withTokens();
  const { locks } = as('anna');
  const { fence } = await locks.acquire('job', '1h', { process: 'first' });
  const next = as('ben').locks.acquire('job', '1h', { process: 'second', waitMs: WAIT_MS });
  await expect.poll(async () => (await locks.list()).items[0]?.waiters).toBe(1);
  await locks.release({ name: 'job', number: fence });
  await next;
  expect(await locks.get('job')).toMatchObject({ author: { name: 'ben' }, process: 'second' });
});

test.for(['', '%', '%ff', 'x'.repeat(257)])('the process %j is refused', async (value) => {
  const { store } = await startStore();
  const headers = { 'content-type': 'application/json', 'synod-process': value };
  await expect(
    store.request('POST', '/v1/locks/job', { headers, body: '{"ttl":"1h"}' }),
  ).rejects.toMatchObject({ code: 'invalid_header' });
  expect((await store.locks.list()).items).toEqual([]);
});

test('a page with long queues ends early, and the next one continues it', async () => {
  const { replica, store } = await startStore();
  for (let at = 10; at < 27; at += 1) {
    await store.locks.acquire(`${at}`, '1h');
    await queue(replica, `${at}`, 260);
  }
  const { items, next } = await store.locks.list();
  expect(items).toHaveLength(16);
  expect(await store.locks.list({ cursor: next ?? '' })).toMatchObject({
    items: [{ name: '26', waiters: 260 }],
    next: null,
  });
});
