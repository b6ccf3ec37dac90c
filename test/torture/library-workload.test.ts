/**
 * The checkers judge the client library too: they report what it loses.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { watchWorkload } from '../harness/torture/workloads/watch.ts';
import { EventParser } from '../../src/client/event-stream.ts';
import { memoryRun } from '../harness/torture/tests/workloads/memory-run.ts';

const EVENTS = 400;
const SPEED = 0.5;
const LOST_EACH = 10;

test('reports an event that the client library does not pass on', async () => {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own parser
  const parse = EventParser.prototype.push;
  let events = 0;
  const lossy = vi.spyOn(EventParser.prototype, 'push').mockImplementation(function push(
    this: EventParser,
    text: string,
  ) {
    return parse.call(this, text).filter(({ event }) => {
      events += event === undefined ? 0 : 1;
      return event === undefined || events % LOST_EACH !== 0;
    });
  });
  onTestFinished(() => lossy.mockRestore());
  const one = await memoryRun([], SPEED);
  const workload = watchWorkload();
  await one.run(workload, EVENTS);
  const [check] = workload.check(one.recorder.events, true);
  // No other watcher of the workload uses the library.
  expect(check?.findings.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/^missing: /),
  );
});
