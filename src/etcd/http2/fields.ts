/**
 * Validates a request's header fields and combines them into a header object (RFC 9113, 8.2, 8.3).
 */
import type { Refusal } from './frames.ts';

export interface Field {
  readonly name: string;
  readonly value: string;
  /** The field's size as counted against the HPACK table and header list limits. */
  readonly bytes: number;
  /** Why the field is invalid in a request. Computed once, however often HPACK reuses it. */
  readonly problem: string | undefined;
}

/** Header values by name. The values of a repeated header are joined by commas. */
export type Headers = Readonly<Record<string, string | undefined>>;

/** A decoded and validated header block. */
export interface Head {
  readonly headers: Headers;
  /** Whether the block has pseudo-headers. Requests do, and trailers do not. */
  readonly isRequest: boolean;
  readonly contentLength: number | undefined;
  /** Set if the block is invalid. `headers` then holds only `content-type`. */
  readonly refusal: Refusal | undefined;
}

const FIELD_BYTES = 32;
const SHOWN_CHARS = 64;
const NAME = /^(?:[-!#$%&'*+.^_`|~\da-z]+|:(?:method|scheme|authority|path))$/;
// oxlint-disable-next-line no-control-regex -- these are the characters that 8.2.1 forbids
const BAD_VALUE = /[\0\n\r]|^[\t ]|[\t ]$/;
const HTTP1_HEADERS = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
/** Empty prototype for header objects. With a null prototype they would be slow dictionaries. */
const NO_HEADERS: object = Object.create(null);

export function fieldOf(name: string, value: string): Field {
  const bytes = name.length + value.length + FIELD_BYTES;
  return { name, value, bytes, problem: problemOfField(name, value) };
}

/** The form of `:authority` is not checked: etcd's Go clients up to 3.4 put a whole URL there. */
function problemOfField(name: string, value: string): string | undefined {
  if (!NAME.test(name)) return `${shown(name)} is not a valid header name`;
  if (BAD_VALUE.test(value)) {
    return `the header ${shown(name)} has a line break or a zero byte, or a space at one end`;
  }
  if (HTTP1_HEADERS.has(name)) return `HTTP/2 does not allow the header ${shown(name)}`;
  const isBadTe = name === 'te' && value.toLowerCase() !== 'trailers';
  return isBadTe ? 'the header "te" may only be "trailers"' : undefined;
}

export function headOf(fields: readonly Field[], maxBytes: number): Head {
  const headers: Record<string, string | undefined> = Object.create(NO_HEADERS);
  const isRequest = fields[0]?.name.startsWith(':') === true;
  let bytes = 0;
  let isPastPseudo = false;
  for (const field of fields) {
    const { name, problem, value } = field;
    bytes += field.bytes;
    if (bytes > maxBytes) {
      return refused(fields, `the headers have more than ${maxBytes} bytes`, 'enhanceYourCalm');
    }
    if (problem !== undefined) return refused(fields, problem);
    const earlier = headers[name];
    if (!name.startsWith(':')) isPastPseudo = true;
    else if (isPastPseudo) return refused(fields, `${name} follows an ordinary header`);
    else if (earlier !== undefined) return refused(fields, `${name} is duplicated`);
    headers[name] = earlier === undefined ? value : `${earlier}, ${value}`;
  }
  const problem = isRequest ? problemOfRequest(headers) : undefined;
  if (problem !== undefined) return refused(fields, problem);
  const length = headers['content-length'];
  const contentLength = length === undefined ? undefined : Number(length);
  return { headers, isRequest, contentLength, refusal: undefined };
}

function problemOfRequest(headers: Headers): string | undefined {
  const { ':method': method, ':path': path, ':scheme': scheme, 'content-length': length } = headers;
  if (length !== undefined && !/^\d{1,15}$/.test(length)) return 'content-length is not a number';
  if (method === 'CONNECT') {
    const isSound = path === undefined && scheme === undefined && ':authority' in headers;
    return isSound ? undefined : 'CONNECT needs :authority, and neither :scheme nor :path';
  }
  if (!method || !scheme || !path) return 'a request needs :method, :scheme and :path';
  const isPath = path.startsWith('/') || (path === '*' && method === 'OPTIONS');
  return isPath ? undefined : ':path must begin with a slash';
}

function refused(
  fields: readonly Field[],
  why: string,
  error: Refusal['error'] = 'protocol',
): Head {
  return {
    headers: { 'content-type': fields.find(({ name }) => name === 'content-type')?.value },
    isRequest: fields.some(({ name }) => name.startsWith(':')),
    contentLength: undefined,
    refusal: { error, why },
  };
}

function shown(name: string): string {
  return JSON.stringify(name.slice(0, SHOWN_CHARS));
}
