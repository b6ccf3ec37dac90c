/**
 * Binary encoding of a client's command in the log:
 *
 *   format (1 byte)  id (16 bytes)  [idempotency: key  hash (32 bytes)]  [fence: name  number]  [sender]
 *   [remarks: subject  note]
 *   [exact type (1 byte)]  shape (1 byte)  key  [revisions of ifMatch]  [revisions of ifNoneMatch]
 *   put: contentType  [lifetime]  value (up to the end)  increment: by (numeric-value.ts)
 *
 *   format: 1, plus 1 if there is an idempotency key, plus 2 if there is a fence, plus 4 if there is
 *           a sender, plus 8 if there are remarks (authorship.ts)
 *   shape: bits 0-1 the operation, bit 2 prev, bits 3-4 ifMatch, bits 5-6 ifNoneMatch, bit 7 lifetime
 *
 * Transactions and operations on leases, locks and access control have shapes of their own, followed
 * by the bytes described in transaction-codec.ts, lease-codec.ts and access-codec.ts. So do the
 * operations of quota-records.ts, last-backup.ts and revisions.ts, where a compaction is followed
 * by its revision. Numbers and strings are written as in bytes.ts. A list of revisions is preceded
 * by its length. Every command has exactly one encoding.
 */
import {
  readAccessOperation,
  readSender,
  writeAccessOperation,
  writeSender,
} from './access/access-codec.ts';
import { readRemarks, writeRemarks } from './authorship.ts';
import { ByteCounter, ByteReader, type ByteSink, ByteWriter, stringLength } from './bytes.ts';
import { COMMAND_ID_BYTES, readCommandId, writeCommandId } from './command-id.ts';
import { HASH_BYTES, MAX_IDEMPOTENCY_KEY_BYTES, type IdempotencyKey } from './idempotency.ts';
import { MAX_CONTENT_TYPE_BYTES, USUAL_CONTENT_TYPES } from './item.ts';
import { type Key, MAX_KEY_BYTES, MIN_KEY_BYTES } from './key.ts';
import { readRecordBackup, writeRecordBackup } from './last-backup.ts';
import {
  isLeaseOperation,
  readFence,
  readLeaseOperation,
  writeFence,
  writeLeaseOperation,
} from './leases/lease-codec.ts';
import type { Fence } from './leases/lease-operations.ts';
import { readRequestedLifetime, writeRequestedLifetime } from './lifetime.ts';
import { readIncrement, writeIncrement } from './numeric-value.ts';
import {
  type AdminOperation,
  type ClientCommand,
  type Condition,
  type Delete,
  type Increment,
  isAdminOperation,
  type Operation,
  type Put,
  type Revisions,
} from './operation.ts';
import { readQuotaOperation, writeQuotaOperation } from './quotas/quota-records.ts';
import { isQuotaOperation } from './quotas/quota.ts';
import type { Transaction } from './transactions/transaction.ts';
import { maxBytesOf, readTransaction, writeTransaction } from './transactions/transaction-codec.ts';
import { unreachable } from '../runtime/assert.ts';

const FORMAT = 1;
const IDEMPOTENCY_UNIT = 1;
const FENCE_UNIT = 2;
const SENDER_UNIT = 4;
const REMARKS_UNIT = 8;
const UNUSED_FORMATS = 17;
const INCREMENT = 0;
const PUT = 1;
const DELETE = 2;
const DELETE_RANGE = 3;
const PREV = 4;
/**
 * The 2-bit operation codes are all taken, so further command types are encoded as a range delete
 * with flag bits that a real range delete never sets.
 */
const TRANSACTION = DELETE_RANGE + PREV;
const IF_MATCH_UNIT = 8;
const LEASE_OR_LOCK = DELETE_RANGE + IF_MATCH_UNIT;
const COMPACT = TRANSACTION + IF_MATCH_UNIT;
const FIRST_REVISION = DELETE_RANGE + 2 * IF_MATCH_UNIT;
const RECORD_BACKUP = TRANSACTION + 2 * IF_MATCH_UNIT;
const BACKUP_DESTINATION = TRANSACTION + 3 * IF_MATCH_UNIT;
const IF_NONE_MATCH_UNIT = 32;
const ACCESS = DELETE_RANGE + IF_NONE_MATCH_UNIT;
const QUOTA = TRANSACTION + IF_NONE_MATCH_UNIT;
const RAISE = COMPACT + IF_NONE_MATCH_UNIT;
/** Stands before the shape of a put or a transaction that has `exactType`. */
const EXACT_TYPE = DELETE_RANGE + 2 * IF_NONE_MATCH_UNIT;
/**
 * Stands before the shape of a change of access control or of a quota that has a condition. The
 * condition follows it: a byte with the bits of ifMatch and ifNoneMatch, and then their tags.
 */
