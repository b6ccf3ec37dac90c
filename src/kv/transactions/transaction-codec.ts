/**
 * Binary encoding of a transaction within a command (command-codec.ts):
 *
 *   guards: number, then each   whenMet: number, then each   otherwise: 0, or 1, number, then each
 *
 *   guard    shape (1 byte)  key  [end]  operand
 *            shape: bits 0-1 and 4 the type, bits 2-3 the comparison, bit 5 whether there is an end
 *   action   shape (1 byte)  key, prefix or start  the other fields of that type
 *            shape: bits 0-3 the type, bits 4-7 its options, in the order of `optionsOf`
 *
 * Numbers and strings are written as in bytes.ts. Byte arrays are preceded by their length.
 */
import type { ByteReader, ByteSink } from '../bytes.ts';
import { MAX_CONTENT_TYPE_BYTES, USUAL_CONTENT_TYPES } from '../item.ts';
import { type Key, MAX_KEY_BYTES, MIN_KEY_BYTES } from '../key.ts';
import { readRequestedLifetime, writeRequestedLifetime } from '../lifetime.ts';
import { type ListOrder, ORDERS, type RevisionFilter } from '../list-selection.ts';
import { readIncrement, writeIncrement } from '../numeric-value.ts';
import { END_OF_KEYS } from '../system-records.ts';
import { unreachable } from '../../runtime/assert.ts';
import {
  type Action,
  ALL_ITEMS,
  type Comparison,
  countParts,
  countRanges,
  type Guard,
  type List,
  MAX_TRANSACTION_DEPTH,
  MAX_TRANSACTION_PARTS,
  MAX_TRANSACTION_RANGES,
  type PutAction,
  type Transaction,
} from './transaction.ts';

/** Guard types. Append only: the array index is the type code in the log. */
const GUARDS = ['revision', 'version', 'value', 'exists', 'createRevision', 'lease'] as const;
const COMPARISONS: readonly Comparison[] = ['=', '!=', '<', '>'];
const COMPARISON_UNIT = 4;
const LATER_GUARD_UNIT = 16;
const END_UNIT = 32;
const ACTIONS = [
  'put',
  'delete',
  'deletePrefix',
  'get',
  'list',
  'increment',
  'deleteKeys',
  'transaction',
] as const;
const OPTION_UNIT = 16;
const NONE = 0;
const SOME = 1;
/** Maximum encoded size of a guard or action (a filtered list), excluding strings and values. */
const PART_BYTES = 64;

/** An upper bound for what `writeTransaction` writes. */
export function maxBytesOf({ guards, otherwise = [], whenMet }: Transaction): number {
  let bytes = PART_BYTES;
  for (const { end = '', key, operand } of guards) {
    bytes += PART_BYTES + key.length + end.length;
    if (typeof operand === 'object') bytes += operand.length;
  }
  for (const action of whenMet) bytes += maxBytesOfAction(action);
  for (const action of otherwise) bytes += maxBytesOfAction(action);
  return bytes;
}

function maxBytesOfAction(action: Action): number {
  switch (action.type) {
    case 'put':
      return PART_BYTES + action.key.length + action.contentType.length + action.value.length;
    case 'delete':
    case 'get':
    case 'increment':
      return PART_BYTES + action.key.length;
    case 'deletePrefix':
      return PART_BYTES + action.prefix.length;
    case 'deleteKeys':
    case 'list':
      return PART_BYTES + action.start.length + (action.end?.length ?? 0);
    case 'transaction':
      return maxBytesOf(action);
    default:
      return unreachable(action);
  }
}

/** Throws if `readTransaction` would reject the transaction. */
export function writeTransaction(sink: ByteSink, transaction: Transaction): void {
  writeBranches(sink, transaction, 1);
  const problem = problemOf(transaction);
  if (problem !== undefined) throw new Error(`invalid transaction: ${problem}`);
}

