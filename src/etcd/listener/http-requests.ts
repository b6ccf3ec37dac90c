/** Everything on the etcd port that is not gRPC: calls in JSON, `/version`, `/health` and `/metrics`. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { Caller } from '../../api/caller.ts';
import { mayReadCluster } from '../../kv/access/rules.ts';
import { hostsOfBrowser } from '../../transport/browser-requests.ts';
import { illnessOf } from '../cluster/health-service.ts';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '../cluster/version.ts';
import { CODE, denied, Failure, FAILURES } from '../failures.ts';
import type { PortContext } from '../port-context.ts';
import { tokenIn } from './admission.ts';
import type { Surroundings } from './exchange.ts';
import { errorJson, type HttpRequest, type HttpResponse, writeHead } from './http-messages.ts';
import { JsonExchange } from './json-exchange.ts';
import type { Routes } from './routes.ts';

export interface HttpSurroundings extends Surroundings {
  readonly routes: Routes;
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
  else serveMetrics(around.port, request, answer);
}

export function foreignHostOf(
  { api }: PortContext,
  { headers, socket }: Pick<HttpRequest, 'headers' | 'socket'>,
): Failure | undefined {
  const refusal = api.access.refusalOfHosts(hostsOfBrowser(headers), socket, tokenIn(headers));
  return refusal === undefined ? undefined : new Failure(CODE.permissionDenied, refusal);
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
  { api }: PortContext,
  { headers, socket }: HttpRequest,
  answer: (page: Page) => void,
): void {
  const caller = new Caller(api, { secret: tokenIn(headers), socket, operation: 'etcd.metrics' });
  const denial = caller.admit(mayReadCluster);
  if (denial !== undefined) {
    // A scraper expects 401 if it has no valid token, whatever the reason.
    const failure = caller.isStranger ? FAILURES.invalidToken : denied(denial);
    caller.recordRefusal([], failure.httpStatus);
    return answer(pageOf(failure));
  }
  const { metrics } = api;
  metrics.text().then(
    (body) => answer({ status: 200, body, headers: { 'content-type': metrics.contentType } }),
    () => answer(pageOf(NO_METRICS)),
  );
}
