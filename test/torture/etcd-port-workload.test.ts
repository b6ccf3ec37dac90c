/**
 * The checkers judge the etcd port too: they pass the real one, and report one that is wrong.
 */
import { expect, test } from 'vitest';
import { checkPortUse } from '../harness/torture/etcd/share.ts';
import { workloadsOf } from '../harness/torture/plan.ts';
import type { EtcdReplica } from '../../src/etcd/port-context.ts';
import type { PullDone } from '../../src/host/watches/watches.ts';
import type { MemoryReplica } from '../http/memory-replica.ts';
import {
  type MemoryPortOptions,
  withMethods,
} from '../harness/torture/tests/workloads/memory-port.ts';
import { memoryRun } from '../harness/torture/tests/workloads/memory-run.ts';

const EVENTS = 240;
const LOST_EACH = 3;
/** For the workloads whose clients wait for each other, or stay with a stream for some time. */
const SPEEDS: Readonly<Record<string, number>> = { W6: 10, W7: 1 };

async function run(id: string, port?: MemoryPortOptions) {
  const [workload] = workloadsOf([id]);
  if (workload === undefined) throw new Error(`no workload ${id}`);
  const one = await memoryRun([], SPEEDS[id], port);
  await one.run(workload, EVENTS);
  const { events } = one.recorder;
  const [check] = workload.check(events, true);
  return { check, events, use: checkPortUse(new Map([[workload.name, events]])) };
}

function ignoringComparisons(replica: MemoryReplica): Partial<EtcdReplica> {
  return {
    write: (operation, options, done) => {
      const unguarded = operation.type === 'transaction' ? { ...operation, guards: [] } : operation;
      replica.write(unguarded, options, done);
    },
  };
}

function losingEvents(replica: MemoryReplica): Partial<EtcdReplica> {
  let events = 0;
  return {
    watch: (options) => {
      const watch = replica.watch(options);
      const pull = (done: PullDone): void =>
        watch.pull((error, result) => {
          if (result.type !== 'changes') return done(error, result);
          return done(error, { ...result, changes: result.changes.filter(isKept) });
        });
      return withMethods(watch, { pull });
    },
  };
  function isKept(): boolean {
    return ++events % LOST_EACH !== 0;
  }
}

test.each(['W1', 'W2', 'W3', 'W4', 'W5', 'W6', 'W7', 'W8'])(
  '%s passes with calls of both ports in one history',
  async (id) => {
    const { check, events, use } = await run(id, { share: 'some' });
    expect(check).toMatchObject({ result: 'passed', findings: [] });
    expect(use).toMatchObject({ result: 'passed', findings: [] });
    expect(events.some(({ via }) => via === undefined)).toBe(true);
  },
);

test('all clients can use the port', async () => {
  const { check, events } = await run('W1', { share: 'all' });
  expect(check?.result).toBe('passed');
  expect(new Set(events.map(({ via }) => via))).toEqual(new Set(['grpc', 'json']));
});

test('a workload that never used the port fails', async () => {
  const { use } = await run('W1');
  expect(use.result).toBe('failed');
  expect(use.findings.map(({ text }) => text)).toEqual([
    'register: no call over grpc succeeded',
    'register: no call over json succeeded',
  ]);
});

test.each(['W1', 'W2', 'W6'])('%s reports a port that ignores comparisons', async (id) => {
  const { check } = await run(id, { share: 'all', wrong: ignoringComparisons });
  expect(check?.result).toBe('failed');
});

test('reports a port that loses events', async () => {
  const { check } = await run('W7', { share: 'all', wrong: losingEvents });
  expect(check?.findings.map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/^missing: /),
  );
});
