/** `/openapi.json` and `/docs`, ready to be served. */
import type { Steps } from '../../api/turns.ts';
import type { ApiPages, HttpOptions } from '../context.ts';
import type { HttpExchange } from '../exchange.ts';
import type { Route } from '../route-spec.ts';
import { DOCS_POLICY, renderDocs } from './docs-page.ts';
import { describeApiInSteps, EXAMPLE_SERVER } from './document.ts';

/**
 * The pages are made when one is first asked for, which few replicas ever are. Together they take a
 * tenth of the time of a start.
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

/** Has nothing that means something to HTML, JSON, or a shell within quotes. */
const PLAIN_HOST = /^[\w.:[\]-]+$/;

/** Puts the address at which the reader has reached this replica into the examples of a page. */
export function forReader(page: string, { headers, request }: HttpExchange): string {
  const { host = '' } = headers;
  if (!PLAIN_HOST.test(host)) return page;
  const isSecure =
    'encrypted' in request.socket || request.headers['x-forwarded-proto'] === 'https';
  return page.replaceAll(`${EXAMPLE_SERVER}/`, `${isSecure ? 'https' : 'http'}://${host}/`);
}