const CONDITIONAL = DELETE_RANGE + 3 * IF_NONE_MATCH_UNIT;
const LIFETIME = 128;
const NO_REVISIONS = 0;
const ANY_REVISION = 1;
const LISTED_REVISIONS = 2;

/** Throws if `decodeCommand` would reject the command. */
export function encodeCommand(command: ClientCommand): Uint8Array {
  if (command.operation.type === 'transaction')
    return encodeTransaction(command, command.operation);
  const writer = new ByteWriter(plainPutLength(command) ?? lengthOf(command));
  writeCommand(writer, command);
  return writer.finish();
}

const NO_PARTS: Transaction = { type: 'transaction', guards: [], whenMet: [] };

/**
 * Encodes a transaction into a buffer sized by an upper bound. Computing the exact size of up to
 * 10,000 guards and actions would cost as much as encoding them.
 */
function encodeTransaction(command: ClientCommand, transaction: Transaction): Uint8Array {
  const headBytes = lengthOf({ ...command, operation: NO_PARTS });
  const writer = new ByteWriter(headBytes + maxBytesOf(transaction));
  writeCommand(writer, command);
  return writer.finishEarly();
}

/**
 * The encoded length of a plain put, or `undefined` for any other command. Most commands are plain
 * puts, and adding three lengths is cheaper than a counting pass.
 */
function plainPutLength(command: ClientCommand): number | undefined {
  const { by, fence, idempotency, note, operation } = command;
  if (operation.type !== 'put' || idempotency !== undefined || fence !== undefined)
    return undefined;
  if (by !== undefined || note !== undefined) return undefined;
  const { condition, contentType, exactType, key, lifetime, value } = operation;
  if (condition !== undefined || lifetime !== undefined || exactType) return undefined;
  const formatAndShape = 2;
  return (
    formatAndShape + COMMAND_ID_BYTES + stringLength(key) + stringLength(contentType) + value.length
  );
}

function lengthOf(command: ClientCommand): number {
  const counter = new ByteCounter();
  writeCommand(counter, command);
  return counter.length;
}

function writeCommand(sink: ByteSink, command: ClientCommand): void {
  const { by, fence, id, idempotency, note, operation } = command;
  const hasRemarks = note !== undefined || by?.subject !== undefined;
  const units =
    (idempotency === undefined ? 0 : IDEMPOTENCY_UNIT) +
    (fence === undefined ? 0 : FENCE_UNIT) +
    (by === undefined ? 0 : SENDER_UNIT) +
    (hasRemarks ? REMARKS_UNIT : 0);
  sink.writeByte(FORMAT + units);
  writeCommandId(sink, id);
  if (idempotency !== undefined) writeIdempotencyKey(sink, idempotency);
  if (fence !== undefined) writeFence(sink, fence);
  if (by !== undefined) writeSender(sink, by);
  if (hasRemarks) writeRemarks(sink, by?.subject, note);
  const problem = fenceProblem(operation, fence);
  if (problem !== undefined) throw new Error(problem);
  if (hasExactType(operation)) sink.writeByte(EXACT_TYPE);
  if (isAdminOperation(operation) && operation.condition)
    writeAdminCondition(sink, operation.condition);
  sink.writeByte(shapeOf(operation));
  writeOperation(sink, operation);
}

/** Checks that a lock renewal or release carries the lock's fencing token. */
function fenceProblem(operation: Operation, fence: Fence | undefined): string | undefined {
  if (operation.type !== 'lockRenew' && operation.type !== 'lockRelease') return undefined;
  return fence?.name === operation.name
    ? undefined
    : 'lock operation lacks the fencing token of its lock';
}

function writeOperation(sink: ByteSink, operation: Operation): void {
  if (operation.type === 'deleteRange') return writeKey(sink, operation.prefix, 0);
  if (operation.type === 'transaction') return writeTransaction(sink, operation);
  if (operation.type === 'compact') return sink.writeCount(operation.revision);
  if (operation.type === 'firstRevision') return undefined;
  if (operation.type === 'recordBackup') return writeRecordBackup(sink, operation);
  if (isLeaseOperation(operation)) return writeLeaseOperation(sink, operation);
  if (isQuotaOperation(operation)) return writeQuotaOperation(sink, operation);
  if (!('key' in operation)) return writeAccessOperation(sink, operation);
  writeKey(sink, operation.key, MIN_KEY_BYTES);
  writeRevisions(sink, operation.condition?.ifMatch);
  writeRevisions(sink, operation.condition?.ifNoneMatch);
  if (operation.type === 'put') {
    writeContentType(sink, operation.contentType);
    if (operation.lifetime !== undefined) writeRequestedLifetime(sink, operation.lifetime);
    sink.writeBytes(operation.value);
  } else if (operation.type === 'increment') {
    writeIncrement(sink, operation.by);
  }
}

