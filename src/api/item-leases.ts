/** Preloads the leases of items, which a response needs to show their remaining TTL. */
import type { StoreReader } from '../storage/state/state.ts';
import type { Item } from '../kv/item.ts';
import type { Key } from '../kv/key.ts';
import { leaseKey } from '../kv/leases/lease-records.ts';

/** Loads the items' leases without blocking. Calls `done` at once if they are already in memory. */
export function loadLeases(
  store: StoreReader,
  entries: readonly { readonly item?: Item | undefined }[],
  done: (error: Error | undefined) => void,
): void {
  let keys: Set<Key> | undefined;
  for (const { item } of entries) {
    if (item?.lifetime?.type === 'lease') (keys ??= new Set()).add(leaseKey(item.lifetime.lease));
  }
  if (keys === undefined) done(undefined);
  else store.load([...keys], done);
}
