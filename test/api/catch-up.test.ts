import { expect, test } from 'vitest';
import { CatchUp, MAX_WAITING_REQUESTS } from '../../src/api/access/catch-up.ts';
import { FairQueue } from '../../src/api/admission/fair-queue.ts';
import type { ReadGrant } from '../../src/replica/outcomes.ts';
import { fakeStore } from '../support/fake-store.ts';

const GRANTED: ReadGrant = {
  type: 'granted',
  consistency: 'linearizable',
  readIndex: 1,
  revision: 1,
  store: fakeStore(),
  stalenessMs: 0,
};

function setUp() {
  const reads: ((grant: ReadGrant) => void)[] = [];
  const over: string[] = [];
  const catchUp = new CatchUp(
    { read: (_, done) => void reads.push(done) },
    new FairQueue({ clock: { nowMs: () => 0 } }),
  );
  const wait = (...names: string[]) => names.forEach((name) => catchUp.wait(() => over.push(name)));
  return { over, reads, wait };
}

test('those who come during a read share the next one', () => {
  const { over, reads, wait } = setUp();
  wait('a', 'b', 'c');
  expect(reads).toHaveLength(1);
  reads[0]?.(GRANTED);
  expect([over, reads.length]).toEqual([['a'], 2]);
  reads[1]?.(GRANTED);
  expect([over, reads.length]).toEqual([['a', 'b', 'c'], 2]);
});

test('nobody waits for a second read after one has failed', () => {
  const { over, reads, wait } = setUp();
  wait('a', 'b');
  reads[0]?.({ type: 'refused', reason: 'deadline' });
  expect([over, reads.length]).toEqual([['a', 'b'], 1]);
});

test('when too many wait, the next one does not', () => {
  const { over, wait } = setUp();
  wait(...Array.from({ length: MAX_WAITING_REQUESTS }, () => 'early'), 'late');
  expect(over).toEqual(['late']);
});
