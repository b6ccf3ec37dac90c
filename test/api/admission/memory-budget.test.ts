import { expect, onTestFinished, test, vi } from 'vitest';
import { Capacity } from '../../../src/api/admission/capacity.ts';
import { Deadline } from '../../../src/api/admission/deadline.ts';

const MIB = 1024 * 1024;

function budgetOf(limitMib: number) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setImmediate', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const clock = { nowMs: () => Date.now() };
  const { memory } = new Capacity({ unsentBytes: limitMib * MIB }, clock);
  /** A request that makes its response as soon as it may. */
  const ask = (mib: number, connection: object = {}, deadline?: Deadline) => {
    const request = {
      state: 'waits',
      share: memory.open(connection, () => (request.state = 'cut')),
    };
    const make = (hasRoom: boolean): void => {
      request.state = hasRoom ? 'made' : 'refused';
      if (hasRoom) request.share.send(mib * MIB);
    };
    if (request.share.take(mib * MIB)) make(true);
    else request.share.takeLater(mib * MIB, deadline, make);
    return request;
  };
  return { ask, clock, memory };
}

function statesOf(requests: readonly { readonly state: string }[]): string {
  return requests.map(({ state }) => state).join(' ');
}

test('large responses wait for room, except one at a time, and small ones never', () => {
  const { ask, memory } = budgetOf(2);
  const requests = [1, 1, 5, 1, 1 / 128].map((mib) => ask(mib));
  expect(statesOf(requests)).toBe('made made made waits made');
  requests[2]?.share.close();
  vi.advanceTimersByTime(5);
  expect(statesOf(requests)).toBe('made made made made made');
  for (const { share } of requests) share.close();
  expect(memory.bytes).toBe(0);
});

test('one connection gets a quarter of the budget, and is not cut for waiting on itself', () => {
  const { ask, memory } = budgetOf(64);
  const connection = {};
  const requests = Array.from({ length: 100 }, () => ask(1, connection));
  vi.advanceTimersByTime(10_000);
  expect(memory.bytes).toBe(17 * MIB);
  expect(statesOf([...requests.slice(16, 18), ask(1)])).toBe('made waits made');
  requests[0]?.share.sent(MIB);
  vi.advanceTimersByTime(5);
  expect(statesOf(requests.slice(17, 19))).toBe('made waits');
});

test('one long list does not block its connection', () => {
  const { ask } = budgetOf(64);
  const connection = {};
  expect(statesOf([ask(40, connection), ask(1, connection)])).toBe('made made');
});

test('while others wait, a client that reads nothing makes room, and a slow one stays', () => {
  const { ask } = budgetOf(1);
  const requests = [ask(1), ask(1)];
  vi.advanceTimersByTime(10_000);
  requests[0]?.share.sent(0);
  requests.push(ask(1));
  vi.advanceTimersByTime(500);
  expect(statesOf(requests)).toBe('made cut made');
});

test('a newcomer does not wait behind a crowd', () => {
  const { ask } = budgetOf(1);
  const requests = Array.from({ length: 100 }, () => ask(1));
  vi.advanceTimersByTime(1500);
  expect(statesOf(requests.slice(-2))).toBe('waits made');
});

test('a wait ends at its deadline, or when the client has gone', () => {
  const { ask, clock } = budgetOf(0);
  const requests = [ask(1), ask(1, {}, new Deadline(clock, 100)), ask(1)];
  requests[2]?.share.close();
  vi.advanceTimersByTime(500);
  expect(statesOf(requests)).toBe('made refused refused');
});

test('responses that are half collected do not wait for each other', () => {
  const { memory } = budgetOf(4);
  let answered = 0;
  for (let count = 0; count < 10; count += 1) {
    const share = memory.open({}, () => expect.unreachable());
    const collect = (): void => {
      expect(memory.bytes).toBeLessThanOrEqual(7 * MIB);
      if (share.keptBytes < 3 * MIB) return share.takeLater(MIB, undefined, collect);
      answered += 1;
      share.close();
    };
    collect();
  }
  vi.advanceTimersByTime(200);
  expect(answered).toBe(10);
});
