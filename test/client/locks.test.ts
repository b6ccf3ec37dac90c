import { expect, test } from 'vitest';
import { LeaseLost, LockHeld } from '../../src/client/client.ts';
import { startStore } from './store.ts';

test('a lock has one holder, and its fence guards writes', async () => {
  const { store } = await startStore();
  const lock = await store.lock('jobs/昨');
  await expect(store.lock('jobs/昨', { waitMs: 0 })).rejects.toBeInstanceOf(LockHeld);
  await store.put('page', '1', { fence: lock.fence });
  await lock.release();
  await expect(store.put('page', '2', { fence: lock.fence })).rejects.toBeInstanceOf(LeaseLost);
  const next = await store.lock('jobs/昨');
  expect(next.fence.number).toBeGreaterThan(lock.fence.number);
  await next[Symbol.asyncDispose]();
  expect((await store.get('page'))?.text).toBe('1');
});

test('`withLock` waits for the lock, and gives it back, whatever the work does', async () => {
  const { store } = await startStore();
  const order: string[] = [];
  const first = store.withLock('a', async () => {
    order.push('first begins');
    await store.get('x');
    order.push('first ends');
    throw new Error('the work failed');
  });
  const second = store.withLock('a', (fence) => {
    order.push('second begins');
    return fence.name;
  });
  await expect(first).rejects.toThrow('the work failed');
  expect(await second).toBe('a');
  expect(order).toEqual(['first begins', 'first ends', 'second begins']);
});

test('a lock is renewed for as long as it is held', async () => {
  const { store } = await startStore();
  const lock = await store.lock('a', { ttlMs: 600 });
  const { lease } = lock;
  await new Promise((resolve) => setTimeout(resolve, 1_300));
  expect(lock.signal.aborted).toBe(false);
  const held = await store.request('GET', '/v1/locks/a');
  expect(held.json()).toMatchObject({ fence: lock.fence.number, lease });
  await lock.release();
});

test('the loss of a lock is told by its signal, and by the end of the work', async () => {
  const { store } = await startStore();
  const work = store.withLock(
    'a',
    async (fence, signal) => {
      const headers = { fence: `a=${fence.number}` };
      await store.request('DELETE', '/v1/locks/a', { headers });
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      expect(signal.reason).toBeInstanceOf(LeaseLost);
      return 'done in vain';
    },
    { ttlMs: 150 },
  );
  await expect(work).rejects.toBeInstanceOf(LeaseLost);
});

test('a lock is lost before its time is over if no replica answers', async () => {
  const { server, store } = await startStore();
  const startedMs = performance.now();
  const lock = await store.lock('a', { ttlMs: 1_500 });
  await server.close();
  await new Promise((resolve) => lock.signal.addEventListener('abort', resolve));
  expect(performance.now() - startedMs).toBeLessThan(1_500);
  await expect(lock.release()).rejects.toBeInstanceOf(LeaseLost);
});

test('keys end with their lease', async () => {
  const { store } = await startStore();
  const lease = await store.lease({ ttlMs: 5_000 });
  await store.put('worker', '10.0.0.7', { lease: lease.id });
  expect(await store.list().toArray()).toMatchObject([{ key: 'worker', lease: lease.id }]);
  await lease.release();
  expect(await store.get('worker')).toBeUndefined();
});

test('whoever is elected has its name in the store until it resigns', async () => {
  const { store } = await startStore();
  const anna = await store.elect('leader', 'anna');
  const berta = store.elect('leader', 'berta');
  expect((await store.get('leader'))?.text).toBe('anna');
  await anna.release();
  const { fence } = await berta;
  expect((await store.get('leader'))?.text).toBe('berta');
  await store.put('task', 'done', { fence });
  await store.close();
  expect(anna.fence.number).toBeLessThan(fence.number);
});

test('closing the client releases what it holds', async () => {
  const { store, url } = await startStore();
  await store.lock('a');
  await store.close();
  const free = await fetch(`${url}/v1/locks/a`);
  expect(await free.json()).toMatchObject({ code: 'lock_free' });
});