export function readTransaction(reader: ByteReader): Transaction {
  const transaction = readBranches(reader, 1);
  const problem = problemOf(transaction);
  return problem === undefined ? transaction : reader.refuse(problem);
}

function problemOf(transaction: Transaction): string | undefined {
  const parts = countParts(transaction);
  if (parts > MAX_TRANSACTION_PARTS) return `too many guards and actions: ${parts}`;
  const ranges = countRanges(transaction);
  return ranges > MAX_TRANSACTION_RANGES ? `too many ranges: ${ranges}` : undefined;
}

/** `depth` is 1 for the outermost transaction. */
function writeBranches(sink: ByteSink, transaction: Transaction, depth: number): void {
  const { guards, otherwise, whenMet } = transaction;
  if (depth > MAX_TRANSACTION_DEPTH) throw new Error('transactions are nested too deeply');
  const write = (to: ByteSink, action: Action): void => writeAction(to, action, depth);
  writeParts(sink, guards, writeGuard);
  writeParts(sink, whenMet, write);
  sink.writeByte(otherwise === undefined ? NONE : SOME);
  if (otherwise !== undefined) writeParts(sink, otherwise, write);
}

function readBranches(reader: ByteReader, depth: number): Transaction {
  if (depth > MAX_TRANSACTION_DEPTH) return reader.refuse('transactions are nested too deeply');
  const read = (from: ByteReader): Action => readAction(from, depth);
  const guards = readParts(reader, readGuard);
  const whenMet = readParts(reader, read);
  const last = reader.readFlag() ? { otherwise: readParts(reader, read) } : {};
  return { type: 'transaction', guards, whenMet, ...last };
}

function writeParts<Part>(
  sink: ByteSink,
  parts: readonly Part[],
  write: (sink: ByteSink, part: Part) => void,
): void {
  sink.writeCount(parts.length);
  for (const part of parts) write(sink, part);
}

/** Reads a list of guards or actions. It does not preallocate, since the length is untrusted. */
function readParts<Part>(reader: ByteReader, read: (reader: ByteReader) => Part): Part[] {
  const parts: Part[] = [];
  const length = reader.readCount();
  if (length > MAX_TRANSACTION_PARTS) return reader.refuse('too many guards or actions');
  while (parts.length < length) parts.push(read(reader));
  return parts;
}

function writeGuard(sink: ByteSink, guard: Guard): void {
  const { end } = guard;
  const type = GUARDS.indexOf(guard.type);
  const comparison = guard.type === 'exists' ? 0 : COMPARISONS.indexOf(guard.comparison);
  sink.writeByte(
    (type % COMPARISON_UNIT) +
      COMPARISON_UNIT * comparison +
      (type < COMPARISON_UNIT ? 0 : LATER_GUARD_UNIT) +
      (end === undefined ? 0 : END_UNIT),
  );
  writeKey(sink, guard.key, end === undefined ? MIN_KEY_BYTES : 0);
  if (end !== undefined) writeEnd(sink, end === END_OF_KEYS ? undefined : end);
  if (guard.type === 'exists') sink.writeByte(guard.operand ? SOME : NONE);
  else if (guard.type === 'value') writeBytes(sink, guard.operand);
  else sink.writeCount(guard.operand);
}

function readGuard(reader: ByteReader): Guard {
  const shape = reader.readByte();
  const later = shape % END_UNIT >= LATER_GUARD_UNIT ? COMPARISON_UNIT : 0;
  const type = GUARDS[later + (shape % COMPARISON_UNIT)];
  const comparison = COMPARISONS[Math.floor((shape % LATER_GUARD_UNIT) / COMPARISON_UNIT)];
  if (type === undefined || comparison === undefined || shape >= 2 * END_UNIT) {
    return reader.refuse(`unknown guard type ${shape}`);
  }
  const keys =
    shape >= END_UNIT
      ? { key: readKey(reader, 0), end: END_OF_KEYS, ...readEnd(reader) }
      : { key: readKey(reader, MIN_KEY_BYTES) };
  if (type === 'value') return { type, ...keys, comparison, operand: readBytes(reader) };
  if (type !== 'exists') return { type, ...keys, comparison, operand: reader.readCount() };
  if (comparison !== '=') return reader.refuse('existence guard must use =');
  return { type, ...keys, operand: reader.readFlag() };
}

