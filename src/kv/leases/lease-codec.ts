/**
 * Binary encoding of lease and lock operations (for command-codec.ts) and of their results (for
 * answer-codec.ts):
 *
 *   type (1 byte)  the fields of that type, in the order in which they are declared
 *
 * Numbers and strings are written as in bytes.ts. Lists are preceded by their length.
 */
import type { KeptAnswer, LeaseAnswer } from '../answer.ts';
import type { ByteReader, ByteSink } from '../bytes.ts';
import { readCommandId, writeCommandId } from '../command-id.ts';
import { type Key, MAX_KEY_BYTES, MIN_KEY_BYTES } from '../key.ts';
import { MAX_LEASE_TTL_MS, MAX_TTL_MS, readPositive, readTtl, writeTtl } from '../lifetime.ts';
import { unreachable } from '../../runtime/assert.ts';
import {
  type Expire,
  type ExpiredKey,
  type ExpiredLease,
  type Fence,
  type LeaseOperation,
  type LockAcquire,
  type LockLeave,
  MAX_EXPIRED,
} from './lease-operations.ts';

/** Lease and lock operation types. Append only: the array index is the type code in the log. */
const TYPES = [
  'leaseGrant',
  'leaseRenew',
  'leaseRevoke',
  'lockAcquire',
  'lockLeave',
  'lockRenew',
  'lockRelease',
  'expire',
] as const satisfies readonly LeaseOperation['type'][];

/** The type code of a `leaseGrant` with a client-chosen id. */
const NAMED_GRANT = 64;
/** The type code of an `expire` operation that deletes stored idempotent responses. */
const EXPIRE_RESPONSES = 65;
/** The type code of a `lockAcquire` with a ticket. */
const ACQUIRE_WITH_TICKET = 66;
/** The type code of a `lockLeave` with a position. */
const LEAVE_WITH_POSITION = 67;

const OPERATION_TYPES: ReadonlySet<string> = new Set(TYPES);

export function isLeaseOperation(
  operation: LeaseOperation | { readonly type: string },
): operation is LeaseOperation {
  return OPERATION_TYPES.has(operation.type);
}

function numberOf(operation: LeaseOperation): number {
  if (operation.type === 'leaseGrant' && operation.lease !== undefined) return NAMED_GRANT;
  if (operation.type === 'expire' && operation.responses) return EXPIRE_RESPONSES;
  if (operation.type === 'lockAcquire' && operation.ticket) return ACQUIRE_WITH_TICKET;
  if (operation.type === 'lockLeave' && operation.position !== undefined)
    return LEAVE_WITH_POSITION;
  return TYPES.indexOf(operation.type);
}

/** Throws if `readLeaseOperation` would reject the operation. */
export function writeLeaseOperation(sink: ByteSink, operation: LeaseOperation): void {
  sink.writeByte(numberOf(operation));
  switch (operation.type) {
    case 'leaseGrant':
      if (operation.lease === 0) throw new Error('lease id must not be 0');
      writeTtl(sink, operation.ttlMs, MAX_LEASE_TTL_MS);
      return operation.lease === undefined ? undefined : sink.writeCount(operation.lease);
    case 'leaseRenew':
    case 'leaseRevoke':
      return sink.writeCount(operation.lease);
    case 'lockAcquire':
      writeName(sink, operation.name);
      writeTtl(sink, operation.ttlMs);
      sink.writeCount(operation.waitMs);
      if (operation.ticket === undefined) return undefined;
      sink.writeCount(operation.ticket.position);
      return writeCommandId(sink, operation.ticket.waiter);
    case 'lockLeave':
      writeName(sink, operation.name);
      writeCommandId(sink, operation.waiter);
      sink.writeByte(operation.givesBack ? 1 : 0);
      return operation.position === undefined ? undefined : sink.writeCount(operation.position);
    case 'lockRenew':
    case 'lockRelease':
      return writeName(sink, operation.name);
    case 'expire':
      return writeExpire(sink, operation);
    default:
      return unreachable(operation);
  }
}

export function readLeaseOperation(reader: ByteReader): LeaseOperation {
  const number = reader.readByte();
  if (number === EXPIRE_RESPONSES) return { responses: true, ...readExpire(reader) };
  if (number === ACQUIRE_WITH_TICKET) {
    const acquire = readAcquire(reader);
    return { ticket: { position: reader.readCount(), waiter: readCommandId(reader) }, ...acquire };
  }
  if (number === LEAVE_WITH_POSITION) {
    const leave = readLeave(reader);
    return { position: reader.readCount(), ...leave };
  }
  const type = number === NAMED_GRANT ? 'leaseGrant' : TYPES[number];
  switch (type) {
    case 'leaseGrant': {
      const grant = { type, ttlMs: readTtl(reader, MAX_LEASE_TTL_MS) };
      return number === NAMED_GRANT ? { ...grant, lease: readPositive(reader) } : grant;
    }
    case 'leaseRenew':
    case 'leaseRevoke':
      return { type, lease: readPositive(reader) };
    case 'lockAcquire':
      return readAcquire(reader);
    case 'lockLeave':
      return readLeave(reader);
    case 'lockRenew':
    case 'lockRelease':
      return { type, name: readName(reader) };
    case 'expire':
      return readExpire(reader);
    case undefined:
      return reader.refuse('unknown lease or lock operation');
    default:
      return unreachable(type);
  }
}

function readLeave(reader: ByteReader): LockLeave {
  const [name, waiter] = [readName(reader), readCommandId(reader)];
  return { type: 'lockLeave', name, waiter, givesBack: reader.readFlag() };
}

