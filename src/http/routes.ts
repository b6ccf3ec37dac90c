/** All routes: the path, the method, the handler, the operation, and the right that it needs. */
import type { RouteRule } from './access/route-rule.ts';
import type { HttpExchange } from './exchange.ts';
import { Problem } from './problem.ts';
import { notSupported, type RequestHeaders, SAFE_METHODS } from './request/headers.ts';
import type { RoutePath } from './request/target.ts';
import {
  ACCESS,
  CHANGE_TOKEN,
  CREATE_TOKEN,
  DELETE_TOKEN,
  RENEW_TOKEN,
  SELF,
  serveAccess,
  serveChangeToken,
  serveCreateToken,
  serveDeleteToken,
  serveRenewToken,
  serveSelf,
  serveSwitch,
  SWITCH,
} from './access/routes.ts';
import { BACKUP, serveBackup } from './cluster/backup-route.ts';
import {
  CLUSTER,
  serveCluster,
  serveLeaderTransfer,
  serveTraffic,
  TRAFFIC,
  TRANSFER,
} from './cluster/routes.ts';
import { COMPACT, serveCompact } from './cluster/compact-route.ts';
import { DELETE, DELETE_RANGE, serveDelete, serveDeleteRange } from './keys/delete-routes.ts';
import { EVENTS, serveEvents } from './status/events-route.ts';
import { GET, serveGet } from './keys/get-route.ts';
import { HISTORY, serveHistory } from './keys/history-route.ts';
import { INCREMENT, serveIncrement } from './keys/increment-route.ts';
import {
  GRANT,
  LEASE,
  LEASES,
  RENEW,
  REVOKE,
  serveGrant,
  serveLease,
  serveLeases,
  serveRenew,
  serveRevoke,
} from './leases/routes.ts';
import { LIST, serveList } from './lists/list-route.ts';
import {
  ACQUIRE,
  LOCK,
  LOCK_RENEW,
  RELEASE,
  serveAcquire,
  serveLock,
  serveLockRenew,
  serveRelease,
} from './locks/routes.ts';
import { LOG, serveLog, serveSlot, SLOT } from './log/routes.ts';
import {
  ADD,
  LEVEL,
  MOVE,
  PROMOTE,
  QUORUMS,
  REMOVE,
  REPLACE,
  serveAdd,
  serveLevel,
  serveMove,
  servePromote,
  serveQuorums,
  serveRemove,
  serveReplace,
} from './cluster/member-routes.ts';
import type { Operation } from './route-spec.ts';
import { PAGE, PAGE_START, servePage, servePageStart } from './web-ui/routes.ts';
import { PUT, servePut } from './keys/put-route.ts';
import {
  CHECK,
  DOCS,
  LIMITS,
  LIVEZ,
  METRICS,
  OPENAPI,
  READYZ,
  serveDocs,
  serveLimits,
  serveLivez,
  serveMetrics,
  serveOpenApi,
  serveReadyz,
} from './status/routes.ts';
import { serveTransaction, TRANSACT } from './transactions/routes.ts';
import { serveWatch, WATCH } from './watches/routes.ts';

export type Serve = (exchange: HttpExchange) => void;
export type Method = 'GET' | 'HEAD' | 'PUT' | 'DELETE' | 'POST' | 'OPTIONS';

export interface Route {
  readonly path: RoutePath;
  readonly method: Method;
  readonly serve: Serve;
  readonly operation: Operation;
  /** The right that a request needs while access control is on. */
  readonly access: RouteRule;
}

