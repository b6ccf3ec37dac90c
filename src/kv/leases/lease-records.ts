/**
 * The records that the store keeps about leases, locks and keys with a limited lifetime, under
 * system keys (system-records.ts). Numbers in these keys are 8 bytes, big-endian, so that they
 * sort by value.
 *
 *   'l' lease                    a lease
 *   'k' lease  key               a key that belongs to the lease (empty record)
 *   'd' time 'l' lease           when the lease is due (empty record)
 *   'd' time 'k' key             when a key with its own time to live is due (empty record)
 *   'n' lock                     the holder of the lock
 *   'w' length (2) lock  ticket  a client that waits for the lock
 *   'e'                          number of leases, and the last id that the store chose
 */
import { type Claim, MAX_NOTE_BYTES, MAX_SUBJECT_BYTES } from '../authorship.ts';
import { ByteReader, type ByteSink, written } from '../bytes.ts';
import { type CommandId, readCommandId, writeCommandId } from '../command-id.ts';
import { type KeyRange, prefixEnd } from '../key-range.ts';
import { type Key, MAX_KEY_BYTES } from '../key.ts';
import type { LeaseId } from '../lifetime.ts';
import { unprefixed, systemKey } from '../system-records.ts';

/** Why a lease ended. Recorded while some of its keys are still waiting to be deleted. */
export type Ending = 'expired' | 'revoked';

export interface Lease {
  readonly ttlMs: number;
  /** The lease's expiry time, in cluster time. */
  readonly untilMs: number;
  readonly renewals: number;
  /** Number of keys that belong to the lease. */
  readonly keys: number;
  /** The name of the lock that this lease backs, if any. */
  readonly lock: Key | undefined;
  readonly ending: Ending | undefined;
  /**
   * The `createdRevision` of the token that owns the lease. A lease belongs to nobody if it was
   * created without a stored token, or without the rule `leaseOwners`.
   */
  readonly createdBy?: number | undefined;
}

export interface Lock {
  readonly fence: number;
  readonly lease: LeaseId;
  /** The id of the command that requested the lock. */
  readonly owner: CommandId;
  /** Absent if that command had neither sender nor note, or without the rule `lockClaims`. */
  readonly claim?: Claim | undefined;
}

export interface Waiter extends Pick<Lease, 'createdBy'>, Pick<Lock, 'owner' | 'claim'> {
  readonly ttlMs: number;
  /** The cluster time at which the client's wait times out. */
  readonly untilMs: number;
}

export interface LeaseCounters {
  readonly leases: number;
  readonly last: LeaseId;
}

/** An entry in the expiry index: a lease or key that expires at `untilMs`. */
type Due =
  | { readonly type: 'lease'; readonly untilMs: number; readonly lease: LeaseId }
  | { readonly type: 'key'; readonly untilMs: number; readonly key: Key };

export const LEASE_COUNTERS: Key = systemKey('e');

const ENDINGS: readonly (Ending | undefined)[] = [undefined, 'expired', 'revoked'];
export const NUMBER_BYTES = 8;
const LENGTH_BYTES = 2;
const BYTE = 256;
export const LEASES = systemKey('l');
export const HELD = systemKey('k');
export const DUES = systemKey('d');
export const WAITERS = systemKey('w');
const LEASE_TAG = 'l';
const KEY_TAG = 'k';

export function leaseKey(lease: LeaseId): Key {
  return LEASES + numberText(lease);
}

export function leaseOfKey(key: Key): LeaseId {
  return numberIn(unprefixed(key), 1);
}

/** The range of lease records with ids from `from` upwards. */
export function leasesRange(from: LeaseId): KeyRange {
  return { start: leaseKey(from), end: prefixEnd(LEASES) };
}

export function heldKey(lease: LeaseId, key: Key): Key {
  return systemKey(`k${numberText(lease)}${key}`);
}

/** Extracts the client's key from the system key that attaches it to a lease. */
export function keyOfHeld(held: Key): Key {
  return unprefixed(held).slice(1 + NUMBER_BYTES);
}

export function heldRange(lease: LeaseId): KeyRange {
  const start = systemKey(`k${numberText(lease)}`);
  return { start, end: systemKey(`k${numberText(lease + 1)}`) };
}

export function leaseDueKey(untilMs: number, lease: LeaseId): Key {
  return DUES + numberText(untilMs) + LEASE_TAG + numberText(lease);
}

export function keyDueKey(untilMs: number, key: Key): Key {
  return DUES + numberText(untilMs) + KEY_TAG + key;
}

/** The range of the expiry index that covers leases and keys due at `untilMs` or later. */
export function duesFrom(untilMs: number): KeyRange {
  return { start: DUES + numberText(untilMs), end: prefixEnd(DUES) };
}

export function isDueKey(key: Key): boolean {
  return key.startsWith(DUES);
}

export function dueOf(key: Key): Due {
  const name = unprefixed(key);
  const untilMs = numberIn(name, 1);
  const rest = name.slice(1 + NUMBER_BYTES);
  if (rest.startsWith(KEY_TAG)) return { type: 'key', untilMs, key: rest.slice(1) };
  return { type: 'lease', untilMs, lease: numberIn(rest, 1) };
}

