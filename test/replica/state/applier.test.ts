/**
 * Applying chosen slots: in order, atomically, and in small steps that leave time for other work.
 */
import { NO_TIMERS } from '../../../src/kv/leases/lease-timers.ts';
import type { KeysQuery } from '../../../src/storage/state/state.ts';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { accessAfter, NO_ACCESS_CONTROL } from '../../../src/kv/access/access-records.ts';
import { readUsers } from '../../../src/kv/access/user-records.ts';
import type { UsersChange } from '../../../src/kv/access/users.ts';
import type { CommandAnswer } from '../../../src/kv/answer.ts';
import { applyCommand } from '../../../src/kv/apply-command.ts';
import type { Write } from '../../../src/kv/apply-context.ts';
import { encodeBatch } from '../../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../../src/kv/command-codec.ts';
import { NO_DEFERRED_WRITES } from '../../../src/kv/deferred-writes.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../../src/kv/idempotency.ts';
import { type Item, UnreadItem } from '../../../src/kv/item.ts';
import { isInRange } from '../../../src/kv/key-range.ts';
import type { Key } from '../../../src/kv/key.ts';
import { DEFAULT_LEASE_LIMITS } from '../../../src/kv/leases/lease-operations.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import type { Pausable } from '../../../src/kv/pausable.ts';
import type { Command } from '../../../src/paxos/command.ts';
import { Applier, type AppliedStore } from '../../../src/applier/applier.ts';
import { put } from '../calm-world.ts';
import { contextAt } from '../../kv/store.ts';

const LIMITS = {
  applyCommands: 256,
  applyKeys: 2_000,
  changedKeys: 3,
  unflushedBytes: 1_000,
  idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
  leases: DEFAULT_LEASE_LIMITS,
};

class MapStore implements AppliedStore {
  revision = 0;
  timeMs = 0;
  ballot = { round: 1, leader: 1 };
  pendingBytes = 0;
  readonly epoch = { membership: undefined };
  readonly waiting = NO_DEFERRED_WRITES;
  timers = NO_TIMERS;
  readonly items = new Map<Key, Item>();
  readonly index = {
    count: (start: Key, end: Key | undefined): number =>
      [...this.items.keys()].filter((key) => key >= start && (end === undefined || key < end))
        .length,
  };
  readonly changes: Parameters<AppliedStore['applySteps']>[0][] = [];
  /** Ends the scans and loads that were started. */
  readonly scans: (() => void)[] = [];
  /** How many keys were read or written. */
  touched = 0;
  /** Keys whose values must be loaded before they are used. */
  readonly onDisk = new Set<Key>();
  readonly loads: (readonly Key[])[] = [];

  itemToReplace(key: Key): Item | undefined {
    this.touched += 1;
    const item = this.items.get(key);
    if (item === undefined || this.isInMemory(key)) return item;
    return new UnreadItem(item, item.value.length, () => expect.fail(`a blocking read of ${key}`));
  }

  isInMemory(key: Key): boolean {
    return !this.onDisk.has(key);
  }

  load(keys: readonly Key[], done: (error: Error | undefined) => void): void {
    this.loads.push(keys);
    this.scans.push(() => {
      for (const key of keys) this.onDisk.delete(key);
      done(undefined);
    });
  }

  keys(range: KeysQuery, done: (error: Error | undefined, keys: readonly Key[]) => void): void {
    const keys = [...this.items.keys()].filter((key) => isInRange(key, range)).toSorted();
    const end = range.watchScan?.();
    this.scans.push(() => {
      end?.();
      done(undefined, keys.slice(0, range.limit));
    });
  }

  /** Like the real store: pauses after each write, and shows the changes only at the end. */
  *applySteps(change: Parameters<AppliedStore['applySteps']>[0]): Pausable<void> {
    for (const { writes } of change.revisions) {
      for (const _ of writes) {
        this.touched += 1;
        yield 0;
      }
    }
    this.changes.push(change);
    this.timers = change.timers ?? this.timers;
    for (const { revision, writes } of change.revisions) {
      this.revision = revision;
      for (const write of writes) this.#write(write);
    }
  }

