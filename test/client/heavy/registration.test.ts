import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../../src/client/client.ts';
import { fetchOf, transportOf } from '../../../src/client/transport.ts';
import { Random } from '../../harness/simulator/random.ts';
import { useFakeClock } from '../../support/fake-clock.ts';
import { eventually } from '../../support/until.ts';
import { ModelCluster } from '../model-cluster.ts';
import { A } from '../replicas.ts';
import { startStore } from '../store.ts';

async function start() {
  const { store } = await startStore();
  onTestFinished(() => store.close());
  const told: string[] = [];
  const me = await store.namespace('api/').register('1', 'anna', {
    ttlMs: 600_000,
    onLost: ({ message }) => told.push(message),
    onRestored: () => told.push('back'),
  });
  return { me, store, told };
}

test('a key comes back after its lease was revoked, and ends with `release`', async () => {
  const { me, store, told } = await start();
  await store.leases.revoke((await store.get('api/1'))?.lease ?? '');
  await eventually(() => told.includes('back'));
  expect([me.isRegistered, (await store.get('api/1'))?.text]).toEqual([true, 'anna']);
  await me.release();
  expect([me.isRegistered, await store.get('api/1'), told.length]).toEqual([false, undefined, 2]);
});

test.each(['registration', 'lease'])(
  'a slow `leases.revoke` succeeds, although the %s that it ends releases too',
  async (holder) => {
    let deletes = 0;
    const { store } = await startStore({
      async fetch(url, init) {
        // As if the first had to open a connection.
        if (init.method === 'DELETE' && (deletes += 1) === 1) await sleep(100);
        return fetch(url, init);
      },
    });
    if (holder === 'registration') await store.register('a', '', { ttlMs: 600_000 });
    else {
      const lease = await store.lease({ ttlMs: 600_000 });
      lease.signal.addEventListener('abort', () => void lease.release().catch(() => undefined));
      await store.put('a', '', { lease: lease.id });
    }
    const id = (await store.get('a'))?.lease ?? '';
    expect(await store.leases.revoke(id)).toMatchObject({ id });
  },
);

test.each(['nothing', 'a TTL', 'another lease'])(
  'a key that is overwritten with %s to end it is taken back',
  async (end) => {
    const { me, store, told } = await start();
    const { lease } = (await store.get('api/1')) ?? {};
    const other = end === 'another lease' ? (await store.lease()).id : undefined;
    await store.put('api/1', 'by hand', end === 'a TTL' ? { ttlMs: 60_000 } : { lease: other });
    await eventually(() => told.includes('back'));
    expect(told).toEqual([expect.stringContaining('"api/1" was overwritten'), 'back']);
    expect([me.isRegistered, await store.get('api/1')]).toMatchObject([
      true,
      { text: 'anna', lease },
    ]);
  },
);

test.each(['release', 'close'])('`%s` removes a key that was just overwritten', async (end) => {
  const { store, url } = await startStore();
  await using owner = connect(url);
  const me = await owner.register('k', 'anna');
  await store.put('k', 'by hand');
  await (end === 'release' ? me.release() : owner.close());
  expect(await store.get('k')).toBeUndefined();
});

test('a key that somebody has created anew is theirs, also at `release`', async () => {
  const { cluster, store, values } = startModel();
  const registering = store.register('k', 'anna');
  await vi.advanceTimersByTimeAsync(500);
  const me = await registering;
  for (const value of [undefined, 'by hand']) cluster.write([['k', value]]);
  const refusal = me.set('draining').catch(String);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await refusal).toContain('"k" exists and has no lease');
  for (const value of [undefined, 'again']) {
    cluster.write([['k', undefined]]);
    if (value !== undefined) cluster.write([['k', value]]);
    await vi.advanceTimersByTimeAsync(5_000);
  }
  await Promise.all([me.release(), vi.advanceTimersByTimeAsync(500)]);
  expect(values()).toEqual([
    'anna',
    undefined,
    'by hand',
    undefined,
    'draining',
    undefined,
    'again',
  ]);
});

