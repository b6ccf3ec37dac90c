/** Splits a request's URL into path and query string, both still percent-encoded. */
import { parseKey64, percentDecode } from './key-encoding.ts';

export interface Url {
  readonly path: string;
  /** The query string without the question mark; `undefined` if there is none. */
  readonly query: string | undefined;
  /** The path and the query, for redirects. */
  readonly origin: string;
}

/** The parts of the URL that a route handler uses: the path parameter and the query. */
export interface Target extends Omit<Url, 'path'> {
  /** The variable part of the path: a key, a name, a slot or an id. Empty if there is none. */
  readonly rest: string;
  /** Whether the key came, in base64url, from `?key64=`. That parameter is removed from `query`. */
  readonly isKey64: boolean;
}

/** The absolute form of a URL, which a server must accept (RFC 9112, 3.2.2). */
const ABSOLUTE = /^https?:\/\/[^/?#]+\/?/i;
const KEY64 = /(?:^|&)key64=([^&]*)&?/;

export function splitUrl(raw: string): Url {
  const origin = raw.startsWith('/') ? raw : raw.replace(ABSOLUTE, '/');
  const mark = origin.indexOf('?');
  if (mark === -1) return { path: origin, query: undefined, origin };
  return { path: origin.slice(0, mark), query: origin.slice(mark + 1), origin };
}

/** Extracts `?key64=` for use as the path parameter; `undefined` if the query has no `key64`. */
export function key64Target({ origin, query = '' }: Url): Target | undefined {
  const match = KEY64.exec(query);
  if (match === null) return undefined;
  const [pair, rest = ''] = match;
  const others = [query.slice(0, match.index), query.slice(match.index + pair.length)];
  return { rest, isKey64: true, query: others.filter((part) => part !== '').join('&'), origin };
}

/** The variable part of the path, decoded; `undefined` if it is not encoded correctly. */
export function bytesIn({ isKey64, rest }: Target): string | undefined {
  return isKey64 ? parseKey64(rest) : percentDecode(rest, false);
}
