/**
 * Checks the headers of a request in one pass over `rawHeaders`, because Node merges or drops
 * repeated ones. A header that changes the meaning of a write is refused if it is not supported,
 * never ignored.
 */
import type { IncomingMessage } from 'node:http';
import { MAX_KEY_BYTES } from '../../kv/key.ts';
import type { Fence } from '../../kv/leases/lease-operations.ts';
import { MAX_IDEMPOTENCY_KEY_BYTES } from '../../kv/idempotency.ts';
import { Problem, tooLarge } from '../problem.ts';
import { isUtf8Bytes, percentDecode } from './key-encoding.ts';
import { parseWhole } from './numbers-and-durations.ts';
import { quoteName } from './quoting.ts';

export interface RequestHeaders {
  host: string | undefined;
  /**
   * `Content-Length`, already validated by the HTTP parser: only digits, only once, and never
   * together with `Transfer-Encoding`.
   */
  contentLength: number;
  chunked: boolean;
  expectContinue: boolean;
  contentType: string | undefined;
  ifMatch: string | undefined;
  ifNoneMatch: string | undefined;
  minRevision: string | undefined;
  prefer: string | undefined;
  accept: string | undefined;
  lastEventId: string | undefined;
  maxStaleness: string | undefined;
  idempotencyKey: string | undefined;
  fence: Fence | undefined;
  process: string | undefined;
  /** Sent by browsers: the origin of the page that made the request. */
  origin: string | undefined;
  fetchSite: string | undefined;
}

const IDEMPOTENCY_KEY = new RegExp(`^[\\x21-\\x7e]{1,${MAX_IDEMPOTENCY_KEY_BYTES}}$`);

type Rule = (headers: RequestHeaders, value: string, isWrite: boolean) => void;

const HOST = /^[A-Za-z0-9._~!$&'()*+,;=:[\]%-]+$/;

const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['host', takeHost],
  ['content-length', takeContentLength],
  ['transfer-encoding', takeTransferEncoding],
  ['content-type', takeContentType],
  ['content-encoding', refuseContentEncoding],
  ['expect', takeExpect],
  ['if-match', (headers, value) => (headers.ifMatch = joined(headers.ifMatch, value))],
  ['if-none-match', (headers, value) => (headers.ifNoneMatch = joined(headers.ifNoneMatch, value))],
  ['min-revision', takeMinRevision],
  ['prefer', (headers, value) => (headers.prefer = joined(headers.prefer, value))],
  ['accept', (headers, value) => (headers.accept = joined(headers.accept, value))],
  ['last-event-id', takeLastEventId],
  ['idempotency-key', takeIdempotencyKey],
  ['fence', takeFence],
  ['synod-process', takeProcess],
  ['max-staleness', takeMaxStaleness],
  ['upgrade', refuseUpgrade],
  ['origin', (headers, value) => (headers.origin = joined(headers.origin, value))],
  ['sec-fetch-site', (headers, value) => (headers.fetchSite = joined(headers.fetchSite, value))],
  ['content-range', (_, __, isWrite) => refuseOnWrite(isWrite, 'Content-Range')],
  ['if-unmodified-since', (_, __, isWrite) => refuseOnWrite(isWrite, 'If-Unmodified-Since')],
  ['if-range', (_, __, isWrite) => refuseOnWrite(isWrite, 'If-Range')],
  ['if', (_, __, isWrite) => refuseOnWrite(isWrite, 'If')],
  ['x-http-method-override', (_, __, isWrite) => refuseOnWrite(isWrite, 'X-HTTP-Method-Override')],
]);

export const KNOWN_HEADERS: readonly string[] = [...RULES.keys()];

/** Fast lookup for the usual spellings of header names, such as `If-Match` and `if-match`. */
const USUAL_SPELLINGS: ReadonlyMap<string, Rule> = new Map(
  [...RULES].flatMap(([name, rule]) => [
    [name, rule],
    [name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase()), rule],
  ]),
);

/** The safe (read-only) HTTP methods. */
export const SAFE_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

type RequestHead = Pick<IncomingMessage, 'httpVersion' | 'method' | 'rawHeaders'>;