/** Decodes a command, or throws if it is malformed. A put's value shares memory with `bytes`. */
export function decodeCommand(bytes: Uint8Array): ClientCommand {
  const reader = new ByteReader(bytes, 'command');
  const format = reader.readByte();
  const units = format - FORMAT;
  if (units < 0 || format >= UNUSED_FORMATS) reader.refuse(`unknown format ${format}`);
  const id = readCommandId(reader);
  const idempotency =
    units % FENCE_UNIT === IDEMPOTENCY_UNIT ? readIdempotencyKey(reader) : undefined;
  const fence = units % SENDER_UNIT >= FENCE_UNIT ? readFence(reader) : undefined;
  const sender = units % REMARKS_UNIT >= SENDER_UNIT ? readSender(reader) : undefined;
  const remarks = units >= REMARKS_UNIT ? readRemarks(reader, sender !== undefined) : undefined;
  const by = sender && remarks?.subject ? { subject: remarks.subject, ...sender } : sender;
  const operation = readMarkedOperation(reader, reader.readByte());
  reader.finish();
  const problem = fenceProblem(operation, fence);
  if (problem !== undefined) reader.refuse(problem);
  if (units === 0) return { id, operation };
  const first = idempotency === undefined ? {} : { idempotency };
  const second = fence === undefined ? {} : { fence };
  const third = by === undefined ? {} : { by };
  const fourth = remarks?.note === undefined ? {} : { note: remarks.note };
  return { id, operation, ...first, ...second, ...third, ...fourth };
}

function writeIdempotencyKey(sink: ByteSink, { hash, key }: IdempotencyKey): void {
  const isRight =
    key.length > 0 && key.length <= MAX_IDEMPOTENCY_KEY_BYTES && hash.length === HASH_BYTES;
  if (!isRight) throw new Error(`bad idempotency key or hash size: ${key.length}, ${hash.length}`);
  sink.writeString(key);
  sink.writeBytes(hash);
}

function readIdempotencyKey(reader: ByteReader): IdempotencyKey {
  const key = reader.readString(MAX_IDEMPOTENCY_KEY_BYTES);
  if (key.length === 0) reader.refuse('idempotency key is empty');
  return { key, hash: reader.readBytes(HASH_BYTES) };
}

function hasExactType(operation: Operation): boolean {
  return (
    (operation.type === 'put' || operation.type === 'transaction') && operation.exactType === true
  );
}

function shapeOf(operation: Operation): number {
  if (isLeaseOperation(operation)) return LEASE_OR_LOCK;
  switch (operation.type) {
    case 'put':
      return PUT + guardedShape(operation) + (operation.lifetime === undefined ? 0 : LIFETIME);
    case 'delete':
      return DELETE + guardedShape(operation);
    case 'increment':
      return INCREMENT + conditionShape(operation.condition);
    case 'deleteRange':
      return DELETE_RANGE;
    case 'transaction':
      return TRANSACTION;
    case 'compact':
      return operation.raises ? RAISE : COMPACT;
    case 'firstRevision':
      return FIRST_REVISION;
    case 'recordBackup':
      return operation.destination === undefined ? RECORD_BACKUP : BACKUP_DESTINATION;
    case 'quotaSet':
    case 'quotaDelete':
      return QUOTA;
    case 'accessBegin':
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
    case 'usersChange':
      return ACCESS;
    default:
      return unreachable(operation);
  }
}

function guardedShape(operation: Put | Delete): number {
  return (operation.prev ? PREV : 0) + conditionShape(operation.condition);
}

function conditionShape(condition: Condition = {}): number {
  return (
    IF_MATCH_UNIT * revisionsShape(condition.ifMatch) +
    IF_NONE_MATCH_UNIT * revisionsShape(condition.ifNoneMatch)
  );
}

function revisionsShape(revisions: Revisions | undefined): number {
  if (revisions === undefined) return NO_REVISIONS;
  return revisions === '*' ? ANY_REVISION : LISTED_REVISIONS;
}

function writeKey(sink: ByteSink, key: Key, minBytes: number): void {
  if (key.length < minBytes || key.length > MAX_KEY_BYTES) {
    throw new Error(`invalid key length: ${key.length} bytes`);
  }
  sink.writeString(key);
}

function writeContentType(sink: ByteSink, contentType: string): void {
  if (contentType.length > MAX_CONTENT_TYPE_BYTES) {
    throw new Error(`content type too long: ${contentType.length} bytes`);
  }
  sink.writeString(contentType);
}

function writeRevisions(sink: ByteSink, revisions: Revisions | undefined): void {
  if (revisions === undefined || revisions === '*') return;
  sink.writeCount(revisions.length);
  for (const revision of revisions) sink.writeCount(revision);
}

