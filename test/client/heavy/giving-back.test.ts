/** The client gives back locks, leases and keys for which the program has no handle any more. */
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { type Client, connect } from '../../../src/client/client.ts';
import { useSteppedClock } from '../../support/fake-clock.ts';
import { eventually } from '../../support/until.ts';
import { startStore } from '../store.ts';

const LONG = { ttlMs: 600_000 };

type Fault = (request: { method: string; send: () => Promise<Response> }) => Promise<Response>;

/** `store` reaches the server directly, and `client` through `link.fault`, if that is set. */
async function start() {
  const { store, url } = await startStore();
  const link: { fault?: Fault | undefined } = {};
  const client = connect(url, {
    timeoutMs: 300,
    fetch(target, init) {
      const send = () => fetch(target, init);
      return link.fault?.({ method: init.method ?? 'GET', send }) ?? send();
    },
  });
  onTestFinished(() => client.close());
  const held = async () => (await store.leases.list()).items.length + (await store.count());
  return { client, held, link, store };
}

const cut: Fault = () => Promise.reject(new TypeError('fetch failed'));

type Take = (client: Client, signal?: AbortSignal) => Promise<{ release(): Promise<void> }>;

const TAKES = Object.entries<Take>({
  lock: (client, signal) => client.lock('k', { signal, ...LONG }),
  elect: (client, signal) => client.elect('k', 'anna', { signal, ...LONG }),
  lease: (client, signal) => client.lease({ signal, ...LONG }),
  register: (client, signal) => client.register('k', 'anna', { signal, ...LONG }),
});

test.each(TAKES)('`%s` that is aborted just as it is granted', async (_, take) => {
  const { client, held, link } = await start();
  const caller = new AbortController();
  link.fault = async ({ method, send }) => {
    const response = await send();
    if (method === 'POST') caller.abort();
    return response;
  };
  await expect(take(client, caller.signal)).rejects.toMatchObject({ name: 'AbortError' });
  await eventually(async () => (await held()) === 0);
});

test.each(TAKES)('`%s` that `close` ends just as it is granted', async (_, take) => {
  const { client, held, link } = await start();
  let closed: Promise<void> | undefined;
  link.fault = async ({ method, send }) => {
    const response = await send();
    if (method === 'POST') closed ??= client.close();
    return response;
  };
  await expect(take(client)).rejects.toMatchObject({ name: 'AbortError' });
  await closed;
  expect(await held()).toBe(0);
});

test.each(TAKES)('`%s` whose response is lost in an outage', async (_, take) => {
  useSteppedClock();
  const { client, held, link } = await start();
  link.fault = async (request) => {
    const response = await request.send();
    return request.method === 'POST' ? (link.fault = cut)(request) : response;
  };
  await expect(take(client)).rejects.toMatchObject({ outcome: 'unknown' });
  expect(await held()).toBe(1);
  link.fault = undefined;
  await eventually(async () => (await held()) === 0);
});

test.each(TAKES.flatMap(([name, take]) => [true, false].map((again) => ({ name, take, again }))))(
  'a `release` after `$name` throws if it fails; called again: $again',
  async ({ again, take }) => {
    useSteppedClock();
    const { client, held, link } = await start();
    const handle = await take(client);
    link.fault = cut;
    await expect(handle.release()).rejects.toMatchObject({ code: 'connection_lost' });
    link.fault = undefined;
    await (again ? handle.release() : eventually(async () => (await held()) === 0));
    expect(await held()).toBe(0);
    await handle.release();
  },
);

test('a waiter that is aborted between two requests is not granted the lock', async () => {
  useSteppedClock();
  const { store, url } = await startStore();
  const first = await store.lock('k', LONG);
  const caller = new AbortController();
  await using client = connect(url, {
    async fetch(target, init) {
      if (typeof init.body === 'string' && init.body.includes('ticket') && !caller.signal.aborted) {
        await first.release();
        caller.abort();
      }
      return fetch(target, init);
    },
  });
  await expect(client.lock('k', { signal: caller.signal, ...LONG })).rejects.toThrow('aborted');
  await client.close();
  expect((await store.locks.list()).items).toEqual([]);
});

test('a waiter that is aborted leaves the queue, and the holder alone', async () => {
  const { client, store } = await start();
  const { fence } = await store.lock('k', LONG);
  const caller = new AbortController();
  const waiting = client.lock('k', { signal: caller.signal, ...LONG }).catch(String);
  await eventually(async () => (await store.locks.list()).items[0]?.waiters === 1);
  caller.abort();
  await waiting;
  await client.close();
  expect((await store.locks.list()).items).toMatchObject([{ fence: fence.number, waiters: 0 }]);
});

test('a lease whose caller has an idempotency key is left for its retry', async () => {
  const { client, link, store } = await start();
  const caller = new AbortController();
  link.fault = ({ send }) => send().finally(() => caller.abort());
  const options = { idempotencyKey: 'mine', ...LONG };
  await expect(client.lease({ signal: caller.signal, ...options })).rejects.toThrow('aborted');
  await client.close();
  expect((await store.lease(options)).id).toBe('1');
});

test('a leader that an outage has deposed does not wait for its own lock', async () => {
  useSteppedClock();
  const { client, link } = await start();
  // The server's clock stands still, as in an outage.
  const first = await client.elect('k', 'anna', { ttlMs: 300 });
  link.fault = cut;
  await once(first.signal, 'abort');
  link.fault = undefined;
  const second = await client.elect('k', 'anna', { waitMs: 5_000, ...LONG });
  expect(second.fence.number).toBeGreaterThan(first.fence.number);
});
