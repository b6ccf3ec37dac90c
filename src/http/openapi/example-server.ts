/** The server in the curl examples of `/docs` and `/openapi.json`. */
import type { HttpExchange } from '../exchange.ts';

/** The pages are made once, with the first replica of a local cluster. */
export const EXAMPLE_SERVER = 'http://127.0.0.1:7600';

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
