/**
 * Binary encoding of access control operations and senders in a command (command-codec.ts), and of
 * the rules in a token's record (access-records.ts):
 *
 *   operation: type (1 byte)  the fields of that type, in the order in which they are declared
 *   sender: name  revision, or 0 for the admin
 *   rules: number  then for each rule: kind (1 byte)  [prefix]
 *
 * Numbers and strings are written as in bytes.ts. A rate limit of 0 means unlimited, and a
 * duration of 0 is absent.
 */
import type { AccessAnswer, KeptAnswer } from '../answer.ts';
import type { ByteReader, ByteSink } from '../bytes.ts';
import { MAX_KEY_BYTES } from '../key.ts';
import { MAX_TTL_MS } from '../lifetime.ts';
import { unreachable } from '../../runtime/assert.ts';
import {
  type AccessOperation,
  keptBy,
  MAX_RULES,
  type Sender,
  setsExpiry,
} from './access-operations.ts';
import { readKept, writeKept } from './kept-fields.ts';
import { readRate, writeRate } from './rates.ts';
import { ADMIN, isTokenName, type Rule, type Rules } from './rules.ts';
import { hasExtras, readExtras, writeExtras } from './token-extras.ts';
import { readTokenHash, writeTokenHash } from './token-hash.ts';
import { readUsersChange, writeUsersChange } from './users-codec.ts';
import { MAX_USER_NAME_BYTES, USER_MARK } from './users.ts';

/** Access control operation types. Append only: the array index is the type code in the log. */
const TYPES = [
  'accessBegin',
  'accessSwitch',
  'tokenCreate',
  'tokenChange',
  'tokenRenew',
  'tokenDelete',
  'usersChange',
] as const satisfies readonly AccessOperation['type'][];

/** Flag added to an operation's type code when a TTL and an overlap follow its other fields. */
const WITH_EXPIRY = 128;
/** Flag added to the type code when the operation ends with the fields of token-extras.ts. */
const WITH_EXTRAS = 64;
/** Flag added to the type code when the byte of kept-fields.ts follows the fields of that type. */
const WITH_KEPT = 32;

const OPERATION_TYPES: ReadonlySet<string> = new Set(TYPES);

/** Access control result types with no payload. Append only: the order sets the on-disk codes. */
export const ACCESS_ANSWERS = [
  'accessChanged',
  'tokenExists',
  'tokenAbsent',
  'tooManyTokens',
  'forbidden',
] as const satisfies readonly AccessAnswer['type'][];

const ANSWER_TYPES: ReadonlySet<string> = new Set(ACCESS_ANSWERS);

/** The kinds of rule. Append only: the index is the code in the log and on disk. */
const KINDS = [
  ['read', 'keys'],
  ['read', 'locks'],
  ['read', 'leases'],
  ['read', 'cluster'],
  ['read', 'access'],
  ['write', 'keys'],
  ['write', 'locks'],
  ['write', 'leases'],
  ['write', 'cluster'],
  ['write', 'access'],
  ['read', 'ownLeases'],
  ['write', 'ownLeases'],
] as const;

const MAX_NAME_BYTES = 64;
const MAX_SENDER_BYTES = USER_MARK.length + MAX_USER_NAME_BYTES;

export function isAccessOperation(
  operation: AccessOperation | { readonly type: string },
): operation is AccessOperation {
  return OPERATION_TYPES.has(operation.type);
}

export function isAccessAnswer(answer: KeptAnswer): answer is AccessAnswer {
  return ANSWER_TYPES.has(answer.type);
}

/** Throws if `readAccessOperation` would reject the operation. */
export function writeAccessOperation(sink: ByteSink, operation: AccessOperation): void {
  const hasExpiry = setsExpiry(operation);
  const isExtended = 'rules' in operation && hasExtras(operation);
  const keeps = keptBy(operation);
  const flags =
    (hasExpiry ? WITH_EXPIRY : 0) + (isExtended ? WITH_EXTRAS : 0) + (keeps ? WITH_KEPT : 0);
  sink.writeByte(TYPES.indexOf(operation.type) + flags);
  writeFields(sink, operation);
  if (keeps) writeKept(sink, keeps);
  if (hasExpiry) {
    writeDuration(sink, 'ttlMs' in operation ? operation.ttlMs : undefined);
    if (operation.type === 'tokenRenew') writeDuration(sink, operation.overlapMs);
  }
  if (isExtended) writeExtras(sink, operation);
}

function writeFields(sink: ByteSink, operation: AccessOperation): void {
  switch (operation.type) {
    case 'accessBegin':
      return undefined;
    case 'accessSwitch':
      return sink.writeByte(operation.isOn ? 1 : 0);
    case 'tokenCreate':
      writeTokenName(sink, operation.name);
      writeRules(sink, operation.rules);
      writeRate(sink, operation.ratePerSecond);
      return writeTokenHash(sink, operation.hash);
    case 'tokenChange':
      writeTokenName(sink, operation.name);
      writeRules(sink, operation.rules);
      return writeRate(sink, operation.ratePerSecond);
    case 'tokenRenew':
      writeTokenName(sink, operation.name);
      return writeTokenHash(sink, operation.hash);
    case 'tokenDelete':
      return writeTokenName(sink, operation.name);
    case 'usersChange':
      return writeUsersChange(sink, operation.change);
    default:
      return unreachable(operation);
  }
}

