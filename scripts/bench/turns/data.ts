/** What the rows of the benchmark need in the store. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { randomBytes } from 'node:crypto';

import { ETCD_LIMITS } from '../../../src/etcd/limits.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../src/http/limits.ts';
import { MAX_RULES, MAX_TOKENS } from '../../../src/kv/access/access-operations.ts';
import { type Data, many, type Site, times } from './site.ts';
import { expectAt, textAt } from './turn-clients.ts';

export const { transactionParts: PARTS } = DEFAULT_HTTP_LIMITS;
const FILLED_AT_ONCE = 1000;
/** Leaves room for the key in a request of the etcd port. */
export const LARGEST_VALUE = randomBytes(ETCD_LIMITS.requestBytes - 100);
export const LARGE_VALUES = 40;
export const HELD_LEASE = 7;
export const RULES = times(MAX_RULES, (n) => ({ allow: 'write', keys: `ruled/${n * 2}/` }));

export function textOf(bytes: number): string {
  return randomBytes(bytes).toString('base64').slice(0, bytes);
}

export function rangeOf(prefix: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(`${prefix}/`), range_end: Buffer.from(`${prefix}0`) };
}

interface Fill {
  readonly valueBytes: number;
  /** It is granted first, and renewed with each transaction. */
  readonly lease?: number;
  readonly ttl?: string;
}

/** Writes `site.keys` keys. */
async function fill(
  { keys, v1 }: Site,
  prefix: string,
  { lease, ttl = '1h', valueBytes }: Fill,
): Promise<void> {
  if (lease !== undefined) await v1.json('POST /v1/leases', { body: { ttl, id: `${lease}` } });
  await many(Math.ceil(keys / FILLED_AT_ONCE), 2, async (part) => {
    const values = textOf(FILLED_AT_ONCE * valueBytes);
    const then = times(Math.min(FILLED_AT_ONCE, keys - part * FILLED_AT_ONCE), (n) => ({
      op: 'put',
      key: `${prefix}/${part * FILLED_AT_ONCE + n}`,
      value: values.slice(n * valueBytes, (n + 1) * valueBytes),
      lease: lease?.toString(),
    }));
    expectAt(await v1.json('POST /v1/txn', { body: { then } }), 'results.length', then.length);
    if (lease !== undefined) await v1.json(`POST /v1/leases/${lease}/keepalive`);
  });
}

export const MANY_KEYS: Data = {
  what: 'put many keys of 600 bytes, 1,000 at a time',
  make: (site) => fill(site, 'many', { valueBytes: 600 }),
};

export const DELETED_KEYS: Data = {
  what: 'delete many keys of 600 bytes by their prefix',
  async make(site) {
    const json = await site.v1.json('DELETE /v1/kv?prefix=many/');
    expectAt(json, 'deleted', site.keys);
    site.notes.set('deletion', textAt(json, 'revision'));
  },
};

export const HELD_KEYS: Data = {
  what: 'put many keys on one lease, 1,000 at a time',
  make: (site) => fill(site, 'held', { valueBytes: 16, lease: HELD_LEASE }),
};

export const LARGE_KEYS: Data = {
  what: `put ${LARGE_VALUES} of the largest values at once`,
  make: ({ v1 }) =>
    many(LARGE_VALUES, LARGE_VALUES, (n) =>
      v1.json(`PUT /v1/kv/large/${n}`, { body: LARGEST_VALUE }),
    ),
};

export const MANY_LEASES: Data = {
  what: 'grant many leases, 64 at a time',
  make: ({ keys, v1 }) =>
    many(keys / 10, 64, () => v1.json('POST /v1/leases', { body: { ttl: '1h' } })),
};

export const TOKENS: Data = {
  what: 'create a token without rules, and one with 100',
  async make({ notes, v1 }) {
    for (const [name, rules] of Object.entries({ none: [], ruled: RULES })) {
      const json = await v1.json('POST /v1/access/tokens', { body: { name, rules } });
      notes.set(name, textAt(json, 'token'));
    }
  },
};

export const ALL_TOKENS: Data = {
  what: 'create many tokens with 100 rules each, 16 at a time',
  make: ({ keys, v1 }) =>
    many(Math.min(MAX_TOKENS - 2, keys / 10), 16, (n) =>
      v1.json('POST /v1/access/tokens', { body: { name: `t-${n}`, rules: RULES } }),
    ),
};

/** Runs a request that must delete all of `HELD_KEYS`. The next row gets them anew. */
export async function deletingHeld(site: Site, request: () => Promise<unknown>): Promise<void> {
  await request();
  expectAt(await site.v1.json('GET /v1/kv?prefix=held/&count'), 'count', 0);
  await site.v1.open(`DELETE /v1/leases/${HELD_LEASE}`).then((response) => response.toArray());
  site.present.delete(HELD_KEYS);
}

export const EXPIRING_KEYS: Data = {
  what: HELD_KEYS.what,
  async make(site) {
    await fill(site, 'expiring', { valueBytes: 16, lease: HELD_LEASE + 1, ttl: '5s' });
  },
};
