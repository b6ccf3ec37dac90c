/** Everything that clients can read from the store, in the format of `expected.json`. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { z } from 'zod';

const LINE = z.looseObject({
  value: z.string().optional(),
  encoding: z.string().optional(),
  // These change all the time.
  expiresAt: z.unknown().optional(),
  remaining: z.unknown().optional(),
  ttl: z.unknown().optional(),
});
const LEASE = z.object({ id: z.string(), keys: z.array(z.unknown()) });
const HISTORY = z.object({ items: z.array(z.unknown()).optional() });
const LOCK = z.object({ fence: z.number() });

export const TOKENS = z
  .object({ admin: z.string(), web: z.string(), revoked: z.string() })
  .parse(JSON.parse(readFileSync('test/released/73bd81f6/tokens.json', 'utf8')));

export interface Contents {
  readonly count: number;
  readonly items: readonly unknown[];
  readonly lease: unknown;
}

export function expectedOf(release: string): Contents {
  return JSON.parse(readFileSync(`test/released/${release}/expected.json`, 'utf8'));
}

/** Of the data of release 1af4307. */
export async function contentsOf(url: string): Promise<Contents> {
  const items = await itemsOf(url);
  const lease = LEASE.parse(await (await fetch(`${url}/v1/leases/1`)).json());
  return { count: items.length, items, lease };
}

/** Of the data of release 73bd81f6. */
export async function guardedContentsOf(url: string): Promise<unknown> {
  const ask = (path: string, token = TOKENS.admin) => fetch(url + path, { headers: bearer(token) });
  const json = async (path: string): Promise<unknown> => (await ask(path)).json();
  const statusOf = async (path: string, token?: string) => (await ask(path, token)).status;
  const items = await itemsOf(url, bearer(TOKENS.admin));
  const history: Record<string, unknown> = {};
  for (const key of ['busy', 'long/busy', 'gone']) {
    history[key] = HISTORY.parse(await json(`/v1/history/${key}`)).items?.map(itemOf);
  }
  const replayed = await fetch(`${url}/v1/kv/stock?incr=-1`, {
    method: 'POST',
    headers: { ...bearer(TOKENS.admin), 'Idempotency-Key': 'order-17' },
  });
  return {
    count: items.length,
    items,
    history,
    lease: LEASE.parse(await json('/v1/leases/4711')),
    fence: LOCK.parse(await json('/v1/locks/office')).fence,
    compacted: await statusOf('/v1/kv/early?revision=1'),
    rights: [
      await statusOf('/v1/kv/app/name', TOKENS.web),
      await statusOf('/v1/kv/busy', TOKENS.web),
      await statusOf('/v1/kv/app/name', TOKENS.revoked),
    ],
    replayed: (await replayed.text()).trim(),
  };
}

export function bearer(token: string): Record<string, string> {
  return { Authorization: `Bearer ${token}` };
}

async function itemsOf(url: string, more: Record<string, string> = {}): Promise<unknown[]> {
  const headers = { ...more, Accept: 'application/x-ndjson' };
  const list = await fetch(`${url}/v1/kv?prefix=`, { headers });
  const lines = (await list.text()).trimEnd().split('\n');
  return lines
    .map((line) => JSON.parse(line))
    .filter((line) => 'key' in line || 'key64' in line)
    .map(itemOf);
}

function itemOf(line: unknown): unknown {
  const { expiresAt: _at, remaining: _left, ttl: _ttl, value, ...item } = LINE.parse(line);
  if (value === undefined) return item;
  const bytes = Buffer.from(value, item.encoding === 'base64' ? 'base64' : 'utf8');
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  return { ...item, sha256, bytes: bytes.length };
}
