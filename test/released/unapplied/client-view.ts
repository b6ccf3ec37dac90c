/** What a client sees of a cluster in this folder, in a form that is the same in every version. */
import { createHash } from 'node:crypto';
import { z } from 'zod';

export const ADMIN_TOKEN = 'test-admin-token-0123456789abcdef0123456789abcdef';
/** Only the leader accepted the put of this key, so an election may keep it or drop it. */
export const MINORITY_KEY = 'minority';
/** A token wrote this key, in the last acknowledged revision. */
export const LAST_KEY = 'team/last';

/** How the names of the tokens begin that only fill the list. */
export const FILLER = 'f';

export interface Call {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON. */
  readonly body?: string | object;
  readonly token?: string | undefined;
}

/** Requests with an idempotency key. By the end, each would have another result if it ran again. */
export const STORED_CALLS: readonly Call[] = [
  { method: 'POST', path: '/v1/kv/stock?incr=-1', headers: { 'Idempotency-Key': 'order-17' } },
  {
    method: 'PUT',
    path: '/v1/kv/taken',
    body: 'mine',
    headers: { 'Idempotency-Key': 'claim-1', 'If-None-Match': '*' },
  },
];

const ITEM = z.object({
  key: z.string().optional(),
  value: z.string().transform(shortened).optional(),
  createRevision: z.number().optional(),
  revision: z.number(),
  version: z.number().optional(),
  lease: z.string().optional(),
  deleted: z.boolean().optional(),
});
const NEXT = z.string().nullish();
const ITEMS = z.object({ revision: z.number(), items: z.array(ITEM), next: NEXT });
const HISTORY = ITEMS.extend({
  authors: z.array(z.object({ name: z.string() }).nullable()).default([]),
});
const LEASES = z.object({
  items: z.array(
    z.object({
      id: z.string(),
      ttl: z.string(),
      keys: z.array(z.unknown()),
      lock: z.string().optional(),
    }),
  ),
});
const LOCK = z.object({ fence: z.number(), lease: z.string() });
const TOKENS = z.object({
  tokens: z.array(z.object({ name: z.string(), rules: z.unknown(), createdRevision: z.number() })),
  next: NEXT,
});
const CLUSTER = z.object({ clusterId: z.string() });

export function send(url: string, call: Call): Promise<Response> {
  const { body, method = 'GET', path, token = ADMIN_TOKEN } = call;
  const isJson = typeof body === 'object';
  const headers = {
    Authorization: `Bearer ${token}`,
    ...(isJson && { 'Content-Type': 'application/json' }),
    ...call.headers,
  };
  return fetch(url + path, {
    method,
    headers,
    body: isJson ? JSON.stringify(body) : (body ?? null),
  });
}

/** `teamToken` is absent at level 1, which has no access control. */
export async function clientViewOf(url: string, teamToken: string | undefined) {
  const json = async (path: string): Promise<unknown> => (await send(url, { path })).json();
  const pagesOf = async <Page extends { next?: string | null | undefined }>(
    path: string,
    query: string,
    schema: z.ZodType<Page>,
  ) => {
    let page = schema.parse(await json(path + query));
    const pages: [Page, ...Page[]] = [page];
    while (typeof page.next === 'string') {
      page = schema.parse(
        await json(
          `${path}${query === '' ? '?' : `${query}&`}cursor=${encodeURIComponent(page.next)}`,
        ),
      );
      pages.push(page);
    }
    return pages;
  };
  const pages = await pagesOf('/v1/kv', '?prefix=', ITEMS);
  const all = pages.flatMap((page) => page.items);
  const items = all.filter(({ key }) => key !== MINORITY_KEY);
  const history: Record<string, { items: unknown; authors: string[] }> = {};
  for (const key of ['chain', 'stock', 'taken', LAST_KEY]) {
    const page = HISTORY.parse(await json(`/v1/history/${encodeURIComponent(key)}`));
    history[key] = { items: page.items, authors: page.authors.flatMap((one) => one?.name ?? []) };
  }
  const leases = LEASES.parse(await json('/v1/leases')).items;
  const stored = [];
  for (const call of STORED_CALLS) {
    const response = await send(url, call);
    const text = await response.text();
    stored.push({ status: response.status, body: response.ok ? text.trim() : undefined });
  }
  const accessOf = async (token: string) => {
    const every = (await pagesOf('/v1/access', '', TOKENS)).flatMap((page) => page.tokens);
    const tokens = every.filter(({ name }) => !name.startsWith(FILLER));
    const leaseStatuses = await Promise.all(
      leases.map(async ({ id }) => (await send(url, { path: `/v1/leases/${id}`, token })).status),
    );
    return { tokens, fillers: every.length - tokens.length, leaseStatuses };
  };
  return {
    clusterId: CLUSTER.parse(await json('/v1/cluster')).clusterId,
    revision: pages[0].revision - (all.length - items.length),
    items,
    history,
    leases,
    lock: LOCK.parse(await json('/v1/locks/office')),
    stored,
    access: teamToken === undefined ? undefined : await accessOf(teamToken),
  };
}

function shortened(value: string): string {
  return value.length <= 64 ? value : `sha256:${createHash('sha256').update(value).digest('hex')}`;
}
