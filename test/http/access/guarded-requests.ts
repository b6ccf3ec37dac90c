/** A row for each route: a request, and the tokens that get a response. All others are refused. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import type { Rules } from '../../../src/kv/access/rules.ts';
import type { MemoryReplica } from '../memory-replica.ts';
import { addToken, order, revoke, textOf, turnOn } from './tokens.ts';

export const ADMIN_TOKEN = 'the-admin-of-this-test';

/** The tokens of the store. Each has one kind of right, for `a/` where that can be limited. */
const TOKENS = {
  readKeys: [{ allow: 'read', keys: 'a/' }],
  writeKeys: [{ allow: 'write', keys: 'a/' }],
  readLocks: [{ allow: 'read', locks: 'a/' }],
  writeLocks: [{ allow: 'write', locks: 'a/' }],
  readLeases: [{ allow: 'read', leases: true }],
  writeLeases: [{ allow: 'write', leases: true }],
  readCluster: [{ allow: 'read', cluster: true }],
  writeCluster: [{ allow: 'write', cluster: true }],
  readAccess: [{ allow: 'read', access: true }],
  writeAccess: [{ allow: 'write', access: true }],
  nothing: [],
} as const satisfies Readonly<Record<string, Rules>>;

type TokenKind = keyof typeof TOKENS;

const KEBAB = (kind: string): string =>
  kind.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** The `Authorization` of each kind of caller. */
export const CALLERS: Readonly<Record<string, string | undefined>> = {
  ...Object.fromEntries(Object.keys(TOKENS).map((kind) => [kind, `Bearer ${textOf(KEBAB(kind))}`])),
  admin: `Bearer ${ADMIN_TOKEN}`,
  none: undefined,
  wrong: 'Bearer synod_write-keys_d3Jvbmc',
  revoked: `Bearer ${textOf('revoked')}`,
  otherScheme: `Basic ${textOf('write-keys')}`,
};

/** They are nobody, so they get a 401. */
export const STRANGERS: ReadonlySet<string> = new Set(['none', 'wrong', 'revoked', 'otherScheme']);

export async function giveTokens(replica: MemoryReplica): Promise<void> {
  for (const [kind, rules] of Object.entries(TOKENS)) {
    await addToken(replica, KEBAB(kind), rules);
  }
  await addToken(replica, 'revoked', TOKENS.writeKeys);
  await revoke(replica, 'revoked');
  await turnOn(replica);
}

/** Something to find in each part of the store, in and outside of `a/`. */
export async function fill(replica: MemoryReplica): Promise<void> {
  await order(replica, { type: 'leaseGrant', ttlMs: 60_000 });
  for (const key of ['a/1', 'b/1', 'b/2']) {
    const put = { type: 'put', key, value: Buffer.from('7'), contentType: 'text/plain' } as const;
    await order(replica, { ...put, prev: false });
    await order(replica, { ...put, prev: false, lifetime: { type: 'lease', lease: 1 } });
  }
  for (const name of ['a/jobs', 'b/jobs']) {
    await order(replica, { type: 'lockAcquire', name, ttlMs: 60_000, waitMs: 0 });
  }
}

export interface GuardedRequest {
  readonly target: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The tokens that are not refused, apart from the admin's. */
  readonly allows: readonly TokenKind[] | 'everybody' | 'everyToken';
}

const JSON_BODY = { 'Content-Type': 'application/json' };
const READS = ['readKeys', 'writeKeys'] as const;
const CLUSTER = ['readCluster', 'writeCluster'] as const;
const NOBODY_ELSE = [] as const;
const ADDRESS = '"peerUrl":"http://127.0.0.1:7631","clientUrl":"http://127.0.0.1:7630"';

function moved(text: string): string {
  return text.replaceAll('a/', 'b/').replaceAll('a%2F', 'b%2F');
}

/** The same request for a key that the tokens may use, and for one that only the admin may. */
function both(
  allows: readonly TokenKind[],
  request: Omit<GuardedRequest, 'allows'>,
): readonly GuardedRequest[] {
  const { body, headers = {}, target } = request;
  const other = {
    target: moved(target),
    headers: Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [
        name,
        name === 'Fence' ? moved(value) : value,
      ]),
    ),
    ...(body === undefined ? {} : { body: moved(body) }),
  };
  return [
    { ...request, allows },
    { ...other, allows: NOBODY_ELSE },
  ];
}

function transaction(allows: readonly TokenKind[], json: object): readonly GuardedRequest[] {
  return both(allows, { target: '/v1/txn', headers: JSON_BODY, body: JSON.stringify(json) });
}

