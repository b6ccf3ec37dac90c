/** Writes the messages in JSON, as etcd's gateway does. json-reader.ts reads them. */
import { isObject } from '../../config/unknown-values.ts';
import { ENUMS, type Field, MESSAGES, type MessageName, type Sent } from './messages.ts';

interface Member {
  readonly name: string;
  readonly type: string;
  readonly rule: Field[2];
}

type Members = Readonly<Record<string, unknown>>;

const NAMES: ReadonlyMap<string, readonly string[]> = new Map(Object.entries(ENUMS));
const TYPES: ReadonlyMap<string, readonly Member[]> = new Map(
  Object.entries(MESSAGES).map(([type, fields]) => [type, membersOf(fields)]),
);

function membersOf(fields: Readonly<Record<string, Field>>): readonly Member[] {
  return Object.entries(fields).map(([name, [, type, rule]]) => ({ name, type, rule }));
}

/** Leaves out what is 0, false or empty, but no message that is there. */
export function toJson<Name extends MessageName>(name: Name, message: Sent<Name>): string;
export function toJson(name: MessageName, message: unknown): string {
  return writeValue(message, name);
}

function writeValue(value: unknown, type: string): string {
  if (value instanceof Uint8Array) {
    return `"${Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64')}"`;
  }
  if (Array.isArray(value))
    return `[${value.map((one: unknown) => writeValue(one, type)).join(',')}]`;
  if (isObject(value)) return writeMessage(value, TYPES.get(type) ?? []);
  if (typeof value !== 'number' || type === 'uint32') return JSON.stringify(value);
  return `"${NAMES.get(type)?.[value] ?? value}"`;
}

function writeMessage(message: Members, members: readonly Member[]): string {
  let text = '';
  for (const { name, rule, type } of members) {
    const value = message[name];
    if (value === undefined || value === null || (rule !== 'oneof' && isEmpty(value))) continue;
    text += `${text === '' ? '' : ','}"${name}":${writeValue(value, type)}`;
  }
  return `{${text}}`;
}

function isEmpty(value: unknown): boolean {
  if (value instanceof Uint8Array || Array.isArray(value)) return value.length === 0;
  return value === 0 || value === false || value === '';
}
