import { afterEach, expect, it } from 'vitest';
import { DelayQueue, QueueSpace } from '../../../src/dev/links/delay-queue.ts';

/** Read once, so that the order of two messages does not depend on when each was made. */
const START_MS = performance.now();
const MIB = 1024 * 1024;
const HOUR_MS = 3_600_000;

const queues: DelayQueue[] = [];

afterEach(() => {
  for (const queue of queues.splice(0)) queue.drop();
});

function openQueue(space = new QueueSpace()): DelayQueue {
  const queue = new DelayQueue(space);
  queues.push(queue);
  return queue;
}

function inAnHour(bytes: number, send = () => {}, soonerMs = 0) {
  return { bytes, dueMs: START_MS + HOUR_MS - soonerMs, send };
}

it('sends a message that is due at once, and the others in the order of their time', () => {
  const queue = openQueue();
  const sent: string[] = [];
  queue.add({ bytes: 1, dueMs: 0, send: () => sent.push('now') });
  expect(sent).toEqual(['now']);
  queue.add(inAnHour(1, () => sent.push('last')));
  queue.add(inAnHour(1, () => sent.push('first'), 2));
  queue.add(inAnHour(1, () => sent.push('second'), 1));
  queue.add({ bytes: 1, dueMs: 0, send: () => sent.push('now too') });
  queue.onceEmpty(() => sent.push('empty'));
  expect(sent).toEqual(['now', 'now too']);
  queue.flush();
  expect(sent).toEqual(['now', 'now too', 'first', 'second', 'last', 'empty']);
});

it('refuses a message when too many are queued', () => {
  const queue = openQueue();
  for (let n = 0; n < 16_384; n += 1) queue.add(inAnHour(1));
  expect(queue.add(inAnHour(1))).toBe(false);
  expect(queue.drop()).toBe(16_384);
  expect(queue.add(inAnHour(1))).toBe(true);
});

it('refuses a message when the queues of a link hold too many bytes together', () => {
  const space = new QueueSpace();
  const [one, other] = [openQueue(space), openQueue(space)];
  expect(one.add(inAnHour(20 * MIB))).toBe(true);
  expect(other.add(inAnHour(20 * MIB))).toBe(false);
  expect(other.add(inAnHour(12 * MIB))).toBe(true);
  expect(other.add(inAnHour(1))).toBe(false);
  one.flush();
  expect(other.add(inAnHour(20 * MIB))).toBe(true);
});
