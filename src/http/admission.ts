/**
 * The checks that a request must pass before its route sees it: host, token, HTTP version, headers,
 * path, method and the number of requests in flight.
 *
 * The token is checked before the request is validated, so that validation errors reveal nothing to
 * a caller who has no token, or no right to the resource in the path.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { naming, type Right } from '../api/access/rights.ts';
import { anyRules, Caller } from '../api/caller.ts';
import { type RequestTrace, traceOf, traceParentIn } from '../monitoring/tracing/request-trace.ts';
import { hasCode } from '../notices/notice.ts';
import { hostsOfBrowser } from '../transport/browser-requests.ts';
import { bearerOf, type RequestHeaders, scanHeaders } from './request/headers.ts';
import { GuardedExchange, isAudited } from './access/guarded-exchange.ts';
import { denied, uncheckedToken } from './access/refusals.ts';
import { isAllowed, isPublic, namesInTarget, ruleForTarget } from './access/route-rule.ts';
import type { HttpContext } from './context.ts';
import { type Admitted, HttpExchange, refuseRequest } from './exchange.ts';
import { asProblem, Problem } from './problem.ts';
import type { Target } from './request/target.ts';
import type { Route } from './route-spec.ts';

/** The route that matches a request, or the error to send if none does. */
export type Routing =
  | { readonly route: Route; readonly target: Target }
  | { readonly route: undefined; readonly problem: Problem };

type Arrived = Pick<Admitted, 'context' | 'request' | 'response'> & { readonly routing: Routing };

/**
 * Runs the admission checks on a request, and calls `serve` if they pass. Before denying access, it
 * waits for this replica to catch up, since its tokens and rules may be out of date.
 */
export function admit(routed: Arrived, serve: (exchange: HttpExchange) => void): void {
  const arrived = routed.context.probePort === undefined ? routed : withProbesOnly(routed);
  attempt(arrived, () => identify(arrived, serve));
}

/** Every response depends on who the caller is, so a bug this early closes the connection. */
function attempt({ context, request }: Arrived, step: () => void): void {
  try {
    step();
  } catch (error) {
    context.survive(error);
    request.socket.destroy();
  }
}

function identify(arrived: Arrived, serve: (exchange: HttpExchange) => void): void {
  const { context, request, routing } = arrived;
  const { socket } = request;
  const secret = bearerOf(request);
  const trace = beginTrace(arrived);
  const { id: operation, isProbe } = routing.route?.spec ?? {};
  const caller = new Caller(context, { secret, socket, operation, trace, isProbe });
  const judge = (): void => {
    const exchange = exchangeOf(arrived, caller, secret);
    if (exchange !== undefined) serve(exchange);
  };
  if (isInDoubt(arrived, caller)) caller.catchUp(() => attempt(arrived, judge));
  else judge();
}

/** Health checks, scrapes and requests for unknown paths get no span. */
function beginTrace({ context, request, response, routing }: Arrived): RequestTrace | undefined {
  const parent = traceParentIn(request.headers);
  const { route } = routing;
  if (context.tracer === undefined || route === undefined || route.spec.isProbe === true)
    return traceOf(parent, undefined);
  const { method = route.method } = request;
  const scheme = 'encrypted' in request.socket ? 'https' : 'http';
  const span = context.tracer.start({ port: 'client', method, route: route.path, scheme }, parent);
  if (span !== undefined)
    response.once('close', () => span.end(response.headersSent ? response.statusCode : undefined));
  return traceOf(parent, span);
}

/** On the probe port, no other route exists, whatever the caller's rights. */
function withProbesOnly(arrived: Arrived): Arrived {
  if (arrived.routing.route?.spec.isProbe === true) return arrived;
  const detail = 'this port has only GET /livez, /readyz and /metrics: use the client port';
  const problem = new Problem('route_not_found', detail);
  return { ...arrived, routing: { route: undefined, problem } };
}

function isInDoubt({ context, routing }: Arrived, caller: Caller): boolean {
  if (isForAll(routing)) return false;
  // Changing access control needs a token even while it is off, so catch up before checking.
  if (routing.route?.spec.access === 'writeAccess' && !context.access.isOn) return true;
  return caller.isInDoubt(rightFor(routing));
}

