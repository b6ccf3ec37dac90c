/**
 * The records that the store keeps about users and roles, under system keys (system-records.ts):
 *
 *   'U'        the list of users, and that of roles (name-lists.ts)
 *   'u' name   a user: the revision of its password, the password, the names of its roles, [its rates]
 *   'r' name   a role: its permissions
 *
 * A list is preceded by its length. Passwords and permissions are encoded as in users-codec.ts.
 */
import type { View, Write } from '../apply-context.ts';
import { ByteReader, type ByteSink, compareBytes, written } from '../bytes.ts';
import type { Item } from '../item.ts';
import type { Key } from '../key.ts';
import { namesIn, ROLE_LIST, USER_LIST } from '../name-lists.ts';
import type { Pausable } from '../pausable.ts';
import { SharedMap } from '../shared-map.ts';
import { systemKey } from '../system-records.ts';
import { readRates, writeRates } from './rates.ts';
import {
  readBounds,
  readName,
  readPassword,
  readPermission,
  writeName,
  writePassword,
  writePermission,
} from './users-codec.ts';
import type { Permission, Role, User, Users } from './users.ts';

/**
 * A partly decoded role, prepared for granting or revoking one permission. The other permissions
 * stay encoded: they can total 2 MB, so decoding them would dominate the cost of the change.
 */
export interface RoleAround {
  readonly permission: Permission;
  /** The role's encoded permissions on other ranges, sorted by key. */
  readonly others: readonly Uint8Array[];
  /** The index in `others` at which to insert the permission: after those with the same key. */
  readonly place: number;
  /** The index of the role's existing permission on the same range, if any. */
  readonly grantedAt: number | undefined;
}

type Items = Pick<View, 'item'>;

const USERS = systemKey('u');
const ROLES = systemKey('r');

/** Maps a new role record to the edit that produced it, so `usersAfter` need not decode it. */
const ROLE_CHANGES = new WeakMap<Uint8Array, (before: Role) => Role>();

export function userKey(name: string): Key {
  return USERS + name;
}

export function roleKey(name: string): Key {
  return ROLES + name;
}

export function userIn(store: Items, name: string): User | undefined {
  const item = store.item(userKey(name));
  return item && userOf(item);
}

function userOf({ createRevision, value }: Item): User {
  return { createdRevision: createRevision, ...decodeUser(value) };
}

function roleIn(store: Items, name: string): Role | undefined {
  const item = store.item(roleKey(name));
  return item && decodeRole(item.value);
}

export function* roleAround(record: Uint8Array, permission: Permission): Pausable<RoleAround> {
  const own = decoded(encodePermission(permission), 'permission', readBounds);
  const reader = new ByteReader(record, 'role');
  const others: Uint8Array[] = [];
  let place = 0;
  let grantedAt: number | undefined;
  for (let left = reader.readCount(); left > 0; left -= 1) {
    const from = record.length - reader.remaining;
    const { key, rangeEnd } = readBounds(reader);
    const bytes = record.subarray(from, record.length - reader.remaining);
    const order = compareBytes(key, own.key);
    if (order === 0 && compareBytes(rangeEnd, own.rangeEnd) === 0) grantedAt = others.length;
    else others.push(bytes);
    if (order <= 0) place = others.length;
    yield bytes.length;
  }
  reader.finish();
  return { permission, others, place, grantedAt };
}

/** Encodes the role's record after granting or revoking the permission. */
export function changeRole(role: RoleAround, isGranted: boolean): Uint8Array {
  const { grantedAt, others, permission, place } = role;
  const record = encodeRole(
    isGranted ? others.toSpliced(place, 0, encodePermission(permission)) : others,
  );
  ROLE_CHANGES.set(record, (before) => {
    const rest = grantedAt === undefined ? before : before.toSpliced(grantedAt, 1);
    return isGranted ? rest.toSpliced(place, 0, permission) : rest;
  });
  return record;
}

/** Loads all users and roles. A record lost on disk grants nothing; the scrub will detect it. */
export function readUsers(store: Items): Users {
  const users = namesIn(store, USER_LIST).map((name) => [name, userIn(store, name)] as const);
  const roles = namesIn(store, ROLE_LIST).map((name) => [name, roleIn(store, name)] as const);
  return { users: new SharedMap<User>().with(users), roles: new SharedMap<Role>().with(roles) };
}

export function* usersAfter(before: Users, writes: readonly Write[]): Pausable<Users> {
  return {
    users: yield* changed(before.users, writes, USERS, userOf),
    roles: yield* changed(before.roles, writes, ROLES, ({ value }, role) => roleAfter(value, role)),
  };
}

function* changed<Value>(
  before: SharedMap<Value>,
  writes: readonly Write[],
  prefix: Key,
  decode: (item: Item, before: Value | undefined) => Value,
): Pausable<SharedMap<Value>> {
  const entries: [string, Value | undefined][] = [];
  for (const { item, key } of writes) {
    if (!key.startsWith(prefix)) continue;
    const name = key.slice(prefix.length);
    entries.push([name, item && decode(item, before.get(name))]);
    yield item?.value.length ?? 0;
  }
  return before.with(entries);
}

export function encodeUser({ issuedRevision, password, roles, ...rates }: User): Uint8Array {
  return written((sink) => {
    sink.writeCount(issuedRevision);
    writePassword(sink, password);
    writeList(sink, roles, writeName);
    if ((rates.ratePerSecond ?? rates.bytesPerSecond) !== undefined) writeRates(sink, rates);
  });
}

export function encodeRole(permissions: readonly Uint8Array[]): Uint8Array {
  return written((sink) => writeList(sink, permissions, (_, bytes) => sink.writeBytes(bytes)));
}

export function encodePermission(permission: Permission): Uint8Array {
  return written((sink) => writePermission(sink, permission));
}

export function decodeUser(bytes: Uint8Array): User {
  return decoded(bytes, 'user', (reader) => ({
    issuedRevision: reader.readCount(),
    ...readPassword(reader),
    roles: readList(reader, readName),
    ...(reader.remaining > 0 && readRates(reader)),
  }));
}

export function decodeRole(bytes: Uint8Array): Role {
  return decoded(bytes, 'role', (reader) => readList(reader, readPermission));
}

function roleAfter(bytes: Uint8Array, before: Role | undefined): Role {
  const change = ROLE_CHANGES.get(bytes);
  return change === undefined || before === undefined ? decodeRole(bytes) : change(before);
}

function decoded<Value>(
  bytes: Uint8Array,
  what: string,
  read: (reader: ByteReader) => Value,
): Value {
  const reader = new ByteReader(bytes, what);
  const value = read(reader);
  reader.finish();
  return value;
}

function writeList<Value>(
  sink: ByteSink,
  values: readonly Value[],
  write: (sink: ByteSink, value: Value) => void,
): void {
  sink.writeCount(values.length);
  for (const value of values) write(sink, value);
}

function readList<Value>(
  reader: ByteReader,
  read: (reader: ByteReader) => Value,
): readonly Value[] {
  const values: Value[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) values.push(read(reader));
  return values;
}
