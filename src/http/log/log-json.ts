/** Entries of the log as JSON, for `GET /v1/log`. */
import type { LogEntry } from '../../replica/log/log-entries.ts';
import { ballotOfBatch, decodeBatch } from '../../kv/batch-codec.ts';
import { decodeCommand } from '../../kv/command-codec.ts';
import {
  ADMIN,
  hasLeaseRule,
  mayReadAccess,
  mayReadKey,
  type Rules,
} from '../../kv/access/rules.ts';
import type { LeaseOperation } from '../../kv/leases/lease-operations.ts';
import { isLeaseOperation } from '../../kv/leases/lease-codec.ts';
import type { RequestedLifetime } from '../../kv/lifetime.ts';
import type { IdempotencyKey } from '../../kv/idempotency.ts';
import type { Condition, Operation } from '../../kv/operation.ts';
import type { AccessOperation, Sender } from '../../kv/access/access-operations.ts';
import type {
  Action,
  Guard,
  List,
  PutAction,
  Transaction,
} from '../../kv/transactions/transaction.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type { Key } from '../../kv/key.ts';
import { isSame } from '../../paxos/ballot.ts';
import { unreachable } from '../../runtime/assert.ts';
import { jsonBytesField, jsonKeyField, jsonOfUtf8 } from '../request/key-encoding.ts';
import { formatDuration } from '../request/numbers-and-durations.ts';
import { jsonValueFields, valueTexts } from '../keys/item-json.ts';
import { jsonQuotaFields } from '../quotas/quota-json.ts';
import { type Texts, withCommas } from '../response/json-pieces.ts';
import { mayDo } from '../../kv/access/access-check.ts';
import { originFields, resultFields } from './command-origin.ts';

/** Serializes a put's TTL or lease as a JSON field. Returns an empty string if it has neither. */
function jsonLifetime(lifetime: RequestedLifetime | undefined): string {
  if (lifetime === undefined) return '';
  if (lifetime.type === 'keptLease') return ',"lease":"keep"';
  if (lifetime.type === 'lease') return `,"lease":"${lifetime.lease}"`;
  return `,"ttl":"${formatDuration(lifetime.ttlMs)}"`;
}

/** Serializes a lease or lock operation as JSON fields. */
function jsonLeaseOperation(operation: LeaseOperation): string {
  const op = `"op":"${operation.type}"`;
  switch (operation.type) {
    case 'leaseGrant': {
      const requested = operation.lease === undefined ? '' : `,"lease":"${operation.lease}"`;
      return `${op},"ttl":"${formatDuration(operation.ttlMs)}"${requested}`;
    }
    case 'leaseRenew':
    case 'leaseRevoke':
      return `${op},"lease":"${operation.lease}"`;
    case 'lockAcquire': {
      const { name, ttlMs, waitMs } = operation;
      const times = `"ttl":"${formatDuration(ttlMs)}","wait":"${formatDuration(waitMs)}"`;
      return `${op},${jsonBytesField('name', name)},${times}`;
    }
    case 'lockLeave':
      return `${op},${jsonBytesField('name', operation.name)},"waiter":"${operation.waiter}"`;
    case 'lockRenew':
    case 'lockRelease':
      return `${op},${jsonBytesField('name', operation.name)}`;
    case 'expire': {
      const { round, leader } = operation.ballot;
      const leases = operation.leases.map(({ lease }) => `"${lease}"`);
      const keys = operation.keys.map(({ key }) => `{${jsonKeyField(key)}}`);
      const ballot = `"ballot":{"round":${round},"leader":${leader}}`;
      const responses = operation.responses ? ',"responses":true' : '';
      return `${op},${ballot}${responses},"leases":[${leases.join(',')}],"keys":[${keys.join(',')}]`;
    }
    default:
      return unreachable(operation);
  }
}

/** What a caller may see of the log. */
export interface LogView {
  /** Commands on anything that these do not allow reading are hidden. */
  readonly rules: Rules | undefined;
  /** The cluster time up to which the history is gone, if any of it is. Values end with it. */
  readonly compactedMs: number | undefined;
}

const NO_VALUE = '"valueCompacted":true';

export function jsonLogEntry(entry: LogEntry, view: LogView): Texts {
  const { round, leader } = entry.ballot;
  return [
    `{"slot":${entry.slot},"epoch":${entry.epoch},`,
    `"ballot":{"round":${round},"leader":${leader}},"state":"${entry.state}","command":`,
    jsonCommand(entry, view),
    `,"acceptedBy":[${entry.acceptedBy.join(',')}]}`,
  ];
}