test('a paused owner and its successor do not fight over the key for ever', async () => {
  const { cluster, store, values } = startModel();
  let isCut = false;
  const paused = connect(A, {
    fetch: fetchOf((url, init) =>
      isCut ? Promise.reject(new Error('cut')) : transportOf(cluster.fetch)(url, init),
    ),
  });
  const options = { takeOver: true, ttlMs: 30_000 };
  const first = paused.register('k', 'anna', options);
  await vi.advanceTimersByTimeAsync(500);
  isCut = true;
  const second = store.register('k', 'anna', options);
  await vi.advanceTimersByTimeAsync(22_000);
  isCut = false;
  await vi.advanceTimersByTimeAsync(120_000);
  const owners = [await first, await second].filter((one) => one.isRegistered);
  expect([owners.length, values()]).toEqual([1, ['anna', 'anna', 'anna', 'anna']]);
});

test('a live owner keeps its key, even against the same value', async () => {
  const { store, told } = await start();
  await expect(store.register('api/1', 'anna', { waitMs: 20 })).rejects.toThrow(
    'another live owner',
  );
  const signal = AbortSignal.timeout(20);
  await expect(store.register('api/1', 'bert', { signal })).rejects.toThrow('aborted');
  expect([told, (await store.leases.list()).items.length]).toEqual([[], 1]);
});

function startModel() {
  useFakeClock();
  const cluster = new ModelCluster(new Random(1));
  const values = () =>
    cluster.versions
      .filter(({ changed }) => changed.includes('k'))
      .map(({ keys }) => keys.get('k')?.value);
  return { cluster, store: connect(A, { fetch: cluster.fetch }), values };
}

test('a restarted process waits out the lease of its predecessor', async () => {
  const { store, values } = startModel();
  const restarted = store.leases.grant('10000ms').then(async ({ id }) => {
    await store.request('PUT', '/v1/kv/k', { body: 'before', query: { lease: id } });
    return store.register('k', 'after');
  });
  await vi.advanceTimersByTimeAsync(10_500);
  expect([(await restarted).isRegistered, values()]).toEqual([
    true,
    ['before', undefined, 'after'],
  ]);
});

test('a key whose lease outlives an outage moves to a new lease without a gap', async () => {
  const { cluster, store, values } = startModel();
  const registering = store.register('k', 'anna');
  await vi.advanceTimersByTimeAsync(500);
  const me = await registering;
  clearTimeout(cluster.leases.get('1')?.timer);
  cluster.silentUntilMs = performance.now() + 12_000;
  await vi.advanceTimersByTimeAsync(9_500);
  expect(me.error?.name).toBe('LeaseLost');
  await vi.advanceTimersByTimeAsync(10_000);
  expect([me.isRegistered, values()]).toEqual([true, ['anna', 'anna']]);
});

test.each([2_000, 10_000])('no outage leaves a gap in a key with a TTL of %i ms', async (ttlMs) => {
  const { cluster, store, values } = startModel();
  const registering = store.register('k', 'anna', { ttlMs });
  await vi.advanceTimersByTimeAsync(500);
  const me = await registering;
  for (let outageMs = 100; outageMs < 40_000; outageMs += 617) {
    cluster.halt(outageMs);
    await vi.advanceTimersByTimeAsync(outageMs + 2 * ttlMs + 113);
    expect([outageMs, me.isRegistered, ...new Set(values())]).toEqual([outageMs, true, 'anna']);
  }
});

test.each([
  ['the same value, without a gap', 'anna', ['anna', 'anna']],
  ['another value, only once it has expired', 'bert', ['bert', undefined, 'anna']],
])('`takeOver` replaces a dead owner with %s', async (_, body, expected) => {
  const { store, values } = startModel();
  const restarted = store.leases.grant('10000ms').then(async ({ id }) => {
    await store.request('PUT', '/v1/kv/k', { body, query: { lease: id } });
    return store.register('k', 'anna', { takeOver: true });
  });
  await vi.advanceTimersByTimeAsync(10_500);
  expect([(await restarted).isRegistered, values()]).toEqual([true, expected]);
});

