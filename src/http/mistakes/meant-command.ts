/**
 * Adds the curl command that was probably meant to an error's `detail`. People copy it from raw
 * JSON, so it avoids double quotes and backslashes where it can. It never has a token or a body.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Problem, ProblemCode } from '../problem.ts';
import { splitUrl } from '../request/target.ts';
import { CORRECTIONS, type Draft, NO_WILDCARDS, STARS } from './corrections.ts';

type Sent = Pick<IncomingMessage, 'headers' | 'method'> & {
  readonly socket: Duplex;
  /** The URL before fastify's `rewriteUrl`. */
  readonly originalUrl?: string;
};

const CORRECTABLE: ReadonlySet<ProblemCode> = new Set([
  'invalid_body',
  'invalid_condition',
  'invalid_key',
  'invalid_parameter',
  'malformed_request',
  'method_not_allowed',
  'route_not_found',
  'unknown_parameter',
  'unsupported_media_type',
]);
/** Headers that change what a request does. Without its condition, a write could do harm. */
const KEPT_HEADERS = [
  'accept',
  'content-type',
  'fence',
  'idempotency-key',
  'if-match',
  'if-none-match',
  'max-staleness',
  'min-revision',
  'prefer',
];
const CURL_DEFAULTS = new Set(['*/*', 'application/x-www-form-urlencoded']);
const FOLDER_URL = /^\/v1\/kv\/[^?]*(?:[/*]|%2[AFaf])(?:\?|$)/;
const MAX_URL_CHARS = 2048;
const MAX_HEAD_BYTES = 8192;
const STRAY_PERCENT = /%(?![\da-f]{2})/gi;
const NOT_PRINTABLE = /[^ -~]/;

export function withMeantCommand(problem: Problem, sent: Sent): Problem {
  const { code } = problem;
  const { originalUrl: url = '' } = sent;
  if (!(code === 'key_not_found' ? FOLDER_URL.test(url) : CORRECTABLE.has(code))) return problem;
  const draft = draftOf(sent);
  if (draft === undefined) return problem;
  const [path, names] = [draft.path, [...draft.query.keys()]];
  const reasons = CORRECTIONS.flatMap((correct) => correct(draft, code) ?? []);
  // A command that still has the unknown parameter would fail again.
  const isSameRoute = draft.method === sent.method && draft.path === path;
  if (code === 'unknown_parameter' && isSameRoute && names.every((name) => draft.query.has(name)))
    return problem;
  if (/[^!-~]/.test(url) || url.search(STRAY_PERCENT) !== -1)
    reasons.unshift('a URL must be percent-encoded');
  const command = reasons.length === 0 ? undefined : commandOf(draft, sent);
  if (command === undefined) return problem;
  // These details would point away from the mistake.
  const misleads =
    code === 'malformed_request' || (sent.method === 'POST' && draft.method === 'PUT');
  const parts = misleads ? reasons : [problem.detail, ...reasons];
  return problem.withDetail(`${parts.join('; ')}. Try: ${command}`);
}

/** The same for a URL that Node's parser refused, if `packet` begins with the request's head. */
export function withEncodedUrl(problem: Problem, packet: Buffer, socket: Duplex): Problem {
  const [head = '', body] = packet.toString('latin1', 0, MAX_HEAD_BYTES).split('\r\n\r\n');
  const [first = '', ...lines] = head.split('\r\n');
  const [, method, originalUrl = ''] = /^([A-Z]+) (\/.*) HTTP\/1\.1$/.exec(first) ?? [];
  if (body === undefined || !NOT_PRINTABLE.test(originalUrl)) return problem;
  const fields = lines.map((line) => cut(line, ':'));
  const headers = Object.fromEntries(
    fields.map(([name, text]) => [name.toLowerCase(), text.trim()]),
  );
  return withMeantCommand(problem, { method, originalUrl, headers, socket });
}

/** The JSON field `hint` for a list that found nothing, if its prefix ends in `*`; else empty. */
export function jsonWildcardHint(sent: Sent, prefix: string): string {
  const draft = prefix.endsWith('*') ? draftOf(sent) : undefined;
  const given = draft?.query.get('prefix');
  if (draft === undefined || given === undefined || draft.query.has('cursor')) return '';
  draft.query.set('prefix', given.replace(STARS, ''));
  const command = commandOf(draft, sent);
  return command ? `,"hint":${JSON.stringify(`${NO_WILDCARDS}. Try: ${command}`)}` : '';
}

function cut(text: string, separator: string): [string, string] {
  const [first = '', ...rest] = text.split(separator);
  return [first, rest.join(separator)];
}

function draftOf({ headers, method = 'GET', originalUrl = '' }: Sent): Draft | undefined {
  if (originalUrl.length > MAX_URL_CHARS) return undefined;
  const { path, query } = splitUrl(originalUrl);
  const pairs = query ? query.split('&').map((pair) => cut(pair, '=')) : [];
  // Consul takes its token in the query.
  if (!path.startsWith('/') || pairs.some(([name]) => name === 'token')) return undefined;
  const kept = KEPT_HEADERS.map((name) => [name, String(headers[name] ?? '')] as const);
  const hasBody = Number(headers['content-length']) > 0 || 'transfer-encoding' in headers;
  return {
    method,
    path,
    query: new Map(pairs),
    headers: new Map(kept.filter(([, value]) => value !== '' && !CURL_DEFAULTS.has(value))),
    body: hasBody ? 'VALUE' : undefined,
  };
}

/** Returns `undefined` if the request has something that cannot be shown safely. */
function commandOf({ body, headers, method, path, query }: Draft, sent: Sent): string | undefined {
  const { authorization, host = '' } = sent.headers;
  const words = method === 'GET' ? [] : method === 'HEAD' ? ['-I'] : ['-X', method];
  // Otherwise curl resolves the dots, and addresses another key.
  if (/\/\.\.?(?:\/|$)/.test(path)) words.push('--path-as-is');
  for (const [name, value] of headers) words.push('-H', `${name}: ${value}`);
  if (authorization !== undefined) words.push('-H', '@-');
  if (body !== undefined) words.push('-d', body);
  const pairs = [...query].map(([name, value]) => (value === '' ? name : `${name}=${value}`));
  const target = encoded(pairs.length === 0 ? path : `${path}?${pairs.join('&')}`);
  const isTls = 'encrypted' in sent.socket || sent.headers['x-forwarded-proto'] === 'https';
  words.push(`${isTls ? 'https' : 'http'}://${host}${target}`);
  // An escaped single quote needs a backslash, which JSON doubles: the copy would be unquoted.
  const isUnsafe = words.some((word) => NOT_PRINTABLE.test(word) || /['\\]/.test(word));
  if (isUnsafe || !/^[\w.:[\]-]+$/.test(host)) return undefined;
  // Other users of the machine can see the arguments of curl, so it reads the token from a pipe.
  const curl = authorization === undefined ? 'curl' : "echo 'authorization: Bearer TOKEN' | curl";
  return [curl, ...words.map((word) => (/^[\w-]+$/.test(word) ? word : `'${word}'`))].join(' ');
}

/** Percent-encodes the bytes that are special to HTTP, to a shell or to curl's globbing. */
function encoded(target: string): string {
  return target
    .replaceAll(STRAY_PERCENT, '%25')
    .replaceAll(
      /[^\w%/?&=+.,:@~*-]/g,
      (byte) => `%${Buffer.from(byte, 'latin1').toString('hex').toUpperCase()}`,
    );
}
