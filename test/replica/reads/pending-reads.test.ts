/** Reads that wait for an index and then for the store. Each one ends exactly once. */
import { describe, expect, test } from 'vitest';
import { fakeStore } from '../../support/fake-store.ts';
import type { ReadGrant } from '../../../src/replica/outcomes.ts';
import type { Loading } from '../../../src/replica/reads/cold-reads.ts';
import { type ReadRequest, PendingReads } from '../../../src/replica/reads/pending-reads.ts';

class Bench {
  readonly position = { appliedUpTo: 0, revision: 0 };
  readonly asked: number[] = [];
  readonly reads: PendingReads;
  /** Keys that begin with `cold` are not in memory. A load hangs until the test ends it. */
  readonly loads: { keys: readonly string[]; done: (error: Error | undefined) => void }[] = [];
  readonly failures: Error[] = [];
  readonly #steps: (() => void)[] = [];

  constructor(maxReads = 100) {
    const store = fakeStore(this.position);
    const ask = (nonce: number): unknown => this.asked.push(nonce);
    const loading: Loading = {
      store: {
        isInMemory: (key) => !key.startsWith('cold'),
        recordBytes: (key) => (key.endsWith('large') ? 1_000_000 : 100),
        load: (keys, done) => this.loads.push({ keys, done }),
      },
      loop: { post: (step) => this.#steps.push(step), fail: (error) => this.failures.push(error) },
    };
    const timing = { isDue: () => true, cut: () => undefined };
    this.reads = new PendingReads({ ask, store, loading, timing, firstNonce: 1_000, maxReads });
  }

  turn(): void {
    for (const step of this.#steps.splice(0)) step();
  }

  endLoad(error?: Error): void {
    this.loads.shift()?.done(error);
    this.turn();
  }

  add(options: Partial<ReadRequest> = {}): ReadGrant[] {
    const { grants, request } = waiter(options);
    this.reads.add(request);
    return grants;
  }

  addLocal(options: Partial<ReadRequest> = {}): ReadGrant[] {
    const { grants, request } = waiter(options);
    this.reads.addLocal(request);
    return grants;
  }

  get nonce(): number {
    return this.asked.at(-1) ?? 0;
  }
}

function waiter(options: Partial<ReadRequest>): { grants: ReadGrant[]; request: ReadRequest } {
  const grants: ReadGrant[] = [];
  const settle = (grant: ReadGrant): unknown => grants.push(grant);
  const consistency = 'linearizable';
  return {
    grants,
    request: { consistency, minRevision: 0, deadlineAtMs: 1_000, settle, ...options },
  };
}

describe('a read', () => {
  test('waits for an index, and then until that index is applied', () => {
    const bench = new Bench();
    const grants = bench.add();
    bench.reads.startConfirmation(0);
    bench.reads.applied();
    expect(grants).toEqual([]);
    bench.reads.indexed(bench.nonce, 5);
    expect(grants).toEqual([]);
    Object.assign(bench.position, { appliedUpTo: 5, revision: 3 });
    bench.reads.applied();
    expect(grants).toMatchObject([{ type: 'granted', readIndex: 5, revision: 3, stalenessMs: 0 }]);
    bench.reads.applied();
    bench.reads.refuse('closing', () => true);
    expect(grants).toHaveLength(1);
  });

  test('that arrives during a round waits for the next one', () => {
    const bench = new Bench();
    const first = bench.add();
    bench.reads.startConfirmation(0);
    const { nonce } = bench;
    const second = bench.add();
    bench.reads.startConfirmation(0);
    expect(bench.asked).toHaveLength(1);
    bench.reads.indexed(nonce, 0);
    expect([first.length, second.length]).toEqual([1, 0]);
    bench.reads.startConfirmation(0);
    expect(bench.nonce).not.toBe(nonce);
    bench.reads.indexed(bench.nonce, 0);
    expect(second).toHaveLength(1);
  });

  test('takes a late answer after a retry, but none to an earlier round (M51)', () => {
    const bench = new Bench();
    const grants = bench.add();
    bench.reads.startConfirmation(0);
    const early = bench.nonce;
    bench.reads.retry(149, 150);
    bench.reads.startConfirmation(149);
    expect(bench.asked).toHaveLength(1);
    bench.reads.retry(150, 150);
    bench.reads.startConfirmation(150);
    expect(bench.asked).toEqual([early, early]);
    const later = bench.add();
    bench.reads.indexed(early, 0);
    expect(grants).toHaveLength(1);
    bench.reads.startConfirmation(151);
    bench.reads.indexed(early, 0);
    bench.reads.refused(early);
    expect(later).toEqual([]);
    bench.reads.indexed(bench.nonce, 0);
    expect(later).toHaveLength(1);
  });

  test('is granted in the end even if answers take longer than a retry', () => {
    const bench = new Bench();
    const grants = bench.add();
    const dueAt = new Map<number, number>();
    for (let nowMs = 0; nowMs < 5_000; nowMs += 1) {
      bench.reads.retry(nowMs, 150);
      bench.reads.startConfirmation(nowMs);
      if (bench.nonce > 0 && !dueAt.has(bench.nonce)) dueAt.set(bench.nonce, nowMs + 1_000);
      for (const [nonce, at] of dueAt) if (at === nowMs) bench.reads.indexed(nonce, 0);
    }
    expect(grants).toHaveLength(1);
  });

  test('is retried after a refusal, with a pause and another nonce', () => {
    const bench = new Bench();
    const grants = bench.add();
    for (let nowMs = 0; nowMs < 100; nowMs += 1) {
      bench.reads.startConfirmation(nowMs);
      bench.reads.refused(bench.nonce);
    }
    expect(bench.asked).toHaveLength(5);
    expect(new Set(bench.asked).size).toBe(5);
    bench.reads.startConfirmation(100);
    bench.reads.indexed(bench.nonce, 0);
    expect(grants).toHaveLength(1);
  });

  test('is refused at its deadline, whatever it waits for', () => {
    const bench = new Bench();
    const inStore = bench.add();
    bench.reads.startConfirmation(0);
    bench.reads.indexed(bench.nonce, 9);
    const inRound = bench.add();
    bench.reads.startConfirmation(0);
    const arrived = bench.add();
    bench.reads.expire(999, 'deadline');
    expect(bench.reads.size).toBe(3);
    bench.reads.expire(1_000, 'deadline');
    for (const grants of [inStore, inRound, arrived]) {
      expect(grants).toEqual([{ type: 'refused', reason: 'deadline' }]);
    }
    expect(bench.reads.size).toBe(0);
  });

  test('is refused if too many are waiting, and the others continue', () => {
    const bench = new Bench(1);
    const first = bench.add();
    expect(bench.add()).toEqual([{ type: 'refused', reason: 'overloaded' }]);
    expect(first).toEqual([]);
  });

  test('with a minimum revision waits for that too', () => {
    const bench = new Bench();
    const grants = bench.add({ minRevision: 4 });
    bench.reads.startConfirmation(0);
    bench.reads.indexed(bench.nonce, 0);
    expect(grants).toEqual([]);
    bench.position.revision = 4;
    bench.reads.applied();
    expect(grants).toHaveLength(1);
  });
});

describe('a local read', () => {
  test('asks no peer, and waits only for its minimum revision', () => {
    const bench = new Bench();
    expect(bench.addLocal()).toHaveLength(1);
    const later = bench.addLocal({ minRevision: 2 });
    bench.reads.startConfirmation(0);
    expect(bench.asked).toEqual([]);
    expect(later).toEqual([]);
    bench.position.revision = 2;
    bench.reads.applied();
    expect(later).toHaveLength(1);
  });
});

describe('a read of a key that is not in memory', () => {
  test('waits for the disk after its index, and is granted at the revision of that moment', () => {
    const bench = new Bench();
    const [cold, warm] = [bench.add({ keys: ['cold'] }), bench.add({ keys: ['warm'] })];
    bench.reads.startConfirmation(0);
    bench.reads.indexed(bench.nonce, 0);
    bench.turn();
    expect([cold, warm]).toMatchObject([[], [{ revision: 0 }]]);
    bench.position.revision = 7;
    bench.endLoad();
    expect(cold).toMatchObject([{ type: 'granted', consistency: 'linearizable', revision: 7 }]);
    expect([bench.reads.size, bench.loads]).toEqual([0, []]);
  });

  test('shares a load with a few others, and only one load runs at a time', () => {
    const bench = new Bench();
    const all = Array.from({ length: 72 }, (_, at) => bench.addLocal({ keys: [`cold${at}`] }));
    bench.turn();
    expect(bench.loads.map(({ keys }) => keys.length)).toEqual([64]);
    bench.endLoad();
    expect([all.flat().length, bench.loads.map(({ keys }) => keys.length)]).toEqual([64, [8]]);
    bench.endLoad();
    expect(all.flat()).toHaveLength(72);
  });

  test('is loaded in a smaller batch if the values would evict each other from the cache', () => {
    const bench = new Bench();
    const all = [1, 2, 3, 4].map((at) => bench.addLocal({ keys: [`cold${at}large`] }));
    bench.turn();
    expect(bench.loads.map(({ keys }) => keys.length)).toEqual([3]);
    bench.endLoad();
    bench.endLoad();
    expect(all.flat()).toHaveLength(4);
  });

  test('counts against the limit, and ends once, at its deadline, if the disk hangs', () => {
    const bench = new Bench(1);
    const grants = bench.addLocal({ keys: ['cold'] });
    bench.turn();
    expect(bench.addLocal({ keys: ['cold'] })).toEqual([{ type: 'refused', reason: 'overloaded' }]);
    bench.reads.expire(1_000, 'deadline');
    bench.endLoad();
    expect(grants).toEqual([{ type: 'refused', reason: 'deadline' }]);
  });

  test('is not granted if the disk fails', () => {
    const bench = new Bench();
    const grants = bench.addLocal({ keys: ['cold'] });
    bench.turn();
    bench.endLoad(new Error('no disk'));
    expect([grants, bench.failures]).toEqual([[], [new Error('no disk')]]);
  });
});
