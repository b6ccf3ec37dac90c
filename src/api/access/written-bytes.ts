/** What a write counts toward the rate in bytes: the most that it can add to the history. */
import type { StoreReader } from '../../storage/state/state.ts';
import { valueLength } from '../../kv/item.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Action } from '../../kv/transactions/transaction.ts';

/** The longest number that an increment can store. */
const NUMBER_BYTES = String(Number.MIN_SAFE_INTEGER).length;

export function writtenBytes(write: Operation | Action, store: StoreReader | undefined): number {
  if (write.type === 'transaction') {
    const sumOf = (actions: readonly Action[] = []): number =>
      actions.reduce((sum, action) => sum + writtenBytes(action, store), 0);
    return Math.max(sumOf(write.whenMet), sumOf(write.otherwise));
  }
  if (write.type === 'increment') return write.key.length + NUMBER_BYTES;
  if (write.type !== 'put') return 0;
  // A put that keeps its value is a small request, but stores the whole value again.
  const isKept = 'keepValue' in write && write.keepValue;
  const valueBytes = isKept ? valueLength(store?.itemToReplace(write.key)) : write.value.length;
  return write.key.length + write.contentType.length + valueBytes;
}