export function readAccessOperation(reader: ByteReader): AccessOperation {
  const code = reader.readByte();
  const own = readFields(reader, TYPES[code % WITH_KEPT]);
  const fields = code % WITH_EXTRAS < WITH_KEPT ? own : withKept(reader, own);
  const operation = code < WITH_EXPIRY ? fields : withExpiry(reader, fields);
  if (code % WITH_EXPIRY < WITH_EXTRAS) return operation;
  if (!('rules' in operation)) return reader.refuse('the operation has no token fields');
  return { ...operation, ...readExtras(reader) };
}

function withKept(reader: ByteReader, fields: AccessOperation): AccessOperation {
  const keeps = readKept(reader);
  if (fields.type === 'tokenChange') return { ...fields, keeps };
  if (fields.type === 'usersChange' && fields.change.type === 'userRates')
    return { ...fields, change: { ...fields.change, keeps } };
  return reader.refuse('the operation keeps no fields');
}

function withExpiry(reader: ByteReader, fields: AccessOperation): AccessOperation {
  const ttlMs = readDuration(reader);
  const overlapMs = fields.type === 'tokenRenew' ? readDuration(reader) : 0;
  const operation = { ...fields, ...(ttlMs > 0 && { ttlMs }), ...(overlapMs > 0 && { overlapMs }) };
  return setsExpiry(operation) ? operation : reader.refuse('the operation has no expiry');
}

function readFields(reader: ByteReader, type: (typeof TYPES)[number] | undefined): AccessOperation {
  switch (type) {
    case 'accessBegin':
      return { type };
    case 'accessSwitch':
      return { type, isOn: reader.readFlag() };
    case 'tokenCreate': {
      const name = readTokenName(reader);
      const grant = { rules: readRules(reader), ...readRate(reader) };
      return { type, name, ...grant, hash: readTokenHash(reader) };
    }
    case 'tokenChange':
      return { type, name: readTokenName(reader), rules: readRules(reader), ...readRate(reader) };
    case 'tokenRenew':
      return { type, name: readTokenName(reader), hash: readTokenHash(reader) };
    case 'tokenDelete':
      return { type, name: readTokenName(reader) };
    case 'usersChange':
      return { type, change: readUsersChange(reader) };
    case undefined:
      return reader.refuse('unknown access control operation');
    default:
      return unreachable(type);
  }
}

export function writeSender(sink: ByteSink, { issuedRevision = 0, name }: Sender): void {
  if (!isSenderName(name)) throw new Error(`invalid sender name: ${name}`);
  sink.writeString(name);
  sink.writeCount(issuedRevision);
}

export function readSender(reader: ByteReader): Sender {
  const name = reader.readString(MAX_SENDER_BYTES);
  const issuedRevision = reader.readCount();
  if (!isSenderName(name)) reader.refuse('invalid sender name');
  return issuedRevision === 0 ? { name } : { name, issuedRevision };
}

function isSenderName(name: string): boolean {
  if (name.startsWith(USER_MARK)) return name.length <= MAX_SENDER_BYTES;
  return name === ADMIN || isTokenName(name);
}

export function writeRules(sink: ByteSink, rules: Rules): void {
  if (rules.length > MAX_RULES) throw new Error(`${rules.length} rules`);
  sink.writeCount(rules.length);
  for (const rule of rules) {
    if ('range' in rule || 'ownKeysOnly' in rule) throw new Error('rule is only valid for users');
    sink.writeByte(KINDS.findIndex(([allow, kind]) => allow === rule.allow && kind in rule));
    if ('keys' in rule) writePrefix(sink, rule.keys);
    else if ('locks' in rule) writePrefix(sink, rule.locks);
  }
}

export function readRules(reader: ByteReader): Rules {
  const length = reader.readCount();
  if (length > MAX_RULES) return reader.refuse('too many rules');
  return Array.from({ length }, () => readRule(reader));
}

function readRule(reader: ByteReader): Rule {
  const [allow, kind] = KINDS[reader.readByte()] ?? reader.refuse('unknown rule type');
  switch (kind) {
    case 'keys':
      return { allow, keys: reader.readString(MAX_KEY_BYTES) };
    case 'locks':
      return { allow, locks: reader.readString(MAX_KEY_BYTES) };
    case 'leases':
      return { allow, leases: true };
    case 'cluster':
      return { allow, cluster: true };
    case 'access':
      return { allow, access: true };
    case 'ownLeases':
      return { allow, ownLeases: true };
    default:
      return unreachable(kind);
  }
}

function writePrefix(sink: ByteSink, prefix: string): void {
  if (prefix.length > MAX_KEY_BYTES) throw new Error(`prefix too long: ${prefix.length} bytes`);
  sink.writeString(prefix);
}

function writeDuration(sink: ByteSink, ms: number | undefined): void {
  if (ms !== undefined && (ms < 1 || ms > MAX_TTL_MS)) throw new Error(`invalid duration: ${ms}`);
  sink.writeCount(ms ?? 0);
}

function readDuration(reader: ByteReader): number {
  const ms = reader.readCount();
  return ms > MAX_TTL_MS ? reader.refuse('duration is too long') : ms;
}

function writeTokenName(sink: ByteSink, name: string): void {
  if (!isTokenName(name)) throw new Error(`invalid token name: ${name}`);
  sink.writeString(name);
}

function readTokenName(reader: ByteReader): string {
  const name = reader.readString(MAX_NAME_BYTES);
  return isTokenName(name) ? name : reader.refuse('invalid token name');
}
