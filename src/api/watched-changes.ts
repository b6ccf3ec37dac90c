/** The changes that a watch holds while it sends them. */
import type { ChangedItem } from '../storage/state/change-reader.ts';
import { ENTRY_BYTES } from './memory-budget.ts';

/** Many watches get the same list, and one revision can have 100,000 changes. */
const MEMORY = new WeakMap<readonly ChangedItem[], number>();
const REMEMBERED_CHANGES = 1000;

/** What these changes take of the memory budget. */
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