function rightFor(routing: Routing): Right {
  if (routing.route === undefined) return anyRules;
  const { access } = routing.route.spec;
  return naming(
    (rules) => isAllowed(access, rules, routing.target),
    () => ruleForTarget(access, routing.target),
  );
}

/** Runs the admission checks. Returns the request's `HttpExchange`, or `undefined` if refused. */
function exchangeOf(arrived: Arrived, caller: Caller, secret?: string): HttpExchange | undefined {
  const { context, request, response, routing } = arrived;
  caller.load.requests += 1;
  try {
    checkHost(arrived, caller, secret);
    checkCaller(arrived, caller);
    const headers = checkHead(context, request, routing.route);
    if (routing.route === undefined) throw routing.problem;
    const { route, target } = routing;
    checkLoad(context, route);
    const mayHaveNote = target.query !== undefined && 'note' in route.spec.query;
    const isGuarded = isAudited(caller, route, mayHaveNote) || caller.hasCredentials;
    const admitted = { context, request, response, headers, route, target, caller };
    return isGuarded ? new GuardedExchange(admitted) : new HttpExchange(admitted);
  } catch (error) {
    const problem = asProblem(error);
    const told = caller.isStranger ? problem.privately(caller.requestId) : problem;
    refuseRequest(context, request, response, told, {
      caller,
      requestId: context.nextRequestId(),
      revision: context.replica.revision,
      hasBody: request.complete,
    });
    return undefined;
  }
}

/** Like a token's secret, a valid JWT is something that a malicious page cannot know. */
function checkHost({ context, request, routing }: Arrived, caller: Caller, secret?: string): void {
  const hosts = hostsOfBrowser(request.headers);
  const foreign = context.access.refusalOfHosts(hosts, request.socket, secret);
  if (foreign === undefined || (caller.hasSentJwt && caller.sentToken !== undefined)) return;
  const mayPass = caller.isUnchecked && !isForAll(routing);
  const problem = mayPass ? denied(caller.denial) : new Problem('foreign_host', foreign);
  throw problem.privately(randomUUID());
}

function isForAll({ route }: Routing): boolean {
  return route !== undefined && isPublic(route.spec.access);
}

function checkCaller({ context, routing }: Arrived, caller: Caller): void {
  if (isForAll(routing)) return;
  const found = routing.route === undefined ? undefined : routing;
  const denial = caller.admit(rightFor(routing));
  if (denial === undefined) return;
  // A full disk keeps the tokens from being read, and must still raise its alert (`serveMetrics`).
  const isScrape = denial.type === 'tokensUnknown' && found?.route.spec.id === 'metrics';
  if (isScrape && hasCode(context.replica.status().warningCodes, 'disk_full')) return;
  const problem = uncheckedToken(caller, context.replica) ?? denied(denial);
  const names = found === undefined ? [] : namesInTarget(found.route.spec.access, found.target);
  caller.recordRefusal(names, problem.status);
  throw problem.privately(caller.requestId);
}

function checkHead(
  { limits }: HttpContext,
  request: IncomingMessage,
  route: Route | undefined,
): RequestHeaders {
  const { httpVersion } = request;
  // Load balancers send their health checks as HTTP/1.0, without `Host`.
  if (httpVersion === '1.1' || (httpVersion === '1.0' && route?.spec.isProbe === true))
    return scanHeaders(request, limits.headerFields);
  const detail =
    `HTTP/${httpVersion} is not supported: use HTTP/1.1 (HTTP/1.0 works only for GET, HEAD and ` +
    'OPTIONS of /livez, /readyz and /metrics)';
  throw new Problem('http_version', detail);
}

function checkLoad({ inFlight, limits }: HttpContext, { spec }: Route): void {
  if (spec.isProbe === true || spec.isServedUnderOverload === true) return;
  if (inFlight.admitsRequest()) return;
  const detail =
    `this replica already has ${limits.inFlightRequests} requests in flight, its limit ` +
    '(`inFlightRequests`): try again later';
  throw new Problem('overloaded', detail);
}
