/**
 * The state machine. It applies one operation to a read-only view of the store, in log order. The
 * result depends only on the arguments, so all replicas that apply the same log have the same store
 * (PMMC 2.1). Conditions are checked here and nowhere earlier.
 *
 * An operation that changes something creates one new revision, however many keys it changes. An
 * operation that changes nothing creates none.
 */
import { accessSteps } from './access/apply-access.ts';
import { currentTag } from './access/grant-tags.ts';
import {
  type Applied,
  type ApplyContext,
  type Applying,
  type ApplyLimits,
  type ApplyRules,
  type LifetimeChange,
  MAX_SUPERSEDED_BYTES,
  type Moment,
  scanned,
  type View,
  type Write,
} from './apply-context.ts';
import { incremented, itemAfter, lifetimeChange, lifetimeOf } from './item-changes.ts';
import { type Item, readItem, valueLength } from './item.ts';
import { rangeOfPrefix } from './key-range.ts';
import type { Key } from './key.ts';
import { applyRecordBackup } from './last-backup.ts';
import { leaseSteps } from './leases/lock-and-lease-grants.ts';
import { isLeaseOperation } from './leases/lease-codec.ts';
import type { EndLimits } from './leases/lease-end.ts';
import { typeAfter } from './literal-types.ts';
import {
  type AdminOperation,
  type Condition,
  type Delete,
  type Increment,
  isAdminOperation,
  type Operation,
  type Put,
  type Revisions,
} from './operation.ts';
import { runToEnd } from './pausable.ts';
import { quotaSteps } from './quotas/apply-quotas.ts';
import { isQuotaOperation } from './quotas/quota.ts';
import { BulkDeletes } from './range-deletes/bulk-deletes.ts';
import { applyCompact, applyFirstRevision, COMPACTION_KEY } from './revisions.ts';
import { transactionSteps } from './transactions/apply-transaction.ts';
import { unreachable } from '../runtime/assert.ts';
import { loaded, usedByAction } from './used-values.ts';

export type KeyOperation = Put | Delete | Increment;

export function apply(
  view: View,
  operation: Operation,
  context: ApplyContext,
  limits: EndLimits,
): Applied {
  return runToEnd(applySteps(view, operation, context, limits));
}

/** Applies an operation in pausable steps. The store's view must not change until it ends. */
export function* applySteps(
  view: View,
  operation: Operation,
  context: ApplyContext,
  limits: EndLimits,
): Applying<Applied> {
  if (isOnOneKey(operation)) {
    yield* loaded(view, usedByAction(operation, view));
    const before = view.item(operation.key);
    const applied = applyToKey(view, before, operation, context, context.rules);
    yield valueLength(before);
    return applied;
  }
  if (isLeaseOperation(operation)) return yield* leaseSteps(view, operation, context, limits);
  if (isAdminOperation(operation)) return yield* adminSteps(view, operation, context);
  if (operation.type === 'compact') {
    yield* loaded(view, [COMPACTION_KEY]);
    return applyCompact(view, operation, context);
  }
  if (operation.type === 'firstRevision') return applyFirstRevision(context);
  if (operation.type === 'recordBackup') return applyRecordBackup(view, operation, context);
  if (operation.type === 'deleteRange') {
    const steps = context.rules.bulkDeletes ? bulkDeleteSteps : deleteRangeSteps;
    return yield* steps(view, operation.prefix, context.revision, limits);
  }
  return yield* transactionSteps(view, operation, context, limits);
}

function* adminSteps(
  view: View,
  operation: AdminOperation,
  context: ApplyContext,
): Applying<Applied> {
  if (operation.condition !== undefined) {
    const tag = yield* currentTag(view, operation, context);
    if (!isMet(operation.condition, tag === undefined ? undefined : { revision: tag }))
      return conditionFailed(undefined, context.revision);
  }
  if (isQuotaOperation(operation)) return yield* quotaSteps(view, operation, context);
  return yield* accessSteps(view, operation, context);
}

export function isOnOneKey(operation: Operation): operation is KeyOperation {
  const { type } = operation;
  return type === 'put' || type === 'delete' || type === 'increment';
}

/** Applies a put, delete or increment. `before` is the key's current item. */
export function applyToKey(
  view: Pick<View, 'item'>,
  before: Item | undefined,
  operation: KeyOperation,
  context: Moment,
  rules: ApplyRules,
): Applied {
  switch (operation.type) {
    case 'put':
      return applyPut(view, before, operation, context, rules);
    case 'delete':
      return applyDelete(before, operation, context.revision);
    case 'increment':
      return applyIncrement(before, operation, context.revision);
    default:
      return unreachable(operation);
  }
}