  #write({ key, item }: Write): void {
    if (item === undefined) this.items.delete(key);
    else this.items.set(key, item);
  }
}

/** An applier whose deferred work waits for the test. */
class Bench {
  readonly store = new MapStore();
  readonly deferred: (() => void)[] = [];
  readonly answers: { id: string; slot: number; answer: CommandAnswer }[] = [];
  readonly applied: number[] = [];
  /** How many waits for the disk are in progress. */
  waits = 0;
  begunWaits = 0;
  readonly applier: Applier;
  #ids = 0;

  constructor(limits: Partial<typeof LIMITS> = {}) {
    this.applier = new Applier({
      firstLevel: 1,
      access: NO_ACCESS_CONTROL,
      quotas: new Map(),
      store: this.store,
      limits: { ...LIMITS, ...limits },
      defer: (resume) => this.deferred.push(resume),
      onAnswer: (id, slot, answer) => this.answers.push({ id, slot, answer }),
      onApplied: (slot) => this.applied.push(slot),
      onFailed: (error) => {
        throw error;
      },
      watchDisk: () => {
        this.waits += 1;
        this.begunWaits += 1;
        return () => {
          this.waits -= 1;
        };
      },
    });
  }

  push(slot: number, ...operations: readonly Operation[]): void {
    const commands = operations.map((operation) => {
      this.#ids += 1;
      return encodeCommand({ id: this.#ids.toString(16).padStart(32, '0'), operation });
    });
    const command: Command = { type: 'batch', timeMs: slot, bytes: encodeBatch(commands) };
    this.applier.push(slot, command);
  }

  /** Runs everything that is deferred, until nothing is left. */
  settle(): void {
    this.applier.run();
    for (;;) {
      const next = this.store.scans.shift() ?? this.deferred.shift();
      if (next === undefined) return;
      next();
    }
  }

  get keys(): Key[] {
    return [...this.store.items.keys()].toSorted();
  }
}

function deleteRange(prefix: Key): Operation {
  return { type: 'deleteRange', prefix };
}

function usersChange(change: UsersChange): Operation {
  return { type: 'usersChange', change };
}

describe('slots', () => {
  test('are applied in order and atomically, with one revision for each change', () => {
    const bench = new Bench();
    bench.push(1, put('a'), put('b'));
    bench.applier.push(2, { type: 'noop', timeMs: 2, ballot: { round: 4, leader: 1 } });
    bench.push(3, put('a'));
    bench.settle();
    expect(bench.applied).toEqual([1, 2, 3]);
    expect(bench.store.changes.map(({ slot }) => slot)).toEqual([1, 2, 3]);
    expect(bench.store.changes[0]?.revisions.map(({ revision }) => revision)).toEqual([1, 2]);
    expect(bench.store.changes[1]).toMatchObject({ ballot: { round: 4, leader: 1 } });
    expect(bench.store.revision).toBe(3);
  });

  test('are answered when the whole slot is applied', () => {
    const bench = new Bench({ applyCommands: 1 });
    bench.push(1, put('a'), put('b'));
    bench.applier.run();
    expect(bench.answers).toEqual([]);
    expect(bench.store.changes).toEqual([]);
    bench.settle();
    expect(bench.answers.map(({ slot }) => slot)).toEqual([1, 1]);
  });

  test('evaluate conditions when they are applied, after earlier commands of the same slot', () => {
    const bench = new Bench();
    const once: Operation = {
      type: 'put',
      key: 'a',
      value: new Uint8Array(),
      contentType: 'text/plain',
      prev: false,
      condition: { ifNoneMatch: '*' },
    };
    bench.push(1, once, once);
    bench.settle();
    expect(bench.answers.map(({ answer }) => answer.type)).toEqual(['put', 'conditionFailed']);
    expect(bench.store.revision).toBe(1);
  });
});

describe('a command on one key', () => {
  const anyKey = fc.constantFrom('a', 'b');
  const anyCondition = fc.constantFrom(
    undefined,
    { ifNoneMatch: '*' } as const,
    { ifMatch: '*' } as const,
    { ifMatch: [2, 3] },
  );
  const anyLifetime = fc.constantFrom(
    undefined,
    undefined,
    { type: 'ttl', ttlMs: 9 } as const,
    { type: 'lease', lease: 7 } as const,
  );
  const anyPut = fc
    .tuple(anyKey, fc.constantFrom('', '5', 'text'), anyLifetime, fc.boolean())
    .map(([key, text, lifetime, prev]) => ({ ...put(key, text), lifetime, prev }));
  const anyDelete = fc.record({ type: fc.constant('delete'), key: anyKey, prev: fc.boolean() });
  const anyIncrement = fc.record({ type: fc.constant('increment'), key: anyKey, by: fc.nat(9) });
  const anyOperation: fc.Arbitrary<Operation> = fc
    .tuple(fc.oneof(anyPut, anyDelete, anyIncrement), anyCondition)
    .map(([operation, condition]) =>
      condition === undefined ? operation : { ...operation, condition },
    );
  const anySlots = fc.array(fc.array(anyOperation, { maxLength: 6 }), { maxLength: 6 });

  test('has the same writes and result on the fast path as when applied in steps', () => {
    const seen = new Set<string>();
    fc.assert(
      fc.property(anySlots, (slots) => {
        const bench = new Bench();
        for (const [at, operations] of slots.entries()) bench.push(at + 1, ...operations);
        bench.settle();
        const inSteps = appliedInSteps(slots);
        expect(bench.answers.map(({ answer }) => answer)).toEqual(inSteps.answers);
        expect(bench.store.changes.flatMap(({ revisions }) => revisions)).toEqual(
          inSteps.revisions,
        );
        for (const { type } of inSteps.answers) seen.add(type);
      }),
      { numRuns: 500 },
    );
    const done = ['put', 'deleted', 'incremented'];
    const notDone = ['absent', 'conditionFailed', 'leaseGone', 'notANumber'];
    expect(seen).toEqual(new Set([...done, ...notDone]));
  });
});

/** Applies the operations of each slot with `applyCommand`, as commands without anything else. */
function appliedInSteps(slots: readonly (readonly Operation[])[]) {
  const items = new Map<Key, Item>();
  const answers: CommandAnswer[] = [];
  const revisions: { revision: number; writes: readonly Write[] }[] = [];
  const view = { item: (key: Key) => items.get(key), scan: () => [] };
  for (const [at, operations] of slots.entries()) {
    for (const operation of operations) {
      const context = contextAt(revisions.length, { timeMs: at + 1 });
      const { answer, writes } = applyCommand(view, { operation }, context, LIMITS);
      answers.push(answer);
      if (writes.length > 0) revisions.push({ revision: revisions.length + 1, writes });
      for (const { item, key } of writes) {
        if (item === undefined) items.delete(key);
        else items.set(key, item);
      }
    }
  }
  return { answers, revisions };
}

describe('other work gets its turn', () => {
  test('after a limited number of commands', () => {
    const bench = new Bench({ applyCommands: 2 });
    bench.push(1, put('a'), put('b'), put('c'));
    bench.applier.run();
    expect(bench.deferred).toHaveLength(1);
    bench.applier.run();
    expect(bench.deferred).toHaveLength(1);
    bench.settle();
    expect(bench.keys).toEqual(['a', 'b', 'c']);
  });

  test('sooner if the commands need steps, as renewals of leases do', () => {
    const bench = new Bench({ applyKeys: 500 });
    const renewal: Operation = { type: 'leaseRenew', lease: 7 };
    bench.push(1, ...Array.from({ length: 128 }, () => renewal));
    bench.applier.run();
    expect(bench.deferred).toHaveLength(1);
    bench.settle();
    expect(bench.answers).toHaveLength(128);
  });

  test('between commands that replace or delete large values', () => {
    const bench = new Bench();
    const keys = Array.from({ length: 8 }, (_, at) => `k${at}`);
    bench.push(1, ...keys.map((key) => put(key, 'x'.repeat(1024 * 1024))));
    bench.settle();
    const { touched } = bench.store;
    bench.push(2, ...keys.map((key): Operation => ({ type: 'delete', key, prev: false })));
    bench.applier.run();
    expect(bench.deferred).toHaveLength(1);
    expect(bench.store.touched - touched).toBe(2);
    bench.settle();
    expect(bench.keys).toEqual([]);
  });

  test.each(['roleGrant', 'roleRevoke'] as const)(
    'between commands on a large role: %s',
    (type) => {
      const bench = new Bench({ applyKeys: 50 });
      const change = (kind: typeof type, at: number): Operation => {
        const permission = { allow: 'read', key: `${at}`.padEnd(1000, '.'), rangeEnd: '' } as const;
        return { type: 'usersChange', change: { type: kind, role: 'r', permission } };
      };
      bench.push(1, { type: 'usersChange', change: { type: 'roleAdd', role: 'r' } });
      bench.push(2, ...Array.from({ length: 100 }, (_, at) => change('roleGrant', at)));
      bench.settle();
      // The revocations are refused, and so write nothing.
      bench.push(3, ...Array.from({ length: 8 }, (_, at) => change(type, 100 + at)));
      bench.applier.run();
      let turns = 1;
      for (; bench.deferred.length > 0; turns += 1) bench.deferred.shift()?.();
      expect(bench.applied).toEqual([1, 2, 3]);
      expect(turns).toBeGreaterThan(8);
    },
  );

  test.each([
    { type: 'roleGrant', at: 100, permissions: 101 },
    { type: 'roleRevoke', at: 7, permissions: 99 },
  ] as const)('between the permissions of a large role: $type', ({ at, permissions, type }) => {
    const bench = new Bench({ applyKeys: 20 });
    const change = (kind: typeof type, number: number): Operation => {
      const permission = {
        allow: 'read',
        key: `${number}`.padEnd(1000, '.'),
        rangeEnd: '',
      } as const;
      return { type: 'usersChange', change: { type: kind, role: 'r', permission } };
    };
    bench.push(1, { type: 'usersChange', change: { type: 'roleAdd', role: 'r' } });
    bench.push(2, ...Array.from({ length: 100 }, (_, number) => change('roleGrant', number)));
    bench.settle();
    bench.push(3, change(type, at));
    bench.applier.run();
    let turns = 1;
    for (; bench.deferred.length > 0; turns += 1) bench.deferred.shift()?.();
    expect(bench.applied).toEqual([1, 2, 3]);
    expect(turns).toBeGreaterThan(8);

    // As after a restart: from bytes that this process has not encoded.
    const { roles } = readUsers({
      item: (key) => structuredClone(bench.store.items.get(key)),
    });
    expect(roles.get('r')).toHaveLength(permissions);
    expect(bench.applier.access.roles).toEqual(roles);
  });

  test('between the users of a role that is deleted, in every pass over them', () => {
    const bench = new Bench({ applyKeys: 20 });
    const names = Array.from({ length: 200 }, (_, at) => `u${at}`);
    bench.push(1, usersChange({ type: 'roleAdd', role: 'r' }));
    bench.push(2, ...names.map((user) => usersChange({ type: 'userAdd', user })));
    bench.push(3, ...names.map((user) => usersChange({ type: 'userGrant', user, role: 'r' })));
    bench.settle();
    const before = bench.applier.access;
    bench.push(4, usersChange({ type: 'roleDelete', role: 'r' }));
    bench.deferred.push(() => bench.applier.run());
    while (bench.deferred.length > 0) {
      const { touched } = bench.store;
      bench.deferred.shift()?.();
      expect(bench.store.touched - touched).toBeLessThan(names.length / 2);
    }
    expect([...bench.applier.access.users.values()].map(({ roles }) => roles)).toEqual(
      names.map(() => []),
    );
    const writes = [...(bench.store.changes.at(-1)?.revisions[0]?.writes ?? [])];
    expect([...accessAfter(before, writes)].length).toBeGreaterThanOrEqual(names.length);
  });

  test('between actions of a transaction that replace or delete large values', () => {
    const bench = new Bench({ changedKeys: 8 });
    const keys = Array.from({ length: 8 }, (_, at) => `k${at}`);
    bench.push(1, ...keys.map((key) => put(key, 'x'.repeat(1024 * 1024))));
    bench.settle();
    const { touched } = bench.store;
    const whenMet = keys.map((key) => ({ type: 'delete', key }) as const);
    bench.push(2, { type: 'transaction', guards: [], whenMet });
    bench.applier.run();
    expect(bench.store.touched - touched).toBe(2);
    bench.settle();
    expect(bench.keys).toEqual([]);
  });

  test('after a read from the disk, which continues only within a turn of the loop', () => {
    const bench = new Bench();
    bench.push(1, put('a'), deleteRange('a'));
    bench.applier.run();
    const [endScan] = bench.store.scans.splice(0);
    endScan?.();
    expect(bench.applied).toEqual([]);
    expect(bench.deferred).toHaveLength(1);
    bench.settle();
    expect(bench.applied).toEqual([1]);
  });

  test('while the applier is held, or while too much of the state is not written', () => {
    const bench = new Bench();
    bench.push(1, put('a'));
    bench.applier.hold(true);
    bench.settle();
    expect(bench.applied).toEqual([]);
    bench.applier.hold(false);
    bench.store.pendingBytes = LIMITS.unflushedBytes;
    bench.settle();
    expect(bench.applied).toEqual([]);
    bench.store.pendingBytes = 0;
    bench.settle();
    expect(bench.applied).toEqual([1]);
    expect(bench.applier.backlog).toBe(0);
  });
});

function withValues(keys: readonly Key[], text: string): Bench {
  const bench = new Bench({ changedKeys: 1_000 });
  bench.push(1, ...keys.map((key) => put(key, text)));
  bench.settle();
  for (const key of keys) bench.store.onDisk.add(key);
  return bench;
}

describe('values on the disk', () => {
  test('are not read to replace, delete or count them', () => {
    const bench = withValues(['a', 'b', 'c', 'd'], 'no boolean...');
    const count = { type: 'list', start: '', limit: 1, keysOnly: true, count: true } as const;
    const guards = [{ type: 'version', key: 'c', comparison: '=', operand: 1 } as const];
    bench.push(2, put('a', '10.0.0.1:80'), { type: 'delete', key: 'b', prev: false });
    bench.push(3, { type: 'transaction', guards, whenMet: [count] }, deleteRange(''));
    bench.settle();
    expect([bench.keys, bench.store.loads]).toEqual([[], []]);
  });

  test('are loaded together for the puts that may keep a type', () => {
    const bench = withValues(['a', 'b', 'c'], 'no boolean...');
    bench.push(2, put('a', 'false'), put('b', '10.0.0.1:80'), put('c', '6'));
    bench.settle();
    expect(bench.store.loads).toEqual([['a', 'c']]);
  });

  test('are loaded together if they are as short as a boolean', () => {
    const bench = withValues(['a', 'b'], 'false'.padEnd(7));
    bench.push(2, put('a', 'n/a'), put('b', 'n/a'));
    bench.settle();
    expect(bench.store.loads).toEqual([['a', 'b']]);
  });

  test('are loaded while other work goes on, and the wait for the disk is watched', () => {
    const bench = withValues(['a'], '5');
    bench.push(2, { type: 'increment', key: 'a', by: 1 }, { type: 'increment', key: 'a', by: 1 });
    bench.applier.run();
    expect([bench.applied, bench.waits]).toEqual([[1], 1]);
    bench.settle();
    expect([bench.store.loads, bench.waits]).toEqual([[['a']], 0]);
    expect(bench.answers.at(-1)?.answer).toMatchObject({ number: 7 });
  });

  test.each([
    [300, 1, [128, 128, 44]],
    [5, 600_000, [2, 2, 1]],
  ])('are loaded in pieces: %i of %i bytes', (count, bytes, pieces) => {
    const keys = Array.from({ length: count }, (_, at) => `k${at}`);
    const bench = withValues(keys, 'x'.repeat(bytes));
    const whenMet = [{ type: 'deleteKeys', start: '', prev: true } as const];
    bench.push(2, { type: 'transaction', guards: [], whenMet });
    bench.settle();
    expect([bench.keys, bench.store.loads.map(({ length }) => length)]).toEqual([[], pieces]);
  });
});

describe('a command of many keys', () => {
  const KEYS = 500;
  const KEYS_PER_TURN = 20;
  const LIMITS = { changedKeys: 1_000, applyKeys: KEYS_PER_TURN };

  /** All keys are attached to one lease. */
  function filled(): Bench {
    const bench = new Bench(LIMITS);
    bench.push(1, { type: 'leaseGrant', ttlMs: 1 });
    const puts = Array.from({ length: KEYS }, (_, at) => held(`k${at}`, 1, 1));
    for (const [at, put] of puts.entries()) bench.push(2 + at, put);
    bench.settle();
    return bench;
  }

  const leases = [{ lease: 1, renewals: 0 }];
  const ballot = { round: 1, leader: 1 };
  const transaction: Operation = {
    type: 'transaction',
    guards: [],
    whenMet: [
      { type: 'deletePrefix', prefix: 'k' },
      { type: 'list', start: '', limit: 10, keysOnly: true },
    ],
  };
  test.each<[string, Operation]>([
    ['a prefix is deleted', deleteRange('k')],
    ['a transaction deletes a prefix', transaction],
    ['a lease is revoked', { type: 'leaseRevoke', lease: 1 }],
    ['a lease expires', { type: 'expire', ballot, leases, keys: [] }],
  ])('%s: a few keys per turn, and no partial result is visible', (_, operation) => {
    const { most, turns } = applyLast(filled(), operation);
    expect(turns).toBeGreaterThan((2 * KEYS) / KEYS_PER_TURN);
    // Each key costs a read of its item and of its lease, and each command has a few reads of its
    // own.
    expect(most).toBeLessThanOrEqual(4 * KEYS_PER_TURN);
  });

  test('a transaction of many deletes may take a few keys more per turn', () => {
    const whenMet = Array.from({ length: KEYS }, (__, at) => `k${at}`).flatMap((key) => [
      { type: 'delete', key } as const,
      { type: 'delete', key: `absent-${key}` } as const,
    ]);
    const { most, turns } = applyLast(filled(), { type: 'transaction', guards: [], whenMet });
    expect(turns).toBeGreaterThan(KEYS / KEYS_PER_TURN);
    expect(most).toBeLessThanOrEqual(4 * KEYS_PER_TURN);
  });

  test('the guards of a transaction are evaluated a few per turn', () => {
    const guards = Array.from({ length: KEYS }, (__, at) => {
      return { type: 'exists', key: `k${at}`, operand: true } as const;
    });
    const whenMet = [{ type: 'deletePrefix', prefix: 'k' } as const];
    const { most } = applyLast(filled(), { type: 'transaction', guards, whenMet });
    expect(most).toBeLessThanOrEqual(4 * KEYS_PER_TURN);
  });

  /** Applies an operation that deletes all keys. `most`: how many keys one turn touched. */
  function applyLast(bench: Bench, operation: Operation): { most: number; turns: number } {
    const { store } = bench;
    const before = bench.keys;
    bench.push(KEYS + 2, operation);
    let turns = 0;
    let most = 0;
    const take = (run: () => void): void => {
      const from = store.touched;
      run();
      most = Math.max(most, store.touched - from);
      turns += 1;
    };
    take(() => bench.applier.run());
    for (;;) {
      const next = store.scans.shift() ?? bench.deferred.shift();
      if (next === undefined) break;
      expect(bench.keys).toEqual(before);
      expect(store.revision).toBe(KEYS + 1);
      take(next);
    }
    expect(bench.keys.filter((key) => key.startsWith('k'))).toEqual([]);
    expect(store.revision).toBe(KEYS + 2);
    return { most, turns };
  }
});

describe('a range', () => {
  test('is deleted including earlier puts and deletes of the same slot', () => {
    const bench = new Bench();
    bench.push(1, put('k1'), put('k2'), put('z'));
    bench.push(2, put('k3'), { type: 'delete', key: 'k1', prev: false }, deleteRange('k'));
    bench.settle();
    expect(bench.keys).toEqual(['z']);
    expect(bench.answers.at(-1)?.answer).toMatchObject({ type: 'deleted', deleted: 2 });
  });

  test('is deleted completely even if the slot has deleted some of its keys before', () => {
    const bench = new Bench({ changedKeys: 2 });
    bench.push(1, put('k1'), put('k2'), put('k3'), put('k4'));
    const gone = ['k1', 'k2'].map((key): Operation => ({ type: 'delete', key, prev: false }));
    bench.push(2, ...gone, deleteRange('k'));
    bench.settle();
    expect(bench.keys).toEqual([]);
  });

  test('with too many keys is not deleted at all', () => {
    const bench = new Bench({ changedKeys: 2 });
    bench.push(1, put('k1'), put('k2'), put('k3'), deleteRange('k'));
    bench.settle();
    expect(bench.keys).toEqual(['k1', 'k2', 'k3']);
    expect(bench.answers.at(-1)?.answer).toMatchObject({ type: 'tooManyKeys', max: 2 });
    expect(bench.store.revision).toBe(3);
  });

  test('in a transaction includes the earlier actions of the transaction', () => {
    const bench = new Bench();
    bench.push(1, put('a1'), put('k1'), put('k2'), put('k3'));
    const content = { value: new Uint8Array(), contentType: 'text/plain' };
    const list = { type: 'list', start: '', limit: 3, keysOnly: true } as const;
    const whenMet = [
      { type: 'put', key: 'k9', ...content },
      { type: 'delete', key: 'a1' },
      list,
      { type: 'deletePrefix', prefix: 'k2' },
      { ...list, start: 'k2' },
    ] as const;
    bench.push(2, { type: 'transaction', guards: [], whenMet });
    bench.settle();
    expect(bench.answers.at(-1)?.answer).toMatchObject({
      succeeded: true,
      results: [
        { type: 'put', key: 'k9' },
        { deleted: 1 },
        { items: [{ key: 'k1' }, { key: 'k2' }, { key: 'k3' }], more: true },
        { deleted: 1 },
        { items: [{ key: 'k3' }, { key: 'k9' }], more: false },
      ],
    });
    expect(bench.keys).toEqual(['k1', 'k3', 'k9']);
  });

  test('is read only for the branch that is taken', () => {
    const bench = new Bench();
    const there = { type: 'exists', key: 'a', operand: true } as const;
    const ranges = [{ type: 'deletePrefix', prefix: 'k' } as const];
    bench.push(1, { type: 'transaction', guards: [there], whenMet: ranges, otherwise: [] });
    bench.applier.run();
    expect(bench.store.scans).toHaveLength(0);
    expect(bench.answers.at(-1)?.answer).toMatchObject({ succeeded: false, results: [] });
  });

  test('blocks all later slots while it is being read', () => {
    const bench = new Bench();
    bench.push(1, deleteRange('k'));
    bench.push(2, put('k1'));
    bench.applier.run();
    bench.applier.run();
    expect(bench.store.scans).toHaveLength(1);
    expect(bench.applied).toEqual([]);
    bench.settle();
    expect(bench.keys).toEqual(['k1']);
  });
});

describe('a hung disk is noticed', () => {
  test('while a range is being read', () => {
    const bench = new Bench();
    bench.push(1, put('a'), deleteRange('a'));
    bench.applier.run();
    expect(bench.waits).toBe(1);
    bench.settle();
    expect(bench.waits).toBe(0);
    expect(bench.applied).toEqual([1]);
  });

  test('while the state must be written before more slots are applied', () => {
    const bench = new Bench();
    bench.store.pendingBytes = LIMITS.unflushedBytes;
    bench.applier.run();
    expect(bench.waits).toBe(0);
    bench.push(1, put('a'));
    bench.applier.run();
    bench.applier.run();
    expect(bench.waits).toBe(1);
    bench.store.pendingBytes = 0;
    bench.settle();
    expect(bench.waits).toBe(0);
    expect(bench.applied).toEqual([1]);
  });
});

function held(key: Key, lease: number, bytes: number): Operation {
  const lifetime = { type: 'lease', lease } as const;
  const value = new Uint8Array(bytes);
  return { type: 'put', key, value, contentType: '', prev: false, lifetime };
}

test('expired leases are deleted in parts if they hold more bytes than one command may delete', () => {
  const bench = new Bench({ changedKeys: 20 });
  bench.push(1, { type: 'leaseGrant', ttlMs: 1 }, { type: 'leaseGrant', ttlMs: 1 });
  for (let at = 0; at < 18; at += 1) bench.push(2 + at, held(`a${at}`, 1, 4 * 1024 * 1024));
  for (let at = 0; at < 10; at += 1) bench.push(20 + at, held(`b${at}`, 2, 1));
  const leases = [1, 2].map((lease) => ({ lease, renewals: 0 }));
  bench.push(30, { type: 'expire', ballot: bench.store.ballot, leases, keys: [] });
  bench.settle();
  expect(bench.answers.at(-1)?.answer).toMatchObject({ type: 'expired', deleted: 17 });
});

test.each([
  ['own', false],
  ['foreign', true],
])('a user who revokes a lease with the key "%s" is forbidden: %s', (key, isForbidden) => {
  const bench = new Bench();
  const permission = { allow: 'readwrite', key: 'own', rangeEnd: '' } as const;
  bench.push(
    1,
    usersChange({ type: 'roleAdd', role: 'r' }),
    usersChange({ type: 'roleGrant', role: 'r', permission }),
    usersChange({ type: 'userAdd', user: 'u' }),
    usersChange({ type: 'userGrant', user: 'u', role: 'r' }),
    { type: 'leaseGrant', ttlMs: 60_000, lease: 7 },
    {
      type: 'put',
      key,
      value: new Uint8Array(),
      contentType: '',
      prev: false,
      lifetime: { type: 'lease', lease: 7 },
    },
  );
  bench.settle();
  const by = {
    name: 'user:u',
    issuedRevision: bench.applier.access.users.get('u')?.issuedRevision ?? 0,
  };
  const revoke = encodeCommand({
    id: 'f'.repeat(32),
    by,
    operation: { type: 'leaseRevoke', lease: 7 },
  });
  bench.applier.push(2, { type: 'batch', timeMs: 2, bytes: encodeBatch([revoke]) });
  bench.settle();
  expect(bench.answers.at(-1)?.answer.type === 'forbidden').toBe(isForbidden);
  expect(bench.store.items.has(key)).toBe(isForbidden);
});
