/**
 * The checks that a request must pass before its route sees it: its host, its token, the version of
 * HTTP, the headers, the path, the method and the number of requests in flight.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { NOBODY } from '../api/access/access-control.ts';
import { admitCaller, tokenOf } from './access/bearer.ts';
import { type Admitted, GuardedExchange } from './access/guarded-exchange.ts';
import { namesInTarget, type Place } from './access/route-rule.ts';
import { HttpExchange } from './exchange.ts';
import type { HttpContext } from './context.ts';
import { Problem } from './problem.ts';
import { scanHeaders } from './request/headers.ts';
import type { Target } from './request/target.ts';
import { allowedMethods, routeOf } from './routes.ts';

const PROBES: ReadonlySet<string> = new Set(['/', '/livez', '/readyz', '/metrics']);
/**
 * Served even under overload. Watches have a limit of their own, and a browser that gets a 503 for
 * a watch does not try again.
 */
const SERVED_UNDER_OVERLOAD: ReadonlySet<string> = new Set([...PROBES, '/v1/watch']);

/** `target` is what `parseTarget` made of the request's URL. */
export function admit(
  context: HttpContext,
  request: IncomingMessage,
  response: ServerResponse,
  target: Target | Problem | undefined,
): HttpExchange | Problem {
  const foreign = context.access.names.refusalOf(request);
  // A page cannot know a token, so whoever has one may use any name.
  if (foreign !== undefined && tokenOf(context.access, request) === undefined) {
    return new Problem('foreign_host', foreign).privately(randomUUID());
  }
  return context.isGuarded || changesAccess(request, target)
    ? admitGuarded(context, request, response, target)
    : check(context, request, response, target, openExchange);
}

/** Recorded also while access control is off, because it decides who gets in later. */
function changesAccess(request: IncomingMessage, target: Target | Problem | undefined): boolean {
  if (target === undefined || target instanceof Problem) return false;
  return target.route.startsWith('/v1/access') && request.method !== 'GET';
}

type NewExchange = (...admitted: Admitted) => HttpExchange;

/** Runs for every request, so it spreads no arguments. */
const openExchange: NewExchange = (context, request, response, headers, target) =>
  new HttpExchange(context, request, response, headers, target);

function check(
  context: HttpContext,
  request: IncomingMessage,
  response: ServerResponse,
  target: Target | Problem | undefined,
  exchangeOf: NewExchange,
): HttpExchange | Problem {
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
  return refusal ?? exchangeOf(context, request, response, headers, target);
}

/**
 * The token comes first, so that nobody without one learns anything from the mistakes in a request.
 * Neither does a token without a right to what the path names.
 */
function admitGuarded(
  context: HttpContext,
  request: IncomingMessage,
  response: ServerResponse,
  target: Target | Problem | undefined,
): HttpExchange | Problem {
  const place = placeOf(request, target);
  const caller = admitCaller(context.access, request, place);
  if (caller instanceof Problem) return refuseAccess(context, request, caller, place);
  const exchangeOf: NewExchange = (...admitted) =>
    place === undefined
      ? openExchange(...admitted)
      : new GuardedExchange(admitted, place.route, caller);
  const admitted = check(context, request, response, target, exchangeOf);
  const isPrivate = admitted instanceof Problem && caller === NOBODY;
  return isPrivate ? admitted.privately(randomUUID()) : admitted;
}

function placeOf(
  { method }: IncomingMessage,
  target: Target | Problem | undefined,
): Place | undefined {
  if (target === undefined || target instanceof Problem) return undefined;
  const route = routeOf(target.route, method);
  return route === undefined ? undefined : { route, target };
}

function refuseAccess(
  { access, audit }: HttpContext,
  request: IncomingMessage,
  problem: Problem,
  place: Place | undefined,
): Problem {
  const requestId = randomUUID();
  const caller = tokenOf(access, request);
  const names = place === undefined ? [] : namesInTarget(place.target);
  const operation = place?.route.operation.id;
  const { status } = problem;
  audit.recordRefusal({ request, requestId, caller, operation, names, status });
  return problem.privately(requestId);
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