function readAcquire(reader: ByteReader): LockAcquire {
  const name = readName(reader);
  return { type: 'lockAcquire', name, ttlMs: readTtl(reader), waitMs: readWait(reader) };
}

export function writeFence(sink: ByteSink, { fence, name }: Fence): void {
  writeName(sink, name);
  sink.writeCount(fence);
}

export function readFence(reader: ByteReader): Fence {
  return { name: readName(reader), fence: reader.readCount() };
}

function writeExpire(sink: ByteSink, { ballot, keys, leases }: Expire): void {
  if (keys.length + leases.length > MAX_EXPIRED) {
    throw new Error(`too many expirations: ${leases.length} leases and ${keys.length} keys`);
  }
  sink.writeCount(ballot.round);
  sink.writeCount(ballot.leader);
  sink.writeCount(leases.length);
  for (const { lease, renewals } of leases) {
    sink.writeCount(lease);
    sink.writeCount(renewals);
  }
  sink.writeCount(keys.length);
  for (const { key, revision } of keys) {
    writeName(sink, key);
    sink.writeCount(revision);
  }
}

function readExpire(reader: ByteReader): Expire {
  const ballot = { round: reader.readCount(), leader: reader.readCount() };
  const leases = readList(reader, readExpiredLease);
  const keys = readList(reader, readExpiredKey);
  if (leases.length + keys.length > MAX_EXPIRED) return reader.refuse('too many expirations');
  return { type: 'expire', ballot, leases, keys };
}

function readExpiredLease(reader: ByteReader): ExpiredLease {
  return { lease: readPositive(reader), renewals: reader.readCount() };
}

function readExpiredKey(reader: ByteReader): ExpiredKey {
  return { key: readName(reader), revision: readPositive(reader) };
}

function readList<T>(reader: ByteReader, read: (reader: ByteReader) => T): readonly T[] {
  const length = reader.readCount();
  if (length > MAX_EXPIRED) return reader.refuse('too many expirations');
  return Array.from({ length }, () => read(reader));
}

function readWait(reader: ByteReader): number {
  const waitMs = reader.readCount();
  return waitMs <= MAX_TTL_MS ? waitMs : reader.refuse('lock wait is too long');
}

function writeName(sink: ByteSink, name: Key): void {
  if (name.length < MIN_KEY_BYTES || name.length > MAX_KEY_BYTES) {
    throw new Error(`invalid name length: ${name.length} bytes`);
  }
  sink.writeString(name);
}

function readName(reader: ByteReader): Key {
  const name = reader.readString(MAX_KEY_BYTES);
  return name.length < MIN_KEY_BYTES ? reader.refuse('name is empty') : name;
}

export type LeaseAnswerType = LeaseAnswer['type'];

/** Lease and lock result types. Append only: the order sets the on-disk type codes. */
export const LEASE_ANSWERS = [
  'leaseGranted',
  'leaseRenewed',
  'leaseRevoked',
  'leaseGone',
  'lockHeld',
  'lockQueued',
  'lockBusy',
  'lockLeft',
  'tooManyWaiters',
  'tooManyLeases',
  'staleFence',
  'expired',
] as const satisfies readonly LeaseAnswerType[];

const ANSWER_TYPES: ReadonlySet<string> = new Set(LEASE_ANSWERS);

export function isLeaseAnswer(answer: KeptAnswer): answer is LeaseAnswer {
  return ANSWER_TYPES.has(answer.type);
}

/** Encodes a lease or lock result, except for its type and revision. */
export function writeLeaseAnswer(sink: ByteSink, answer: LeaseAnswer): void {
  switch (answer.type) {
    case 'leaseGranted':
    case 'leaseRenewed':
      sink.writeCount(answer.lease);
      return sink.writeCount(answer.ttlMs);
    case 'lockHeld':
      sink.writeCount(answer.fence);
      sink.writeCount(answer.lease);
      return sink.writeCount(answer.ttlMs);
    case 'leaseRevoked':
    case 'expired':
      return sink.writeCount(answer.deleted);
    case 'leaseGone':
      return sink.writeCount(answer.action === undefined ? 0 : answer.action + 1);
    case 'lockQueued':
      return writeCommandId(sink, answer.waiter);
    case 'lockBusy':
      return sink.writeCount(answer.freeInMs);
    case 'staleFence':
      return sink.writeCount(answer.current ?? 0);
    case 'lockLeft':
    case 'tooManyWaiters':
    case 'tooManyLeases':
      return undefined;
    default:
      return unreachable(answer);
  }
}

export function readLeaseAnswer(
  reader: ByteReader,
  type: LeaseAnswerType,
  revision: number,
): LeaseAnswer {
  switch (type) {
    case 'leaseGranted':
    case 'leaseRenewed':
      return { type, revision, lease: readPositive(reader), ttlMs: reader.readCount() };
    case 'lockHeld': {
      const fence = readPositive(reader);
      return { type, revision, fence, lease: readPositive(reader), ttlMs: reader.readCount() };
    }
    case 'leaseRevoked':
    case 'expired':
      return { type, revision, deleted: reader.readCount() };
    case 'leaseGone': {
      const action = reader.readCount();
      return action === 0 ? { type, revision } : { type, revision, action: action - 1 };
    }
    case 'lockQueued':
      return { type, revision, waiter: readCommandId(reader) };
    case 'lockBusy':
      return { type, revision, freeInMs: reader.readCount() };
    case 'staleFence': {
      const current = reader.readCount();
      return current === 0 ? { type, revision } : { type, revision, current };
    }
    case 'lockLeft':
    case 'tooManyWaiters':
    case 'tooManyLeases':
      return { type, revision };
    default:
      return unreachable(type);
  }
}
