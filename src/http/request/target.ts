/**
 * Splits the URL of a request into the path of its route, the variable part, and the query. A key may
 * contain any byte, including slashes, so fastify's router only gets the path of the route.
 */
import { isUtf8Bytes, percentDecode } from './key-encoding.ts';
import { Problem, tooLarge } from '../problem.ts';
import type { Key } from '../../kv/key.ts';
import type { HttpExchange } from '../exchange.ts';

export type RoutePath =
  | '/'
  | '/v1/kv/{key}'
  | '/v1/kv'
  | '/v1/txn'
  | '/v1/compact'
  | '/v1/leases'
  | '/v1/leases/{id}'
  | '/v1/leases/{id}/keepalive'
  | '/v1/locks/{name}'
  | '/v1/locks/{name}/keepalive'
  | '/v1/history/{key}'
  | '/v1/watch'
  | '/v1/events'
  | '/v1/cluster'
  | '/v1/cluster/leader'
  | '/v1/cluster/quorums'
  | '/v1/cluster/level'
  | '/v1/cluster/members'
  | '/v1/cluster/members/{id}'
  | '/v1/cluster/members/{id}/promote'
  | '/v1/cluster/members/{id}/replace'
  | '/v1/access'
  | '/v1/access/self'
  | '/v1/access/tokens'
  | '/v1/access/tokens/{name}'
  | '/v1/access/tokens/{name}/renew'
  | '/v1/snapshot'
  | '/v1/log'
  | '/v1/log/{slot}'
  | '/v1/limits'
  | '/v1/traffic'
  | '/livez'
  | '/readyz'
  | '/metrics'
  | '/openapi.json'
  | '/docs'
  | '/ui'
  | '/ui/{file}';

export interface Target {
  readonly route: RoutePath;
  /** The variable part of the path, not decoded: a key, a name, a slot or an id. */
  readonly rest: string;
  /** Whether `rest` is a key in base64url, from `?key64=`. */
  readonly isKey64: boolean;
  /** Without the question mark; `undefined` if there is none. */
  readonly query: string | undefined;
  /** The path and the query, for redirects. */
  readonly origin: string;
}

const KEY_PREFIX = '/v1/kv/';
const KEY64 = /(^|&)key64=([^&]*)/;
const KEY64_ROUTES: ReadonlyMap<string, RoutePath> = new Map([
  ['/v1/kv', '/v1/kv/{key}'],
  ['/v1/history', '/v1/history/{key}'],
]);
const HISTORY_PREFIX = '/v1/history/';
const LOCK_PREFIX = '/v1/locks/';
const KEEPALIVE = '/keepalive';
const PAGE_PREFIX = '/ui/';
const LEASE = /^\/v1\/leases\/([^/]+)(\/keepalive)?$/;
const SLOT_PREFIX = '/v1/log/';
const TOKEN = /^\/v1\/access\/tokens\/([^/]+)(\/renew)?$/;
const MEMBER = /^\/v1\/cluster\/members\/([^/]+)(?:\/(promote|replace))?$/;

const FIXED: ReadonlyMap<string, RoutePath> = new Map(
  (
    [
      '/',
      '/v1/kv',
      '/v1/txn',
      '/v1/compact',
      '/v1/leases',
      '/v1/watch',
      '/v1/events',
      '/v1/cluster',
      '/v1/cluster/leader',
      '/v1/cluster/quorums',
      '/v1/cluster/level',
      '/v1/cluster/members',
      '/v1/access',
      '/v1/access/self',
      '/v1/access/tokens',
      '/v1/snapshot',
      '/v1/log',
      '/v1/limits',
      '/v1/traffic',
      '/livez',
      '/readyz',
      '/metrics',
      '/openapi.json',
      '/docs',
      '/ui',
    ] as const
  ).map((path) => [path, path]),
);

