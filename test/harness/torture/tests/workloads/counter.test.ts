import { expect, test } from 'vitest';
import { WrongResponse } from '../../client.ts';
import { counterWorkload } from '../../workloads/counter.ts';
import { memoryRun, type MemoryRun } from './memory-run.ts';

const EVENTS = 60;

/** Replaces some responses by an unknown outcome, although the writes took effect. */
function loseResponses({ replica }: MemoryRun, everyTh: number): void {
  const write = replica.write.bind(replica);
  let writes = 0;
  replica.write = (operation, options, done) => {
    const isLost = writes++ % everyTh === 0;
    write(operation, options, (outcome) =>
      done(isLost ? { type: 'unknown', reason: 'interrupted' } : outcome),
    );
  };
}

test('an addition is repeated if its response was lost, but takes effect once', async () => {
  const one = await memoryRun();
  loseResponses(one, 3);
  const workload = counterWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  expect(check).toMatchObject({ result: 'passed', findings: [] });
  const additions = one.recorder.events.filter(({ f, type }) => f === 'add' && type === 'ok');
  expect(additions.length).toBeGreaterThan(10);
  expect(one.replica.writes).toBeGreaterThan(additions.length);
});

test('reports additions that take effect twice without idempotency keys', async () => {
  const one = await memoryRun(['noIdempotency']);
  loseResponses(one, 3);
  const workload = counterWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  expect(check?.result).toBe('failed');
  expect(check?.findings[0]?.atUs).toBeTypeOf('number');
});

test('the run ends if a repeated request gets another response', async () => {
  const one = await memoryRun();
  const write = one.replica.write.bind(one.replica);
  one.replica.write = (operation, options, done) =>
    write(operation, { ...options, idempotency: undefined }, done);
  await expect(one.run(counterWorkload(), 10 * EVENTS)).rejects.toThrow(WrongResponse);
});
