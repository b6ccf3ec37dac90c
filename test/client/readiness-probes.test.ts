/** Watches and waits for locks at a replica that keeps them open although it cannot serve. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RELEASE_MS } from '../../src/client/debts.ts';
import { A, answer, B, C, problem, replicas, type Reply, silent } from './replicas.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const ready: Reply = () => new Response('ready\n');
const unready = problem(503, 'not_ready');

/** A replica whose watches begin at revision 7, and whose locks never become free. */
function quiet(probe: Reply): Reply {
  return (request) => {
    if (request.url.endsWith('/readyz')) return probe(request);
    if (request.method === 'POST') return silent(request);
    return new Response(
      new ReadableStream({ start: (to) => to.enqueue(Buffer.from('id: 7\n\n')) }),
    );
  };
}

/** The requests of a client that has a watch and waits for a lock, in its first five seconds. */
async function waitAt(replies: Record<string, Reply>) {
  const { seen, store } = replicas(replies);
  const waits = Promise.allSettled([
    store.watch({ key: 'k' })[Symbol.asyncIterator]().next(),
    store.lock('job'),
  ]);
  await vi.advanceTimersByTimeAsync(5_000);
  const urls = seen.map(({ url }) => url);
  // Closing asks whether the lock was granted, and no replica answers that.
  const closed = store.close();
  await vi.advanceTimersByTimeAsync(RELEASE_MS + 100);
  await Promise.all([closed, waits]);
  expect(vi.getTimerCount()).toBe(0);
  return (part: string) => urls.filter((url) => url.includes(part));
}

test.each([
  ['is not ready', unready],
  ['is frozen', silent],
])('waits move to a ready replica from one that %s', async (_, probe) => {
  const sent = await waitAt({ [A]: quiet(probe), [B]: quiet(unready), [C]: quiet(ready) });
  expect(sent('watch')).toEqual([`${A}/v1/watch?key=k`, `${C}/v1/watch?key=k&since=7`]);
  expect(sent('locks')).toEqual([`${A}/v1/locks/job`, `${C}/v1/locks/job`]);
});

test.each<[string, Reply, Reply]>([
  ['their replica is ready', ready, ready],
  ['no replica is ready', unready, unready],
  ['a proxy hides /readyz', () => answer(404, {}), ready],
])('waits stay, and share one probe, if %s', async (_, own, other) => {
  const sent = await waitAt({ [A]: quiet(own), [B]: quiet(other) });
  expect(sent('/v1/')).toHaveLength(2);
  expect(sent(`${A}/readyz`)).toHaveLength(2);
});

test('a watch of a client with one endpoint sends no probes', async () => {
  const { seen, store } = replicas({ [A]: quiet(ready) });
  const next = Promise.allSettled([store.watch({ key: 'k' })[Symbol.asyncIterator]().next()]);
  await vi.advanceTimersByTimeAsync(5_000);
  await Promise.all([store.close(), next, vi.advanceTimersByTimeAsync(100)]);
  expect(seen).toHaveLength(1);
});

const slow: Reply = async (request) => {
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  return ready(request);
};

test.each<[string, Reply[], number, number | undefined]>([
  ['all are frozen', [silent, silent, silent], 1_500, 3_500],
  ['all are frozen for longer than one request waits', [silent, silent], 40_000, 42_000],
  ['the only one is frozen', [silent], 10_000, 12_000],
  ['one is frozen, and the other not ready', [silent, unready], 1_500, 3_500],
  ['one is frozen, and the other ready', [silent, ready], 1_500, undefined],
  ['the only one is ready', [ready], 1_500, undefined],
  ['the only one is slow', [slow], 4_000, undefined],
])('a lock gives up only after a silence of timeoutMs: %s', async (_, probes, timeoutMs, endMs) => {
  const { store } = replicas(
    Object.fromEntries(probes.map((one, at) => [[A, B, C][at], quiet(one)])),
  );
  const beganMs = performance.now();
  let ended: unknown;
  store
    .lock('job', { timeoutMs })
    .catch(({ code }) => (ended = [code, performance.now() - beganMs]));
  await vi.advanceTimersByTimeAsync(endMs ?? 25_000);
  expect(ended).toEqual(endMs && ['no_answer', endMs]);
  await Promise.all([store.close(), vi.advanceTimersByTimeAsync(5_000)]);
  expect(vi.getTimerCount()).toBe(0);
});
