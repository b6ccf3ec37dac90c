/**
 * One command deletes no more data than a replica can hold in memory. The next command deletes the
 * rest.
 */
import { expect, test } from 'vitest';
import { applyCommand } from '../../src/kv/apply-command.ts';
import { MAX_CHANGED_KEYS, MAX_SUPERSEDED_BYTES, type View } from '../../src/kv/apply-context.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS } from '../../src/kv/idempotency.ts';
import type { Item } from '../../src/kv/item.ts';
import { isInRange } from '../../src/kv/key-range.ts';
import { DEFAULT_LEASE_LIMITS } from '../../src/kv/leases/lease-operations.ts';
import type { RequestedLifetime } from '../../src/kv/lifetime.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { contextAt } from './store.ts';

const MIB = 1024 * 1024;
const VALUE = new Uint8Array(MIB);
const BALLOT = { round: 1, leader: 1 };
const LIMITS = {
  changedKeys: MAX_CHANGED_KEYS,
  leases: DEFAULT_LEASE_LIMITS,
  idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
};

class Items {
  readonly #items = new Map<string, Item>();
  revision = 0;
  readonly #view: View = {
    item: (key) => this.#items.get(key),
    scan: (range, limit) =>
      [...this.#items.keys()]
        .filter((key) => isInRange(key, range))
        .toSorted()
        .slice(0, limit),
  };

  /** Returns the size of the deleted values. */
  run(operation: Operation, timeMs = 0): number {
    const context = contextAt(this.revision, { timeMs, ballot: BALLOT });
    const { writes } = applyCommand(this.#view, { operation }, context, LIMITS);
    let bytes = 0;
    for (const { key, item } of writes) {
      bytes += this.#items.get(key)?.value.length ?? 0;
      if (item === undefined) this.#items.delete(key);
      else this.#items.set(key, item);
    }
    if (writes.length > 0) this.revision += 1;
    return bytes;
  }

  put(key: string, lifetime: RequestedLifetime): void {
    this.run({ type: 'put', key, value: VALUE, contentType: '', prev: false, lifetime });
  }
}

const MOST = MAX_SUPERSEDED_BYTES + 2 * MIB;

test('keys with a time to live expire in portions', () => {
  const items = new Items();
  const keys = Array.from({ length: 256 }, (_, at) => {
    items.put(`k${at}`, { type: 'ttl', ttlMs: 1 });
    return { key: `k${at}`, revision: items.revision };
  });
  const bytes = items.run({ type: 'expire', ballot: BALLOT, leases: [], keys }, 10);
  expect(bytes).toBeGreaterThan(MAX_SUPERSEDED_BYTES);
  expect(bytes).toBeLessThan(MOST);
});

test('the keys of several leases expire in portions', () => {
  const items = new Items();
  const leases = [1, 2, 3, 4].map((lease) => {
    items.run({ type: 'leaseGrant', ttlMs: 1 });
    for (let at = 0; at < 70; at += 1) items.put(`${lease}/${at}`, { type: 'lease', lease });
    return { lease, renewals: 0 };
  });
  const bytes = items.run({ type: 'expire', ballot: BALLOT, leases, keys: [] }, 10);
  expect(bytes).toBeGreaterThan(MAX_SUPERSEDED_BYTES);
  expect(bytes).toBeLessThan(MOST);
});
