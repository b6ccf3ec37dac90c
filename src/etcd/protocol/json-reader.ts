/**
 * Parses a JSON request as etcd's gateway does. It follows the message schema, counts messages and
 * fields as it goes, and skips unknown fields. `JSON.parse` would allocate them all, which takes
 * half a second for a request with the maximum number of fields and no repeated names.
 */
import { STEP_CHARS } from '../../api/json-tokenizer.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { JsonTokens } from './json-tokens.ts';
import { ENUM_NAMES, type NamedField, namedFieldsOf } from './json.ts';
import { type Field, MESSAGES, type MessageName, type Incoming } from './messages.ts';
import { BadRequest, type PartCount } from './part-count.ts';
import { WideId } from './wide-id.ts';

interface Layout {
  /** Fields by name, in both spellings: `range_end` and `rangeEnd`. */
  readonly fields: ReadonlyMap<string, NamedField>;
  /** The message with every field at its default value. */
  readonly empty: Readonly<Record<string, unknown>>;
}

const NO_BYTES = Buffer.alloc(0);
const BASE64 = /^[\w+/-]*={0,2}$/;
const LINE_BREAKS = /[\r\n]/g;

const LAYOUTS: ReadonlyMap<string, Layout> = new Map(
  Object.entries(MESSAGES).map(([type, fields]) => [type, layoutOf(fields)]),
);

function layoutOf(fields: Readonly<Record<string, Field>>): Layout {
  const all = namedFieldsOf(fields);
  const spellings = all.flatMap((field) => {
    const camelName = field.name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    return [field.name, camelName].map((name) => [name, field] as const);
  });
  const empty = Object.fromEntries(all.map((field) => [field.name, absentOf(field)]));
  return { fields: new Map(spellings), empty };
}

function absentOf({ rule, type }: NamedField): unknown {
  if (rule === 'repeated') return [];
  if (rule === 'oneof' || type in MESSAGES) return null;
  if (type === 'bytes') return NO_BYTES;
  if (type === 'string') return '';
  return type === 'bool' ? false : 0;
}

/** Parses a JSON request; an empty body means `{}`. Throws `BadRequest` naming an invalid field. */
export function fromJson<Name extends MessageName>(
  name: Name,
  bytes: Buffer,
  count: PartCount,
): Steps<Incoming<Name>>;
export function fromJson(name: MessageName, bytes: Buffer, count: PartCount): Steps<unknown> {
  // Decode outside the generator, so that it retains only the string and not the bytes too.
  return readRequest(new JsonTokens(bytes, count), name);
}

function* readRequest(json: JsonTokens, name: MessageName): Steps<unknown> {
  if (json.isAtEnd) return { ...LAYOUTS.get(name)?.empty };
  const request = yield* readValue(json, { name: 'the request', type: name }, 0);
  json.end();
  return request;
}

function* readValue(json: JsonTokens, { name, type }: NamedField, depth: number): Steps<unknown> {
  const layout = LAYOUTS.get(type);
  if (layout !== undefined && json.takes('{')) return yield* readMessage(json, layout, depth);
  const value = yield* json.scalar(depth, type === 'bytes' ? base64In : undefined);
  if (layout !== undefined) return refuse(name, 'an object');
  if (type === 'bytes') return (yield* bytesOf(value)) ?? refuse(name, 'a string in base64');
  if (type === 'string') return typeof value === 'string' ? value : refuse(name, 'a string');
  if (type === 'bool') return typeof value === 'boolean' ? value : refuse(name, 'true or false');
  const names = ENUM_NAMES.get(type);
  if (names === undefined) {
    const number = integerOf(value) ?? refuse(name, 'a whole number');
    if (type !== 'exactId' || Number.isSafeInteger(number)) return number;
    const digits = typeof value === 'string' ? value : json.lastNumber;
    return new WideId(BigInt(/^-?\d{1,20}$/.test(digits) ? digits : number));
  }
  const named = typeof value === 'string' ? names.indexOf(value) : -1;
  return named >= 0 ? named : (integerOf(value) ?? refuse(name, `one of ${names.join(', ')}`));
}

function* readMessage(json: JsonTokens, { empty, fields }: Layout, depth: number): Steps<unknown> {
  json.count.addMessage(depth);
  const message = { ...empty };
  let alternative: string | undefined;
  for (let isMore = !json.takes('}'); isMore; isMore = json.hasMore('}')) {
    if (json.isPauseDue()) yield;
    const field = fields.get(yield* json.name());
    if (field === undefined) yield* json.scalar(depth + 1);
    if (field === undefined || json.takes('null')) continue;
    const { name, rule } = field;
    message[name] = yield* (rule === 'repeated' ? readList : readValue)(json, field, depth + 1);
    if (rule !== 'oneof' || alternative === name) continue;
    if (alternative !== undefined) {
      throw new BadRequest(`only one of ${alternative} and ${name} may be given`);
    }
    alternative = name;
  }
  return message;
}

function* readList(json: JsonTokens, field: NamedField, depth: number): Steps<unknown> {
  if (!json.takes('[')) return refuse(field.name, 'a list');
  const list: unknown[] = [];
  for (let isMore = !json.takes(']'); isMore; isMore = json.hasMore(']')) {
    if (json.isPauseDue()) yield;
    list.push(yield* readValue(json, field, depth));
  }
  return list;
}

function* bytesOf(text: unknown): Steps<Uint8Array | undefined> {
  if (typeof text !== 'string') return undefined;
  if (text.length > STEP_CHARS) yield;
  if (!BASE64.test(text) || text.length % 4 === 1) return undefined;
  if (text.length > STEP_CHARS) yield;
  return Buffer.from(text, 'base64');
}

/** Strips line breaks from base64 text. Returns '!' for invalid text, so it is rejected later. */
function base64In(piece: string): string {
  const text = piece.replaceAll(LINE_BREAKS, '');
  return BASE64.test(text) ? text : '!';
}

function integerOf(value: unknown): number | undefined {
  const number = typeof value === 'string' && /^-?\d{1,20}$/.test(value) ? Number(value) : value;
  // Adding 0 turns -0 into 0.
  return typeof number === 'number' && Number.isInteger(number) ? number + 0 : undefined;
}

function refuse(name: string, expected: string): never {
  throw new BadRequest(`${name} must be ${expected}`);
}
