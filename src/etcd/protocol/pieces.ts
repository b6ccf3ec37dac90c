/**
 * Encodes a large message incrementally, to limit memory use and avoid blocking the event loop. The
 * concatenated pieces equal the output of binary.ts or json.ts for the whole message.
 */
import { ENTRY_BYTES } from '../../api/admission/memory-budget.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { binaryCodecOf, PREFIX_BYTES } from './binary.ts';
import { toJson } from './json.ts';
import { type Field, MESSAGES, type MessageName } from './messages.ts';

/** The chunks of an encoded message. `undefined` marks a step that produced no bytes yet. */
export type Pieces = Generator<Uint8Array | string | undefined, void, void>;

type Fields = Readonly<Record<string, unknown>>;

/** A unit of incremental encoding: one field of a message, or a slice of a repeated field. */
type Part =
  /** `isSlight` if its bytes add little to the memory that its elements take. */
  | { readonly type: 'whole'; readonly fields: Fields; readonly isSlight: boolean }
  /** A large `bytes` field, which is not copied. */
  | { readonly type: 'bytes'; readonly bytes: Uint8Array }
  /** A nested message that is itself too large to encode in one chunk. */
  | { readonly type: 'inner'; readonly name: MessageName; readonly message: Fields };

/** Maximum estimated memory per encoded chunk. In protobuf, a single large value may exceed it. */
export const PIECE_BYTES = 128 * 1024;
/** The size of a long list is estimated from a sample of this many elements. */
const WEIGHED_ELEMENTS = 4096;
/** Elements with at most this much data on average, such as keys without values, are slight. */
const SLIGHT_BYTES = ENTRY_BYTES / 8;
const LENGTH_DELIMITED = 2;
/** Bytes to base64-encode at a time. A multiple of 3, so that the slices need no padding. */
const BASE64_SLICE_BYTES = 96 * 1024;

/** Estimates the memory that a message uses. Stops counting beyond `enoughBytes`. */
export function memoryOfMessage(value: unknown, enoughBytes = Infinity): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Uint8Array) return value.length;
  let bytes = 0;
  if (Array.isArray(value)) {
    bytes = ENTRY_BYTES * value.length;
    const stride = Math.ceil(value.length / WEIGHED_ELEMENTS);
    for (let at = 0; at < value.length && bytes <= enoughBytes; at += stride)
      bytes += stride * memoryOfMessage(value[at], enoughBytes - bytes);
  } else if (isFields(value)) {
    for (const name in value) {
      const field = value[name];
      if (typeof field === 'object') bytes += memoryOfMessage(field, enoughBytes - bytes);
    }
  }
  return bytes;
}

/** Encodes a gRPC message in chunks. Takes two passes, the first to compute the length prefix. */
export function* binaryPieces(name: MessageName, message: object): Pieces {
  const makers: (() => Uint8Array)[] = [];
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(yield* measure(name, { ...message }, makers), 1);
  yield prefix;
  for (const make of makers) yield make();
}

/** The length of a message in protobuf, excluding the gRPC prefix. */
export function binaryLength(name: MessageName, message: object): Steps<number> {
  return measure(name, { ...message }, []);
}

/** Computes a message's encoded length, and appends an encoder for each chunk to `makers`. */
function* measure(
  name: MessageName,
  message: Fields,
  makers: (() => Uint8Array)[],
): Generator<undefined, number, void> {
  const { encode, lengthOf } = binaryCodecOf(name);
  let length = 0;
  for (const [fieldName, field] of fieldsOf(name)) {
    for (const part of partsOf(fieldName, field, message[fieldName])) {
      if (part.type === 'whole') {
        // Measuring costs as much as encoding, so keep the bytes if they are few.
        const kept = part.isSlight ? encode(part.fields) : undefined;
        makers.push(() => kept ?? encode(part.fields));
        length += kept?.length ?? lengthOf(part.fields);
        yield;
        continue;
      }
      const head: number[] = varintOf(8 * field[0] + LENGTH_DELIMITED);
      makers.push(() => Uint8Array.from(head));
      if (part.type === 'bytes') makers.push(() => part.bytes);
      const innerLength =
        part.type === 'bytes' ? part.bytes.length : yield* measure(part.name, part.message, makers);
      head.push(...varintOf(innerLength));
      length += head.length + innerLength;
    }
  }
  return length;
}

export function* jsonPieces(name: MessageName, message: object): Pieces {
  const fields: Fields = { ...message };
  let before = '{';
  for (const [fieldName, field] of fieldsOf(name)) {
    const [open, close] = field[2] === 'repeated' ? ['[', ']'] : ['', ''];
    const label = `"${fieldName}":${open}`;
    let lead = before + label;
    for (const part of partsOf(fieldName, field, fields[fieldName])) {
      if (part.type === 'inner') {
        yield lead;
        yield* jsonPieces(part.name, part.message);
      } else if (part.type === 'bytes') {
        yield `${lead}"`;
        yield* base64Pieces(part.bytes);
        yield '"';
      } else {
        const json = toJson(name, part.fields);
        if (json === '{}') continue;
        yield lead + json.slice(1 + label.length, -1 - close.length);
      }
      lead = ',';
      before = `${close},`;
    }
  }
  yield before === '{' ? '{}' : `${before.slice(0, -1)}}`;
}

function* base64Pieces({ buffer, byteOffset, length }: Uint8Array): Pieces {
  const bytes = Buffer.from(buffer, byteOffset, length);
  for (let at = 0; at < length; at += BASE64_SLICE_BYTES)
    yield bytes.toString('base64', at, at + BASE64_SLICE_BYTES);
}

function* partsOf(fieldName: string, [, type, rule]: Field, value: unknown): Generator<Part> {
  if (value === undefined || value === null) return;
  const elements: readonly unknown[] = Array.isArray(value) ? value : [value];
  let from = 0;
  let bytes = 0;
  const whole = (to: number): Part => ({
    type: 'whole',
    fields: { [fieldName]: rule === 'repeated' ? elements.slice(from, to) : value },
    isSlight: bytes <= (ENTRY_BYTES + SLIGHT_BYTES) * (to - from),
  });
  for (const [at, element] of elements.entries()) {
    const more = ENTRY_BYTES + memoryOfMessage(element, PIECE_BYTES);
    if (at > from && bytes + more > PIECE_BYTES) {
      yield whole(at);
      [from, bytes] = [at, 0];
    }
    const alone = more > PIECE_BYTES ? largePartOf(type, element) : undefined;
    if (alone === undefined) bytes += more;
    else {
      yield alone;
      from = at + 1;
    }
  }
  if (from < elements.length) yield whole(elements.length);
}

function largePartOf(type: string, value: unknown): Part | undefined {
  if (value instanceof Uint8Array) return { type: 'bytes', bytes: value };
  if (!isMessageName(type) || !isFields(value)) return undefined;
  return { type: 'inner', name: type, message: value };
}

function fieldsOf(name: MessageName): readonly (readonly [string, Field])[] {
  const fields: Readonly<Record<string, Field>> = MESSAGES[name];
  return Object.entries(fields);
}

function varintOf(number: number): number[] {
  return number < 128 ? [number] : [128 + (number % 128), ...varintOf(Math.floor(number / 128))];
}

function isMessageName(type: string): type is MessageName {
  return type in MESSAGES;
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}
