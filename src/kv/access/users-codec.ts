/**
 * Binary encoding of user and role changes in a command (access-codec.ts). Stored records use the
 * same encoding for passwords and permissions (user-records.ts):
 *
 *   change: type (1 byte)  the fields of that type, in the order in which they are declared
 *   password: 0, or 1  recipe  hash (32 bytes)
 *   permission: allow (1 byte)  key  rangeEnd
 */
import type { ByteReader, ByteSink } from '../bytes.ts';
import { MAX_KEY_BYTES } from '../key.ts';
import { unreachable } from '../../runtime/assert.ts';
import { readRates, writeRates } from './rates.ts';
import { readTokenHash, writeTokenHash } from './token-hash.ts';
import { MAX_USER_NAME_BYTES, type Password, type Permission, type UsersChange } from './users.ts';

/** User and role change types. Append only: the array index is the type code in the log. */
const TYPES = [
  'userAdd',
  'userPassword',
  'userDelete',
  'userGrant',
  'userRevoke',
  'roleAdd',
  'roleDelete',
  'roleGrant',
  'roleRevoke',
  'enable',
  'userRates',
] as const satisfies readonly UsersChange['type'][];

/** Permission types. The array index is the code in the log, on disk and in etcd's messages. */
export const PERMISSION_TYPES = ['read', 'write', 'readwrite'] as const;

const MAX_RECIPE_BYTES = 128;
/** Maximum length of a range bound. Clients append a byte to a key to make the range include it. */
export const MAX_BOUND_BYTES = MAX_KEY_BYTES + 1;

/** Throws if `readUsersChange` would reject the change. */
export function writeUsersChange(sink: ByteSink, change: UsersChange): void {
  sink.writeByte(TYPES.indexOf(change.type));
  if ('user' in change) writeName(sink, change.user);
  if ('role' in change) writeName(sink, change.role);
  if ('permission' in change) writePermission(sink, change.permission);
  if (change.type === 'userRates') writeRates(sink, change);
  if (change.type === 'userAdd' || change.type === 'userPassword')
    writePassword(sink, change.password);
}

export function readUsersChange(reader: ByteReader): UsersChange {
  const type = TYPES[reader.readByte()];
  switch (type) {
    case 'userAdd':
    case 'userPassword':
      return { type, user: readName(reader), ...readPassword(reader) };
    case 'userRates':
      return { type, user: readName(reader), ...readRates(reader) };
    case 'userDelete':
      return { type, user: readName(reader) };
    case 'userGrant':
    case 'userRevoke':
      return { type, user: readName(reader), role: readName(reader) };
    case 'roleAdd':
    case 'roleDelete':
      return { type, role: readName(reader) };
    case 'roleGrant':
    case 'roleRevoke':
      return { type, role: readName(reader), permission: readPermission(reader) };
    case 'enable':
      return { type };
    case undefined:
      return reader.refuse('unknown user or role operation');
    default:
      return unreachable(type);
  }
}

export function writeName(sink: ByteSink, name: string): void {
  if (name === '') throw new Error('name is empty');
  writeBounded(sink, name, MAX_USER_NAME_BYTES);
}

export function readName(reader: ByteReader): string {
  return reader.readString(MAX_USER_NAME_BYTES) || reader.refuse('name is empty');
}

export function writePassword(sink: ByteSink, password: Password | undefined): void {
  sink.writeByte(password === undefined ? 0 : 1);
  if (password === undefined) return;
  writeBounded(sink, password.recipe, MAX_RECIPE_BYTES);
  writeTokenHash(sink, password.hash);
}

export function readPassword(reader: ByteReader): { readonly password?: Password } {
  if (!reader.readFlag()) return {};
  return { password: { recipe: reader.readString(MAX_RECIPE_BYTES), hash: readTokenHash(reader) } };
}

export function writePermission(sink: ByteSink, { allow, key, rangeEnd }: Permission): void {
  sink.writeByte(PERMISSION_TYPES.indexOf(allow));
  writeBounded(sink, key, MAX_BOUND_BYTES);
  writeBounded(sink, rangeEnd, MAX_BOUND_BYTES);
}

export function readPermission(reader: ByteReader): Permission {
  const allow = readAllow(reader);
  const key = reader.readString(MAX_BOUND_BYTES);
  return { allow, key, rangeEnd: reader.readString(MAX_BOUND_BYTES) };
}

/** Reads a permission, and returns its bounds as bytes. */
export function readBounds(reader: ByteReader): { key: Uint8Array; rangeEnd: Uint8Array } {
  readAllow(reader);
  const key = readBound(reader);
  return { key, rangeEnd: readBound(reader) };
}

function readAllow(reader: ByteReader): Permission['allow'] {
  return PERMISSION_TYPES[reader.readByte()] ?? reader.refuse('unknown permission type');
}

function readBound(reader: ByteReader): Uint8Array {
  const length = reader.readCount();
  if (length > MAX_BOUND_BYTES) reader.refuse(`length ${length} exceeds ${MAX_BOUND_BYTES}`);
  return reader.readBytes(length);
}

function writeBounded(sink: ByteSink, text: string, maxBytes: number): void {
  if (text.length > maxBytes) throw new Error(`length ${text.length} exceeds ${maxBytes}`);
  sink.writeString(text);
}