/** The absolute form of a URL, which a server must accept (RFC 9112, 3.2.2). */
const ABSOLUTE = /^https?:\/\/[^/?#]+/i;

/** `undefined` if no route has this path. */
export function parseTarget(raw: string): Target | undefined | Problem {
  if (raw.includes('#'))
    return new Problem('invalid_target', 'the URL must not contain #: write it as %23');
  const origin = raw.startsWith('/') ? raw : originOf(raw);
  const mark = origin.indexOf('?');
  const path = mark === -1 ? origin : origin.slice(0, mark);
  const query = mark === -1 ? undefined : origin.slice(mark + 1);
  if (path.startsWith(KEY_PREFIX)) {
    return targetOf('/v1/kv/{key}', path.slice(KEY_PREFIX.length), query, origin);
  }
  if (path.startsWith(HISTORY_PREFIX)) {
    return targetOf('/v1/history/{key}', path.slice(HISTORY_PREFIX.length), query, origin);
  }
  if (path.startsWith(LOCK_PREFIX)) return targetOfLock(path, query, origin);
  const byKey64 = targetOfKey64(path, query, origin);
  if (byKey64 !== undefined) return byKey64;
  const fixed = FIXED.get(path);
  if (fixed !== undefined) return targetOf(fixed, '', query, origin);
  if (path.startsWith(SLOT_PREFIX)) {
    return targetOf('/v1/log/{slot}', path.slice(SLOT_PREFIX.length), query, origin);
  }
  if (path.startsWith(PAGE_PREFIX)) {
    return targetOf('/ui/{file}', path.slice(PAGE_PREFIX.length), query, origin);
  }
  const [, lease, keepalive] = LEASE.exec(path) ?? [];
  if (lease !== undefined) {
    const route = keepalive === undefined ? '/v1/leases/{id}' : '/v1/leases/{id}/keepalive';
    return targetOf(route, lease, query, origin);
  }
  const [, token, renew] = TOKEN.exec(path) ?? [];
  if (token !== undefined) {
    const route = '/v1/access/tokens/{name}';
    return targetOf(renew === undefined ? route : `${route}/renew`, token, query, origin);
  }
  const [, rest, verb] = MEMBER.exec(path) ?? [];
  return rest === undefined ? undefined : targetOf(memberRoute(verb), rest, query, origin);
}

function targetOf(
  route: RoutePath,
  rest: string,
  query: string | undefined,
  origin: string,
): Target {
  return { route, rest, isKey64: false, query, origin };
}

/** The name may contain slashes. If it ends in `/keepalive`, that slash must be percent-encoded. */
function targetOfLock(path: string, query: string | undefined, origin: string): Target {
  const name = path.slice(LOCK_PREFIX.length);
  if (!name.endsWith(KEEPALIVE)) return targetOf('/v1/locks/{name}', name, query, origin);
  const rest = name.slice(0, -KEEPALIVE.length);
  return targetOf('/v1/locks/{name}/keepalive', rest, query, origin);
}

/** `/v1/kv?key64=BASE64URL` stands for the path of a key that may have any bytes. */
function targetOfKey64(
  path: string,
  query: string | undefined,
  origin: string,
): Target | undefined {
  const route = KEY64_ROUTES.get(path);
  const match = route === undefined || query === undefined ? null : KEY64.exec(query);
  if (route === undefined || match === null) return undefined;
  const [pair, before = '', rest = ''] = match;
  const after = match.input.slice(match.index + pair.length).replace(/^&/, '');
  const others = [match.input.slice(0, match.index) + before.replace(/&$/, ''), after];
  const left = others.filter((text) => text !== '').join('&');
  return { route, rest, isKey64: true, query: left === '' ? undefined : left, origin };
}

function memberRoute(verb: string | undefined): RoutePath {
  if (verb === 'promote') return '/v1/cluster/members/{id}/promote';
  if (verb === 'replace') return '/v1/cluster/members/{id}/replace';
  return '/v1/cluster/members/{id}';
}

function originOf(raw: string): string {
  const match = ABSOLUTE.exec(raw);
  if (match === null) return raw;
  const origin = raw.slice(match[0].length);
  return origin.startsWith('/') ? origin : `/${origin}`;
}

const BASE64URL = /^[A-Za-z0-9_-]+$/;

/** Decodes base64url without padding; `undefined` if the text is not valid. */
export function parseKey64(text: string): Key | undefined {
  if (!BASE64URL.test(text)) return undefined;
  const bytes = Buffer.from(text, 'base64url');
  return bytes.toString('base64url') === text ? bytes.toString('latin1') : undefined;
}

/** The variable part of the path, decoded; `undefined` if it is not encoded correctly. */
export function bytesIn({ isKey64, rest }: Target): string | undefined {
  return isKey64 ? parseKey64(rest) : percentDecode(rest, false);
}

/** The key, or the name of a lock, in the path. */
export function parseKey({ context, target }: HttpExchange): Key {
  const { keyBytes } = context.limits;
  const key = bytesIn(target);
  if (key === undefined) {
    throw invalidKey(
      target.isKey64
        ? '`key64` must be the bytes of a key in base64url, without padding'
        : 'the path has a percent sign without two hexadecimal digits: write a percent sign as %25',
    );
  }
  if (key === '')
    throw invalidKey('the path ends without a key or a name: it needs at least one byte');
  if (key.length > keyBytes) throw tooLarge('key_too_long', 'keyBytes', keyBytes, key.length);
  if (target.isKey64 || isUtf8Bytes(key)) return key;
  throw invalidKey('the key is not UTF-8: send its bytes in base64url, as ?key64=');
}

function invalidKey(detail: string): Problem {
  return new Problem('invalid_key', detail);
}
