/**
 * The requests of the load generator. All keys of a run have one length, and so have all values. So
 * a request is a copy of a pattern, into which only the digits of keys and the values are written.
 */
import { randomBytes } from 'node:crypto';

import { bytesField } from './grpc.ts';

/** `grpc` and `json` are the two forms of etcd's API, `v1` is Synod's own. */
export const APIS = ['grpc', 'v1', 'json'] as const;
export type Api = (typeof APIS)[number];

/** The digits of a key's number take the place of `#`. */
export const KEY_SHAPES = {
  short: 'k###########',
  kubernetes: '/registry/pods/team-namespace-####/web-frontend-##-7d9f8c6b5d-x#q#z',
  datascale: `/etcdctl-check-datascale/#########${'\0'.repeat(503)}`,
} as const;
export type KeyShape = keyof typeof KEY_SHAPES;

/** What a store is filled with. */
export interface Data {
  readonly keys: number;
  readonly keyShape: KeyShape;
  readonly valueBytes: number;
}

export interface RequestSpec extends Data {
  readonly api: Api;
  readonly host: string;
  /**
   * `fill` is transactions that put each key once, in order. The others draw their keys evenly.
   * `guarded` compares the revision of a key and then puts it, and exists only over gRPC.
   */
  readonly operation: 'put' | 'get' | 'transaction' | 'guarded' | 'fill';
}

/** etcd allows 128 operations, and 1.5 MiB. */
const PUTS_PER_TRANSACTION = 100;
const TRANSACTION_BYTES = 1024 * 1024;
/** Values are slices of this many random bytes, too many for a block of a store to compress. */
const POOL = randomBytes(8 * 1024 * 1024);
const DIGIT_ZERO = 0x30;
/** The fields of a `Compare` that say `mod_revision > 0`, which holds for every key of a store. */
const WAS_WRITTEN = Buffer.of(0x08, 1, 0x10, 2, 0x30, 0);

/** A part of a pattern. With `fill`, it differs from request to request. */
interface Part {
  readonly bytes: Buffer;
  readonly fill?: (request: Buffer, at: number) => void;
}

/** How many keys one request puts or gets. */
export function keysPerRequest({ keys, operation, valueBytes }: Omit<RequestSpec, 'host'>): number {
  if (operation !== 'transaction' && operation !== 'fill') return 1;
  const most = Math.floor(TRANSACTION_BYTES / valueBytes);
  return Math.max(1, Math.min(PUTS_PER_TRANSACTION, most, keys));
}

/** What all keys of a shape begin with. */
export function prefixOf(shape: KeyShape): string {
  return KEY_SHAPES[shape].slice(0, KEY_SHAPES[shape].indexOf('#'));
}

export function drawValue(bytes: number): Buffer {
  const at = Math.floor(Math.random() * (POOL.length - bytes));
  return POOL.subarray(at, at + bytes);
}

/** Each call gives another request: a message of gRPC, or a whole request of HTTP. */
export function requestsOf(spec: RequestSpec): () => Buffer {
  const parts = { grpc: overGrpc, v1: overV1, json: overJson }[spec.api](spec, keyNumbers(spec));
  const pattern = Buffer.concat(parts.map(({ bytes }) => bytes));
  const blanks = parts.flatMap(({ fill }, index) =>
    fill === undefined ? [] : [{ fill, at: lengthOf(parts.slice(0, index)) }],
  );
  return () => {
    const request = Buffer.from(pattern);
    for (const { at, fill } of blanks) fill(request, at);
    return request;
  };
}

/** No key comes twice in a transaction, and its keys are in no order. */
function keyNumbers(spec: RequestSpec): () => number {
  const { keys, operation } = spec;
  let drawn = 0;
  if (operation === 'fill') return () => drawn++ % keys;
  const count = keysPerRequest(spec);
  const share = Math.floor(keys / count);
  const starts = Array.from({ length: count }, (_, at) => ({ at, order: Math.random() }))
    .toSorted((a, b) => a.order - b.order)
    .map(({ at }) => at * share);
  return () => (starts[drawn++ % count] ?? 0) + Math.floor(Math.random() * share);
}