function jsonCommand(entry: LogEntry, { compactedMs, rules }: LogView): Texts {
  const { command } = entry;
  switch (command.type) {
    case 'noop': {
      const { round, leader } = command.ballot;
      return (
        `{"type":"noop","timeMs":${command.timeMs},` +
        `"ballot":{"round":${round},"leader":${leader}},"commands":[]}`
      );
    }
    case 'stop': {
      const { timeMs, membership } = command;
      return `{"type":"stop","timeMs":${timeMs},"membership":${JSON.stringify(membership)},"commands":[]}`;
    }
    case 'batch': {
      const ballot = ballotOfBatch(command.bytes);
      // A batch that a later leader inherited may bear a time that is ahead of its successors'.
      const isInherited = ballot !== undefined && !isSame(ballot, entry.ballot);
      const hasValues = compactedMs === undefined || (command.timeMs > compactedMs && !isInherited);
      const commands = withCommas([...decodeBatch(command.bytes).entries()], ([at, bytes]) => {
        const decoded = decodeCommand(bytes);
        const { by, id, idempotency, operation } = decoded;
        const isHidden = rules !== undefined && !maySee(rules, operation);
        if (isHidden) return `{"id":"${id}","op":"hidden"}`;
        const origin = originFields(decoded, rules, hasValues);
        const facts = JSON.stringify({ id, ...origin, ...resultFields(entry.results?.(at)) });
        return [
          `${facts.slice(0, -1)},`,
          jsonOperationFields(operation, hasValues),
          `${jsonIdempotency(idempotency, by, rules)}}`,
        ];
      });
      const ballotField = ballot === undefined ? '' : `"ballot":${JSON.stringify(ballot)},`;
      return [
        `{"type":"batch","timeMs":${command.timeMs},${ballotField}"commands":[`,
        commands,
        ']}',
      ];
    }
    default:
      return unreachable(command);
  }
}

function jsonOperationFields(operation: Operation, hasValues: boolean): Texts {
  if (isLeaseOperation(operation)) return jsonLeaseOperation(operation);
  switch (operation.type) {
    case 'put':
      return [
        `"op":"put",${jsonKeyField(operation.key)},`,
        hasValues ? valueTexts(operation.value) : NO_VALUE,
        `,"contentType":${JSON.stringify(operation.contentType)}${jsonLifetime(operation.lifetime)}`,
        jsonCondition(operation.condition),
        jsonWantsPrev(operation),
      ];
    case 'delete':
      return (
        `"op":"delete",${jsonKeyField(operation.key)}${jsonCondition(operation.condition)}` +
        jsonWantsPrev(operation)
      );
    case 'deleteRange':
      return `"op":"deletePrefix","prefix":${jsonOfUtf8(operation.prefix)}`;
    case 'increment':
      return (
        `"op":"incr",${jsonKeyField(operation.key)},"incr":${operation.by}` +
        jsonCondition(operation.condition)
      );
    case 'transaction':
      return jsonTransaction(operation, hasValues);
    case 'compact':
      return `"op":"compact","revision":${operation.revision}${operation.raises ? ',"raise":true' : ''}`;
    case 'quotaSet':
      return `"op":"quotaSet",${jsonQuotaFields(operation)}`;
    case 'quotaDelete':
      return `"op":"quotaDelete",${jsonBytesField('prefix', operation.prefix)}`;
    case 'firstRevision':
    case 'recordBackup':
      return `"op":"${operation.type}"`;
    case 'accessBegin':
    case 'accessSwitch':
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
    case 'usersChange':
      return jsonAccessOperation(operation);
    default:
      return unreachable(operation);
  }
}

/** Serializes an access change without hashes or rules. `GET /v1/access` shows the rules. */
function jsonAccessOperation(operation: AccessOperation): string {
  const op = `"op":"${operation.type}"`;
  if (operation.type === 'accessBegin') return op;
  if (operation.type === 'accessSwitch') return `${op},"enabled":${operation.isOn}`;
  if (operation.type === 'usersChange') return `${op},"change":"${operation.change.type}"`;
  return `${op},"token":"${operation.name}"`;
}

function jsonTransaction({ guards, otherwise, whenMet }: Transaction, hasValues: boolean): Texts {
  const branch = (actions: readonly Action[]): Texts =>
    withCommas(actions, (action) => jsonAction(action, hasValues));
  const last = otherwise === undefined ? '' : [',"else":[', branch(otherwise), ']'];
  const conditions = withCommas(guards, (guard) => jsonGuard(guard, hasValues));
  return ['"op":"txn","if":[', conditions, '],"then":[', branch(whenMet), ']', last];
}

function jsonGuard(guard: Guard, hasValues: boolean): string {
  const { end, key } = guard;
  const keys = end === undefined ? jsonKeyField(key) : jsonRange(key, end);
  if (guard.type === 'exists') return `{${keys},"exists":${guard.operand}}`;
  const operand = guard.type === 'value' && !hasValues ? NO_VALUE : jsonOperand(guard);
  return `{${keys},${operand},"op":"${guard.comparison}"}`;
}

function jsonOperand(guard: Exclude<Guard, { readonly type: 'exists' }>): string {
  if (guard.type === 'value') return jsonValueFields(guard.operand);
  if (guard.type !== 'lease') return `"${guard.type}":${guard.operand}`;
  return guard.operand === 0 ? '"lease":null' : `"lease":"${guard.operand}"`;
}