/** Packs a transaction action's options into bit flags. */
function optionsOf(action: Action): number {
  switch (action.type) {
    case 'put':
      return bit(action.prev, 0) + bit(action.keepValue, 1) + bit(action.keepLifetime, 2);
    case 'delete':
    case 'deleteKeys':
      return bit(action.prev, 0);
    case 'list': {
      const { count, filter, order, withoutValues } = action;
      const options = bit(order !== undefined, 2) + bit(filter !== undefined, 3);
      return bit(count, 0) + bit(withoutValues, 1) + options;
    }
    case 'deletePrefix':
    case 'get':
    case 'increment':
    case 'transaction':
      return 0;
    default:
      return unreachable(action);
  }
}

function bit(isSet: boolean | undefined, place: number): number {
  return isSet === true ? 1 << place : 0;
}

function hasBit(options: number, place: number): boolean {
  return (options & (1 << place)) !== 0;
}

function writeAction(sink: ByteSink, action: Action, depth: number): void {
  sink.writeByte(ACTIONS.indexOf(action.type) + OPTION_UNIT * optionsOf(action));
  switch (action.type) {
    case 'put':
      return writePut(sink, action);
    case 'delete':
    case 'get':
      return writeKey(sink, action.key, MIN_KEY_BYTES);
    case 'deletePrefix':
      return writeKey(sink, action.prefix, 0);
    case 'deleteKeys':
      writeKey(sink, action.start, 0);
      return writeEnd(sink, action.end);
    case 'list':
      return writeList(sink, action);
    case 'increment':
      writeKey(sink, action.key, MIN_KEY_BYTES);
      return writeIncrement(sink, action.by);
    case 'transaction':
      return writeBranches(sink, action, depth + 1);
    default:
      return unreachable(action);
  }
}

function readAction(reader: ByteReader, depth: number): Action {
  const shape = reader.readByte();
  const type = ACTIONS[shape % OPTION_UNIT];
  if (type === undefined) return reader.refuse('unknown action');
  const options = Math.floor(shape / OPTION_UNIT);
  const action =
    type === 'transaction' ? readBranches(reader, depth + 1) : readMembers(reader, type, options);
  return optionsOf(action) === options ? action : reader.refuse('unknown action');
}

function readMembers(
  reader: ByteReader,
  type: Exclude<Action['type'], 'transaction'>,
  options: number,
): Action {
  switch (type) {
    case 'put':
      return readPut(reader, options);
    case 'delete':
      return { type, key: readKey(reader, MIN_KEY_BYTES), ...prevOption(options) };
    case 'get':
      return { type, key: readKey(reader, MIN_KEY_BYTES) };
    case 'deletePrefix':
      return { type, prefix: readKey(reader, 0) };
    case 'deleteKeys':
      return { type, start: readKey(reader, 0), ...readEnd(reader), ...prevOption(options) };
    case 'list':
      return readList(reader, options);
    case 'increment':
      return { type, key: readKey(reader, MIN_KEY_BYTES), by: readIncrement(reader) };
    default:
      return unreachable(type);
  }
}

function prevOption(options: number): { readonly prev?: boolean } {
  return hasBit(options, 0) ? { prev: true } : {};
}

function writePut(sink: ByteSink, { contentType, key, lifetime, value }: PutAction): void {
  writeKey(sink, key, MIN_KEY_BYTES);
  if (contentType.length > MAX_CONTENT_TYPE_BYTES) {
    throw new Error(`content type too long: ${contentType.length} bytes`);
  }
  sink.writeString(contentType);
  sink.writeByte(lifetime === undefined ? NONE : SOME);
  if (lifetime !== undefined) writeRequestedLifetime(sink, lifetime);
  writeBytes(sink, value);
}

