/**
 * The ghost compares the stores with its model: all replicas have the same state after each slot,
 * and it is complete on disk.
 */
import { DEFAULT_LEASE_LIMITS } from '../../../../../src/kv/leases/lease-operations.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../../../../src/kv/idempotency.ts';
import { describe, expect, test } from 'vitest';
import { heldKey } from '../../../../../src/kv/leases/lease-records.ts';
import type { Operation } from '../../../../../src/kv/operation.ts';
import { systemItem } from '../../../../../src/kv/system-records.ts';
import type { AcceptorLog } from '../../../../../src/storage/log/acceptor-log.ts';
import { MemoryDatabase } from '../../../memory-storage/memory-database.ts';
import { openEngine } from '../../../../../src/storage/engine/open-engine.ts';
import type { State, StateChange } from '../../../../../src/storage/state/state.ts';
import { ChosenLog } from '../../ghost/chosen-log.ts';
import { Proposals } from '../../ghost/proposals.ts';
import { ReplicaStates } from '../../ghost/replica-states.ts';
import { StoreModel } from '../../ghost/model/store-model.ts';
import { Probes } from '../../probes/probes.ts';
import { batchOf, choose, FIRST, proposalOf, putOf, violated } from './forbidden.ts';

const LIMITS = {
  changedKeys: 2,
  idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
  leases: DEFAULT_LEASE_LIMITS,
};

const IDENTITY = { clusterId: 'c', replicaId: 1, incarnation: 'i' };

/** All operations complete within the call. */
class Disk {
  readonly database = new MemoryDatabase({
    schedule: (complete) => void this.#queue.push(complete),
  });
  readonly #queue: (() => void)[] = [];

  open(): State {
    let opened: State | undefined;
    openEngine(this.database, IDENTITY, {}, (_, store) => {
      opened = store;
    });
    this.settle();
    if (opened === undefined) throw new Error('the store did not open');
    return opened;
  }

  settle(): void {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) next();
  }
}

/** A log of chosen slots, which every replica holds. */
class Story {
  readonly proposals = new Proposals();
  readonly log = new ChosenLog(this.proposals.chosen, LIMITS, new Probes());
  readonly states = new ReplicaStates(this.log, this.proposals);
  readonly held = new Map<number, ReturnType<typeof proposalOf>>();

  choose(slot: number, ...operations: readonly Operation[]): void {
    const proposal = proposalOf(slot, FIRST, batchOf(...operations));
    choose(this.proposals, proposal);
    this.held.set(slot, proposal);
  }

  /** What the slot changes according to the model. */
  changeOf(slot: number): StateChange {
    const result = this.log.resultOf(slot);
    if (result === undefined) throw new Error(`slot ${slot} is not chosen`);
    const { revisions, timeMs } = result;
    return { slot, timeMs, revisions };
  }

  open(store: State): void {
    const log: Pick<AcceptorLog, 'get' | 'floor'> = {
      floor: 0,
      get: (slot) => this.held.get(slot),
    };
    this.states.opened(1, store, log);
  }

  /** Applies a change between the two calls of the ghost. */
  apply(store: State, change: StateChange): void {
    this.states.beforeApply(1, change);
    store.apply(change);
    this.states.afterApply(1, store);
  }
}

function twoSlots(): { story: Story; disk: Disk; store: State } {
  const story = new Story();
  story.choose(1, putOf('k1', 'a'));
  story.choose(2, putOf('k1', 'b'), putOf('k2', 'c'));
  const disk = new Disk();
  const store = disk.open();
  story.open(store);
  return { story, disk, store };
}

const AT = { id: '0'.repeat(32), timeMs: 0, ballot: FIRST };

function model(...operations: readonly Operation[]) {
  const store = new StoreModel(2);
  return operations.map((operation) => store.apply(operation, AT).answer).at(-1);
}