test('`takeOver` leaves a live owner alone', async () => {
  const { store, values } = startModel();
  const options = { takeOver: true, waitMs: 60_000 };
  const second = store
    .register('k', 'anna', options)
    .then(() => store.register('k', 'anna', options))
    .catch(String);
  await vi.advanceTimersByTimeAsync(61_000);
  expect([await second, values()]).toEqual([expect.stringContaining('live owner'), ['anna']]);
});

test('`takeOver` leaves no gap if a restore brings the key back under an earlier lease', async () => {
  const { cluster, store, values } = startModel();
  const registering = store.register('k', 'anna', { takeOver: true });
  await vi.advanceTimersByTimeAsync(500);
  const earlier = store.leases.grant('10000ms');
  await vi.advanceTimersByTimeAsync(500);
  cluster.write([['k', 'anna']], (await earlier).id);
  cluster.revoke('1');
  await vi.advanceTimersByTimeAsync(30_000);
  expect([(await registering).isRegistered, new Set(values())]).toEqual([true, new Set(['anna'])]);
});

test.each(['set', 'update'])('the value from `%s` comes back after a loss', async (call) => {
  const { me, store, told } = await start();
  for (const value of ['busy', 'draining'])
    await (call === 'set' ? me.set(value) : store.update('api/1', () => value));
  await store.leases.revoke((await store.get('api/1'))?.lease ?? '');
  await eventually(() => told.includes('back'));
  expect(await store.get('api/1')).toMatchObject({ text: 'draining', lease: expect.any(String) });
});

test('`set` writes nothing after `release`', async () => {
  const { me, store } = await start();
  await me.release();
  await expect(me.set('up')).rejects.toMatchObject({ name: 'LeaseLost', code: 'released' });
  expect(await store.count()).toBe(0);
});

test('a value that is over a quota does not keep a lost key away', async () => {
  const { me, store, told } = await start();
  await store.quotas.set('api/', { maxKeys: null, maxBytes: 1_000 });
  await expect(me.set('x'.repeat(2_000))).rejects.toMatchObject({ code: 'quota_exceeded' });
  await store.delete('api/1');
  await eventually(() => told.includes('back'));
  expect((await store.get('api/1'))?.text).toBe('anna');
});

test('`update` does not bring a lost key back without its lease', async () => {
  const { cluster, store } = startModel();
  const updating = store.register('k', 'up').then(() => {
    cluster.revoke('1');
    return store.update('k', () => 'draining').catch(String);
  });
  await vi.advanceTimersByTimeAsync(500);
  expect([await updating, cluster.overwrites]).toEqual([expect.stringContaining('call `set`'), []]);
});

test.each([
  ['during the call', 30_000],
  ['in a call that failed', 1_000],
])('a lease that was lost %s is not taken for another owner', async (_, timeoutMs) => {
  const { cluster, store, values } = startModel();
  cluster.onRequest = (_url, { method }) => {
    if (method !== 'PUT') return;
    // The write is applied, and then an outage hides its response and stops the lease's time.
    clearTimeout(cluster.leases.get('1')?.timer);
    cluster.silentUntilMs = performance.now() + 1_500;
    cluster.onRequest = () => clearTimeout(cluster.leases.get('1')?.timer);
  };
  const options = { ttlMs: 600, waitMs: 0 };
  const registering = store
    .register('k', 'anna', { timeoutMs, ...options })
    .catch((error) =>
      error.name === 'UnknownOutcome' ? store.register('k', 'anna', options) : error,
    )
    .catch(String);
  await vi.advanceTimersByTimeAsync(5_000);
  expect([await registering, values()]).toMatchObject([{ isRegistered: true }, ['anna', 'anna']]);
});
