/** Lists the keys, locks, leases and other targets of a request for the audit log. */
import { isUtf8 } from 'node:buffer';
import { rangeOfPermission, USER_MARK, type UsersChange } from '../kv/access/users.ts';
import { type KeyRange, keyAfter, prefixEnd } from '../kv/key-range.ts';
import type { Operation } from '../kv/operation.ts';
import type { Action } from '../kv/transactions/transaction.ts';
import { unreachable } from '../runtime/assert.ts';
import type { Key } from '../kv/key.ts';

/** Maximum length of the names in one audit entry. A transaction can change thousands of keys. */
const MAX_CHARS = 32_768;
const NOT_ASCII = /[\x80-\uffff]/;

export function namesIn(operation: Operation): readonly string[] {
  switch (operation.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return [auditedName(operation.key)];
    case 'deleteRange':
    case 'quotaSet':
    case 'quotaDelete':
      return [`${auditedName(operation.prefix)}*`];
    case 'transaction':
      return shortened([...changedBy(operation)]);
    case 'compact':
      return [`${operation.revision}`, ...(operation.raises ? ['raise'] : [])];
    case 'leaseGrant':
      return operation.lease === undefined ? [] : [`${operation.lease}`];
    case 'leaseRenew':
    case 'leaseRevoke':
      return [`${operation.lease}`];
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
      return [auditedName(operation.name)];
    case 'tokenCreate':
    case 'tokenChange':
    case 'tokenRenew':
    case 'tokenDelete':
      return [operation.name];
    case 'usersChange':
      return namesInChange(operation.change);
    case 'accessSwitch':
      return [operation.isOn ? 'on' : 'off'];
    case 'recordBackup': {
      const { destination } = operation;
      return destination === undefined ? [] : [destination.event, auditedName(destination.name)];
    }
    case 'accessBegin':
    case 'firstRevision':
    case 'expire':
      return [];
    default:
      return unreachable(operation);
  }
}

/** The names to audit for a refused operation, including keys that a transaction only reads. */
export function namesInRefused(operation: Operation): readonly string[] {
  if (operation.type !== 'transaction') return namesIn(operation);
  return shortened([...new Set([...changedBy(operation), ...readBy(operation)])]);
}

function namesInChange(change: UsersChange): readonly string[] {
  return [
    ...('user' in change ? [USER_MARK + auditedName(change.user)] : []),
    ...('role' in change ? [`role:${auditedName(change.role)}`] : []),
    ...('permission' in change ? [auditedRange(rangeOfPermission(change.permission))] : []),
    ...(change.type === 'enable' ? ['on'] : []),
  ];
}

function readBy(action: Action): readonly string[] {
  if (action.type === 'get') return [auditedName(action.key)];
  if (action.type === 'list') return [auditedRange(action)];
  if (action.type !== 'transaction') return [];
  const guarded = action.guards.map(({ end, key }) =>
    end === undefined ? auditedName(key) : auditedRange({ start: key, end }),
  );
  return [...guarded, ...[...action.whenMet, ...(action.otherwise ?? [])].flatMap(readBy)];
}

/** Collects the names that an action changes into one shared set, as there may be thousands. */
function changedBy(action: Action, names = new Set<string>()): ReadonlySet<string> {
  switch (action.type) {
    case 'put':
    case 'delete':
    case 'increment':
      return names.add(auditedName(action.key));
    case 'deletePrefix':
      return names.add(`${auditedName(action.prefix)}*`);
    case 'deleteKeys':
      return names.add(auditedRange(action));
    case 'transaction':
      for (const inner of action.whenMet) changedBy(inner, names);
      for (const inner of action.otherwise ?? []) changedBy(inner, names);
      return names;
    case 'get':
    case 'list':
      return names;
    default:
      return unreachable(action);
  }
}

export function auditedRange({ end, start }: Pick<KeyRange, 'start'> & Partial<KeyRange>): string {
  if (end === keyAfter(start)) return auditedName(start);
  return end === prefixEnd(start)
    ? `${auditedName(start)}*`
    : `${auditedName(start)}..${auditedName(end ?? '')}`;
}

/** Bytes that are not UTF-8 are written in base64url. */
export function auditedName(bytes: string): string {
  if (!NOT_ASCII.test(bytes)) return bytes;
  const buffer = Buffer.from(bytes, 'latin1');
  return isUtf8(buffer) ? buffer.toString('utf8') : `base64url:${buffer.toString('base64url')}`;
}

function shortened(names: readonly string[]): readonly string[] {
  let chars = 0;
  const shown = names.findIndex((name) => (chars += name.length) > MAX_CHARS);
  if (shown === -1) return names;
  return [...names.slice(0, shown), `and ${names.length - shown} more`];
}

export function quotaName(prefix: Key): string {
  return prefix === '' ? 'the whole store' : JSON.stringify(auditedName(prefix));
}
