/* oxlint-disable no-thenable -- `then` is a field of the transaction API */
import { once } from 'node:events';
import { expect, test, vi } from 'vitest';
import { connect, LeaseLost, LockHeld } from '../../../src/client/client.ts';
import { startHttp } from '../../http/http-fixture.ts';
import { eventually, until } from '../../support/until.ts';
import { useFakeClock, useSteppedClock } from '../../support/fake-clock.ts';
import { startStore } from '../store.ts';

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
  useSteppedClock();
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
  useSteppedClock();
  const { store, url } = await startStore();
  const work = store.withLock(
    'a',
    async (fence, signal) => {
      await Promise.all([once(signal, 'abort'), connect(url).locks.release(fence)]);
      expect(signal.reason).toBeInstanceOf(LeaseLost);
      return 'done in vain';
    },
    { ttlMs: 150 },
  );
  await expect(work).rejects.toBeInstanceOf(LeaseLost);
});

test('a lock is lost before its time is over if no replica answers', async () => {
  useSteppedClock();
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

test('`close` tells the work under a lock, and keeps the lock until that has ended', async () => {
  const { store, url } = await startStore();
  await using other = connect(url);
  let closed: Promise<void> | undefined;
  const work = store.withLock('a', async (fence, signal) => {
    closed = store.close();
    expect(signal.reason).toMatchObject({ name: 'LeaseLost', code: 'client_closed' });
    await expect(other.lock('a', { waitMs: 100 })).rejects.toBeInstanceOf(LockHeld);
    await store.put('checkpoint', '7', { fence });
  });
  await expect(work).rejects.toBeInstanceOf(LeaseLost);
  await closed;
  await (await other.lock('a', { waitMs: 0 })).release();
  expect((await other.get('checkpoint'))?.text).toBe('7');
});

test.each(['lock', 'elect', 'lease'] as const)(
  '`close` tells the holder of what `%s` returned, and releases it at once',
  async (call) => {
    const { store, url } = await startStore();
    await using other = connect(url);
    const held = await {
      lock: () => store.lock('a'),
      elect: () => store.elect('a', 'anna'),
      lease: () => store.lease(),
    }[call]();
    await store.put('work', '', { lease: 'id' in held ? held.id : held.lease });
    const told = once(held.signal, 'abort');
    // No timer fires from here on.
    useFakeClock();
    await Promise.all([store.close(), told]);
    vi.useRealTimers();
    expect(await other.count()).toBe(0);
  },
);

test('`close` waits for the end of an `await using`, but not for a lock that is only held', async () => {
  const { store, url } = await startStore();
  await using other = connect(url);
  let closed: Promise<void> | undefined;
  await store.lock('idle');
  {
    await using lock = await store.lock('a');
    closed = store.close();
    await (await other.lock('idle', { waitMs: 2_000 })).release();
    await expect(other.lock('a', { waitMs: 100 })).rejects.toBeInstanceOf(LockHeld);
    await store.put('checkpoint', '7', { fence: lock.fence });
  }
  await closed;
  await other.lock('a', { waitMs: 0 });
});

test('a leader that changes its value keeps the key on its lease', async () => {
  const { store } = await startStore();
  const team = store.namespace('team/');
  const anna = await team.elect('leader', 'anna');
  const { fence, lease } = anna;
  for (const write of [
    () => team.put('leader', 'busy', { fence }),
    () => store.putJson('team/leader', { busy: false }),
    () => team.transaction({ then: [{ op: 'put', key: 'leader', value: 'ready' }] }),
    () => store.kv.txn({ then: [{ op: 'put', key: 'team/leader', value: 'raw' }] }, { fence }),
  ]) {
    const { revision } = await write();
    expect((await team.get('leader', { revision }))?.lease).toBe(lease);
  }
  await team.put('other', '', { fence });
  await anna.release();
  await team.withLock('leader', (next) => team.put('leader', 'kept', { fence: next }));
  expect(await team.count()).toBe(2);
});

test('`close` gives up on work that does not stop, and leaves its lock to expire', async () => {
  const { store, url } = await startStore();
  const work = store.withLock('a', () => store.close(), { ttlMs: 60_000 });
  await expect(work).rejects.toBeInstanceOf(LeaseLost);
  expect((await fetch(`${url}/v1/locks/a`)).status).toBe(200);
});

test('a holder is told before any request that releases what it holds', async () => {
  const { store } = await startStore();
  const [a, b, c] = [await store.lock('a'), await store.lock('b'), await store.lease()];
  const elected = await store.elect('d', 'anna');
  const endings = [
    [a, () => a.release()],
    [b, () => store.locks.release(b.fence)],
    [c, () => store.leases.revoke(c.id)],
    [elected, () => store.close()],
  ] as const;
  expect((await store.withLock('e', (_, signal) => signal)).aborted).toBe(false);
  for (const [{ signal }, end] of endings) {
    expect(signal.aborted).toBe(false);
    const ended = end();
    expect(signal.reason).toBeInstanceOf(LeaseLost);
    await ended;
  }
});

test('waiters keep their order over many requests and a broken connection', async () => {
  const { server, url } = await startHttp({ drainMs: 50, waitMs: 150 });
  await using holder = connect(url);
  const lock = await holder.lock('a');
  const order: number[] = [];
  const waiters = [];
  for (const id of [1, 2, 3, 4]) {
    let requests = 0;
    const client = connect(url, {
      fetch(target, init) {
        requests += 1;
        // Waiter 1 loses its connection when others are behind it.
        const cut = id === 1 && requests === 5 && { signal: AbortSignal.timeout(50) };
        return fetch(target, { ...init, ...cut });
      },
    });
    waiters.push(client.withLock('a', () => order.push(id)));
    await until(() => requests > 2);
  }
  await expect(holder.lock('a', { waitMs: 400 })).rejects.toBeInstanceOf(LockHeld);
  await lock.release();
  await Promise.all(waiters);
  expect(order).toEqual([1, 2, 3, 4]);
  await expect(holder.locks.get('a')).rejects.toMatchObject({ code: 'lock_free' });
  await server.close();
});

test('a wrong ticket is refused', async () => {
  const { store } = await startStore();
  const held = await store.lock('a');
  await expect(store.locks.acquire('a', '1s', { ticket: '7' })).rejects.toThrow('last response');
  await held.release();
});

test.each(['resigns', 'disappears'])(
  'a leader whose key has lost its lease is not observed once it %s',
  async (end) => {
    useSteppedClock();
    const { store, url } = await startStore();
    await using other = connect(url);
    // Unlike `elect`, a plain lock does not take its key back.
    const anna = await store.lock('leader', { ttlMs: 1_500 });
    await store.put('leader', 'anna', { lease: anna.lease });
    await store.put('leader', 'anna, busy');
    const observed = other.observe('leader');
    expect((await observed.next()).value?.text).toBe('anna, busy');
    const told = once(anna.signal, 'abort');
    await (end === 'resigns' ? anna.release() : other.leases.revoke(anna.lease));
    const nobody = { done: false, value: undefined };
    expect([await observed.next(), await other.observe('leader').next()]).toEqual([nobody, nobody]);
    expect((await other.delete('leader')).deleted).toBe(1);
    const berta = await other.elect('leader', 'berta');
    expect((await observed.next()).value?.text).toBe('berta');
    await Promise.all([observed.return(), told, berta.release()]);
  },
);

test('an election neither replaces nor deletes the key of somebody else', async () => {
  const { store, url } = await startStore();
  // This leader cannot read, so it does not restore its key between the delete and the put.
  await using blind = connect(url, {
    fetch: (target, init) =>
      init.method === 'GET' ? Promise.reject(new Error('cut')) : fetch(target, init),
  });
  const anna = await blind.elect('leader', 'anna');
  await store.delete('leader');
  await store.put('leader', 'precious');
  await anna.release();
  await store.register('taken', 'precious');
  for (const name of ['leader', 'taken']) {
    await expect(store.elect(name, 'berta')).rejects.toMatchObject({ code: 'key_taken' });
    expect((await store.get(name))?.text).toBe('precious');
    await expect(store.locks.get(name)).rejects.toMatchObject({ code: 'lock_free' });
  }
});

test('a put with the fence of an election keeps only its own key under the lease', async () => {
  const { store } = await startStore();
  const shop = store.namespace('shop/');
  const { fence, lease } = await shop.elect('leader', 'anna');
  for (const key of ['leader', 'job']) await shop.put(key, 'busy', { fence });
  expect((await shop.getMany(['leader', 'job'])).map((item) => item?.lease)).toEqual([
    lease,
    undefined,
  ]);
});

test('a leader takes its key back, with the value that was last put under its lease', async () => {
  const { store } = await startStore();
  const { lease } = await store.namespace('shop/').elect('leader', 'anna');
  const { id: other } = await store.lease();
  await store.put('shop/leader', 'anna, ready');
  for (const disturb of [
    () => store.kv.put('shop/leader', 'by hand'),
    () => store.delete('shop/leader'),
    () => store.kv.put('shop/leader', 'by hand', { lease: other }),
  ]) {
    await disturb();
    await eventually(async () => (await store.get('shop/leader'))?.lease === lease);
    expect((await store.get('shop/leader'))?.text).toBe('anna, ready');
  }
});

test('a key that is overwritten just before its leader resigns blocks no election', async () => {
  const { store } = await startStore();
  const anna = await store.elect('leader', 'anna');
  await store.kv.put('leader', 'by hand');
  await anna.release();
  await store.elect('leader', 'berta');
  expect((await store.get('leader'))?.text).toBe('berta');
});
