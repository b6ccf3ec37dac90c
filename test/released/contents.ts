/** Everything that clients can read from the store, in the format of `expected.json`. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { z } from 'zod';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';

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
const AUTHOR = z.object({ type: z.string(), name: z.string() });
const AUTHORSHIP = z.object({
  authors: z.array(AUTHOR.nullable()).optional(),
  notes: z.unknown().optional(),
});
/** From 0.9.0 on, an author also has the revision that created its token. */
const WHOLE_AUTHORSHIP = AUTHORSHIP.extend({ authors: z.unknown().optional() });
const HOLDER = z.object({ fence: z.number(), author: AUTHOR, process: z.string() });
const LOCK = z.object({ fence: z.number() });

const TOKENS = z.object({
  admin: z.string(),
  web: z.string(),
  revoked: z.string(),
  /** An old secret in its overlap. */
  expiring: z.string().optional(),
  expired: z.string().optional(),
  /** It may use only its own leases. */
  team: z.string().optional(),
  declared: z.string().optional(),
});
const ACCESS = z.object({
  tokens: z.array(
    z.object({
      name: z.string(),
      rules: z.unknown(),
      declared: z.boolean().optional(),
      ratePerSecond: z.number().optional(),
      bytesPerSecond: z.number().optional(),
    }),
  ),
});
const ROWS = z.array(z.record(z.string(), z.unknown()));

function tokensOf(release: string): z.infer<typeof TOKENS> {
  return TOKENS.parse(JSON.parse(readFileSync(`test/released/${release}/tokens.json`, 'utf8')));
}

/** The same in the data of every release. */
export const ADMIN_TOKEN = tokensOf('73bd81f6').admin;

export interface Contents {
  readonly count: number;
  readonly items: readonly unknown[];
  readonly lease: unknown;
  /** The id, priority and read lease of each member, since version 0.6.0. */
  readonly members?: unknown;
  /** The authors and notes in the history of one key, since version 0.8.0. */
  readonly authors?: unknown;
}

export function expectedOf(release: string): Contents {
  return JSON.parse(readFileSync(`test/released/${release}/expected.json`, 'utf8'));
}

/** A restore leaves out the history, and makes a cluster of one without priority or read lease. */
export function expectedAfterRestore(release: string): object {
  const expected = expectedOf(release);
  const members = expected.members === undefined ? undefined : [[1, 0, 0]];
  const authors = expected.authors === undefined ? undefined : expect.anything();
  // The restore is later than the 30 days that the saved token lasts.
  const aged = 'expiry' in expected && { expiry: [401, 401] };
  const notes = 'deleteNote' in expected && { deleteNote: undefined };
  return { ...expected, history: expect.anything(), members, authors, ...aged, ...notes };
}

/** Of the data of release 1af4307. */
export async function contentsOf(url: string): Promise<Contents> {
  const items = await itemsOf(url);
  const lease = LEASE.parse(await (await fetch(`${url}/v1/leases/1`)).json());
  return { count: items.length, items, lease };
}

/** Of the data of the later releases, which has access control. */
export async function guardedContentsOf(
  release: string,
  replica: ReplicaProcess,
): Promise<unknown> {
  const { clientUrl: url } = replica;
  const tokens = tokensOf(release);
  const ask = (path: string, token = tokens.admin) => fetch(url + path, { headers: bearer(token) });
  const json = async (path: string): Promise<unknown> => (await ask(path)).json();
  const statusOf = async (path: string, token?: string) => (await ask(path, token)).status;
  const tableOf = async (path: string, list: string, fields: readonly string[]) => {
    const rows = z.object({ [list]: ROWS }).parse(await json(path))[list];
    return rows?.map((row) => fields.map((field) => row[field]));
  };
  const items = await itemsOf(url, bearer(tokens.admin));
  const history: Record<string, unknown> = {};
  for (const key of ['busy', 'long/busy', 'gone']) {
    history[key] = HISTORY.parse(await json(`/v1/history/${key}`)).items?.map(itemOf);
  }
  const replayed = await fetch(`${url}/v1/kv/stock?incr=-1`, {
    method: 'POST',
    headers: { ...bearer(tokens.admin), 'Idempotency-Key': 'order-17' },
  });
  return {
    count: items.length,
    items,
    history,
    lease: LEASE.parse(await json('/v1/leases/4711')),
    fence: LOCK.parse(await json('/v1/locks/office')).fence,
    compacted: await statusOf('/v1/kv/early?revision=1'),
    rights: [
      await statusOf('/v1/kv/app/name', tokens.web),
      await statusOf('/v1/kv/busy', tokens.web),
      await statusOf('/v1/kv/app/name', tokens.revoked),
    ],
    replayed: (await replayed.text()).trim(),
    user: 'user' in expectedOf(release) ? await readsOfUser(replica) : undefined,
    ...('quotas' in expectedOf(release) && {
      expiry: [
        await statusOf('/v1/kv/app/name', tokens.expiring),
        await statusOf('/v1/kv/app/name', tokens.expired),
      ],
      quotas: await tableOf('/v1/quotas', 'quotas', [
        'prefix',
        'maxKeys',
        'maxBytes',
        'keys',
        'bytes',
      ]),
      members: await tableOf('/v1/cluster', 'members', ['id', 'priority', 'readLeaseMs']),
    }),
    ...('ownLeases' in expectedOf(release) && {
      ownLeases: [
        await statusOf('/v1/leases/2', tokens.team),
        await statusOf('/v1/leases/4711', tokens.team),
      ],
      declared: await statusOf('/v1/kv/app/name', tokens.declared),
      tokens: ACCESS.parse(await json('/v1/access')).tokens.filter(({ name }) =>
        ['team', 'declared'].includes(name),
      ),
    }),
    ...('authors' in expectedOf(release) && {
      authors: AUTHORSHIP.parse(await json('/v1/history/app%2Fnoted')),
      pagedTokens: ACCESS.parse(await json('/v1/access')).tokens.filter(({ name }) =>
        name.startsWith('paged-'),
      ).length,
    }),
    ...('holder' in expectedOf(release) && {
      authors: WHOLE_AUTHORSHIP.parse(await json('/v1/history/app%2Fnoted')),
      deleteNote: AUTHORSHIP.parse(await json('/v1/history/noted-delete')).notes,
      holder: HOLDER.parse(await json('/v1/locks/named')),
    }),
  };
}

/** Logs in at the etcd port, and reads an allowed and a forbidden key: the count, or the status. */
async function readsOfUser({ etcdUrl }: ReplicaProcess): Promise<readonly unknown[]> {
  const post = (path: string, body: object, headers = {}) =>
    fetch(`${etcdUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
  const login = await post('auth/authenticate', { name: 'reader', password: 'test-password' });
  const { token } = JSON.parse(await login.text());
  return Promise.all(
    ['app/name', 'busy'].map(async (key) => {
      const response = await post('kv/range', { key: btoa(key) }, { Authorization: token });
      return response.ok ? JSON.parse(await response.text()).count : response.status;
    }),
  );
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
