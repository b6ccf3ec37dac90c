/**
 * The records that the store keeps about access control, under system keys (system-records.ts):
 *
 *   'a'        whether access control is on, and the names of all tokens
 *   't' name   a token. Its expiry, replaced secrets and extras come last, and only if it has any
 *
 * Every replica also keeps all of it in memory, because it is needed for each request and for each
 * command.
 */
import type { View, Write } from '../apply-context.ts';
import { ByteReader, type ByteSink, written } from '../bytes.ts';
import type { Key } from '../key.ts';
import type { Pausable } from '../pausable.ts';
import { systemKey } from '../system-records.ts';
import { readRules, writeRules } from './access-codec.ts';
import { readRate, writeRate } from './rates.ts';
import type { Token } from './rules.ts';
import { hasExtras, readExtras, type TokenExtras, writeExtras } from './token-extras.ts';
import { readTokenHash, writeTokenHash } from './token-hash.ts';
import type { Expiry, Secret, Secrets } from './token-secrets.ts';
import { readUsers, usersAfter } from './user-records.ts';
import type { Users } from './users.ts';

/** A token in the replicated state. */
export interface IssuedToken extends Token, Secrets, TokenExtras {
  /** Identifies the token: a renewal keeps it, and a later token of the same name has another. */
  readonly createdRevision: number;
}

export interface AccessState extends Users {
  /** Whether access control is on; `undefined` until `accessBegin` or an admin first sets it. */
  readonly isOn: boolean | undefined;
  /** All tokens, keyed by name. */
  readonly tokens: ReadonlyMap<string, IssuedToken>;
}

interface AccessRecord {
  readonly isOn: boolean | undefined;
  readonly names: readonly string[];
}

/** Updates to access control records, as key-value pairs. An `undefined` value is a delete. */
export type Values = readonly (readonly [Key, Uint8Array | undefined])[];

type StoredToken = Omit<IssuedToken, 'name' | 'createdRevision'>;

export const NO_ACCESS_CONTROL: AccessState = {
  isOn: undefined,
  tokens: new Map(),
  users: new Map(),
  roles: new Map(),
};

export const ACCESS_KEY: Key = systemKey('a');
const TOKENS = systemKey('t');
const MAX_NAME_BYTES = 64;
/** The states of the access control switch. The index is the byte stored on disk. */
const SWITCH = [undefined, false, true] as const;

export function tokenKey(name: string): Key {
  return TOKENS + name;
}

/** Loads the whole access control state from the store. Storage errors propagate. */
export function readAccess(store: Pick<View, 'item'>): AccessState {
  const { isOn, names } = accessIn(store);
  const tokens = new Map<string, IssuedToken>();
  for (const name of names) {
    const item = store.item(tokenKey(name));
    // Treat a token whose record was lost on disk as invalid. The disk scrub will detect the loss.
    if (item === undefined) continue;
    tokens.set(name, { ...decodeToken(item.value), name, createdRevision: item.createRevision });
  }
  return { isOn, tokens, ...readUsers(store) };
}

/** Returns the in-memory access control state with an operation's writes applied. */
export function* accessAfter(before: AccessState, writes: readonly Write[]): Pausable<AccessState> {
  let { isOn } = before;
  const tokens = new Map(before.tokens);
  for (const { item, key } of writes) {
    if (key === ACCESS_KEY && item !== undefined) ({ isOn } = decodeAccess(item.value));
    if (!key.startsWith(TOKENS)) continue;
    const name = key.slice(TOKENS.length);
    if (item === undefined) tokens.delete(name);
    else
      tokens.set(name, { ...decodeToken(item.value), name, createdRevision: item.createRevision });
  }
  return { isOn, tokens, ...(yield* usersAfter(before, writes)) };
}

export function accessIn(store: Pick<View, 'item'>): AccessRecord {
  const item = store.item(ACCESS_KEY);
  return item === undefined ? { isOn: undefined, names: [] } : decodeAccess(item.value);
}

export function encodeAccess({ isOn, names }: AccessRecord): Uint8Array {
  return written((sink) => {
    sink.writeByte(SWITCH.indexOf(isOn));
    sink.writeCount(names.length);
    for (const name of names) sink.writeString(name);
  });
}

function decodeAccess(bytes: Uint8Array): AccessRecord {
  const reader = new ByteReader(bytes, 'access control');
  const isOn = SWITCH[reader.readByte()];
  const names: string[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) {
    names.push(reader.readString(MAX_NAME_BYTES));
  }
  reader.finish();
  return { isOn, names };
}

export function encodeToken(token: StoredToken): Uint8Array {
  const { expiry, hash, issuedRevision, ratePerSecond, replaced = [], rules } = token;
  return written((sink) => {
    writeTokenHash(sink, hash);
    sink.writeCount(issuedRevision);
    writeRate(sink, ratePerSecond);
    writeRules(sink, rules);
    if (expiry === undefined && replaced.length === 0 && !hasExtras(token)) return;
    writeExpiry(sink, expiry);
    sink.writeCount(replaced.length);
    for (const old of replaced) {
      writeTokenHash(sink, old.hash);
      sink.writeCount(old.issuedRevision);
      writeExpiry(sink, old.expiry);
    }
    if (hasExtras(token)) writeExtras(sink, token);
  });
}

export function decodeToken(bytes: Uint8Array): StoredToken {
  const reader = new ByteReader(bytes, 'token');
  const hash = readTokenHash(reader);
  const issuedRevision = reader.readCount();
  const rate = readRate(reader);
  const rules = readRules(reader);
  if (reader.remaining === 0) return { hash, issuedRevision, ...rate, rules };
  const expiry = readExpiry(reader);
  const replaced: Secret[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) {
    replaced.push({
      hash: readTokenHash(reader),
      issuedRevision: reader.readCount(),
      expiry: readExpiry(reader),
    });
  }
  const extras = reader.remaining === 0 ? {} : readExtras(reader);
  reader.finish();
  return { hash, issuedRevision, ...rate, rules, expiry, replaced, ...extras };
}

function writeExpiry(sink: ByteSink, expiry: Expiry | undefined): void {
  sink.writeCount(expiry?.ttlMs ?? 0);
  if (expiry !== undefined) sink.writeCount(expiry.untilMs);
}

function readExpiry(reader: ByteReader): Expiry | undefined {
  const ttlMs = reader.readCount();
  return ttlMs === 0 ? undefined : { ttlMs, untilMs: reader.readCount() };
}