function writeAdminCondition(sink: ByteSink, condition: Condition): void {
  const shape = conditionShape(condition);
  if (shape === 0) throw new Error('condition is empty');
  sink.writeByte(CONDITIONAL);
  sink.writeByte(shape);
  writeRevisions(sink, condition.ifMatch);
  writeRevisions(sink, condition.ifNoneMatch);
}

function readMarkedOperation(reader: ByteReader, shape: number): Operation {
  if (shape === EXACT_TYPE) return readWithExactType(reader);
  return shape === CONDITIONAL ? readWithCondition(reader) : readOperation(reader, shape);
}

function readWithCondition(reader: ByteReader): AdminOperation {
  const shape = reader.readByte();
  const condition = readCondition(reader, shape);
  if (condition === undefined || conditionShape(condition) !== shape)
    return reader.refuse('unknown condition');
  const operation = readOperation(reader, reader.readByte());
  return isAdminOperation(operation)
    ? { condition, ...operation }
    : reader.refuse('only a change of access control or of a quota has tags');
}

function readWithExactType(reader: ByteReader): Put | Transaction {
  const operation = readOperation(reader, reader.readByte());
  return operation.type === 'put' || operation.type === 'transaction'
    ? { exactType: true, ...operation }
    : reader.refuse('only a put or a transaction has an exact type');
}

function readOperation(reader: ByteReader, shape: number): Operation {
  if (shape === TRANSACTION) return readTransaction(reader);
  if (shape === COMPACT) return { type: 'compact', revision: reader.readCount() };
  if (shape === RAISE) return { type: 'compact', revision: reader.readCount(), raises: true };
  if (shape === FIRST_REVISION) return { type: 'firstRevision' };
  if (shape === RECORD_BACKUP || shape === BACKUP_DESTINATION)
    return readRecordBackup(reader, shape === BACKUP_DESTINATION);
  if (shape === LEASE_OR_LOCK) return readLeaseOperation(reader);
  if (shape === QUOTA) return readQuotaOperation(reader);
  if (shape === ACCESS) return readAccessOperation(reader);
  const key = reader.readString(MAX_KEY_BYTES);
  if (shape === DELETE_RANGE) return { type: 'deleteRange', prefix: key };
  const kind = shape % PREV;
  const hasLifetime = shape >= LIFETIME;
  const isUnused = kind === DELETE_RANGE || (hasLifetime && kind !== PUT);
  if (isUnused) reader.refuse(`unknown shape ${shape}`);
  if (key.length < MIN_KEY_BYTES) reader.refuse('key is empty');
  const prev = shape % IF_MATCH_UNIT >= PREV;
  const condition = readCondition(reader, shape);
  if (kind === DELETE) return withCondition({ type: 'delete', key, prev }, condition);
  if (kind === INCREMENT) {
    if (prev) return reader.refuse(`unknown shape ${shape}`);
    return withCondition({ type: 'increment', key, by: readIncrement(reader) }, condition);
  }
  const contentType = reader.readString(MAX_CONTENT_TYPE_BYTES, USUAL_CONTENT_TYPES);
  const lifetime = hasLifetime ? readRequestedLifetime(reader) : undefined;
  const value = reader.readBytes(reader.remaining);
  const put = { type: 'put', key, value, contentType, prev } as const;
  return withCondition(lifetime === undefined ? put : { ...put, lifetime }, condition);
}

/** Adds `condition` to the operation, and omits the field if there is no condition. */
function withCondition<T extends Put | Delete | Increment>(
  operation: T,
  condition: Condition | undefined,
): T {
  return condition === undefined ? operation : { ...operation, condition };
}

/** Reads a condition's revisions. It does not preallocate, since the length is untrusted. */
function readRevisions(reader: ByteReader, shape: number): Revisions | undefined {
  if (shape === NO_REVISIONS) return undefined;
  if (shape === ANY_REVISION) return '*';
  if (shape !== LISTED_REVISIONS) return reader.refuse('unknown revisions');
  const revisions: number[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) revisions.push(reader.readCount());
  return revisions;
}

function readCondition(reader: ByteReader, shape: number): Condition | undefined {
  const ifMatch = readRevisions(reader, Math.floor(shape / IF_MATCH_UNIT) % 4);
  const ifNoneMatch = readRevisions(reader, Math.floor(shape / IF_NONE_MATCH_UNIT) % 4);
  if (ifMatch === undefined && ifNoneMatch === undefined) return undefined;
  const first = ifMatch === undefined ? {} : { ifMatch };
  const second = ifNoneMatch === undefined ? {} : { ifNoneMatch };
  return { ...first, ...second };
}
