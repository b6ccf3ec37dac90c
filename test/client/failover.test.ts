/* oxlint-disable no-thenable -- the name is the API's */
import { expect, test, vi } from 'vitest';
import { connect, Unavailable, UnknownOutcome } from '../../src/client/client.ts';
import { useSteppedClock } from '../support/fake-clock.ts';
import {
  A,
  answer,
  B,
  broken,
  C,
  down,
  inTurn,
  problem,
  replicas,
  silent,
  written,
} from './replicas.ts';

/** The machine disappeared after the request was sent. */
const gone = (): never => {
  const details = { code: 'EHOSTUNREACH', syscall: 'read' };
  const cause = Object.assign(new Error('read EHOSTUNREACH'), details);
  throw new TypeError('fetch failed', { cause });
};
const leads = (url: string) => () =>
  answer(200, { revision: 5, version: 2 }, { 'synod-leader': url });
const busy = () =>
  answer(429, { code: 'too_many_requests', outcome: 'not_applied' }, { 'retry-after': '3' });
const cut = () => answer(200, { revision: 7, truncated: true });

test('a replica that is down is skipped, and not asked again at once', async () => {
  const { asked, store } = replicas({ [A]: down, [B]: written });
  await store.put('a', '1');
  await store.put('a', '2');
  expect(asked()).toEqual([A, B, B]);
});

test('the leader is asked where it is known, but only if the caller named it', async () => {
  const { asked, seen, store } = replicas(
    { [A]: inTurn(leads(`${C}/`), written), [B]: written, [C]: leads('http://elsewhere:7600') },
    { token: 'synod_me_secret' },
  );
  for (const value of ['1', '2', '3']) await store.put('a', value);
  expect(asked()).toEqual([A, C, C]);
  expect(seen[2]?.headers.get('authorization')).toBe('Bearer synod_me_secret');
});

test('a write whose answer is lost is repeated under the same key', async () => {
  const { asked, keys, store } = replicas({
    [A]: broken,
    [B]: problem(504, 'leader_lost'),
    [C]: written,
  });
  expect(await store.put('a', '1')).toMatchObject({ revision: 5 });
  expect(asked()).toEqual([A, B, C]);
  expect(keys()).toEqual([expect.stringMatching(/^[0-9a-f]{32}$/)]);
  await store.put('a', '2');
  expect(keys()).toHaveLength(2);
});

test('without a key, a write is only repeated if it certainly did nothing', async () => {
  const none = { idempotencyKey: false } as const;
  const refused = replicas({ [A]: down, [B]: problem(503, 'no_leader'), [C]: written });
  await refused.store.put('a', '1', none);
  expect([refused.asked(), refused.keys()]).toEqual([[A, B, C], [null]]);
  for (const reply of [
    broken,
    gone,
    problem(504, 'timed_out'),
    () => new Response('', { status: 502 }),
  ]) {
    const lost = replicas({ [A]: reply, [B]: written });
    const put = lost.store.put('a', '1', none);
    await expect(put).rejects.toBeInstanceOf(UnknownOutcome);
    expect(lost.asked()).toEqual([A]);
  }
});

test('an error tells apart what did not happen and what may have', async () => {
  useSteppedClock();
  const short = { timeoutMs: 120 };
  const never = replicas(
    { [A]: down, [B]: problem(503, 'no_leader', { attempt: 'not_applied', outcome: 'unknown' }) },
    short,
  );
  const none = never.store.put('a', '1');
  await expect(none).rejects.toBeInstanceOf(Unavailable);
  await expect(none).rejects.toMatchObject({ outcome: 'not_applied', retryable: true });
  expect(never.asked().length).toBeGreaterThan(2);
  // The first attempt may have been executed, whatever becomes of the others.
  const once = replicas({ [A]: inTurn(broken, down), [B]: problem(503, 'no_leader') }, short);
  await expect(once.store.put('a', '1')).rejects.toBeInstanceOf(UnknownOutcome);
  // Somebody who gives a key may have used it before.
  const again = replicas(
    { [A]: problem(503, 'no_leader', { attempt: 'not_applied', outcome: 'unknown' }) },
    short,
  );
  const put = again.store.put('a', '1', { idempotencyKey: 'order-17' });
  await expect(put).rejects.toBeInstanceOf(UnknownOutcome);
  expect(again.keys()).toEqual(['order-17']);
});

