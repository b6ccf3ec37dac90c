/**
 * The records that the store keeps about access control, under system keys (system-records.ts):
 *
 *   'a'        whether access control is on, and the list of tokens (name-lists.ts)
 *   't' name   a token. Its expiry, replaced secrets and extras come last, and only if it has any
 *
 * Every replica also keeps all of it in memory, because it is needed for each request and for each
 * command.
 */
import type { View, Write } from '../apply-context.ts';
import { ByteReader, type ByteSink, written } from '../bytes.ts';
import type { Item } from '../item.ts';
import type { Key } from '../key.ts';
import { ACCESS_HEAD, encodeHead, headIn, namesIn, TOKEN_LIST } from '../name-lists.ts';
import type { Pausable } from '../pausable.ts';
import { SharedMap } from '../shared-map.ts';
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
  readonly tokens: SharedMap<IssuedToken>;
}

export type StoredToken = Omit<IssuedToken, 'name' | 'createdRevision'>;

export const NO_ACCESS_CONTROL: AccessState = {
  isOn: undefined,
  tokens: new SharedMap(),
  users: new SharedMap(),
  roles: new SharedMap(),
};

export const ACCESS_KEY: Key = ACCESS_HEAD.key;
const TOKENS = systemKey('t');
/** The states of the access control switch. The index is the byte stored on disk. */
const SWITCH = [undefined, false, true] as const;

export function tokenKey(name: string): Key {
  return TOKENS + name;
}

/** Loads the whole access control state from the store. Storage errors propagate. */
export function readAccess(store: Pick<View, 'item'>): AccessState {
  // Treat a token whose record was lost on disk as invalid. The disk scrub will detect the loss.
  const tokens = NO_ACCESS_CONTROL.tokens.with(
    namesIn(store, TOKEN_LIST).map((name) => tokenEntry(name, store.item(tokenKey(name)))),
  );
  return { isOn: switchIn(store), tokens, ...readUsers(store) };
}

/** Returns the in-memory access control state with an operation's writes applied. */
export function* accessAfter(before: AccessState, writes: readonly Write[]): Pausable<AccessState> {
  const head = writes.find(({ key }) => key === ACCESS_KEY)?.item;
  const isOn = head === undefined ? before.isOn : switchIn({ item: () => head });
  const tokens = before.tokens.with(
    writes
      .filter(({ key }) => key.startsWith(TOKENS))
      .map(({ item, key }) => tokenEntry(key.slice(TOKENS.length), item)),
  );
  return { isOn, tokens, ...(yield* usersAfter(before, writes)) };
}

function tokenEntry(name: string, item: Item | undefined): [string, IssuedToken | undefined] {
  return [name, item && { name, createdRevision: item.createRevision, ...decodeToken(item.value) }];
}

export function switchIn(store: Pick<View, 'item'>): AccessState['isOn'] {
  return SWITCH[headIn(store, ACCESS_HEAD).byte];
}

/** The record under `ACCESS_KEY`, with access control turned on or off. */
export function switched(store: Pick<View, 'item'>, isOn: boolean): Uint8Array {
  return encodeHead(ACCESS_HEAD, { ...headIn(store, ACCESS_HEAD), byte: SWITCH.indexOf(isOn) });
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
