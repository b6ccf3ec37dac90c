/** Which of its attempts a failed call reports. */
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { pause } from '../../src/client/cutoff.ts';
import { useFakeClock } from '../support/fake-clock.ts';
import { A, B, broken, C, down, inTurn, problem, replicas, silent, written } from './replicas.ts';
import type { Reply } from './replicas.ts';

beforeEach(() => {
  useFakeClock();
  vi.setTimerTickMode('nextTimerAsync');
});

const noLeader = problem(503, 'no_leader');

function after(ms: number, reply: Reply): Reply {
  return async (request) => {
    await pause(ms, request.signal);
    return request.signal?.aborted === true ? silent(request) : reply(request);
  };
}

test('an attempt that the deadline cuts off does not hide the cause', async () => {
  const { store } = replicas({ [A]: after(3_000, noLeader) });
  const request = { method: 'PUT', path: '/', attemptMs: 10_000, parse: () => undefined };
  // The last attempt has arrived, so the write may still happen.
  const failure = { code: 'no_leader', status: 503, outcome: 'unknown' };
  await expect(store.send({ ...request, isRetryable: true })).rejects.toMatchObject(failure);
  await expect(store.send({ ...request, isRetryable: false })).rejects.toMatchObject(failure);
});

test('a refused connection explains a cut-off read, but no write that may have been sent', async () => {
  const [read, write] = [0, 1].map(() =>
    replicas({ [A]: inTurn(down, silent) }, { timeoutMs: 90 }),
  );
  await expect(read?.store.get('k')).rejects.toThrow('ECONNREFUSED');
  const unknown = { code: 'no_answer', outcome: 'unknown' };
  await expect(write?.store.put('k', 'v')).rejects.toMatchObject(unknown);
});

test('a long silence is the cause, whatever the replica said before', async () => {
  const { store } = replicas({ [A]: inTurn(noLeader, silent) });
  await expect(store.get('a')).rejects.toMatchObject({ code: 'no_answer' });
});

test('no attempt begins without time, so a refused write stays undone', async () => {
  const { store } = replicas({ [A]: after(5, noLeader) });
  for (let timeoutMs = 20; timeoutMs < 200; timeoutMs += 1) {
    const failure = { code: 'no_leader', outcome: 'not_applied' };
    await expect(store.put('a', '1', { timeoutMs })).rejects.toMatchObject(failure);
  }
});

test('what one replica says counts more than that the others are down', async () => {
  const { store } = replicas({ [A]: noLeader, [B]: down, [C]: down });
  for (let timeoutMs = 1_000; timeoutMs < 4_000; timeoutMs += 250) {
    await expect(store.put('a', '1', { timeoutMs })).rejects.toMatchObject({ code: 'no_leader' });
  }
  const gone = replicas({ [A]: inTurn(noLeader, down), [B]: down });
  await expect(gone.store.get('a')).rejects.toMatchObject({ code: 'no_connection' });
});

test('a replica that is down does not hide that the next one is silent', async () => {
  const { store } = replicas({ [A]: down, [B]: silent });
  await expect(store.get('a', { timeoutMs: 500 })).rejects.toThrow(`${B} did not respond`);
});

test('the browser is blamed only if no later request got through', async () => {
  vi.stubGlobal('navigator', { userAgent: 'Mozilla/5.0' });
  onTestFinished(() => void vi.unstubAllGlobals());
  const { store } = replicas({ [A]: (one) => (one.method === 'PUT' ? written : silent)(one) });
  const read = () => store.get('a', { timeoutMs: 500 }).catch(String);
  expect(await read()).toContain('six connections');
  const [failure] = await Promise.all([read(), pause(100).then(() => store.put('a', '1'))]);
  expect(failure).toMatch(/did not respond within 500 ms$/);
});

test.each([silent, broken, problem(504, 'leader_lost')])(
  'a dry run is never said to have happened (%#)',
  async (reply) => {
    const { cluster } = replicas({ [A]: reply }).store;
    const undone = { outcome: 'not_applied' };
    await expect(cluster.memberRemove(2, { dryRun: true })).rejects.toMatchObject(undone);
    await expect(cluster.moveLeader(2, { dryRun: true })).rejects.toMatchObject(undone);
    await expect(cluster.memberRemove(2)).rejects.toMatchObject({ outcome: 'unknown' });
  },
);

const tokenAfter = (ms: number) => () => pause(ms).then(() => 'any');

function putWithSlowToken(tokenTimeoutMs: number | undefined): Promise<unknown> {
  const options = { token: tokenAfter(60_000), tokenTimeoutMs };
  return replicas({ [A]: after(100, written) }, options).store.put('a', '1');
}

test('with `tokenTimeoutMs`, the wait for a token takes no time from the call', async () => {
  await expect(putWithSlowToken(undefined)).rejects.toMatchObject({ code: 'no_token' });
  await expect(putWithSlowToken(30_000)).rejects.toMatchObject({ code: 'no_token' });
  await expect(putWithSlowToken(Infinity)).resolves.toMatchObject({ revision: 5 });
});

test('a call without a time limit, such as a watch, can wait for a token too', async () => {
  const options = { token: tokenAfter(60_000), tokenTimeoutMs: Infinity, timeoutMs: Infinity };
  const { store } = replicas({ [A]: after(100, written) }, options);
  await expect(store.put('a', '1', { idempotencyKey: false })).resolves.toMatchObject({
    revision: 5,
  });
});

test('a write that may have happened is not repeated once its key may be forgotten', async () => {
  const { asked, store } = replicas(
    { [A]: inTurn(broken, written) },
    { token: tokenAfter(600_000), tokenTimeoutMs: Infinity },
  );
  await expect(store.put('a', '1')).rejects.toMatchObject({ code: 'no_token', outcome: 'unknown' });
  expect(asked()).toEqual([A]);
});
