/** A write with a large body needs more time than others before it is given up and retried. */
import { expect, test, vi } from 'vitest';
import { useFakeClock } from '../support/fake-clock.ts';
import { A, B, problem, replicas, type Reply, silent, written } from './replicas.ts';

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