export const ROUTES: readonly Route[] = [
  ...getAndHead('/v1/kv/{key}', 'readKey', serveGet, GET),
  route('PUT', '/v1/kv/{key}', 'writeKey', servePut, PUT),
  route('DELETE', '/v1/kv/{key}', 'writeKey', serveDelete, DELETE),
  route('POST', '/v1/kv/{key}', 'writeKey', serveIncrement, INCREMENT),
  ...getAndHead('/v1/kv', 'readKeys', serveList, LIST),
  route('DELETE', '/v1/kv', 'writeKeys', serveDeleteRange, DELETE_RANGE),
  route('POST', '/v1/txn', 'transact', serveTransaction, TRANSACT),
  route('POST', '/v1/leases', 'useLeases', serveGrant, GRANT),
  ...getAndHead('/v1/leases', 'readLeases', serveLeases, LEASES),
  ...getAndHead('/v1/leases/{id}', 'readLeases', serveLease, LEASE),
  route('DELETE', '/v1/leases/{id}', 'useLeases', serveRevoke, REVOKE),
  route('POST', '/v1/leases/{id}/keepalive', 'useLeases', serveRenew, RENEW),
  route('POST', '/v1/locks/{name}', 'useLock', serveAcquire, ACQUIRE),
  ...getAndHead('/v1/locks/{name}', 'readLock', serveLock, LOCK),
  route('DELETE', '/v1/locks/{name}', 'useLock', serveRelease, RELEASE),
  route('POST', '/v1/locks/{name}/keepalive', 'useLock', serveLockRenew, LOCK_RENEW),
  ...getAndHead('/v1/history/{key}', 'readKey', serveHistory, HISTORY),
  route('GET', '/v1/watch', 'readKeys', serveWatch, WATCH),
  route('GET', '/v1/events', 'readCluster', serveEvents, EVENTS),
  ...getAndHead('/v1/cluster', 'readCluster', serveCluster, CLUSTER),
  route('POST', '/v1/cluster/leader', 'writeCluster', serveLeaderTransfer, TRANSFER),
  route('PUT', '/v1/cluster/quorums', 'writeCluster', serveQuorums, QUORUMS),
  route('POST', '/v1/cluster/level', 'writeCluster', serveLevel, LEVEL),
  route('POST', '/v1/cluster/members', 'writeCluster', serveAdd, ADD),
  route('PUT', '/v1/cluster/members/{id}', 'writeCluster', serveMove, MOVE),
  route('DELETE', '/v1/cluster/members/{id}', 'writeCluster', serveRemove, REMOVE),
  route('POST', '/v1/cluster/members/{id}/promote', 'writeCluster', servePromote, PROMOTE),
  route('POST', '/v1/cluster/members/{id}/replace', 'writeCluster', serveReplace, REPLACE),
  ...getAndHead('/v1/access', 'readAccess', serveAccess, ACCESS),
  route('PUT', '/v1/access', 'writeAccess', serveSwitch, SWITCH),
  ...getAndHead('/v1/access/self', 'anyToken', serveSelf, SELF),
  route('POST', '/v1/access/tokens', 'writeAccess', serveCreateToken, CREATE_TOKEN),
  route('POST', '/v1/access/tokens/{name}/renew', 'writeAccess', serveRenewToken, RENEW_TOKEN),
  route('PUT', '/v1/access/tokens/{name}', 'writeAccess', serveChangeToken, CHANGE_TOKEN),
  route('DELETE', '/v1/access/tokens/{name}', 'writeAccess', serveDeleteToken, DELETE_TOKEN),
  route('POST', '/v1/compact', 'writeCluster', serveCompact, COMPACT),
  route('GET', '/v1/snapshot', 'writeCluster', serveBackup, BACKUP),
  ...getAndHead('/v1/log', 'readCluster', serveLog, LOG),
  ...getAndHead('/v1/log/{slot}', 'readCluster', serveSlot, SLOT),
  ...getAndHead('/v1/limits', 'readCluster', serveLimits, LIMITS),
  ...getAndHead('/v1/traffic', 'readCluster', serveTraffic, TRAFFIC),
  ...probe('/livez', 'status', serveLivez, LIVEZ),
  ...probe('/readyz', 'status', serveReadyz, READYZ),
  ...probe('/metrics', 'readCluster', serveMetrics, METRICS),
  route('OPTIONS', '/', 'status', serveReadyz, CHECK),
  ...getAndHead('/openapi.json', 'anyToken', serveOpenApi, OPENAPI),
  ...getAndHead('/docs', 'anyone', serveDocs, DOCS),
  ...getAndHead('/ui', 'anyone', servePageStart, PAGE_START),
  ...getAndHead('/ui/{file}', 'anyone', servePage, PAGE),
];

const BY_PATH: ReadonlyMap<RoutePath, ReadonlyMap<string, Route>> = new Map(
  ROUTES.map(({ path }) => [
    path,
    new Map(ROUTES.filter((route) => route.path === path).map((route) => [route.method, route])),
  ]),
);

/** The methods that at least one path supports. */
export const ALL_METHODS: readonly string[] = [...new Set(ROUTES.map(({ method }) => method))];

export function routeOf(path: RoutePath, method: string | undefined): Route | undefined {
  return method === undefined ? undefined : BY_PATH.get(path)?.get(method);
}

export function allowedMethods(path: RoutePath): readonly string[] {
  return [...(BY_PATH.get(path)?.keys() ?? [])];
}

/** A write is refused if it has a condition that its route would ignore. */
export function serveRoute({ method, operation, serve }: Route, exchange: HttpExchange): void {
  exchange.kind = operation.id;
  const refusal = SAFE_METHODS.has(method)
    ? undefined
    : refuseUnsupportedCondition(exchange.headers, operation);
  if (refusal === undefined) exchange.attempt(serve);
  else exchange.refuse(refusal);
}

function refuseUnsupportedCondition(
  headers: RequestHeaders,
  { fields: known }: Operation,
): Problem | undefined {
  const { fence, idempotencyKey, ifMatch, ifNoneMatch } = headers;
  if (ifMatch !== undefined && !known.includes('If-Match')) return unsupportedCondition('If-Match');
  if (ifNoneMatch !== undefined && !known.includes('If-None-Match')) {
    return unsupportedCondition('If-None-Match');
  }
  if (fence !== undefined && !known.includes('Fence')) return notSupported('Fence');
  const isStray = idempotencyKey !== undefined && !known.includes('Idempotency-Key');
  return isStray ? notSupported('Idempotency-Key') : undefined;
}

function unsupportedCondition(header: string): Problem {
  const detail =
    `\`${header}\` is a condition on a single key, and this request is not about a single key: ` +
    'nothing was done (in a transaction, use guards under "if")';
  return new Problem('invalid_condition', detail, { extra: { header } });
}

type RouteRow = readonly [path: RoutePath, access: RouteRule, serve: Serve, operation: Operation];

function route(method: Method, ...[path, access, serve, operation]: RouteRow): Route {
  return { method, path, access, serve, operation };
}

function getAndHead(...row: RouteRow): readonly Route[] {
  return [route('GET', ...row), route('HEAD', ...row)];
}

/** Load balancers use any of the three methods. `OPTIONS` gets nothing but the status. */
function probe(...row: RouteRow): readonly Route[] {
  const [path, , serve, operation] = row;
  return [...getAndHead(...row), route('OPTIONS', path, 'status', serve, operation)];
}
