/**
 * Requests with an idempotency key, compared with a plain model. Each takes effect once while its
 * answer is kept.
 */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandAnswer } from '../../src/kv/answer.ts';
import { MAX_KEPT_BYTES, type IdempotencyLimits } from '../../src/kv/idempotency.ts';
import type { Item } from '../../src/kv/item.ts';
import { isInRange, type KeyRange } from '../../src/kv/key-range.ts';
import { DEFAULT_LEASE_LIMITS } from '../../src/kv/leases/lease-operations.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { queueDueMs } from '../../src/kv/responses/expiry-queue.ts';
import { generationDueMs } from '../../src/kv/responses/generations.ts';
import { isSystemKey, systemKey } from '../../src/kv/system-records.ts';
import { applyAnnouncing } from './announced-reads.ts';
import { rulesAt } from '../../src/levels/applying-table.ts';
import { contextAt } from './store.ts';

const LIMITS: IdempotencyLimits = { keepMs: 100, entries: 1000, bytes: 1_000_000 };

function hashOf(text: string): Uint8Array {
  return Uint8Array.from({ length: 32 }, (_, at) => text.charCodeAt(at % text.length));
}

class Store {
  readonly items = new Map<string, Item>();
  readonly limits: IdempotencyLimits;
  revision = 0;
  timeMs = 0;
  level: number;
  #commands = 0;

  constructor(level: number, limits: Partial<IdempotencyLimits> = {}) {
    this.level = level;
    this.limits = { ...LIMITS, ...limits };
  }

  get systemItems(): number {
    return [...this.items.keys()].filter((key) => isSystemKey(key)).length;
  }

  do(operation: Operation, key?: string, request = 'a'): CommandAnswer {
    const idempotency = key === undefined ? {} : { idempotency: { key, hash: hashOf(request) } };
    const command = { operation, ...idempotency };
    this.#commands += 1;
    const id = `${this.#commands}`.padStart(32, '0');
    // This store has no place for responses that wait for the next revision.
    const rules = { ...rulesAt(this.level), deferredResponses: false };
    const context = contextAt(this.revision, { id, timeMs: this.timeMs, rules });
    const limits = { changedKeys: 100, idempotency: this.limits, leases: DEFAULT_LEASE_LIMITS };
    const item = (one: string): Item | undefined => this.items.get(one);
    const scan = ({ end, start }: KeyRange, limit: number): readonly string[] => {
      const keys = [...this.items.keys()].filter((one) => isInRange(one, { start, end }));
      return keys.toSorted((a, b) => (a < b ? -1 : 1)).slice(0, limit);
    };
    const { answer, writes } = applyAnnouncing({ item, scan }, command, context, limits);
    assert.equal(new Set(writes.map((write) => write.key)).size, writes.length);
    if (writes.length > 0) this.revision += 1;
    for (const write of writes) {
      if (write.item === undefined) this.items.delete(write.key);
      else this.items.set(write.key, write.item);
    }
    return answer;
  }
}

/** Kept answers in a plain map. */
class Table {
  readonly #answers = new Map<
    string,
    { request: string; untilMs: number; answer?: CommandAnswer }
  >();
  readonly #entries: number;
  number = 0;

  constructor(entries: number) {
    this.#entries = entries;
  }

