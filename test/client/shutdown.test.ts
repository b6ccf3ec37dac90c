/** A program ends within Docker's grace period, even if the cluster is down. */
import { once } from 'node:events';
import { expect, test, vi } from 'vitest';
import type { Client } from '../../src/client/client.ts';
import { useFakeClock } from '../support/fake-clock.ts';
import { A, answer, down, replicas, type Reply, silent } from './replicas.ts';

const LONG = { ttlMs: 600_000 };
const ITEM = { key: 'k', value: 'v', contentType: '', revision: 1, createRevision: 1, version: 1 };

const HOLDERS: Record<string, (store: Client) => Promise<AsyncDisposable | undefined>> = {
  'a lease': (store) => store.lease(LONG).then(() => undefined),
  'an election': (store) => store.elect('k', 'v', LONG).then(() => undefined),
  'a lock in `await using`': (store) => store.lock('k', LONG),
  'a registration': (store) => store.register('k', 'v', LONG).then(() => undefined),
  'a registration in `await using`': (store) => store.register('k', 'v', LONG),
  'work under a lock': async (store) =>
    void store.withLock('k', (_, signal) => once(signal, 'abort'), LONG).catch(() => undefined),
};

test.each(
  Object.entries(HOLDERS).flatMap(([name, hold]) =>
    Object.entries({ down, silent }).map(([state, fail]) => ({ name, hold, state, fail })),
  ),
)('a client with $name closes in 2.5 s while the cluster is $state', async ({ fail, hold }) => {
  useFakeClock();
  let isWritten = false;
  let reply: Reply = ({ method }) => {
    isWritten ||= method === 'PUT';
    if (method === 'GET' && !isWritten) return answer(404, { code: 'key_not_found' });
    return answer(200, { id: '1', lease: '1', fence: 1, created: true, ...ITEM });
  };
  const { store } = replicas({ [A]: (request) => reply(request) });
  const held = await hold(store);
  await vi.advanceTimersByTimeAsync(50);
  reply = fail;
  const closed = vi.fn<() => void>();
  void Promise.resolve(held?.[Symbol.asyncDispose]())
    .then(() => store.close())
    .then(closed);
  await vi.advanceTimersByTimeAsync(2_500);
  expect(closed).toHaveBeenCalledOnce();
});
