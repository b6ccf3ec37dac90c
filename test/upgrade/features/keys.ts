/** Keys, transactions and their history. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { expect } from 'vitest';
import { BOOLEAN_TYPE } from '../../../src/kv/literal-types.ts';
import type { Feature } from './feature.ts';

const singleKeys: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      const path = `kv/single/${name}`;
      const { revision } = await call(`PUT ${path}`, 201, 'one', { 'If-None-Match': '*' });
      const unchanged = { 'If-Match': `"1", "${revision}"` };
      const second = await call(`PUT ${path}?prev`, 200, 'two', unchanged);
      expect(second).toMatchObject({ version: 2, prev: { value: 'one', revision } });
      await call(`PUT ${path}`, '412 condition_failed', 'three', unchanged);
      await call(`POST ${path}?incr=1`, '409 not_a_number');
      const deleted = await call(`DELETE ${path}?prev&trace`, 200);
      expect(deleted).toMatchObject({ deleted: 1, prev: { value: 'two' } });
      await call(`GET ${path}`, '404 key_not_found');
      expect(await call(`GET ${path}?revision=${revision}`, 200)).toBe('one');
      const binary = `kv?key64=${Buffer.from(`\xff${name}`, 'latin1').toString('base64url')}`;
      await call(`PUT ${binary}`, 201, name);
      expect(await call(`GET ${binary}`, 200)).toBe(name);
    },
  }),
};

const typedValues: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      const path = `kv/typed/${name}`;
      await call(`PUT ${path}`, 201, 'true', { 'Content-Type': BOOLEAN_TYPE });
      await call(`PUT ${path}`, 200, 'false');
      const { prev } = await call(`PUT ${path}?prev`, 200, 'auto', { Prefer: 'exact-type' });
      expect(prev).toMatchObject({ value: 'false', contentType: BOOLEAN_TYPE });
    },
  }),
};

const largeTransactions: Feature = {
  begin: () => ({
    async atChanged({ call }) {
      const then = Array.from({ length: 1_200 }, () => ({ op: 'get', key: 'absent' }));
      expect((await call('POST txn', 200, { then })).results).toHaveLength(then.length);
    },
  }),
};

const longValues: Feature = {
  begin() {
    const written = new Map<string, string>();
    return {
      async atEach({ call }) {
        const { items } = await call('GET kv?prefix=long/', 200);
        const keys = [...written.keys()].toSorted();
        expect(items).toMatchObject(keys.map((key) => ({ key, value: written.get(key) })));
      },
      async atChanged({ call, name }) {
        for (const key of ['long/replaced', `long/${name}`]) {
          const value = name.padEnd(8_192, 'x');
          await call(`PUT kv/${key}`, written.has(key) ? 200 : 201, value);
          written.set(key, value);
        }
      },
    };
  },
};

/** A response that one version has stored is replayed by the other. */
const idempotencyKeys: Feature = {
  async begin(call) {
    await call('PUT kv/stock', 201, '0');
    const orders: Record<string, string>[] = [];
    return {
      async atEach({ call }) {
        const sums = await Promise.all(
          orders.map((key) => call('POST kv/stock?incr=1', 200, undefined, key)),
        );
        expect(sums.map(Number)).toEqual(orders.map((_, at) => at + 1));
        expect(await call('GET kv/stock', 200)).toBe(`${orders.length}`);
      },
      async atChanged({ call, name }) {
        const key = { 'Idempotency-Key': name };
        orders.push(key);
        expect(Number(await call('POST kv/stock?incr=1', 200, undefined, key))).toBe(orders.length);
        await call('POST kv/stock?incr=2', '422 idempotency_mismatch', undefined, key);
      },
    };
  },
};

const transactions: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      const prefix = `txn/${name}/`;
      const [a, b] = [`${prefix}a`, `${prefix}b`];
      const body = {
        if: [{ key: a, exists: false }],
        then: [
          { op: 'put', key: a, value: 'x' },
          { op: 'incr', key: b, incr: 2 },
          { op: 'list', prefix },
        ],
      };
      const { results, revision } = await call('POST txn', 200, body);
      const items = [
        { key: a, value: 'x', revision },
        { key: b, value: '2', revision },
      ];
      expect(results).toMatchObject([{ created: true }, { created: true }, { items }]);
      await call('POST txn', '412 guards_failed', body);
      const other = await call('POST txn', 200, { ...body, else: [{ op: 'get', key: a }] });
      expect(other).toMatchObject({ succeeded: false, results: [items[0]] });
      expect(await call(`DELETE kv?prefix=${prefix}`, 200)).toMatchObject({ deleted: 2 });
    },
  }),
};

const ranges: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      const prefix = `range/${name}/`;
      const puts = ['a', 'b', 'c'].map((value) => ({ op: 'put', key: prefix + value, value }));
      const { results } = await call('POST txn', 200, {
        then: [
          { op: 'txn', if: [{ prefix, exists: false }], then: puts },
          { op: 'list', prefix, order: 'value', descending: true, limit: 1, count: true },
        ],
      });
      expect(results).toMatchObject([{ succeeded: true }, { count: 3, items: [{ value: 'c' }] }]);
      const deleted = await call(`DELETE kv?start=${prefix}a&end=${prefix}c&prev`, 200);
      expect(deleted).toMatchObject({ deleted: 2, prev: [{ value: 'a' }, { value: 'b' }] });
      expect(await call(`GET kv?prefix=${prefix}`, 200)).toMatchObject({ items: [{ value: 'c' }] });
    },
  }),
};

/** Each step discards one more of the first revisions, which no watch needs. */
const compaction: Feature = {
  async begin(call) {
    await call('PUT kv/early', 201, 'x');
    for (let count = 0; count < 16; count += 1) await call('PUT kv/early', 200, 'x');
    let revision = 2;
    await call('POST compact', 200, { revision });
    return {
      async atEach({ call }) {
        const refusal = await call('GET kv/early?revision=1', '410 compacted');
        expect(refusal).toMatchObject({ oldestRevision: revision });
      },
      async atChanged({ call }) {
        revision += 1;
        await call('POST compact', 200, { revision });
      },
    };
  },
};

const LONG_KEY = `kv/${'k'.repeat(1_500)}`;

const longKeys: Feature = {
  async begin(call) {
    await call(`PUT ${LONG_KEY}`, 201, 'kept');
    return {
      async atEach({ call, name }) {
        await call(`PUT ${LONG_KEY}${name}`, 201, name);
        expect(await call(`GET ${LONG_KEY}${name}`, 200)).toBe(name);
        expect(await call(`GET ${LONG_KEY}`, 200)).toBe('kept');
      },
    };
  },
};

export const KEY_FEATURES = [
  singleKeys,
  typedValues,
  largeTransactions,
  longValues,
  idempotencyKeys,
  transactions,
  ranges,
  compaction,
  longKeys,
];