function overGrpc(spec: RequestSpec, nextKey: () => number): readonly Part[] {
  if (spec.operation === 'guarded') return guardedPut(spec, nextKey);
  const get = field(1, [key(KEY_SHAPES[spec.keyShape], nextKey)]);
  if (spec.operation === 'get') return get;
  const put = [...get, ...field(2, [value(spec)])];
  if (spec.operation === 'put') return put;
  return Array.from({ length: keysPerRequest(spec) }, () => field(2, field(2, put))).flat();
}

function guardedPut(spec: RequestSpec, nextKey: () => number): readonly Part[] {
  let number = 0;
  const compared = key(KEY_SHAPES[spec.keyShape], () => (number = nextKey()));
  const put = overGrpc({ ...spec, operation: 'put' }, () => number);
  return [
    ...field(1, [{ bytes: WAS_WRITTEN }, ...field(3, [compared])]),
    ...field(2, field(2, put)),
  ];
}

function overV1(spec: RequestSpec, nextKey: () => number): readonly Part[] {
  const shape = KEY_SHAPES[spec.keyShape];
  const inPath = key(shape.split('#').map(encodeURIComponent).join('#'), nextKey);
  if (spec.operation === 'get') return http(spec, [text('GET /v1/kv/'), inPath], []);
  if (spec.operation === 'put') return http(spec, [text('PUT /v1/kv/'), inPath], [value(spec)]);
  const put = [text('{"op":"put","key":'), key(JSON.stringify(shape), nextKey), text(',"value":"')];
  put.push(inBase64(value(spec)), text('","encoding":"base64"}'));
  return http(spec, [text('POST /v1/txn')], [text('{"then":['), ...list(spec, put), text(']}')]);
}

function overJson(spec: RequestSpec, nextKey: () => number): readonly Part[] {
  const start = [text('{"key":"'), inBase64(key(KEY_SHAPES[spec.keyShape], nextKey))];
  const post = (method: string, body: readonly Part[]) =>
    http(spec, [text(`POST /v3/kv/${method}`)], body);
  if (spec.operation === 'get') return post('range', [...start, text('"}')]);
  const put = [...start, text('","value":"'), inBase64(value(spec)), text('"}')];
  if (spec.operation === 'put') return post('put', put);
  const puts = list(spec, [text('{"requestPut":'), ...put, text('}')]);
  return post('txn', [text('{"success":['), ...puts, text(']}')]);
}

function http(spec: RequestSpec, start: readonly Part[], body: readonly Part[]): readonly Part[] {
  const isValue = spec.api === 'v1' && spec.operation === 'put';
  const type = `Content-Type: application/${isValue ? 'octet-stream' : 'json'}\r\n`;
  const ofBody = body.length === 0 ? '' : `${type}Content-Length: ${lengthOf(body)}\r\n`;
  return [...start, text(` HTTP/1.1\r\nHost: ${spec.host}\r\n${ofBody}\r\n`), ...body];
}

/** One element for each key of a request, with commas between. */
function list(spec: RequestSpec, element: readonly Part[]): readonly Part[] {
  const elements = Array.from({ length: keysPerRequest(spec) }, () => [text(','), ...element]);
  return elements.flat().slice(1);
}

function field(number: number, content: readonly Part[]): readonly Part[] {
  return [{ bytes: bytesField(number, lengthOf(content)) }, ...content];
}

function text(characters: string): Part {
  return { bytes: Buffer.from(characters) };
}

function key(shape: string, nextKey: () => number): Part {
  const lastDigitFirst = [...shape.matchAll(/#/g)].map(({ index }) => index).toReversed();
  const fill = (request: Buffer, at: number): void => {
    let rest = nextKey();
    for (const place of lastDigitFirst) {
      request[at + place] = DIGIT_ZERO + (rest % 10);
      rest = Math.floor(rest / 10);
    }
  };
  return { bytes: Buffer.from(shape), fill };
}

function value({ valueBytes }: Data): Part {
  const fill = (request: Buffer, at: number): void => request.set(drawValue(valueBytes), at);
  return { bytes: Buffer.alloc(valueBytes), fill };
}

function inBase64({ bytes, fill }: Part): Part {
  return {
    bytes: Buffer.from(bytes.toString('base64')),
    fill: (request, at) => {
      fill?.(bytes, 0);
      request.write(bytes.toString('base64'), at, 'latin1');
    },
  };
}

function lengthOf(parts: readonly Part[]): number {
  return parts.reduce((sum, { bytes }) => sum + bytes.length, 0);
}
