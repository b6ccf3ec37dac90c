/** A write with a large body needs more time than others before it is given up and retried. */
import { expect, test, vi } from 'vitest';
import { useFakeClock } from '../support/fake-clock.ts';
import {
  A,
  answer,
  B,
  inTurn,
  problem,
  replicas,
  type Reply,
  silent,
  written,
} from './replicas.ts';

const LARGE = 'x'.repeat(500_000);

test('a slow refusal of a large write is a refusal, not an unknown outcome', async () => {
  useFakeClock();
  const full = problem(507, 'quota_exceeded');
  const slowly: Reply = async (request) => {
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    return full(request);
  };
  const { store } = replicas({ [A]: slowly, [B]: full });
  const failure = store.put('k', LARGE).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await failure).toMatchObject({ code: 'quota_exceeded', outcome: 'not_applied' });
});

test.each([
  { value: 'v', timeoutMs: 10_000, leftAtMs: 2_000 },
  { value: LARGE, timeoutMs: 10_000, leftAtMs: 5_000 },
  { value: LARGE, timeoutMs: 3_000, leftAtMs: 2_000 },
])('%#: a silent replica is left after $leftAtMs ms', async ({ leftAtMs, timeoutMs, value }) => {
  useFakeClock();
  const { seen, store } = replicas({ [A]: silent, [B]: written }, { timeoutMs });
  const puts = () => seen.filter(({ method }) => method === 'PUT').length;
  const put = store.put('k', value);
  await vi.advanceTimersByTimeAsync(leftAtMs - 1);
  expect(puts()).toBe(1);
  await vi.advanceTimersByTimeAsync(2);
  expect([puts(), (await put).revision]).toEqual([2, 5]);
});

function after(ms: number, reply: Reply): Reply {
  return async (request) => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    return reply(request);
  };
}

// oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
const TRANSACTION = { then: [{ op: 'delete', key: 'k' }] } as const;
const whole: Reply = () => answer(200, { succeeded: true, revision: 5, results: [{ deleted: 1 }] });
const cut: Reply = () =>
  answer(
    200,
    { succeeded: true, revision: 5, truncated: true },
    { 'idempotency-replayed': 'true' },
  );

test.each<readonly [string, Reply, Reply, object]>([
  ['gets no response', after(9_000, whole), silent, { results: [{ deleted: 1 }] }],
  ['is replayed in part', after(4_000, whole), cut, { results: [{ deleted: 1 }] }],
  [
    'is replayed late',
    after(9_000, whole),
    inTurn(after(5_000, cut), silent),
    { revision: 5, results: [{ deleted: 1 }] },
  ],
  ['is in vain', after(4_000, problem(412, 'guards_failed')), silent, { outcome: 'not_applied' }],
  ['has the only response', silent, cut, { code: 'answer_lost', outcome: 'applied' }],
  ['is left alone', after(3_000, problem(503, 'overloaded')), silent, { outcome: 'unknown' }],
])('a late first attempt still counts, if the retry %s', async (_, first, others, expected) => {
  useFakeClock();
  const { keys, seen, store } = replicas({ [A]: inTurn(first, silent), [B]: others });
  const result = store.transaction(TRANSACTION).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(10_001);
  expect(await result).toMatchObject(expected);
  expect([keys().length, seen.length > 1, vi.getTimerCount()]).toEqual([1, true, 0]);
});

test('the result of a retry ends the attempt that is still open', async () => {
  useFakeClock();
  const { seen, store } = replicas({ [A]: silent, [B]: after(100, written) });
  const put = store.put('k', 'v');
  await vi.advanceTimersByTimeAsync(2_050);
  expect(seen.map(({ signal }) => signal?.aborted)).toEqual([false, false]);
  await vi.advanceTimersByTimeAsync(100);
  expect([(await put).revision, seen[0]?.signal?.aborted]).toEqual([5, true]);
});

test('a write that cannot be retried waits for its response as long as it may', async () => {
  useFakeClock();
  const { store } = replicas({ [A]: after(9_000, written), [B]: written });
  const put = store.put('k', 'v', { idempotencyKey: false }).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await put).toMatchObject({ revision: 5 });
});
