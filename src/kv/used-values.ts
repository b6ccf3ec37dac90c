/**
 * Which values a command is about to use. A put needs none, since the store knows the rest of each
 * item without reading it. The others are named before they are used, so that the caller can fetch
 * them from the disk without blocking. A value that was not named is only slower to get.
 */
import type { Applying, LifetimeChange, ValueRead, View } from './apply-context.ts';
import type { Key } from './key.ts';
import { leaseKey } from './leases/lease-records.ts';
import type { Lifetime, RequestedLifetime } from './lifetime.ts';
import type { Action, Guard } from './transactions/transaction.ts';

type Memory = Pick<View, 'isInMemory'>;

/** A read also names the values of so many later steps, so that few reads are enough. */
const STEPS_AHEAD = 128;
const NONE: readonly Key[] = [];

export function areInMemory(view: Memory, keys: readonly Key[]): boolean {
  for (const key of keys) if (view.isInMemory?.(key) === false) return false;
  return true;
}

/** For a few short values, such as system records. */
export function* loaded(view: Memory, keys: readonly Key[]): Applying<void> {
  if (!areInMemory(view, keys)) yield { keys };
}

/** What to yield before the step at this index. `undefined` if that step can go ahead. */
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

export function usedByGuard({ end, key, type }: Guard): readonly Key[] {
  return type === 'value' && end === undefined ? [key] : NONE;
}

/** Also for a put, delete or increment on its own. Steps on many keys name theirs as they go. */
export function usedByAction(action: Action | { readonly type: 'branch' }): readonly Key[] {
  if (action.type === 'put') {
    const lease = leaseRecordOf(action.lifetime);
    return action.prev === true || action.keepValue === true ? [...lease, action.key] : lease;
  }
  if (action.type === 'delete') return action.prev === true ? [action.key] : NONE;
  return action.type === 'get' || action.type === 'increment' ? [action.key] : NONE;
}

export function usedByLifetimeChange({ after, before }: LifetimeChange): readonly Key[] {
  return [...leaseRecordOf(before), ...leaseRecordOf(after)];
}

function leaseRecordOf(lifetime: Lifetime | RequestedLifetime | undefined): readonly Key[] {
  return lifetime?.type === 'lease' ? [leaseKey(lifetime.lease)] : NONE;
}
