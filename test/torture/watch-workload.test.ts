/**
 * The workload reports keys that expire too early, and history that is deleted too early.
 */
import { expect, test } from 'vitest';
import { watchWorkload } from '../harness/torture/workloads/watch.ts';
import { isRecord } from '../harness/checkers/json.ts';
import { memoryRun } from '../harness/torture/tests/workloads/memory-run.ts';

const EVENTS = 600;
/** So slow that the lifetime of a key is long compared with the time of a response. */
const SPEED = 0.5;
/** How many revisions the shortened history contains. */
const KEPT = 1;

test('reports a key that expires too early', async () => {
  const one = await memoryRun([], SPEED);
  const write = one.replica.write.bind(one.replica);
  one.replica.write = (operation, options, done) => {
    const isTimed = operation.type === 'put' && operation.lifetime?.type === 'ttl';
    const lifetime = { type: 'ttl', ttlMs: 1 } as const;
    write(isTimed ? { ...operation, lifetime } : operation, options, done);
  };
  const workload = watchWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  expect(check?.findings[0]?.text).toMatch(/^early: /);
});

test('reports a history that is deleted at once', async () => {
  const one = await memoryRun([], SPEED);
  const { store } = one.replica;
  const isLate = (): boolean => one.recorder.events.length >= EVENTS;
  Object.defineProperty(store, 'oldestRevision', {
    get: () => (isLate() ? 0 : Math.max(0, store.revision - KEPT)),
  });
  const workload = watchWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  expect(check?.findings[0]?.text).toMatch(/^forgotten: /);
});

test('reports streams with too few events', async () => {
  const one = await memoryRun([], SPEED);
  const workload = watchWorkload();
  // Keys expire in real time, so on a fast machine a short run sees too few of them.
  await one.run(workload, 4 * EVENTS);
  const { events } = one.recorder;
  const silent = events.map((event) =>
    event.f === 'watch' && event.type === 'ok' && isRecord(event.value)
      ? { ...event, value: { ...event.value, events: [] } }
      : event,
  );
  const tooFew = (history: typeof events) =>
    workload.check(history, false).flatMap(({ findings }) => findings.map(({ text }) => text));
  const seen = /^only \d+ (event|expire);/;
  expect(tooFew(events).filter((text) => seen.test(text))).toEqual([]);
  expect(tooFew(silent).filter((text) => seen.test(text))).toHaveLength(2);
});