test('a read never has an unknown outcome', async () => {
  useSteppedClock();
  const { store } = replicas({ [A]: broken }, { timeoutMs: 50 });
  await expect(store.get('a')).rejects.toMatchObject({
    name: 'Unavailable',
    outcome: 'not_applied',
  });
});

test('a refusal is passed on at once', async () => {
  const { asked, store } = replicas({ [A]: problem(403, 'forbidden'), [B]: written });
  await expect(store.put('a', '1')).rejects.toMatchObject({ name: 'NotAllowed', status: 403 });
  expect(asked()).toEqual([A]);
});

test('a replica that is silent costs two seconds, and then is avoided', async () => {
  vi.useFakeTimers();
  try {
    const { asked, store } = replicas({ [A]: silent, [B]: written });
    const put = store.put('a', '1');
    await vi.advanceTimersByTimeAsync(1_999);
    expect(asked()).toEqual([A]);
    await vi.advanceTimersByTimeAsync(1);
    await put;
    expect(asked()).toEqual([A, B]);
  } finally {
    vi.useRealTimers();
  }
});

test('the time limit and the signal end a call, and say what may have happened', async () => {
  useSteppedClock();
  const { store } = replicas({ [A]: silent });
  const late = store.put('a', '1', { timeoutMs: 20 });
  await expect(late).rejects.toThrow('http://a:7600 did not respond within 20 ms');
  await expect(late).rejects.toMatchObject({ outcome: 'unknown' });
  const stopping = new AbortController();
  const ended = store.put('a', '1', { signal: stopping.signal });
  await Promise.resolve();
  stopping.abort('enough');
  await expect(ended).rejects.toMatchObject({
    name: 'AbortError',
    cause: 'enough',
    outcome: 'unknown',
  });
  const read = store.get('a', { signal: AbortSignal.abort() });
  await expect(read).rejects.toMatchObject({ name: 'AbortError', outcome: 'not_applied' });
});

test('a client that asks too much waits for as long as it is told', async () => {
  vi.useFakeTimers();
  try {
    const { asked, store } = replicas({ [A]: inTurn(busy, written), [B]: inTurn(busy, written) });
    const put = store.put('a', '1');
    await vi.advanceTimersByTimeAsync(2_999);
    expect(asked()).toEqual([A]);
    await vi.advanceTimersByTimeAsync(3_001);
    expect(await put).toMatchObject({ revision: 5 });
    const once = replicas({ [A]: busy });
    await expect(once.store.put('a', '1', { timeoutMs: 1_000 })).rejects.toMatchObject({
      status: 429,
    });
  } finally {
    vi.useRealTimers();
  }
});

test('a function gives the token for each attempt', async () => {
  const tokens = ['old', 'new'];
  const { seen, store } = replicas(
    { [A]: down, [B]: written },
    { token: () => Promise.resolve(tokens.shift() ?? '') },
  );
  await store.put('a', '1');
  expect(seen.map(({ headers }) => headers.get('authorization'))).toEqual([
    'Bearer old',
    'Bearer new',
  ]);
});

test('an answer that was too long to keep says that the write was done', async () => {
  const { store } = replicas({ [A]: broken, [B]: cut });
  const done = store.transaction({ then: [] });
  await expect(done).rejects.toMatchObject({ code: 'answer_lost', outcome: 'applied' });
});

test('another server is not mistaken for a replica', async () => {
  const { store } = replicas({ [A]: () => new Response('<html>') });
  await expect(store.put('a', '1')).rejects.toThrow('the response is not from Synod');
});

test.each([
  [[], 'at least one'],
  [['7600'], 'http://127.0.0.1:7600'],
  [['ftp://a'], 'is not the URL of a replica'],
])('connect refuses %j', (urls, why) => {
  expect(() => connect(urls)).toThrow(why);
});
