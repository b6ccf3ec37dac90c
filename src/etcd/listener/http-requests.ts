/** Everything on the etcd port that is not gRPC: calls in JSON, `/version`, `/health` and `/metrics`. */
import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Caller } from '../../api/access/access-control.ts';
import type { Metrics } from '../../api/metrics/metrics.ts';
import { mayReadCluster } from '../../kv/access/rules.ts';
import { illnessOf } from '../cluster/health-service.ts';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '../cluster/version.ts';
import { CODE, Failure, FAILURES } from '../failures.ts';
import type { PortContext } from '../port-context.ts';
import { tokenIn } from './admission.ts';
import type { Surroundings } from './exchange.ts';
import { errorJson, type HttpRequest, type HttpResponse, writeHead } from './http-messages.ts';
import { JsonExchange } from './json-exchange.ts';
import type { Routes } from './routes.ts';

export interface HttpSurroundings extends Surroundings {
  readonly routes: Routes;
  readonly metrics: Pick<Metrics, 'text' | 'contentType'>;
}

interface Page {
  readonly status: number;
  readonly body: string;
  readonly headers?: OutgoingHttpHeaders;
}

const VERSION = JSON.stringify({ etcdserver: ETCD_VERSION, etcdcluster: ETCD_CLUSTER_VERSION });
const PAGES = new Set(['/version', '/health', '/metrics']);
const NOT_FOUND = new Failure(CODE.notFound, 'Not Found');
const WRONG_METHOD = new Failure(CODE.unimplemented, 'Method Not Allowed');
const CROSS_SITE = new Failure(
  CODE.permissionDenied,
  'a page of another origin may not use this port',
);
const NO_METRICS = new Failure(CODE.internal, 'the metrics could not be read');

export function serveHttp(
  around: HttpSurroundings,
  request: HttpRequest,
  response: HttpResponse,
): void {
  const { headers, method, url = '' } = request;
  const [path = ''] = url.split('?', 1);
  const route = around.routes.json.get(path);
  const answer = (page: Page): void => {
    writeHead(response, page.status, page.body, page.headers);
    response.end(page.body);
  };
  const foreign = foreignHostOf(around.port, request);
  if (foreign !== undefined) answer(pageOf(foreign));
  else if (route !== undefined) {
    if (method !== 'POST') answer(wrongMethod('POST'));
    else if (isCrossSite(headers)) answer(pageOf(CROSS_SITE));
    else new JsonExchange(around, route, request, response).begin(headers);
  } else if (!PAGES.has(path)) answer(pageOf(NOT_FOUND));
  else if (method !== 'GET' && method !== 'HEAD') answer(wrongMethod('GET, HEAD'));
  else if (path === '/version') answer({ status: 200, body: VERSION });
  else if (path === '/health') answer(healthOf(around.port));
  else serveMetrics(around, request, answer);
}

/** A page cannot know a token, so whoever has one may use any name. */
export function foreignHostOf(
  { access }: PortContext,
  request: Pick<HttpRequest, 'headers' | 'socket'>,
): Failure | undefined {
  const refusal = access.names.refusalOf(request);
  if (refusal === undefined || access.tokenWith(tokenIn(request.headers) ?? '')) return undefined;
  return new Failure(CODE.permissionDenied, refusal);
}

function pageOf(failure: Failure): Page {
  return { status: failure.httpStatus, body: errorJson(failure) };
}

function wrongMethod(allow: string): Page {
  return { status: 405, body: errorJson(WRONG_METHOD), headers: { allow } };
}

/** Browsers say where a request comes from. Any page may send a POST with text to any address. */
function isCrossSite(headers: IncomingHttpHeaders): boolean {
  const { origin, 'sec-fetch-site': site } = headers;
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  return (
    origin !== undefined &&
    origin.replace(/^https?:\/\//, '') !== (headers.host ?? headers[':authority'])
  );
}

function healthOf(port: PortContext): Page {
  const reason = illnessOf(port);
  return {
    status: reason === '' ? 200 : 503,
    body: JSON.stringify({ health: `${reason === ''}`, reason }),
  };
}

function serveMetrics(
  { metrics, port }: HttpSurroundings,
  request: HttpRequest,
  answer: (page: Page) => void,
): void {
  const token = tokenIn(request.headers);
  const caller = token === undefined ? undefined : port.access.tokenWith(token);
  const refusal = refusalOfMetrics(port, caller);
  if (refusal !== undefined) {
    const audited = { request, requestId: randomUUID(), caller, names: [] };
    port.audit.recordRefusal({ ...audited, operation: 'etcd.metrics', status: refusal.httpStatus });
    return answer(pageOf(refusal));
  }
  metrics.text().then(
    (body) => answer({ status: 200, body, headers: { 'content-type': metrics.contentType } }),
    () => answer(pageOf(NO_METRICS)),
  );
}

function refusalOfMetrics(
  { access }: PortContext,
  caller: Caller | undefined,
): Failure | undefined {
  if (!access.isOn) return undefined;
  if (caller === undefined) return FAILURES.invalidToken;
  if (access.countRequest(caller) > 0) return FAILURES.tooManyRequests;
  return mayReadCluster(caller.rules) ? undefined : FAILURES.permissionDenied;
}
