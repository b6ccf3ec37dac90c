/** The messages in the binary format of Protocol Buffers, which gRPC carries. */
import protobuf from 'protobufjs/light.js';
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

/** Wire types. */
const VARINT = 0;
const SIZED = 2;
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
export function countBinary(name: MessageName, bytes: Uint8Array, count: PartCount): void {
  const reader = protobuf.Reader.create(bytes);
  const countMessage = (type: protobuf.Type, end: number, depth: number): void => {
    count.addMessage(depth);
    while (reader.pos < end) {
      const tag = reader.uint32();
      const wireType = tag & 7;
      count.addFields(1);
      if (wireType === SIZED) countSized(type.fieldsById[tag >>> 3], depth);
      // What stands in a group is counted like the fields around it.
      else if (wireType !== GROUP_START && wireType !== GROUP_END) reader.skipType(wireType);
    }
    if (reader.pos > end) throw new RangeError('a field reaches beyond its message');
  };
  const countSized = (field: protobuf.Field | undefined, depth: number): void => {
    const length = reader.uint32();
    const inner = field?.resolvedType;
    if (inner instanceof protobuf.Type) return countMessage(inner, reader.pos + length, depth + 1);
    // A packed list has at most one element a byte.
    if (field?.repeated === true) count.addFields(length);
    reader.skip(length);
  };
  countMessage(TYPES.get(name) ?? ROOT.lookupType(name), bytes.length, 0);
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
