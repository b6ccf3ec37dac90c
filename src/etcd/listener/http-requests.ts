/** Everything on the etcd port that is not gRPC: calls in JSON, `/version`, the probes and `/metrics`. */
import type { IncomingHttpHeaders } from 'node:http';
import { Caller } from '../../api/caller.ts';
import { mayReadAccess, mayReadCluster } from '../../kv/access/rules.ts';
import { hostsOfBrowser } from '../../transport/browser-requests.ts';
import { probe, PROBE_PATHS } from '../cluster/probes.ts';
import { CODE, denied, Failure, FAILURES } from '../failures.ts';
import type { PortContext } from '../port-context.ts';
import { tokenIn } from './admission.ts';
import type { ExchangeContext } from './exchange.ts';
import type { GrpcGate } from './grpc-gate.ts';
import type { HeldConnections } from './held-connections.ts';
import {
  errorJson,
  type HttpRequest,
  type HttpResponse,
  type ResponseHeaders,
  writeHead,
} from './http-messages.ts';
import { JsonExchange } from './json-exchange.ts';
import type { Open } from './load.ts';
import type { Routes } from './routes.ts';

export interface ListenerContext extends ExchangeContext {
  readonly gate: GrpcGate;
  readonly held: HeldConnections;
  readonly routes: Routes;
  readonly metricsText: (namesCallers: boolean) => Promise<string>;
}

interface WholeResponse {
  readonly status: number;
  readonly body: string;
  readonly headers?: ResponseHeaders;
}

const OTHER_PATHS = new Set(['/version', '/metrics', ...PROBE_PATHS]);
const NOT_FOUND = new Failure(CODE.notFound, 'Not Found');
const WRONG_METHOD = new Failure(CODE.unimplemented, 'Method Not Allowed');
const CROSS_SITE = new Failure(
  CODE.permissionDenied,
  'cross-origin requests are not allowed on this port',
);
const NOT_GRPC = new Failure(
  CODE.unimplemented,
  'gRPC needs HTTP/2 and the content type application/grpc. gRPC-Web is not served: use the JSON API under /v3',
);
const NO_METRICS = new Failure(CODE.internal, 'the metrics could not be read');

export function serveHttp(
  context: ListenerContext,
  request: HttpRequest,
  response: HttpResponse,
): void {
  const { headers, method, url = '' } = request;
  const [path = ''] = url.split('?', 1);
  const route = context.routes.json.get(path);
  const foreign = foreignHostOf(context.port, request);
  if (foreign === undefined && route !== undefined && method === 'POST' && !isCrossSite(headers)) {
    return new JsonExchange(context, route, request, response).begin(request);
  }
  const respond = responderOf(context, request, response);
  if (foreign !== undefined) respond(errorResponse(foreign));
  else if (route !== undefined)
    respond(method === 'POST' ? errorResponse(CROSS_SITE) : wrongMethod('POST'));
  else if (context.routes.grpc.has(path) && headers['content-type']?.startsWith('application/grpc'))
    respond({ status: 415, body: errorJson(NOT_GRPC) });
  else if (!OTHER_PATHS.has(path)) respond(errorResponse(NOT_FOUND));
  else if (method !== 'GET' && method !== 'HEAD') respond(wrongMethod('GET, HEAD'));
  else if (path === '/version') respond(versionOf(context.port));
  else if (path === '/metrics') serveMetrics(context, request, respond);
  else void probe(context.port, path, new URLSearchParams(url.slice(path.length))).then(respond);
}

/** Returns a function that sends a response, subject to the memory budget and send timeout. */
function responderOf(
  { load, port }: ListenerContext,
  { connection }: HttpRequest,
  response: HttpResponse,
): (whole: WholeResponse) => void {
  const share = port.api.capacity.memory.open(connection, () => response.destroy());
  let untilMs = Infinity;
  const open: Open = {
    share,
    sweep(nowMs) {
      if (nowMs > untilMs) share.cut('sendMs');
    },
  };
  load.open.add(open);
  response.on('close', () => {
    load.open.delete(open);
    share.close();
  });
  return ({ body, headers, status }) => {
    if (share.isClosed) return;
    untilMs = port.clock.nowMs() + port.limits.sendMs;
    share.send(body.length);
    writeHead(response, status, body, headers);
    response.end(body);
  };
}

export function foreignHostOf(
  { api }: PortContext,
  { headers, socket }: Pick<HttpRequest, 'headers' | 'socket'>,
): Failure | undefined {
  const hosts = hostsOfBrowser(headers);
  if (hosts.length === 0) return undefined;
  const refusal = api.access.refusalOfHosts(hosts, socket, tokenIn(headers));
  return refusal === undefined ? undefined : new Failure(CODE.permissionDenied, refusal);
}

function errorResponse(failure: Failure): WholeResponse {
  return { status: failure.httpStatus, body: errorJson(failure), headers: failure.metadata };
}

function wrongMethod(allow: string): WholeResponse {
  return { status: 405, body: errorJson(WRONG_METHOD), headers: { allow } };
}

/** Detects cross-site browser requests (CSRF): any page may POST plain text to any address. */
function isCrossSite(headers: IncomingHttpHeaders): boolean {
  const { origin, 'sec-fetch-site': site } = headers;
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  return (
    origin !== undefined &&
    origin.replace(/^https?:\/\//, '') !== (headers.host ?? headers[':authority'])
  );
}

function versionOf({ version }: PortContext): WholeResponse {
  const versions = { etcdserver: version, etcdcluster: version.replace(/\d+$/, '0') };
  return { status: 200, body: JSON.stringify(versions) };
}

function serveMetrics(
  context: ListenerContext,
  { headers, socket }: HttpRequest,
  respond: (whole: WholeResponse) => void,
): void {
  const origin = { secret: tokenIn(headers), socket, operation: 'etcd.metrics' };
  const caller = new Caller(context.port.api, origin);
  const judge = (): void => respondWithMetrics(context, caller, respond);
  if (caller.isInDoubt(mayReadCluster)) caller.catchUp(judge);
  else judge();
}

function respondWithMetrics(
  { metricsText, port: { api } }: ListenerContext,
  caller: Caller,
  respond: (whole: WholeResponse) => void,
): void {
  const denial = caller.admit(mayReadCluster);
  if (denial !== undefined) {
    // A scraper expects 401 if it has no valid token, whatever the reason.
    const isUnknown = caller.isStranger && denial.type !== 'expiredToken' && !caller.isUnchecked;
    const failure = isUnknown ? FAILURES.invalidToken : denied(denial);
    caller.recordRefusal([], failure.httpStatus);
    return respond(errorResponse(failure));
  }
  const { metrics } = api;
  metricsText(caller.has(mayReadAccess)).then(
    (body) => respond({ status: 200, body, headers: { 'content-type': metrics.contentType } }),
    () => respond(errorResponse(NO_METRICS)),
  );
}