/** The client key whose lease or expiry this system record tracks, if any. */
export function keyOfLifetimeRecord(record: Key): Key | undefined {
  if (record.startsWith(HELD)) return keyOfHeld(record);
  const due = isDueKey(record) ? dueOf(record) : undefined;
  return due?.type === 'key' ? due.key : undefined;
}

export function lockKey(name: Key): Key {
  return systemKey(`n${name}`);
}

export function waiterKey(name: Key, ticket: number): Key {
  return waitersOf(name) + numberText(ticket);
}

export function waitersRange(name: Key): KeyRange {
  const start = waitersOf(name);
  return { start, end: start + '\xff'.repeat(NUMBER_BYTES) };
}

export function lockOfWaiter(waiter: Key): Key {
  return waiter.slice(WAITERS.length + LENGTH_BYTES, -NUMBER_BYTES);
}

function waitersOf(name: Key): Key {
  return WAITERS + numberText(name.length).slice(NUMBER_BYTES - LENGTH_BYTES) + name;
}

export function encodeLease(lease: Lease): Uint8Array {
  return written((sink) => {
    sink.writeCount(lease.ttlMs);
    sink.writeCount(lease.untilMs);
    sink.writeCount(lease.renewals);
    sink.writeCount(lease.keys);
    sink.writeByte(ENDINGS.indexOf(lease.ending));
    sink.writeString(lease.lock ?? '');
    if (lease.createdBy !== undefined) sink.writeCount(lease.createdBy);
  });
}

export function decodeLease(bytes: Uint8Array): Lease {
  const reader = new ByteReader(bytes, 'lease');
  const ttlMs = reader.readCount();
  const untilMs = reader.readCount();
  const renewals = reader.readCount();
  const keys = reader.readCount();
  const ending = ENDINGS[reader.readByte()];
  const lock = reader.readString(MAX_KEY_BYTES);
  const createdBy = readCreator(reader);
  reader.finish();
  return {
    ttlMs,
    untilMs,
    renewals,
    keys,
    ending,
    createdBy,
    lock: lock === '' ? undefined : lock,
  };
}

export function encodeLock({ claim, fence, lease, owner }: Lock): Uint8Array {
  return written((sink) => {
    sink.writeCount(fence);
    sink.writeCount(lease);
    writeCommandId(sink, owner);
    if (claim !== undefined) writeClaim(sink, claim);
  });
}

export function decodeLock(bytes: Uint8Array): Lock {
  const reader = new ByteReader(bytes, 'lock');
  const fence = reader.readCount();
  return {
    fence,
    lease: reader.readCount(),
    owner: readCommandId(reader),
    claim: readClaim(reader),
  };
}

export function encodeWaiter({ claim, createdBy, owner, ttlMs, untilMs }: Waiter): Uint8Array {
  return written((sink) => {
    writeCommandId(sink, owner);
    sink.writeCount(ttlMs);
    sink.writeCount(untilMs);
    if ((createdBy ?? claim) !== undefined) sink.writeCount(createdBy ?? 0);
    if (claim !== undefined) writeClaim(sink, claim);
  });
}

export function decodeWaiter(bytes: Uint8Array): Waiter {
  const reader = new ByteReader(bytes, 'waiter');
  return {
    owner: readCommandId(reader),
    ttlMs: reader.readCount(),
    untilMs: reader.readCount(),
    createdBy: readCreator(reader) || undefined,
    claim: readClaim(reader),
  };
}

function writeClaim(sink: ByteSink, { createdRevision, name, note, subject }: Claim): void {
  sink.writeCount(createdRevision ?? 0);
  for (const text of [name, subject, note]) sink.writeString(text ?? '');
}

function readClaim(reader: ByteReader): Claim | undefined {
  if (reader.remaining === 0) return undefined;
  return {
    createdRevision: reader.readCount() || undefined,
    name: reader.readString(MAX_KEY_BYTES) || undefined,
    subject: reader.readString(MAX_SUBJECT_BYTES) || undefined,
    note: reader.readString(MAX_NOTE_BYTES) || undefined,
  };
}

function readCreator(reader: ByteReader): number | undefined {
  return reader.remaining === 0 ? undefined : reader.readCount();
}

export function encodeLeaseCounters({ last, leases }: LeaseCounters): Uint8Array {
  return written((sink) => {
    sink.writeCount(leases);
    sink.writeCount(last);
  });
}

export function decodeLeaseCounters(bytes: Uint8Array): LeaseCounters {
  const reader = new ByteReader(bytes, 'lease counters');
  return { leases: reader.readCount(), last: reader.readCount() };
}

export function numberText(number: number): string {
  let text = '';
  let rest = number;
  for (let left = NUMBER_BYTES; left > 0; left -= 1) {
    text = String.fromCharCode(rest % BYTE) + text;
    rest = Math.floor(rest / BYTE);
  }
  return text;
}

export function numberIn(text: string, from: number): number {
  let number = 0;
  for (let at = from; at < from + NUMBER_BYTES; at += 1)
    number = number * BYTE + text.charCodeAt(at);
  return number;
}
