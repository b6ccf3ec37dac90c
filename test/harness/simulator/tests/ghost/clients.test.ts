/** The clients' answers are compared with the log, the model and each other (I14, I15, I16). */
import { fakeStore } from '../../../../support/fake-store.ts';
import { DEFAULT_LEASE_LIMITS } from '../../../../../src/kv/leases/lease-operations.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../../../../src/kv/idempotency.ts';
import { describe, expect, test } from 'vitest';
import type { Operation, Put } from '../../../../../src/kv/operation.ts';
import type { StoreReader } from '../../../../../src/storage/state/state.ts';
import type { Granted, WriteOutcome } from '../../../../../src/replica/outcomes.ts';
import { Histories } from '../../clients/histories.ts';
import { AgeCheck, Reads } from '../../clients/reads.ts';
import { markedContent, markedRevision } from '../../clients/content.ts';
import { Writes } from '../../clients/writes.ts';
import { ChosenLog } from '../../ghost/chosen-log.ts';
import { Proposals } from '../../ghost/proposals.ts';
import { Probes } from '../../probes/probes.ts';
import { batchOf, choose, FIRST, proposalOf, violated } from './forbidden.ts';

const LIMITS = {
  changedKeys: 2,
  idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
  leases: DEFAULT_LEASE_LIMITS,
};

const put = (number: number): Put => ({
  type: 'put',
  key: 'k1',
  ...markedContent(number, 3),
  prev: false,
});

const remove = (number: number): Operation => ({
  type: 'delete',
  key: 'k1',
  prev: false,
  condition: { ifNoneMatch: [markedRevision(number)] },
});