function change(target: string, body?: string): readonly GuardedRequest[] {
  const json = body === undefined ? {} : { headers: JSON_BODY, body };
  return [{ target, ...json, allows: ['writeCluster'] }];
}

/** By method and path. `HEAD` has the rows of `GET`. */
export const GUARDED_REQUESTS: Readonly<Record<string, readonly GuardedRequest[]>> = {
  'GET /v1/kv/{key}': [
    ...both(READS, { target: '/v1/kv/a/1' }),
    ...both(READS, { target: '/v1/kv/a/1?revision=1' }),
    ...both(READS, { target: '/v1/kv/a/1', headers: { 'If-None-Match': '"1"' } }),
    ...both(READS, { target: '/v1/kv/a/1', headers: { 'If-Match': '"1"' } }),
    { target: '/v1/kv?key64=Yi8x', allows: NOBODY_ELSE },
    { target: '/v1/kv/%62%2F1', allows: NOBODY_ELSE },
    { target: '/v1/kv/a', allows: NOBODY_ELSE },
  ],
  'PUT /v1/kv/{key}': [
    ...both(['writeKeys'], { target: '/v1/kv/a/new', body: 'x' }),
    ...both(['writeKeys'], { target: '/v1/kv/a/1?prev', body: 'x' }),
    ...both(['writeKeys'], { target: '/v1/kv/a/1', body: 'x', headers: { 'If-Match': '"99"' } }),
    ...both(['writeKeys'], { target: '/v1/kv/a/1', body: 'x', headers: { 'If-None-Match': '*' } }),
    { target: '/v1/kv/a/1?lease=1', body: 'x', allows: NOBODY_ELSE },
    { target: '/v1/kv/a/1', body: 'x', headers: { Fence: 'a%2Fjobs=1' }, allows: NOBODY_ELSE },
  ],
  'DELETE /v1/kv/{key}': both(['writeKeys'], { target: '/v1/kv/a/gone?prev' }),
  'POST /v1/kv/{key}': both(['writeKeys'], { target: '/v1/kv/a/count?incr=1' }),
  'GET /v1/kv': [
    ...both(READS, { target: '/v1/kv?prefix=a/' }),
    ...both(READS, { target: '/v1/kv?prefix=a/&count' }),
    ...both(READS, { target: '/v1/kv?prefix=a/&keys&limit=1' }),
    ...both(READS, {
      target: '/v1/kv?prefix=a/',
      headers: { Accept: 'application/x-ndjson' },
    }),
    ...both(READS, { target: '/v1/kv?prefix=a/&order=value&minRevision=1&withCount' }),
    { target: '/v1/kv', allows: READS },
  ],
  'DELETE /v1/kv': [
    ...both(['writeKeys'], { target: '/v1/kv?prefix=a/gone' }),
    ...both(['writeKeys'], { target: '/v1/kv?start=a/x&end=a/y&prev' }),
    { target: '/v1/kv?prefix=a', allows: NOBODY_ELSE },
    { target: '/v1/kv?start=a/x&end=b', allows: NOBODY_ELSE },
    { target: '/v1/kv?start=c', allows: NOBODY_ELSE },
  ],
  'POST /v1/txn': [
    ...transaction(READS, { if: [{ prefix: 'a/', lease: null }], then: [], else: [] }),
    ...transaction(NOBODY_ELSE, { if: [{ start: 'a/', exists: true }], then: [], else: [] }),
    ...transaction(READS, {
      then: [{ op: 'txn', if: [{ key: 'a/1', createRevision: 0 }], then: [] }],
    }),
    ...transaction(READS, { then: [{ op: 'list', prefix: 'a/', count: true, order: 'version' }] }),
    ...transaction(['writeKeys'], {
      then: [{ op: 'txn', then: [], else: [{ op: 'delete', key: 'a/gone', prev: true }] }],
    }),
    ...transaction(['writeKeys'], { then: [{ op: 'deleteRange', start: 'a/x', end: 'a/y' }] }),
    ...transaction(['writeKeys'], { then: [{ op: 'put', key: 'a/1', keepValue: true }] }),
    ...both(READS, {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"if":[{"key":"a/1","exists":true}],"then":[{"op":"get","key":"a/1"}],"else":[]}',
    }),
    ...both(['writeKeys'], {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"then":[{"op":"put","key":"a/1","value":"x"}]}',
    }),
    ...both(['writeKeys'], {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"if":[{"key":"a/1","exists":false}],"then":[],"else":[{"op":"delete","key":"a/gone"}]}',
    }),
    ...both(READS, {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"then":[{"op":"list","prefix":"a/"}]}',
    }),
    {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"then":[{"op":"list","prefix":"a"}]}',
      allows: NOBODY_ELSE,
    },
    {
      target: '/v1/txn',
      headers: JSON_BODY,
      body: '{"then":[{"op":"put","key":"a/1","value":"x","lease":"1"}]}',
      allows: NOBODY_ELSE,
    },
  ],
  'POST /v1/leases': [
    { target: '/v1/leases', headers: JSON_BODY, body: '{"ttl":"60s"}', allows: ['writeLeases'] },
    {
      target: '/v1/leases',
      headers: JSON_BODY,
      body: '{"ttl":"60s","id":"1"}',
      allows: ['writeLeases'],
    },
  ],
  'GET /v1/leases': [{ target: '/v1/leases', allows: ['readLeases', 'writeLeases'] }],
  'GET /v1/leases/{id}': [
    { target: '/v1/leases/1', allows: ['readLeases', 'writeLeases'] },
    { target: '/v1/leases/99', allows: ['readLeases', 'writeLeases'] },
  ],
  'DELETE /v1/leases/{id}': [{ target: '/v1/leases/99', allows: ['writeLeases'] }],
  'POST /v1/leases/{id}/keepalive': [
    { target: '/v1/leases/1/keepalive', allows: ['writeLeases'] },
    { target: '/v1/leases/99/keepalive', allows: ['writeLeases'] },
  ],
  'POST /v1/locks/{name}': both(['writeLocks'], {
    target: '/v1/locks/a/jobs',
    headers: JSON_BODY,
    body: '{"ttl":"10s"}',
  }),
  'GET /v1/locks': [{ target: '/v1/locks', allows: ['readLocks', 'writeLocks'] }],
  'GET /v1/locks/{name}': both(['readLocks', 'writeLocks'], { target: '/v1/locks/a/jobs' }),
  'DELETE /v1/locks/{name}': both(['writeLocks'], {
    target: '/v1/locks/a/jobs',
    headers: { Fence: 'a%2Fjobs=99' },
  }),
  'POST /v1/locks/{name}/keepalive': both(['writeLocks'], {
    target: '/v1/locks/a/jobs/keepalive',
    headers: { Fence: 'a%2Fjobs=1' },
  }),
  'GET /v1/history/{key}': both(READS, { target: '/v1/history/a/1' }),
  'GET /v1/watch': [
    ...both(READS, { target: '/v1/watch?prefix=a/&since=1' }),
    ...both(READS, { target: '/v1/watch?key=a/1' }),
    ...both(READS, { target: '/v1/watch?start=a/1&end=a/9' }),
    { target: '/v1/watch?prefix=', allows: READS },
  ],
  'GET /v1/changes': [
    ...both(READS, { target: '/v1/changes?prefix=a/' }),
    { target: '/v1/changes', allows: READS },
  ],
  'GET /v1/moment': [{ target: '/v1/moment', allows: READS }],
  'GET /v1/undo': [
    ...both(READS, { target: '/v1/undo?from=1&prefix=a/' }),
    { target: '/v1/undo?from=1', allows: READS },
  ],
  'GET /v1/events': [{ target: '/v1/events', allows: CLUSTER }],
  'GET /v1/cluster': [{ target: '/v1/cluster', allows: CLUSTER }],
  'POST /v1/cluster/leader': change('/v1/cluster/leader', '{"to":2}'),
  'PUT /v1/cluster/quorums': change('/v1/cluster/quorums', '{"phase1":2,"phase2":2}'),
  'POST /v1/cluster/level': change('/v1/cluster/level?dryRun'),
  'POST /v1/cluster/members': change('/v1/cluster/members', `{"id":4,${ADDRESS}}`),
  'PUT /v1/cluster/members/{id}': change('/v1/cluster/members/3', `{${ADDRESS}}`),
  'DELETE /v1/cluster/members/{id}': change('/v1/cluster/members/3'),
  'POST /v1/cluster/members/{id}/promote': change('/v1/cluster/members/3/promote'),
  'POST /v1/cluster/members/{id}/replace': change(
    '/v1/cluster/members/3/replace',
    `{"id":4,${ADDRESS}}`,
  ),
  'PUT /v1/cluster/members/{id}/read-lease': change('/v1/cluster/members/3/read-lease', '{}'),
  'DELETE /v1/cluster/members/{id}/read-lease': change('/v1/cluster/members/3/read-lease'),
  'PUT /v1/cluster/members/{id}/priority': change(
    '/v1/cluster/members/3/priority',
    '{"priority":1}',
  ),
  'GET /v1/access': [{ target: '/v1/access', allows: ['readAccess', 'writeAccess'] }],
  'PUT /v1/access': [
    {
      target: '/v1/access',
      headers: JSON_BODY,
      body: '{"enabled":true}',
      allows: ['writeAccess'],
    },
  ],
  'GET /v1/access/self': [{ target: '/v1/access/self', allows: 'everyToken' }],
  'POST /v1/access/tokens': [
    {
      target: '/v1/access/tokens',
      headers: JSON_BODY,
      body: '{"name":"new","rules":[]}',
      allows: ['writeAccess'],
    },
  ],
  'PUT /v1/access/tokens/{name}': [
    {
      target: '/v1/access/tokens/new',
      headers: JSON_BODY,
      body: '{"rules":[]}',
      allows: ['writeAccess'],
    },
  ],
  'DELETE /v1/access/tokens/{name}': [
    { target: '/v1/access/tokens/absent', allows: ['writeAccess'] },
  ],
  'POST /v1/access/tokens/{name}/renew': [
    { target: '/v1/access/tokens/new/renew', allows: ['writeAccess'] },
  ],
  'GET /v1/access/users': [{ target: '/v1/access/users', allows: ['readAccess', 'writeAccess'] }],
  'PUT /v1/access/users/{name}/rates': [
    {
      target: '/v1/access/users/ann/rates',
      headers: JSON_BODY,
      body: '{}',
      allows: ['writeAccess'],
    },
  ],
  'GET /v1/quotas': [{ target: '/v1/quotas', allows: 'everyToken' }],
  'PUT /v1/quotas': [
    {
      target: '/v1/quotas?prefix=a/',
      headers: JSON_BODY,
      body: '{"maxKeys":1000,"maxBytes":null}',
      allows: ['writeAccess'],
    },
  ],
  'DELETE /v1/quotas': [{ target: '/v1/quotas?prefix=a/', allows: ['writeAccess'] }],
  'POST /v1/compact': change('/v1/compact', '{"revision":999}'),
  'GET /v1/snapshot': [{ target: '/v1/snapshot', allows: ['writeCluster'] }],
  'GET /v1/backup/log': [{ target: '/v1/backup/log', allows: ['writeCluster'] }],
  'POST /v1/backup/done': change('/v1/backup/done', '{}'),
  'PUT /v1/backup/destinations': change('/v1/backup/destinations?name=tape', '{"everyMs":1000}'),
  'DELETE /v1/backup/destinations': [
    { target: '/v1/backup/destinations?name=tape', allows: ['writeCluster'] },
  ],
  'GET /v1/log': [{ target: '/v1/log', allows: CLUSTER }],
  'GET /v1/log/{slot}': [{ target: '/v1/log/1', allows: CLUSTER }],
  'GET /v1/cluster/reports': [{ target: '/v1/cluster/reports', allows: CLUSTER }],
  'GET /v1/cluster/load': [{ target: '/v1/cluster/load', allows: ['readAccess', 'writeAccess'] }],
  'GET /v1/log-level': [{ target: '/v1/log-level', allows: CLUSTER }],
  'PUT /v1/log-level': change('/v1/log-level', '{"level":"info"}'),
  'GET /v1/traffic': [{ target: '/v1/traffic', allows: CLUSTER }],
  'GET /v1/limits': [{ target: '/v1/limits', allows: 'everyToken' }],
  'GET /livez': [
    { target: '/livez', allows: 'everybody' },
    { target: '/livez?verbose', allows: CLUSTER },
  ],
  'OPTIONS /livez': [
    { target: '/livez', allows: 'everybody' },
    { target: '/livez?verbose', allows: CLUSTER },
  ],
  'GET /readyz': [
    { target: '/readyz', allows: 'everybody' },
    { target: '/readyz?verbose', allows: CLUSTER },
    { target: '/readyz?%76erbose=true', allows: CLUSTER },
  ],
  'OPTIONS /readyz': [
    { target: '/readyz', allows: 'everybody' },
    { target: '/readyz?verbose', allows: CLUSTER },
  ],
  'GET /metrics': [{ target: '/metrics', allows: CLUSTER }],
  'OPTIONS /metrics': [{ target: '/metrics', allows: 'everybody' }],
  'OPTIONS /': [
    { target: '/', allows: 'everybody' },
    { target: '/?verbose', allows: CLUSTER },
  ],
  'GET /openapi.json': [{ target: '/openapi.json', allows: 'everyToken' }],
  'GET /': [{ target: '/', allows: 'everybody' }],
  'GET /ui': [{ target: '/ui', allows: 'everybody' }],
  'GET /ui/{file}': [{ target: '/ui/', allows: 'everybody' }],
  'GET /docs': [{ target: '/docs', allows: 'everybody' }],
};
