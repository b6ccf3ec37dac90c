/** When the state is written: never ahead of the durable log, in large batches, one at a time. */
import { expect, test } from 'vitest';
import { NO_TIMERS } from '../../../src/kv/leases/lease-timers.ts';
import { NO_ACCESS_CONTROL } from '../../../src/kv/access/access-records.ts';
import { NO_DEFERRED_WRITES } from '../../../src/kv/deferred-writes.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../../src/kv/idempotency.ts';
import { DEFAULT_LEASE_LIMITS } from '../../../src/kv/leases/lease-operations.ts';
import { Applier } from '../../../src/applier/applier.ts';
import { StateFlusher } from '../../../src/replica/state/state-flusher.ts';
import { DEFAULT_LOG_MARGINS } from '../../../src/storage/log/trim-floor-keeper.ts';
import { LoopBench } from '../loop-bench.ts';

const LIMITS = { flushBytes: 1_000, flushMs: 100, logMargins: DEFAULT_LOG_MARGINS };
const BALLOT = { round: 1, leader: 1 };
const CHOSEN = {
  epoch: 1,
  slot: 1,
  ballot: BALLOT,
  command: { type: 'noop', timeMs: 0, ballot: BALLOT },
} as const;

class Bench extends LoopBench {
  nowMs = 0;
  readonly store = {
    appliedUpTo: 0,
    durablyApplied: 0,
    pendingBytes: 0,
    flushing: false,
    hasPendingWork: false,
    flush: (done: (error: Error | undefined) => void): void => {
      this.flushes += 1;
      this.store.flushing = true;
      this.endFlush = (error) => {
        this.store.flushing = false;
        if (error === undefined) this.store.durablyApplied = this.store.appliedUpTo;
        done(error);
      };
    },
  };
  flushes = 0;
  endFlush: (error?: Error) => void = () => undefined;
  readonly flusher: StateFlusher;

  constructor(quietFlushMs = 0) {
    super();
    const applier = new Applier({
      firstLevel: 1,
      access: NO_ACCESS_CONTROL,
      quotas: new Map(),
      store: {
        revision: 0,
        timeMs: 0,
        ballot: { round: 1, leader: 1 },
        pendingBytes: 0,
        index: { count: () => 0 },
        epoch: { membership: undefined },
        waiting: NO_DEFERRED_WRITES,
        timers: NO_TIMERS,
        itemToReplace: () => undefined,
        isInMemory: () => true,
        load: (_, done) => done(undefined),
        keys: () => undefined,
        *applySteps() {
          yield 0;
        },
      },
      limits: {
        applyCommands: 1,
        applyKeys: 1,
        changedKeys: 1,
        unflushedBytes: 1,
        idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
        leases: DEFAULT_LEASE_LIMITS,
      },
      defer: () => undefined,
      onAnswer: () => undefined,
      onApplied: () => undefined,
      onFailed: () => undefined,
      watchDisk: () => () => undefined,
    });
    const clock = { nowMs: (): number => this.nowMs };
    const { loop, store } = this;
    this.flusher = new StateFlusher({
      loop,
      store,
      applier,
      limits: { ...LIMITS, quietFlushMs },
      clock,
    });
  }

  /** Slot 1 is applied, but its record is not durable yet. */
  apply(): void {
    this.input({ type: 'fetched', from: 2, proposals: [CHOSEN] });
    this.store.appliedUpTo = 1;
  }
}

test('the state never gets ahead of the durable log', () => {
  const bench = new Bench();
  bench.apply();
  bench.nowMs = 1_000;
  bench.flusher.run();
  expect(bench.flushes).toBe(0);
  bench.endDiskWork();
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

test('the last write before closing is skipped if the log is not durable that far', () => {
  const bench = new Bench();
  bench.apply();
  let isDone = false;
  bench.flusher.flushBeforeClose(() => {
    isDone = true;
  });
  expect([isDone, bench.flushes]).toEqual([true, 0]);
});

test('the state is written after enough bytes or enough time, one write at a time', () => {
  const bench = new Bench();
  bench.apply();
  bench.endDiskWork();
  bench.nowMs = 99;
  bench.flusher.run();
  expect(bench.flushes).toBe(0);
  bench.store.pendingBytes = 1_000;
  bench.flusher.run();
  bench.nowMs = 500;
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
  bench.endFlush();
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

test("under load, the store's factor applies to the time", () => {
  const bench = new Bench();
  bench.apply();
  bench.endDiskWork();
  Object.assign(bench.store, { durablyApplied: 1, appliedUpTo: 2 });
  bench.nowMs = 999;
  bench.flusher.run();
  expect(bench.flushes).toBe(0);
  bench.nowMs = 1_000;
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

test.each([
  ['the first flush', 0, 0],
  ['a flush that a backup waits for', 1, 2],
])('the factor does not delay %s', (_, durablyApplied, awaited) => {
  const bench = new Bench();
  Object.assign(bench.store, { durablyApplied, appliedUpTo: 2 });
  bench.flusher.expedite(awaited);
  bench.nowMs = 100;
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

test('once the writes have stopped, the factor no longer delays the flush', () => {
  const bench = new Bench();
  bench.apply();
  bench.endDiskWork();
  Object.assign(bench.store, { durablyApplied: 1, appliedUpTo: 2 });
  bench.flusher.run();
  bench.nowMs = 100;
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

function quietBench(): Bench {
  const bench = new Bench(5_000);
  Object.assign(bench.store, { durablyApplied: 1, appliedUpTo: 2 });
  bench.nowMs = 60_000;
  bench.flusher.run();
  return bench;
}

test('a few slots wait until the oldest is five seconds old', () => {
  const bench = quietBench();
  const flushesAt = (afterMs: number): number => {
    bench.nowMs = 60_000 + afterMs;
    bench.store.appliedUpTo += 1;
    bench.flusher.run();
    if (bench.store.flushing) bench.endFlush();
    return bench.flushes;
  };
  expect([250, 4_999, 5_000, 6_000, 10_999, 11_000].map(flushesAt)).toEqual([0, 0, 1, 1, 1, 2]);
});

test.each<[string, (bench: Bench) => unknown]>([
  ['enough bytes', ({ store }) => (store.pendingBytes = 10_000)],
  ['many slots', ({ store }) => (store.appliedUpTo = 65)],
  ['background work', ({ store }) => (store.hasPendingWork = true)],
  ['a backup', ({ flusher }) => flusher.expedite(2)],
])('%s end that wait', (_, cause) => {
  const bench = quietBench();
  expect(bench.flushes).toBe(0);
  cause(bench);
  bench.flusher.run();
  expect(bench.flushes).toBe(1);
});

test('a failed write of the state stops the loop', () => {
  const bench = new Bench();
  bench.apply();
  bench.endDiskWork();
  bench.nowMs = 500;
  bench.flusher.run();
  expect(() => bench.endFlush(new Error('no disk'))).toThrow('no disk');
  expect(bench.loop.isStopped).toBe(true);
});

test('a failed write before closing stops the loop too', () => {
  const bench = new Bench();
  bench.apply();
  bench.endDiskWork();
  bench.flusher.flushBeforeClose(() => undefined);
  expect(() => bench.endFlush(new Error('no disk'))).toThrow('no disk');
  expect(bench.loop.isStopped).toBe(true);
});
