/**
 * Keeps keys of more than 1,024 bytes out of the log below cluster level 6, because older replicas
 * cannot decode them. The same limit holds for prefixes, range bounds and the names of locks.
 */
import { EMPTY_RANGE, type KeyRange, withShortBounds } from './key-range.ts';
import { type Key, SHORT_KEY_BYTES } from './key.ts';
import type { Fence } from './leases/lease-operations.ts';
import type { Operation } from './operation.ts';
import { END_OF_KEYS } from './system-records.ts';
import type { Action, Guard, Transaction } from './transactions/transaction.ts';
import { unreachable } from '../runtime/assert.ts';

/**
 * Returns the operation with its long range bounds shortened, which keeps their meaning while no
 * long key exists. Returns `undefined` if the command names a long key.
 */
export function withoutLongKeys(operation: Operation, fence?: Fence): Operation | undefined {
  if (longestKeyOf(operation) > SHORT_KEY_BYTES) return undefined;
  if (fence !== undefined && fence.name.length > SHORT_KEY_BYTES) return undefined;
  return operation.type === 'transaction' ? shortTransaction(operation) : operation;
}

/** The length of the longest key, prefix or lock name. The bounds of a scan do not count. */
export function longestKeyOf(operation: Operation | Action): number {
  switch (operation.type) {
    case 'put':
    case 'delete':
    case 'increment':
    case 'get':
      return operation.key.length;
    case 'deleteRange':
    case 'deletePrefix':
    case 'quotaSet':
    case 'quotaDelete':
      return operation.prefix.length;
    case 'lockAcquire':
    case 'lockLeave':
    case 'lockRenew':
    case 'lockRelease':
      return operation.name.length;
    case 'transaction': {
      const { guards, otherwise = [], whenMet } = operation;
      const guarded = highest(guards, ({ end, key }) => (end === undefined ? key.length : 0));
      return Math.max(guarded, highest(whenMet, longestKeyOf), highest(otherwise, longestKeyOf));
    }
    case 'tokenCreate':
    case 'tokenChange':
      return highest(operation.rules, (rule) => {
        if ('keys' in rule) return rule.keys.length;
        return 'locks' in rule ? rule.locks.length : 0;
      });
    case 'usersChange': {
      if (!('permission' in operation.change)) return 0;
      // The bounds of a permission may be one byte longer than a key.
      const { key, rangeEnd } = operation.change.permission;
      return Math.max(key.length, rangeEnd.length) - 1;
    }
    case 'list':
    case 'deleteKeys':
    case 'compact':
    case 'firstRevision':
    case 'recordBackup':
    case 'leaseGrant':
    case 'leaseRenew':
    case 'leaseRevoke':
    case 'expire':
    case 'accessBegin':
    case 'accessSwitch':
    case 'tokenRenew':
    case 'tokenDelete':
      return 0;
    default:
      return unreachable(operation);
  }
}

function highest<Part>(parts: readonly Part[], lengthOf: (part: Part) => number): number {
  return parts.reduce((most, part) => Math.max(most, lengthOf(part)), 0);
}

function shortTransaction({ guards, otherwise, type, whenMet }: Transaction): Transaction {
  const rest = otherwise && { otherwise: otherwise.map(shortAction) };
  return { type, guards: guards.map(shortGuard), whenMet: whenMet.map(shortAction), ...rest };
}

function shortGuard(guard: Guard): Guard {
  const range = shortened(guard.key, guard.end);
  return range === undefined
    ? guard
    : { ...guard, key: range.start, end: range.end ?? END_OF_KEYS };
}

function shortAction(action: Action): Action {
  if (action.type === 'transaction') return shortTransaction(action);
  if (action.type !== 'list' && action.type !== 'deleteKeys') return action;
  const range = shortened(action.start, action.end);
  if (range === undefined) return action;
  const { end: _, ...rest } = action;
  return { ...rest, start: range.start, ...(range.end === undefined ? {} : { end: range.end }) };
}

/** The range with short bounds, or `undefined` if they are short already. */
function shortened(start: Key, end: Key | undefined): KeyRange | undefined {
  if (Math.max(start.length, end?.length ?? 0) <= SHORT_KEY_BYTES) return undefined;
  const range = withShortBounds({ start, end }, SHORT_KEY_BYTES);
  return range === undefined || (range.end ?? END_OF_KEYS) <= range.start ? EMPTY_RANGE : range;
}
