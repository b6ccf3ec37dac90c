/** A call's last attempt may have only a moment left. */
import { expect, test, vi } from 'vitest';
import type { Client } from '../../src/client/client.ts';
import { useFakeClock } from '../support/fake-clock.ts';
import { A, down, inTurn, replicas, silent } from './replicas.ts';

async function failureOf(call: (store: Client) => Promise<unknown>): Promise<unknown> {
  useFakeClock();
  const { store } = replicas({ [A]: inTurn(down, silent) }, { timeoutMs: 60 });
  const failure = call(store).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(1_000);
  return failure;
}

test('its timeout does not hide why the earlier ones failed', async () => {
  expect(String(await failureOf((store) => store.get('k')))).toContain('ECONNREFUSED');
});

test('a write that it may have sent has an unknown outcome', async () => {
  const failure = await failureOf((store) => store.put('k', 'v'));
  expect(failure).toMatchObject({ code: 'no_answer', outcome: 'unknown' });
});