  expect(key: string, request: string, { revision, timeMs }: Store): object {
    const known = this.#answers.get(key);
    if (known !== undefined && known.untilMs > timeMs) {
      if (known.request !== request) return { type: 'onceMismatch', revision };
      return { type: 'replayed', revision, answer: known.answer };
    }
    for (const [one, { untilMs }] of this.#answers) {
      if (untilMs <= timeMs) this.#answers.delete(one);
    }
    if (this.#answers.size >= this.#entries) return { type: 'onceFull', revision };
    this.number += 1;
    this.#answers.set(key, { request, untilMs: Math.ceil(timeMs + LIMITS.keepMs) });
    return { type: 'incremented', number: this.number, revision: revision + 1 };
  }

  keep(key: string, answer: CommandAnswer): void {
    const entry = this.#answers.get(key);
    if (entry !== undefined) entry.answer ??= answer;
  }
}

const add: Operation = { type: 'increment', key: 'n', by: 1 };
const remove: Operation = { type: 'delete', key: 'none', prev: false };

const expire: Operation = {
  type: 'expire',
  ballot: { round: 1, leader: 1 },
  leases: [],
  keys: [],
  responses: true,
};
/** Two pairs with the same fingerprint. */
const COLLIDING = ['costarring', 'liquid', 'declinate', 'macallums'];

describe.each([4, 5])('at level %i, a request with an idempotency key', (level) => {
  it('takes effect once and gets the same answer again', () => {
    const store = new Store(level);
    const first = store.do(add, 'k');
    expect(first).toMatchObject({ type: 'incremented', number: 1, revision: 1 });
    store.do(add);
    expect(store.do(add, 'k')).toEqual({
      type: 'replayed',
      revision: 2,
      answer: first,
      isCut: false,
    });
    expect(store.revision).toBe(2);
  });

  it('is refused if another request used the key', () => {
    const store = new Store(level);
    store.do(add, 'k');
    expect(store.do(add, 'k', 'b')).toEqual({ type: 'onceMismatch', revision: 1 });
  });

  it('gets the same failure again, with a revision that exists', () => {
    const store = new Store(level);
    const first = store.do(remove, 'k');
    expect(first).toEqual({ type: 'absent', revision: 1 });
    store.do({ type: 'put', key: 'none', value: new Uint8Array(), contentType: '', prev: false });
    expect(store.do(remove, 'k')).toMatchObject({ type: 'replayed', answer: first, revision: 2 });
    expect(store.items.has('none')).toBe(true);
  });

  it('takes effect again once its answer has expired, and not earlier', () => {
    const store = new Store(level);
    store.do(add, 'k');
    store.timeMs = 99.5;
    expect(store.do(add, 'k').type).toBe('replayed');
    store.timeMs = 100;
    expect(store.do(add, 'k', 'b')).toMatchObject({ type: 'incremented', number: 2 });
    expect(store.do(add, 'k', 'b').type).toBe('replayed');
  });

  it.each([{ entries: 3 }, { bytes: 150 }])(
    'is refused if there is no room to keep its answer: %o',
    (limits) => {
      const store = new Store(level, limits);
      for (const key of ['a', 'b', 'c']) store.do(add, key);
      const { revision } = store;
      expect(store.do(add, 'd')).toEqual({ type: 'onceFull', revision });
      expect(store.do(add, 'c').type).toBe('replayed');
      expect(store.do(add).type).toBe('incremented');
      store.timeMs = 100;
      expect(store.do(add, 'd').type).toBe('incremented');
    },
  );

  it('gets its answer again without the data if that was too large to keep', () => {
    const store = new Store(level);
    const value = new Uint8Array(MAX_KEPT_BYTES);
    const put: Operation = { type: 'put', key: 'x', value, contentType: '', prev: true };
    store.do(put);
    expect(store.do(put, 'k')).toMatchObject({ prev: { value } });
    const again = store.do(put, 'k');
    expect(again).toMatchObject({
      type: 'replayed',
      isCut: true,
      answer: { type: 'put', revision: 2 },
    });
    expect(again).not.toHaveProperty('answer.prev');
  });

  it('that waits for a lock gets the final answer again', () => {
    const store = new Store(level);
    const release: Operation = { type: 'lockRelease', name: 'l' };
    const acquire: Operation = { type: 'lockAcquire', name: 'l', ttlMs: 50, waitMs: 20 };
    store.do(acquire);
    const queued = store.do(acquire, 'k');
    assert.ok(queued.type === 'lockQueued');
    const { waiter } = queued;
    const again = { type: 'replayed', answer: queued };
    expect(store.do(acquire, 'k')).toMatchObject(again);
    store.do(release);
    expect(store.do(acquire, 'k')).toMatchObject(again);
    const leave: Operation = { type: 'lockLeave', name: 'l', waiter, givesBack: false };
    const held = store.do(leave, 'k');
    expect(held).toMatchObject({ type: 'lockHeld', fence: 3 });
    for (const givesBack of [true, false]) {
      const later = store.do({ ...leave, givesBack }, 'k');
      expect(later).toMatchObject({ type: 'replayed', answer: held });
    }
    store.do(release);
    expect(store.do(acquire, 'k')).toMatchObject({ type: 'replayed', answer: held });
    store.timeMs = 100;
    store.do(add, 'other');
    expect(store.do(acquire, 'k').type).toBe('lockHeld');
  });

  it('is applied again if it waited for a lock in vain', () => {
    const store = new Store(level);
    const acquire: Operation = { type: 'lockAcquire', name: 'l', ttlMs: 50, waitMs: 20 };
    store.do(acquire);
    const queued = store.do(acquire, 'k');
    store.timeMs = 19;
    expect(store.do(acquire, 'k')).toMatchObject({ type: 'replayed', answer: queued });
    store.timeMs = 20;
    const anew = store.do(acquire, 'k');
    expect(anew.type).toBe('lockQueued');
    expect(anew).not.toMatchObject({ waiter: queued.type === 'lockQueued' && queued.waiter });
  });

  it('behaves like a plain table of answers and their expiry times', () => {
    const step = fc.record({
      key: fc.constantFrom(...COLLIDING),
      request: fc.constantFrom('p', 'q'),
      passes: fc.constantFrom(0, 0, 10, level === 4 ? 45.5 : 40, 100),
      expires: fc.boolean(),
    });
    fc.assert(
      fc.property(
        fc.array(step, { maxLength: 40 }),
        fc.constantFrom(2, 3, 100),
        (steps, entries) => {
          const store = new Store(level, { entries });
          const table = new Table(entries);
          for (const { expires, key, passes, request } of steps) {
            store.timeMs += passes;
            if (expires && level === 5) store.do(expire);
            const expected = table.expect(key, request, store);
            const answer = store.do(add, key, request);
            expect(answer).toMatchObject(expected);
            table.keep(key, answer);
          }
          expect(store.items.get('n')?.version ?? 0).toBe(table.number);
        },
      ),
      { numRuns: 500 },
    );
  });
});

describe('stored responses', () => {
  it('are deleted by later requests at level 4', () => {
    const store = new Store(4);
    for (let at = 0; at < 50; at += 1) store.do(add, `k${at}`);
    expect(store.systemItems).toBe(101);
    store.timeMs = 1000;
    for (let at = 0; at < 10; at += 1) store.do(add, `l${at}`);
    expect(store.systemItems).toBe(21);
  });

  it('have short keys at level 5, unless their fingerprints collide', () => {
    const store = new Store(5);
    for (const key of ['k'.repeat(255), 'costarring', 'liquid']) store.do(add, key);
    const records = [...store.items.keys()].filter((key) => key.startsWith(systemKey('p')));
    expect(records.map((key) => key.slice(14))).toEqual(['', '', 'liquid']);
  });

  it('of both levels are replayed to their last moment, and then deleted in batches', () => {
    const store = new Store(4, { entries: 10_000 });
    store.timeMs = 5;
    for (let at = 0; at < 3_000; at += 1) store.do(add, `old ${at}`);
    store.level = 5;
    for (let at = 0; at < 3_000; at += 1) store.do(add, `new ${at}`);
    store.timeMs = 104.9;
    store.do(expire);
    store.do(add, 'young');
    for (const key of ['old 7', 'new 7']) expect(store.do(add, key).type).toBe('replayed');
    store.timeMs = 110;
    const view = { item: (key: string) => store.items.get(key) };
    store.do(expire);
    expect([queueDueMs(view), generationDueMs(view)]).toEqual([105, 110]);
    store.do(expire);
    expect([queueDueMs(view), generationDueMs(view)]).toEqual([Infinity, 210]);
    expect(store.systemItems).toBe(2);
    expect(store.do(add, 'young').type).toBe('replayed');
  });

  it('are replaced by the final answer about a lock, even in a later generation without room', () => {
    const store = new Store(5, { entries: 1 });
    const acquire: Operation = { type: 'lockAcquire', name: 'l', ttlMs: 90, waitMs: 90 };
    store.do(acquire);
    const queued = store.do(acquire, 'k');
    assert.ok(queued.type === 'lockQueued');
    store.timeMs = 30;
    store.do({ type: 'lockRelease', name: 'l' });
    store.do({ type: 'lockLeave', name: 'l', waiter: queued.waiter, givesBack: false }, 'k');
    expect(store.do(acquire, 'k')).toMatchObject({
      type: 'replayed',
      answer: { type: 'lockHeld' },
    });
  });
});
