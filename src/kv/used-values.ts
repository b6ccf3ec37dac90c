/**
 * Prefetch hints: a command announces the values it is about to use, so that the caller can load
 * them from disk without blocking. Most puts need none, since an item's metadata is available
 * without a read. A missing hint only makes the access slower.
 */
import type { Applying, LifetimeChange, ValueRead, View } from './apply-context.ts';
import type { Key } from './key.ts';
import { leaseKey } from './leases/lease-records.ts';
import type { Lifetime, RequestedLifetime } from './lifetime.ts';
import { mayKeepType, mayReplaceBoolean } from './literal-types.ts';
import type { Action, PutAction } from './transactions/transaction.ts';

type Memory = Pick<View, 'isInMemory'>;

/** Number of guards or actions whose values are prefetched together, to batch disk reads. */
export const STEPS_AHEAD = 128;
export const NO_KEYS: readonly Key[] = [];

export function areInMemory(view: Memory, keys: readonly Key[]): boolean {
  for (const key of keys) if (view.isInMemory?.(key) === false) return false;
  return true;
}

/** Prefetches values unless all are in memory. Meant for a few small ones, like system records. */
export function* loaded(view: Memory, keys: readonly Key[]): Applying<void> {
  if (!areInMemory(view, keys)) yield { keys };
}

/** Returns the keys to prefetch before running `steps[at]`, or `undefined` if it needs none. */
export function readBefore<Step>(
  view: Memory,
  steps: readonly Step[],
  at: number,
  usedBy: (step: Step) => readonly Key[],
): ValueRead | undefined {
  const step = steps[at];
  if (step === undefined || areInMemory(view, usedBy(step))) return undefined;
  return { keys: steps.slice(at, at + STEPS_AHEAD).flatMap(usedBy) };
}

export function ownValue(key: Key): readonly Key[] {
  return [key];
}

/** Keys whose values a single-key action or operation reads. Range actions prefetch as they go. */
export function usedByAction(
  action: Action | { readonly type: 'branch' },
  view: Pick<View, 'item'>,
): readonly Key[] {
  if (action.type === 'put') {
    const lease = leaseRecordOf(action.lifetime);
    const readsKey = action.prev === true || action.keepValue === true || usesOldType(action, view);
    return readsKey ? [...lease, action.key] : lease;
  }
  if (action.type === 'delete') return action.prev === true ? [action.key] : NO_KEYS;
  if (action.type === 'increment') return [...leaseRecordOf(action.lifetime), action.key];
  return action.type === 'get' ? [action.key] : NO_KEYS;
}

export function usesOldType(
  put: Pick<PutAction, 'contentType' | 'key' | 'value'>,
  view: Pick<View, 'item'>,
): boolean {
  return mayKeepType(put) || mayReplaceBoolean(view.item(put.key), put);
}

export function usedByLifetimeChange({ after, before }: LifetimeChange): readonly Key[] {
  return [...leaseRecordOf(before), ...leaseRecordOf(after)];
}

function leaseRecordOf(lifetime: Lifetime | RequestedLifetime | undefined): readonly Key[] {
  return lifetime?.type === 'lease' ? [leaseKey(lifetime.lease)] : NO_KEYS;
}