function applyPut(
  view: Pick<View, 'item'>,
  before: Item | undefined,
  operation: Put,
  context: Moment,
  rules: ApplyRules,
): Applied {
  const { revision } = context;
  if (!isMet(operation.condition, before)) return conditionFailed(before, revision);
  const lifetime = lifetimeOf(view, operation.lifetime, context, before);
  if (lifetime === 'gone') return { writes: [], answer: { type: 'leaseGone', revision } };
  const { key, value } = operation;
  const contentType = typeAfter(before, operation, rules, operation.exactType === true);
  if (contentType === undefined)
    return { writes: [], answer: { type: 'wrongType', revision, key } };
  const next = revision + 1;
  const item = itemAfter(before, { value, contentType, lifetime }, next);
  const created = before === undefined;
  const done = { type: 'put', revision: next, version: item.version, created, key } as const;
  const answer = operation.prev
    ? { prev: before === undefined ? null : readItem(before), ...done }
    : done;
  const lifetimes = lifetimeChange(key, before, item);
  return { writes: [{ key, item }], answer, lifetimes };
}

function applyIncrement(before: Item | undefined, operation: Increment, revision: number): Applied {
  if (!isMet(operation.condition, before)) return conditionFailed(before, revision);
  const { key, by } = operation;
  const next = revision + 1;
  const sum = incremented(before, by, next);
  if (sum === undefined) return { writes: [], answer: { type: 'notANumber', revision } };
  const { item, number } = sum;
  const created = before === undefined;
  const { version } = item;
  const answer = { type: 'incremented', key, number, created, revision: next, version } as const;
  const lifetimes = lifetimeChange(key, before, item);
  return { writes: [{ key, item }], answer, lifetimes };
}

function applyDelete(before: Item | undefined, operation: Delete, revision: number): Applied {
  if (!isMet(operation.condition, before)) return conditionFailed(before, revision);
  if (before === undefined) return { writes: [], answer: { type: 'absent', revision } };
  const done = { type: 'deleted', deleted: 1, revision: revision + 1 } as const;
  const answer = operation.prev ? { prev: readItem(before), ...done } : done;
  const { key } = operation;
  const lifetimes = lifetimeChange(key, before, undefined);
  return { writes: [{ key, item: undefined }], answer, lifetimes };
}

function* bulkDeleteSteps(
  view: View,
  prefix: Key,
  revision: number,
  limits: ApplyLimits,
): Applying<Applied> {
  const deletes = new BulkDeletes(view, limits);
  const result = yield* deletes.delete(rangeOfPrefix(prefix));
  if ('max' in result) return { writes: [], answer: { type: 'tooManyKeys', revision, ...result } };
  const { deleted, writes } = result;
  const answer = { type: 'deleted', deleted, revision: revision + Math.sign(deleted) } as const;
  return { writes, answer, released: deletes.released };
}

/** Deletes a prefix without `bulkDeletes`. Scans one extra key to see if there are too many. */
function* deleteRangeSteps(
  view: View,
  prefix: Key,
  revision: number,
  limits: ApplyLimits,
): Applying<Applied> {
  const keys = yield* scanned(view, rangeOfPrefix(prefix), limits.changedKeys + 1);
  const actual = keys.length;
  const writes: Write[] = [];
  const lifetimes: LifetimeChange[] = [];
  let max = limits.changedKeys;
  let bytes = 0;
  for (const [at, key] of keys.entries()) {
    if (actual > max) return { writes: [], answer: { type: 'tooManyKeys', revision, max, actual } };
    const before = view.item(key);
    bytes += valueLength(before);
    if (bytes > MAX_SUPERSEDED_BYTES) max = at;
    for (const change of lifetimeChange(key, before, undefined) ?? []) lifetimes.push(change);
    writes.push({ key, item: undefined });
    if (view.goesOn?.(valueLength(before)) !== true) yield valueLength(before);
  }
  if (actual > max) return { writes: [], answer: { type: 'tooManyKeys', revision, max, actual } };
  const after = actual === 0 ? revision : revision + 1;
  return { writes, answer: { type: 'deleted', deleted: actual, revision: after }, lifetimes };
}

function conditionFailed(before: Item | undefined, revision: number): Applied {
  const current = before === undefined ? {} : { current: before.revision };
  return { writes: [], answer: { type: 'conditionFailed', revision, ...current } };
}

/**
 * Whether a key meets a condition (RFC 9110, 13.2.2). An absent key matches no revision, so it
 * fails every `ifMatch` and passes every `ifNoneMatch`.
 */
export function isMet(
  condition: Condition | undefined,
  item: Pick<Item, 'revision'> | undefined,
): boolean {
  if (condition === undefined) return true;
  const { ifMatch, ifNoneMatch } = condition;
  if (ifMatch !== undefined && !isAmong(ifMatch, item)) return false;
  return ifNoneMatch === undefined || !isAmong(ifNoneMatch, item);
}

function isAmong(revisions: Revisions, item: Pick<Item, 'revision'> | undefined): boolean {
  if (item === undefined) return false;
  return revisions === '*' || revisions.includes(item.revision);
}