describe('the model of the store', () => {
  test('puts values, with conditions on the present one', () => {
    expect(model(putOf('k', 'a'), putOf('k', 'b'))).toMatchObject({ version: 2, created: false });
    const guarded = { ...putOf('k', 'b'), condition: { ifMatch: [7] } };
    expect(model(putOf('k', 'a'), guarded)).toEqual({
      type: 'conditionFailed',
      revision: 1,
      current: 1,
    });
    expect(model({ ...putOf('k', 'a'), condition: { ifNoneMatch: '*' as const } })).toMatchObject({
      created: true,
    });
  });

  test('deletes a key or a range, but not too many keys', () => {
    const range = { type: 'deleteRange', prefix: 'k' } as const;
    expect(model({ type: 'delete', key: 'k', prev: false })).toEqual({
      type: 'absent',
      revision: 0,
    });
    expect(model(putOf('k1', 'a'), putOf('k2', 'a'), range)).toEqual({
      type: 'deleted',
      deleted: 2,
      revision: 3,
    });
    expect(model(putOf('k1', 'a'), putOf('k2', 'a'), putOf('k3', 'a'), range)).toEqual({
      type: 'tooManyKeys',
      revision: 3,
      max: 2,
      actual: 3,
    });
  });

  test('keeps every revision', () => {
    const store = new StoreModel(2);
    store.apply(putOf('k', 'a'), AT);
    store.apply({ type: 'delete', key: 'k', prev: false }, AT);
    expect(store.itemAt('k', 1)?.revision).toBe(1);
    expect(store.itemAt('k', 2)).toBeUndefined();
    expect(store.keysAt(1, '', undefined)).toEqual(['k']);
    expect(store.keysAt(2, '', undefined)).toEqual([]);
  });
});

/** The same slot with another value or under another key. */
function rewritten(key: string, text: string): (first: StateChange) => StateChange {
  return (first) => {
    const item = [...(first.revisions[0]?.writes ?? [])][0]?.item;
    const value = new TextEncoder().encode(text);
    const writes = [{ key, item: item === undefined ? item : { ...item, value } }];
    return { ...first, revisions: [{ revision: 1, writes }] };
  };
}

function changed(change: (first: StateChange) => StateChange): string | undefined {
  const { story, store } = twoSlots();
  return violated(() => story.apply(store, change(story.changeOf(1))));
}

describe('a store', () => {
  test('may apply what is chosen', () => {
    const { story, store } = twoSlots();
    story.apply(store, story.changeOf(1));
    story.apply(store, story.changeOf(2));
    expect(violated(() => story.states.inspect(1, store))).toBeUndefined();
  });

  test('I11: applies every chosen slot once, and no other', () => {
    const { story, store } = twoSlots();
    expect(violated(() => story.apply(store, story.changeOf(2)))).toBe('I11');
    story.apply(store, story.changeOf(1));
    expect(violated(() => story.states.beforeApply(1, story.changeOf(1)))).toBe('I11');
    story.apply(store, story.changeOf(2));
    const next = { slot: 3, timeMs: 0, revisions: [] };
    expect(violated(() => story.apply(store, next))).toBe('I11');
  });

  test("I12: has the model's values, keys, timestamps and changes", () => {
    expect(changed(rewritten('k1', 'a'))).toBeUndefined();
    expect(changed(rewritten('k1', 'b'))).toBe('I12');
    expect(changed(rewritten('k2', 'a'))).toBe('I12');
    expect(changed((first) => ({ ...first, timeMs: 5 }))).toBe('I12');
    expect(changed((first) => ({ ...first, revisions: [] }))).toBe('I12');
  });

  test('I12: shows what it has applied', () => {
    const { story, store } = twoSlots();
    story.apply(store, story.changeOf(1));
    store.item = () => undefined;
    expect(violated(() => story.states.inspect(1, store))).toBe('I12');
  });

  test('I13: never has half a slot on disk', () => {
    const { story, disk, store } = twoSlots();
    story.apply(store, story.changeOf(1));
    store.flush(() => undefined);
    disk.settle();
    expect(violated(() => story.open(disk.open()))).toBeUndefined();
    const half = disk.open();
    const change = story.changeOf(2);
    half.apply({ ...change, revisions: change.revisions.slice(0, 1) });
    half.flush(() => undefined);
    disk.settle();
    expect(violated(() => story.open(disk.open()))).toBe('I13');
  });

  test('I18: needs a log that holds the applied slots', () => {
    const { story, disk, store } = twoSlots();
    story.apply(store, story.changeOf(1));
    store.flush(() => undefined);
    disk.settle();
    story.held.delete(1);
    expect(violated(() => story.open(disk.open()))).toBe('I18');
  });

  test('I14: has each command in one slot only', () => {
    const story = new Story();
    const command = batchOf(putOf('k1', 'a'));
    choose(story.proposals, proposalOf(1, FIRST, command), proposalOf(2, FIRST, command));
    expect(violated(() => void story.log.resultOf(2))).toBe('I14');
  });
});

test('I32: a record that all replicas have is a violation if it contradicts the others', () => {
  const { store, story } = twoSlots();
  const change = story.changeOf(1);
  const stray = { key: heldKey(7, 'k1'), item: systemItem(undefined, new Uint8Array(), 1) };
  const revisions = change.revisions.map(({ revision, writes }) => ({
    revision,
    writes: [...writes, stray],
  }));
  expect(() => story.apply(store, { ...change, revisions })).toThrow('I32');
});