function jsonRange(start: Key, end: Key = END_OF_KEYS): string {
  const bound = end === END_OF_KEYS ? '' : `,${jsonBytesField('end', end)}`;
  return jsonBytesField('start', start) + bound;
}

function jsonAction(action: Action, hasValues: boolean): Texts {
  switch (action.type) {
    case 'put':
      return jsonPutAction(action, hasValues);
    case 'delete':
      return `{"op":"delete",${jsonKeyField(action.key)}${jsonWantsPrev(action)}}`;
    case 'get':
      return `{"op":"get",${jsonKeyField(action.key)}}`;
    case 'deletePrefix':
      return `{"op":"deletePrefix",${jsonBytesField('prefix', action.prefix)}}`;
    case 'deleteKeys':
      return `{"op":"deleteRange",${jsonRange(action.start, action.end)}${jsonWantsPrev(action)}}`;
    case 'list':
      return jsonList(action);
    case 'increment':
      return `{"op":"incr",${jsonKeyField(action.key)},"incr":${action.by}}`;
    case 'transaction':
      return ['{', jsonTransaction(action, hasValues), '}'];
    default:
      return unreachable(action);
  }
}

function jsonPutAction(put: PutAction, hasValues: boolean): string {
  const value = hasValues ? jsonValueFields(put.value) : NO_VALUE;
  const content =
    put.keepValue === true
      ? '"keepValue":true'
      : `${value},"contentType":${JSON.stringify(put.contentType)}`;
  const lifetime = put.keepLifetime === true ? ',"keepLifetime":true' : jsonLifetime(put.lifetime);
  return `{"op":"put",${jsonKeyField(put.key)},${content}${lifetime}${jsonWantsPrev(put)}}`;
}

function jsonList(list: List): string {
  const { count, end, filter, keysOnly, limit, order, start, withoutValues } = list;
  const fields = [
    `"op":"list",${jsonRange(start, end)},"limit":${limit},"keys":${keysOnly}`,
    ...(count === true ? ['"count":true'] : []),
    ...(withoutValues === true ? ['"withoutValues":true'] : []),
    ...(order === undefined ? [] : [`"order":"${order.by}","descending":${order.descending}`]),
    ...Object.entries(filter ?? {}).flatMap(([name, at]) => (at === 0 ? [] : [`"${name}":${at}`])),
  ];
  return `{${fields.join(',')}}`;
}

function jsonWantsPrev({ prev }: { readonly prev?: boolean }): string {
  return prev === true ? ',"prev":true' : '';
}

/**
 * Serializes an idempotency key, hiding its token-name prefix (request/write.ts) from callers who
 * may not list tokens. A command sent with access control off records no sender, so an apparent
 * prefix may be part of the client's own key. In that case the whole key is hidden.
 */
function jsonIdempotency(
  idempotency: IdempotencyKey | undefined,
  by: Sender | undefined,
  rules: Rules | undefined,
): string {
  if (idempotency === undefined) return '';
  const mayShowAll = rules === undefined || mayReadAccess(rules) || by?.name === ADMIN;
  const key = mayShowAll ? idempotency.key : idempotency.key.replace(/^[a-z0-9-]+:/, '');
  if (key !== idempotency.key && by === undefined) return '';
  // An idempotency key may contain quotes and backslashes, so it must be escaped.
  return `,"idempotencyKey":${JSON.stringify(key)}`;
}

function jsonCondition(condition: Condition | undefined): string {
  return condition === undefined ? '' : `,"condition":${JSON.stringify(condition)}`;
}

/** Whether the rules allow reading everything that the operation contains. */
function maySee(rules: Rules, operation: Operation): boolean {
  if (operation.type === 'accessBegin') return mayReadAccess(rules);
  // The log does not say whose a lease is, so `ownLeases` shows none.
  const isOnLease = isLeaseOperation(operation) && !('name' in operation);
  if (isOnLease && !hasLeaseRule(rules, 'read', 'leases')) return false;
  if (operation.type === 'expire') return operation.keys.every(({ key }) => mayReadKey(rules, key));
  if (operation.type === 'transaction' && !maySeeEmptyRanges(rules, operation)) return false;
  return mayDo(asWrites(rules), { operation });
}

/**
 * Whether the caller may read the bounds of the transaction's empty ranges. An empty range needs no
 * permission, but its bounds could reveal the names of hidden keys.
 */
function maySeeEmptyRanges(rules: Rules, transaction: Transaction): boolean {
  const { guards, otherwise = [], whenMet } = transaction;
  const mayName = (start: Key, end: Key | undefined): boolean =>
    end === undefined || start < end || (mayReadKey(rules, start) && mayReadKey(rules, end));
  return (
    guards.every(({ end, key }) => mayName(key, end)) &&
    [...whenMet, ...otherwise].every((action) => {
      if (action.type === 'transaction') return maySeeEmptyRanges(rules, action);
      return !('start' in action) || mayName(action.start, action.end);
    })
  );
}

/** Treats read rules as write rules: a caller who may read something may see the writes to it. */
function asWrites(rules: Rules): Rules {
  return rules.map((rule) => ({ ...rule, allow: 'write' }));
}
