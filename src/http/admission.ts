/**
 * The checks that a request must pass before its route sees it: its host, its token, the version of
 * HTTP, the headers, the path, the method and the number of requests in flight.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { assert } from '../paxos/assert.ts';
import { Caller } from '../api/caller.ts';
import { hostsOfBrowser } from '../transport/browser-requests.ts';
import { bearerOf } from './access/bearer.ts';
import { GuardedExchange } from './access/guarded-exchange.ts';
import { denied } from './access/refusals.ts';
import { isAllowed, isPublic, namesInTarget, type Place } from './access/route-rule.ts';
import { HttpExchange } from './exchange.ts';
import type { HttpContext } from './context.ts';
import { Problem } from './problem.ts';
import { type RequestHeaders, scanHeaders } from './request/headers.ts';
import type { Target } from './request/target.ts';
import { allowedMethods, routeOf } from './routes.ts';

const PROBES: ReadonlySet<string> = new Set(['/', '/livez', '/readyz', '/metrics']);
/**
 * Served even under overload. Watches have a limit of their own, and a browser that gets a 503 for
 * a watch does not try again.
 */
const SERVED_UNDER_OVERLOAD: ReadonlySet<string> = new Set([...PROBES, '/v1/watch']);

/**
 * `target` is what `parseTarget` made of the request's URL. The token comes first, so that nobody
 * without one learns anything from the mistakes in a request. Neither does a token without a right
 * to what the path names.
 */
export function admit(
  context: HttpContext,
  request: IncomingMessage,
  response: ServerResponse,
  target: Target | Problem | undefined,
): HttpExchange | Problem {
  const { headers: sent, socket } = request;
  const secret = bearerOf(request);
  const foreign = context.access.refusalOfHosts(hostsOfBrowser(sent), socket, secret);
  if (foreign !== undefined) return new Problem('foreign_host', foreign).privately(randomUUID());
  const place = placeOf(request, target);
  const caller = new Caller(context, { secret, socket, operation: place?.route.operation.id });
  const refusal = refuseCaller(caller, place);
  if (refusal !== undefined) return refusal;
  const headers = check(context, request, target);
  if (headers instanceof Problem)
    return caller.isStranger ? headers.privately(caller.requestId) : headers;
  assert(place !== undefined, 'a request without a route is refused');
  if (!caller.isAudited && !changesAccess(request, target))
    return new HttpExchange(context, request, response, headers, place.target, caller);
  return new GuardedExchange(
    [context, request, response, headers, place.target, caller],
    place.route,
  );
}

/** Recorded also while access control is off, because it decides who gets in later. */
function changesAccess(request: IncomingMessage, target: Target | Problem | undefined): boolean {
  if (target === undefined || target instanceof Problem) return false;
  return target.route.startsWith('/v1/access') && request.method !== 'GET';
}

function check(
  context: HttpContext,
  request: IncomingMessage,
  target: Target | Problem | undefined,
): RequestHeaders | Problem {
  if (request.httpVersion !== '1.1' && !isOldProbe(request, target)) {
    return wrongVersion(request.httpVersion);
  }
  const headers = scanHeaders(request, context.limits.headerFields);
  if (headers instanceof Problem) return headers;
  if (target instanceof Problem) return target;
  if (target === undefined || (target.route === '/' && request.method !== 'OPTIONS')) {
    return new Problem('route_not_found', 'there is no such path: /docs lists all paths');
  }
  const refusal = refuseMethod(request.method, target) ?? refuseOverload(context, target);
  return refusal ?? headers;
}

function placeOf(
  { method }: IncomingMessage,
  target: Target | Problem | undefined,
): Place | undefined {
  if (target === undefined || target instanceof Problem) return undefined;
  const route = routeOf(target.route, method);
  return route === undefined ? undefined : { route, target };
}

/** Without a `place`, the request has no known path and method. */
function refuseCaller(caller: Caller, place: Place | undefined): Problem | undefined {
  if (place !== undefined && isPublic(place.route.access)) return undefined;
  const denial = caller.admit(
    (rules) => place === undefined || isAllowed(place.route.access, rules, place.target),
  );
  if (denial === undefined) return undefined;
  const problem = denied(denial);
  caller.recordRefusal(place === undefined ? [] : namesInTarget(place.target), problem.status);
  return problem.privately(caller.requestId);
}

function refuseMethod(method = '', { route }: Target): Problem | undefined {
  if (routeOf(route, method) !== undefined) return undefined;
  const methods = allowedMethods(route).join(', ');
  return new Problem('method_not_allowed', `this path supports ${methods}, not ${method}`, {
    fields: ['Allow', methods],
  });
}

function refuseOverload({ limits, load }: HttpContext, { route }: Target): Problem | undefined {
  if (!load.isFull || SERVED_UNDER_OVERLOAD.has(route)) return undefined;
  const detail =
    `this replica already has ${limits.inFlightRequests} requests in flight, its limit ` +
    '(`inFlightRequests`): try again later';
  return new Problem('overloaded', detail);
}

/** Load balancers send their probes in HTTP/1.0, and then without `Host`. */
function isOldProbe(
  { httpVersion, method }: IncomingMessage,
  target: Target | Problem | undefined,
): boolean {
  if (httpVersion !== '1.0' || target === undefined || target instanceof Problem) return false;
  return PROBES.has(target.route) && routeOf(target.route, method) !== undefined;
}

function wrongVersion(version: string): Problem {
  const detail =
    `HTTP/${version} is not supported: use HTTP/1.1 (HTTP/1.0 works only for GET, HEAD and ` +
    'OPTIONS of /livez, /readyz and /metrics)';
  return new Problem('http_version', detail);
}
