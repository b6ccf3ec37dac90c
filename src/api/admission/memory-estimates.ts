/** Estimates the memory used by pages, changes and write results, for the memory budget. */
import type { ChangedItem, PageEntry } from '../../storage/state/state.ts';
import { ENTRY_BYTES } from './memory-budget.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Action } from '../../kv/transactions/transaction.ts';

/** Cached sizes of change lists. Many watches share a list, which can have 100,000 changes. */
const MEMORY = new WeakMap<readonly ChangedItem[], number>();
const REMEMBERED_CHANGES = 1000;

export function memoryOf(entries: readonly PageEntry[], keysOnly = false): number {
  let bytes = 0;
  for (const { item, key } of entries)
    bytes += ENTRY_BYTES + key.length + (keysOnly ? 0 : item.value.length);
  return bytes;
}

export function memoryOfChanges(changes: readonly ChangedItem[]): number {
  const isLong = changes.length > REMEMBERED_CHANGES;
  const known = isLong ? MEMORY.get(changes) : undefined;
  if (known !== undefined) return known;
  let bytes = 0;
  for (const { before, item, key } of changes)
    bytes += ENTRY_BYTES + key.length + (item?.value.length ?? 0) + (before?.value.length ?? 0);
  if (isLong) MEMORY.set(changes, bytes);
  return bytes;
}

/**
 * Memory reserved before submitting a write that returns values. Its response exists as soon as the
 * write is applied, so it cannot wait for memory then. This is an estimate: reserving the worst
 * case would allow only a few concurrent writes.
 */
export const RESULT_BYTES = 256 * 1024;

export function returnsValues(step: Operation | Action): boolean {
  if (step.type === 'transaction')
    return step.whenMet.some(returnsValues) || step.otherwise?.some(returnsValues) === true;
  return step.type === 'get' || step.type === 'list' || ('prev' in step && step.prev);
}
