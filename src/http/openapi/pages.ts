/** `/openapi.json` and `/docs`, ready to be served. */
import type { Steps } from '../../api/admission/turns.ts';
import type { ApiPages, HttpOptions } from '../context.ts';
import type { HttpExchange } from '../exchange.ts';
import type { Route } from '../route-spec.ts';
import { DOCS_POLICY, renderDocs } from './docs-page.ts';
import { describeApiInSteps, EXAMPLE_SERVER } from './document.ts';

/**
 * Generates the documentation pages on first request. Few replicas ever serve them, and they would
 * add a tenth to the startup time.
 */
export function pagesOf(
  routes: readonly Route[],
  { limits, version }: Pick<HttpOptions, 'limits' | 'version'>,
): ApiPages {
  const texts = { openApi: '', docs: '' };
  function* prepare(): Steps<void> {
    const document = yield* describeApiInSteps(routes, limits, version);
    yield;
    texts.openApi = JSON.stringify(document);
    texts.docs = yield* renderDocs(document);
    yield;
  }
  return { preparation: prepare(), texts, docsPolicy: DOCS_POLICY };
}

/** Matches hosts that need no escaping in HTML, JSON or a quoted shell argument. */
const PLAIN_HOST = /^[\w.:[\]-]+$/;

/** Rewrites a page's examples to use the address at which the client reached this replica. */
export function forReader(page: string, { headers, request }: HttpExchange): string {
  const { host = '' } = headers;
  if (!PLAIN_HOST.test(host)) return page;
  const isSecure =
    'encrypted' in request.socket || request.headers['x-forwarded-proto'] === 'https';
  return page.replaceAll(`${EXAMPLE_SERVER}/`, `${isSecure ? 'https' : 'http'}://${host}/`);
}
