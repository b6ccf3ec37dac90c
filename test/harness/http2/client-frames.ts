/** Frames as a client writes and reads them. It shares only numbers with the server's code. */
import assert from 'node:assert/strict';
import { ERROR, FLAG, FRAME, PREFACE } from '../../../src/etcd/http2/frames.ts';

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly payload: Buffer;
}

export type Pair = readonly [name: string, value: string];

export const END = FLAG.endStream;
export const WHOLE = FLAG.endHeaders;
export const OPENING = Buffer.concat([PREFACE, settings()]);
export const POST: readonly Pair[] = [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', '/'],
  [':authority', 'localhost'],
];

export function frame(
  type: number,
  flags: number,
  id: number,
  body: Uint8Array | string = '',
): Buffer {
  const payload = typeof body === 'string' ? Buffer.from(body, 'latin1') : body;
  const head = Buffer.of(0, 0, 0, type, flags);
  head.writeUIntBE(payload.length, 0, 3);
  return Buffer.concat([head, uint32(id), payload]);
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export function settings(...entries: readonly (readonly [id: number, value: number])[]): Buffer {
  const parts = entries.flatMap(([id, value]) => [Buffer.of(id >> 8, id), uint32(value)]);
  return frame(FRAME.settings, 0, 0, Buffer.concat(parts));
}

export function headers(id: number, flags: number, pairs: readonly Pair[] = POST): Buffer {
  return frame(FRAME.headers, WHOLE | flags, id, literals(pairs));
}

export function data(id: number, flags: number, body: Uint8Array | string = ''): Buffer {
  return frame(FRAME.data, flags, id, body);
}

export function windowUpdate(id: number, bytes: number): Buffer {
  return frame(FRAME.windowUpdate, 0, id, uint32(bytes));
}

export function cancel(id: number): Buffer {
  return frame(FRAME.reset, 0, id, uint32(ERROR.cancel));
}

export function ping(payload = '12345678'): Buffer {
  return frame(FRAME.ping, 0, 0, payload);
}

/** A header block without any table or Huffman code. */
export function literals(pairs: readonly Pair[]): Buffer {
  return Buffer.from(pairs.flatMap(([name, value]) => [0, ...plain(name), ...plain(value)]));
}

export function plain(text: string): number[] {
  return [...integer(0, 7, text.length), ...Buffer.from(text, 'latin1')];
}

/** RFC 7541, 5.1. */
export function integer(mark: number, prefixBits: number, value: number): number[] {
  const full = 2 ** prefixBits - 1;
  return value < full ? [mark | value] : [mark | full, ...groupsOf(value - full)];
}

function groupsOf(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...groupsOf(Math.floor(value / 128))];
}

/** The complete frames, and what is left after them. */
export function framesIn(bytes: Buffer): { readonly frames: Frame[]; readonly rest: Buffer } {
  const frames: Frame[] = [];
  let at = 0;
  while (at + 9 <= bytes.length && at + 9 + bytes.readUIntBE(at, 3) <= bytes.length) {
    const payload = bytes.subarray(at + 9, at + 9 + bytes.readUIntBE(at, 3));
    const [type, flags] = [bytes.readUInt8(at + 3), bytes.readUInt8(at + 4)];
    frames.push({ type, flags, id: bytes.readUInt32BE(at + 5), payload });
    at += 9 + payload.length;
  }
  return { frames, rest: bytes.subarray(at) };
}

/** The name of the code in RST_STREAM or GOAWAY. */
export function errorIn({ payload, type }: Frame): string {
  const code = payload.readUInt32BE(type === FRAME.goAway ? 4 : 0);
  const [name] = Object.entries(ERROR).find(([, value]) => value === code) ?? [];
  assert(name !== undefined, `the error code ${code} is known`);
  return name;
}
