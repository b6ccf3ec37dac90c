/** The messages in the binary format of Protocol Buffers, which gRPC carries. */
import protobuf from 'protobufjs/light.js';
import type { Steps } from '../../api/turns.ts';
import {
  ENUMS,
  type Field,
  MAX_DEPTH,
  MESSAGES,
  type MessageName,
  type Incoming,
  type Outgoing,
} from './messages.ts';
import type { PartCount } from './part-count.ts';
import { WideId } from './wide-id.ts';

export interface BinaryCodec<Name extends MessageName> {
  /** Throws if the bytes are malformed, or nested too deeply. */
  readonly decode: (bytes: Uint8Array) => Incoming<Name>;
  readonly encode: (message: Outgoing<Name>) => Uint8Array;
  /** With the prefix that it has in gRPC: one byte for "not compressed", and four for the length. */
  readonly frame: (message: Outgoing<Name>) => Uint8Array;
}

export const PREFIX_BYTES = 5;

/** So many fields are counted in one step. */
const STEP_FIELDS = 2048;

/** Wire types. */
const VARINT = 0;
export const SIZED = 2;
const GROUP_START = 3;
const GROUP_END = 4;

/** What protobufjs generates from the table. Only the table knows the types of the messages. */
interface Generated {
  decode(bytes: Uint8Array): unknown;
}

// Without its class for 64-bit integers, protobufjs gives plain numbers.
Object.assign(protobuf.util, { Long: undefined, recursionLimit: MAX_DEPTH });
Object.assign(protobuf.Reader, { recursionLimit: MAX_DEPTH });
protobuf.configure();

const ROOT = buildRoot();
/** `lookupType` takes longer than to count a short message. */
const TYPES = new Map(Object.keys(MESSAGES).map((name) => [name, ROOT.lookupType(name)]));

export function binaryCodecOf<Name extends MessageName>(name: Name): BinaryCodec<Name>;
export function binaryCodecOf(
  name: MessageName,
): Generated & Pick<BinaryCodec<MessageName>, 'encode' | 'frame'> {
  const type = ROOT.lookupType(name);
  const fields: Readonly<Record<string, Field>> = MESSAGES[name];
  const id = fields['ID']?.[1] === 'exactId' ? fields['ID'][0] : undefined;
  return {
    decode: (bytes) =>
      id === undefined ? type.decode(bytes) : withExactId(type.decode(bytes), bytes, id),
    encode: (message) => type.encode(message).finish(),
    frame(message) {
      const prefix = protobuf.Writer.create().bool(false).fixed32(0);
      const bytes = type.encode(message, prefix).finish();
      const length = bytes.length - PREFIX_BYTES;
      for (let at = 1; at < PREFIX_BYTES; at += 1) bytes[at] = length >>> (8 * (4 - at));
      return bytes;
    },
  };
}

/** protobufjs has rounded the field with this number, if it is beyond 2^53. */
function withExactId(message: object, bytes: Uint8Array, number: number): object {
  if (Number.isSafeInteger(Reflect.get(message, 'ID'))) return message;
  const reader = protobuf.Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const from = reader.pos;
    reader.skipType(tag & 7, 0, tag >>> 3);
    if (tag !== (number << 3) + VARINT) continue;
    const id = bytes
      .subarray(from, reader.pos)
      .reduceRight((high, byte) => (high << 7n) + BigInt(byte & 0x7f), 0n);
    Object.assign(message, { ID: new WideId(id) });
  }
  return message;
}

/** Reads a message as `decode` would, but builds nothing. Throws if it is malformed or too much. */
export function* countBinary(name: MessageName, bytes: Uint8Array, count: PartCount): Steps<void> {
  const reader = protobuf.Reader.create(bytes);
  const open = [{ type: TYPES.get(name) ?? ROOT.lookupType(name), end: bytes.length }];
  count.addMessage(0);
  for (let fields = 0, message = open[0]; message !== undefined; message = open.at(-1)) {
    if (reader.pos > message.end) throw new RangeError('a field reaches beyond its message');
    if (reader.pos === message.end) {
      open.pop();
      continue;
    }
    const inner = countField(reader, message.type, count);
    if (inner !== undefined) count.addMessage(open.push(inner) - 1);
    fields += 1;
    if (fields % STEP_FIELDS === 0) yield;
  }
}

/** Skips the next field, unless it is a message. */
function countField(
  reader: protobuf.Reader,
  type: protobuf.Type,
  count: PartCount,
): { type: protobuf.Type; end: number } | undefined {
  const tag = reader.uint32();
  const wireType = tag & 7;
  count.addFields(1);
  // What stands in a group is counted like the fields around it.
  if (wireType === GROUP_START || wireType === GROUP_END) return undefined;
  if (wireType !== SIZED) return void reader.skipType(wireType);
  const field = type.fieldsById[tag >>> 3];
  const length = reader.uint32();
  const inner = field?.resolvedType;
  if (inner instanceof protobuf.Type) return { type: inner, end: reader.pos + length };
  // A packed list has at most one element a byte.
  if (field?.repeated === true) count.addFields(length);
  return void reader.skip(length);
}

function buildRoot(): protobuf.Root {
  const enums = Object.entries(ENUMS).map(([name, values]) => [
    name,
    { values: Object.fromEntries(values.map((value, number) => [value, number])) },
  ]);
  const messages = Object.entries(MESSAGES).map(([name, fields]) => [name, describe(fields)]);
  const root = protobuf.Root.fromJSON({ nested: Object.fromEntries([...enums, ...messages]) });
  root.resolveAll();
  for (const type of root.nestedArray) if (type instanceof protobuf.Type) setDefaults(type);
  return root;
}

function describe(message: Readonly<Record<string, Field>>): protobuf.IType {
  const entries = Object.entries(message);
  const fields = Object.fromEntries(
    entries.map(([name, [id, type, rule]]) => [
      name,
      rule === 'repeated' ? { id, type, rule } : { id, type: type === 'exactId' ? 'int64' : type },
    ]),
  );
  const oneof = entries.filter(([, [, , rule]]) => rule === 'oneof').map(([name]) => name);
  return oneof.length === 0 ? { fields } : { fields, oneofs: { alternative: { oneof } } };
}

/** protobufjs would give an array for absent bytes, and 0 for an absent alternative. */
function setDefaults(type: protobuf.Type): void {
  for (const field of type.fieldsArray) {
    if (field.partOf !== null) field.defaultValue = null;
    else if (field.bytes && !field.repeated) field.defaultValue = Buffer.alloc(0);
  }
}