/**
 * Decodes a put action. Optional fields are assigned one by one, because object spread is several
 * times slower and a transaction can have 10,000 puts.
 */
function readPut(reader: ByteReader, options: number): PutAction {
  const key = readKey(reader, MIN_KEY_BYTES);
  const contentType = reader.readString(MAX_CONTENT_TYPE_BYTES, USUAL_CONTENT_TYPES);
  const lifetime = reader.readFlag() ? readRequestedLifetime(reader) : undefined;
  const value = readBytes(reader);
  const put: { -readonly [Name in keyof PutAction]: PutAction[Name] } = {
    type: 'put',
    key,
    contentType,
    value,
  };
  if (lifetime !== undefined) put.lifetime = lifetime;
  if (hasBit(options, 0)) put.prev = true;
  if (hasBit(options, 1)) put.keepValue = true;
  if (hasBit(options, 2)) put.keepLifetime = true;
  return put;
}

function writeList(sink: ByteSink, { end, filter, keysOnly, limit, order, start }: List): void {
  if (limit > ALL_ITEMS) throw new Error(`list limit ${limit} exceeds ${ALL_ITEMS}`);
  writeKey(sink, start, 0);
  writeEnd(sink, end);
  sink.writeCount(limit);
  sink.writeByte(keysOnly ? SOME : NONE);
  if (order !== undefined) {
    sink.writeByte(ORDERS.indexOf(order.by));
    sink.writeByte(order.descending ? SOME : NONE);
  }
  if (filter === undefined) return;
  sink.writeCount(filter.minRevision);
  sink.writeCount(filter.maxRevision);
  sink.writeCount(filter.minCreateRevision);
  sink.writeCount(filter.maxCreateRevision);
}

function readList(reader: ByteReader, options: number): List {
  const range = { start: readKey(reader, 0), ...readEnd(reader) };
  const limit = reader.readCount();
  if (limit > ALL_ITEMS) return reader.refuse(`list limit ${limit} exceeds ${ALL_ITEMS}`);
  return {
    type: 'list',
    ...range,
    limit,
    keysOnly: reader.readFlag(),
    ...(hasBit(options, 0) ? { count: true } : {}),
    ...(hasBit(options, 1) ? { withoutValues: true } : {}),
    ...(hasBit(options, 2) ? { order: readOrder(reader) } : {}),
    ...(hasBit(options, 3) ? { filter: readFilter(reader) } : {}),
  };
}

function readOrder(reader: ByteReader): ListOrder {
  const by = ORDERS[reader.readByte()] ?? reader.refuse('unknown sort order');
  return { by, descending: reader.readFlag() };
}

function readFilter(reader: ByteReader): RevisionFilter {
  return {
    minRevision: reader.readCount(),
    maxRevision: reader.readCount(),
    minCreateRevision: reader.readCount(),
    maxCreateRevision: reader.readCount(),
  };
}

function writeEnd(sink: ByteSink, end: Key | undefined): void {
  sink.writeByte(end === undefined ? NONE : SOME);
  if (end !== undefined) writeKey(sink, end, 0);
}

function readEnd(reader: ByteReader): { readonly end?: Key } {
  return reader.readFlag() ? { end: readKey(reader, 0) } : {};
}

function writeKey(sink: ByteSink, key: Key, minBytes: number): void {
  if (key.length < minBytes || key.length > MAX_KEY_BYTES) {
    throw new Error(`invalid key length: ${key.length} bytes`);
  }
  sink.writeString(key);
}

function readKey(reader: ByteReader, minBytes: number): Key {
  const key = reader.readString(MAX_KEY_BYTES);
  return key.length < minBytes ? reader.refuse('key is empty') : key;
}

function writeBytes(sink: ByteSink, bytes: Uint8Array): void {
  sink.writeCount(bytes.length);
  sink.writeBytes(bytes);
}

function readBytes(reader: ByteReader): Uint8Array {
  return reader.readBytes(reader.readCount());
}