export function scanHeaders(
  { httpVersion, method, rawHeaders: raw }: RequestHead,
  maxHeaders: number,
): RequestHeaders {
  if (raw.length > 2 * maxHeaders) {
    throw tooLarge('headers_too_large', 'headerFields', maxHeaders, raw.length / 2);
  }
  const isWrite = method !== undefined && !SAFE_METHODS.has(method);
  const headers = noHeaders();
  for (let i = 0; i < raw.length; i += 2) {
    const name = raw[i] ?? '';
    const rule = USUAL_SPELLINGS.get(name) ?? RULES.get(name.toLowerCase());
    rule?.(headers, raw[i + 1] ?? '', isWrite);
  }
  // HTTP/1.0 has no `Host`.
  if (headers.host === undefined && httpVersion !== '1.0') {
    throw new Problem('invalid_host', 'the header `Host` is missing');
  }
  if (isWrite) refuseCrossSite(headers);
  return headers;
}

/**
 * CSRF protection: refuses cross-site writes, which a browser may send without a CORS preflight. It
 * relies on `Sec-Fetch-Site` and `Origin`, which only browsers send.
 */
function refuseCrossSite({ fetchSite, host, origin }: RequestHeaders): void {
  if (fetchSite !== undefined) {
    if (fetchSite !== 'same-origin' && fetchSite !== 'none') throw crossSite('Sec-Fetch-Site');
  } else if (origin !== undefined && origin.replace(/^https?:\/\//, '') !== host) {
    throw crossSite('Origin');
  }
}

function noHeaders(): RequestHeaders {
  return {
    host: undefined,
    contentLength: 0,
    chunked: false,
    expectContinue: false,
    contentType: undefined,
    ifMatch: undefined,
    ifNoneMatch: undefined,
    minRevision: undefined,
    prefer: undefined,
    accept: undefined,
    lastEventId: undefined,
    maxStaleness: undefined,
    idempotencyKey: undefined,
    fence: undefined,
    process: undefined,
    origin: undefined,
    fetchSite: undefined,
  };
}

function joined(before: string | undefined, value: string): string {
  return before === undefined ? value : `${before}, ${value}`;
}

function takeHost(headers: RequestHeaders, value: string): void {
  if (headers.host !== undefined) {
    throw new Problem('invalid_host', 'the header `Host` appears more than once');
  }
  if (!HOST.test(value))
    throw new Problem(
      'invalid_host',
      'the header `Host` must be a host and port, such as 10.0.0.4:7600',
    );
  headers.host = value;
}

function takeContentLength(headers: RequestHeaders, value: string): void {
  headers.contentLength = Number(value);
}

/** Accepts only a single `Transfer-Encoding: chunked`. Proxies may disagree on any other form. */
function takeTransferEncoding(headers: RequestHeaders, value: string): void {
  if (headers.chunked || value.toLowerCase() !== 'chunked') {
    throw new Problem(
      'malformed_request',
      'the only supported `Transfer-Encoding` is chunked, given once',
    );
  }
  headers.chunked = true;
}

function takeContentType(headers: RequestHeaders, value: string): void {
  if (headers.contentType !== undefined) throw repeated('Content-Type');
  headers.contentType = value;
}

function refuseContentEncoding(): void {
  throw new Problem(
    'content_encoding',
    'encoded bodies are not supported: send the body without `Content-Encoding`',
  );
}

function takeExpect(headers: RequestHeaders, value: string): void {
  if (headers.expectContinue || value.toLowerCase() !== '100-continue') {
    throw new Problem('expectation_failed', 'the only supported `Expect` is 100-continue');
  }
  headers.expectContinue = true;
}

/**
 * Some clients offer HTTP/2 with each request, and continue with HTTP/1.1 if the server ignores it
 * (RFC 9110, 7.8). Other protocols are refused.
 */
function refuseUpgrade(_headers: RequestHeaders, value: string): void {
  if (value.toLowerCase() !== 'h2c') throw notSupported('Upgrade');
}

function takeMinRevision(headers: RequestHeaders, value: string, isWrite: boolean): void {
  if (isWrite) throw notSupported('Min-Revision');
  if (headers.minRevision !== undefined) throw repeated('Min-Revision');
  headers.minRevision = value;
}

/** The idempotency key is taken verbatim, so surrounding quotes are part of it. */
function takeIdempotencyKey(headers: RequestHeaders, value: string, isWrite: boolean): void {
  if (!isWrite)
    throw new Problem(
      'invalid_header',
      '`Idempotency-Key` works only with writes: remove it from this read',
    );
  if (headers.idempotencyKey !== undefined) throw repeated('Idempotency-Key');
  if (!IDEMPOTENCY_KEY.test(value)) {
    const detail = `\`Idempotency-Key\` must have 1 to ${MAX_IDEMPOTENCY_KEY_BYTES} visible ASCII characters`;
    throw new Problem('invalid_header', detail);
  }
  headers.idempotencyKey = value;
}

function takeFence(headers: RequestHeaders, value: string, isWrite: boolean): void {
  if (!isWrite)
    throw new Problem('invalid_header', '`Fence` works only with writes: remove it from this read');
  if (headers.fence !== undefined) throw repeated('Fence');
  const fence = parseFence(value);
  if (fence === undefined) {
    throw new Problem(
      'invalid_header',
      '`Fence` must be NAME=N: the percent-encoded name of a lock, and its fence',
    );
  }
  headers.fence = fence;
}

function takeProcess(headers: RequestHeaders, value: string): void {
  if (headers.process !== undefined) throw repeated('Synod-Process');
  headers.process = value;
}

function takeMaxStaleness(headers: RequestHeaders, value: string, isWrite: boolean): void {
  if (isWrite) throw notSupported('Max-Staleness');
  if (headers.maxStaleness !== undefined) throw repeated('Max-Staleness');
  headers.maxStaleness = value;
}

function takeLastEventId(headers: RequestHeaders, value: string): void {
  if (headers.lastEventId !== undefined) throw repeated('Last-Event-ID');
  headers.lastEventId = value;
}

function repeated(name: string): Problem {
  return new Problem('invalid_header', `the header ${quoteName(name)} appears more than once`, {
    extra: { header: name },
  });
}

function crossSite(name: string): Problem {
  const detail =
    `${quoteName(name)} shows that a web page of another site sent this write: only pages of ` +
    'this server may write';
  return new Problem('not_supported', detail, { extra: { header: name } });
}

export function notSupported(name: string): Problem {
  return new Problem(
    'not_supported',
    `this request does not support the header ${quoteName(name)}: nothing was done`,
    {
      extra: { header: name },
    },
  );
}

function refuseOnWrite(isWrite: boolean, name: string): void {
  if (isWrite) throw notSupported(name);
}

/** Characters that must be percent-encoded in the lock name of a `Fence` header. */
const SEPARATORS = /[=, ]/;

/**
 * Parses `Fence: NAME=N`: a percent-encoded lock name and a fencing token. Returns `undefined` if
 * the header is invalid.
 */
export function parseFence(value: string): Fence | undefined {
  const equals = value.lastIndexOf('=');
  if (SEPARATORS.test(value.slice(0, Math.max(0, equals)))) return undefined;
  const fence = parseWhole(value.slice(equals + 1));
  const name = percentDecode(value.slice(0, Math.max(0, equals)), false);
  if (fence === undefined || name === undefined) return undefined;
  const isName = name.length > 0 && name.length <= MAX_KEY_BYTES && isUtf8Bytes(name);
  return isName ? { name, fence } : undefined;
}

export const DEFAULT_CONTENT_TYPE = 'application/octet-stream';

/**
 * A media type, optionally followed by parameters in printable ASCII, so that it can be sent back
 * as a header.
 */
const MEDIA_TYPE =
  /^[!#$%&'*+.^_`|~0-9A-Za-z-]+\/[!#$%&'*+.^_`|~0-9A-Za-z-]+(?:[ \t;][\t\x20-\x7e]*)?$/;

export const MEDIA_TYPE_PATTERN = MEDIA_TYPE.source;

export function isMediaType(text: string): boolean {
  return MEDIA_TYPE.test(text);
}

const BEARER = /^Bearer +([\x21-\x7e]+) *$/i;

/** The bearer token in `Authorization`. A repeated header is ambiguous, and counts as no token. */
export function bearerOf({ headers, rawHeaders }: IncomingMessage): string | undefined {
  if (headers.authorization === undefined) return undefined;
  let found: string | undefined;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    if (rawHeaders[at]?.toLowerCase() !== 'authorization') continue;
    if (found !== undefined) return undefined;
    found = rawHeaders[at + 1] ?? '';
  }
  return found === undefined ? undefined : BEARER.exec(found)?.[1];
}