class Story {
  readonly #proposals = new Proposals();
  readonly log = new ChosenLog(this.#proposals.chosen, LIMITS, new Probes());
  readonly writes = new Writes(this);
  highestApplied = Number.POSITIVE_INFINITY;

  choose(slot: number, ...operations: readonly Operation[]): void {
    choose(this.#proposals, proposalOf(slot, FIRST, batchOf(...operations)));
  }

  /** The answer to the first command in the slot. */
  outcomeOf(slot: number): WriteOutcome {
    const answer = this.log.resultOf(slot)?.commands[0]?.answer;
    if (answer === undefined) throw new Error(`nothing in slot ${slot}`);
    return { type: 'applied', slot, answer };
  }
}

describe('I14: an answer', () => {
  test('matches the slot that it names', () => {
    const story = new Story();
    const write = story.writes.add(put, 1);
    story.choose(1, put(0));
    story.choose(2, put(1));
    expect(violated(() => story.writes.settle(write, 1, story.outcomeOf(1)))).toBeUndefined();
    const another = story.writes.add(put, 2);
    expect(violated(() => story.writes.settle(another, 1, story.outcomeOf(1)))).toBe('I14');
  });

  test('is only given after a replica has applied the command', () => {
    const story = new Story();
    const write = story.writes.add(put, 1);
    story.choose(1, put(0));
    story.highestApplied = 0;
    expect(violated(() => story.writes.settle(write, 1, story.outcomeOf(1)))).toBe('I14');
  });

  test('agrees with the model', () => {
    const story = new Story();
    const write = story.writes.add(put, 1);
    story.choose(1, put(0));
    const answer = { type: 'put', revision: 1, version: 2, created: false, key: 'k1' } as const;
    const outcome = { type: 'applied', slot: 1, answer } as const;
    expect(violated(() => story.writes.settle(write, 1, outcome))).toBe('I14');
  });

  test('belongs to the request, and is given once', () => {
    const story = new Story();
    const write = story.writes.add((number) => ({ ...put(number), key: 'k2' }), 1);
    story.choose(1, put(0));
    expect(violated(() => story.writes.settle(write, 1, story.outcomeOf(1)))).toBe('I14');
    expect(violated(() => story.writes.settle(write, 1, story.outcomeOf(1)))).toBe('I14');
  });
});

function settled(outcome: WriteOutcome | undefined, chosen: readonly Operation[]) {
  const story = new Story();
  const write = story.writes.add(put, 1);
  story.choose(1, ...chosen);
  write.outcome = outcome;
  return violated(() => story.writes.checkAll());
}

describe('I14: at the end', () => {
  const refused = { type: 'notApplied', reason: 'overloaded' } as const;
  const unknown = { type: 'unknown', reason: 'deadline' } as const;
  const answer = { type: 'put', revision: 1, version: 1, created: true, key: 'k1' } as const;
  const applied = { type: 'applied', slot: 1, answer } as const;

  test('refused writes never happened', () => {
    expect(settled(refused, [])).toBeUndefined();
    expect(settled(refused, [put(0)])).toBe('I14');
    expect(settled(unknown, [put(0)])).toBeUndefined();
  });

  test('acknowledged writes happened exactly once', () => {
    expect(settled(applied, [put(0)])).toBeUndefined();
    expect(settled(applied, [])).toBe('I14');
    expect(settled(applied, [put(0), put(0)])).toBe('I14');
  });

  test('deletions are identified, and deletions of ranges are counted', () => {
    const range = { type: 'deleteRange', prefix: 'k' } as const;
    expect(settled(unknown, [range])).toBe('I14');
    const story = new Story();
    story.writes.add(remove, 1).outcome = refused;
    story.choose(1, remove(0));
    expect(violated(() => story.writes.checkAll())).toBe('I14');
  });
});

function granted(readIndex: number, revision: number): Granted {
  return {
    type: 'granted',
    consistency: 'linearizable',
    readIndex,
    revision,
    store: storeAt(revision),
    stalenessMs: 0,
  };
}

function storeAt(revision: number, number?: number): StoreReader {
  const item = () =>
    number === undefined
      ? undefined
      : { ...markedContent(number, 3), createRevision: 1, revision: 1, version: 1 };
  return fakeStore({ revision, item });
}

const AGES = new AgeCheck({ nowMs: () => 0 }, { clockDrift: 0, standstillEveryMs: 0 });

describe('I15: a read', () => {
  test('sees everything that any client knew before it began', () => {
    const story = new Story();
    const reads = new Reads(story, AGES);
    story.choose(1, put(0));
    const before = reads.acknowledged;
    reads.acknowledge(story.outcomeOf(1));
    expect(violated(() => reads.granted(1, granted(0, 0), before))).toBeUndefined();
    expect(violated(() => reads.granted(1, granted(0, 1), reads.acknowledged))).toBe('I15');
    expect(violated(() => reads.granted(1, granted(1, 0), reads.acknowledged))).toBe('I15');
    expect(violated(() => reads.granted(1, granted(1, 1), reads.acknowledged))).toBeUndefined();
  });

  test('never goes back at one replica if it is local', () => {
    const reads = new Reads(new Story(), AGES);
    const store = storeAt(2);
    reads.grantedLocally(1, granted(2, 2), store);
    expect(violated(() => reads.grantedLocally(1, granted(1, 1), store))).toBe('I15');
    expect(violated(() => reads.grantedLocally(1, granted(1, 1), storeAt(1)))).toBeUndefined();
  });

  test('is no older than it says if it is local', () => {
    let nowMs = 0;
    const ages = new AgeCheck({ nowMs: () => nowMs }, { clockDrift: 0.2, standstillEveryMs: 0 });
    const aged = (revision: number, stalenessMs: number) =>
      violated(() => ages.granted(1, { ...granted(1, revision), stalenessMs }));
    ages.learnt(7);
    nowMs = 100;
    ages.learnt(8);
    expect(aged(8, 0)).toBeUndefined();
    expect(aged(7, 0)).toBeUndefined();
    expect(aged(6, 50)).toBe('I15');
    expect(aged(6, 79)).toBe('I15');
    expect(aged(6, 80)).toBeUndefined();
    nowMs = 101;
    expect(aged(7, 0)).toBe('I15');
    expect(aged(0, Number.POSITIVE_INFINITY)).toBeUndefined();
  });

  test('returns the item at its revision', () => {
    const story = new Story();
    const reads = new Reads(story, AGES);
    story.choose(1, put(0));
    story.log.resultOf(1);
    expect(violated(() => void reads.item(1, storeAt(1, 0), 'k1', 1))).toBeUndefined();
    expect(violated(() => void reads.item(1, storeAt(1, 9), 'k1', 1))).toBe('I15');
    expect(violated(() => void reads.item(1, storeAt(1), 'k1', 1))).toBe('I15');
    expect(violated(() => void reads.item(1, storeAt(2, 0), 'k1', 1))).toBe('I15');
  });

  test('returns a page with all keys of the revision that fit', () => {
    const story = new Story();
    const reads = new Reads(story, AGES);
    story.choose(1, put(0));
    story.choose(2, { ...put(1), key: 'k2' });
    story.log.resultOf(2);
    const item = (key: string) => {
      const found = story.log.model.itemAt(key, 2);
      if (found === undefined) throw new Error(key);
      return { key, item: found };
    };
    const query = { start: '', end: undefined, revision: 2, limit: 1, maxBytes: 1_000 };
    const page = (entries: readonly ReturnType<typeof item>[], next: string | undefined) =>
      violated(() => reads.page(1, query, { type: 'page', entries, next }));
    expect(page([item('k1')], 'k2')).toBeUndefined();
    expect(page([item('k1')], undefined)).toBe('I15');
    expect(page([item('k2')], undefined)).toBe('I15');
    expect(page([], 'k1')).toBe('I15');
    const gone = { type: 'compacted', oldestRevision: 2 } as const;
    expect(violated(() => reads.page(1, query, gone))).toBe('I15');
    expect(violated(() => reads.page(1, { ...query, revision: 1 }, gone))).toBeUndefined();
  });
});

function check(value: string | null, outcome: WriteOutcome['type']) {
  const story = new Story();
  const write = story.writes.add(put, 1);
  story.choose(1, put(0));
  if (outcome === 'applied') {
    story.writes.settle(write, 1, story.outcomeOf(1));
    write.returned = 2;
  }
  const read = { key: 'k1', invoked: 3, returned: 4, value };
  const histories = new Histories(story, ['k1']);
  return violated(() => histories.check(story.writes.all, [read], () => undefined));
}

describe('I16: the history', () => {
  test('a read may not miss a write that was answered before', () => {
    expect(check('v0', 'applied')).toBeUndefined();
    expect(check(null, 'applied')).toBe('I16');
  });

  test('a write with an unknown outcome may be seen or not', () => {
    expect(check('v0', 'unknown')).toBeUndefined();
    expect(check(null, 'unknown')).toBeUndefined();
  });

  test('a read may not return a value that was never written', () =>
    expect(check('v7', 'unknown')).toBe('I16'));
});
