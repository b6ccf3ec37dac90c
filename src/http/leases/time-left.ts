/** How long a key or a lease has left to live. */
import { storedLease } from '../../kv/leases/lease-draft.ts';
import type { Item } from '../../kv/item.ts';
import type { ReplicaApi } from '../../host/api.ts';
import { formatDuration } from '../request/numbers-and-durations.ts';

/** Returns an item's remaining TTL in ms, or `undefined` if the item does not expire. */
export type TtlOf = (item: Item) => number | undefined;

/** The remaining TTL is an estimate, because it is the leader that advances cluster time. */
export function ttlOf(replica: ReplicaApi): TtlOf {
  return ({ lifetime }) => {
    if (lifetime === undefined) return undefined;
    if (lifetime.type === 'until') return remainingMs(replica, lifetime.untilMs);
    const { store } = replica;
    const lease = store && storedLease(store, lifetime.lease);
    return lease === undefined ? 0 : remainingMs(replica, lease.untilMs);
  };
}

export function remainingMs(replica: ReplicaApi, untilMs: number): number {
  return Math.max(0, Math.floor(untilMs - replica.clusterTimeMs()));
}

/** The JSON fields `ttl` and, if any, `lease`. Empty for an item that does not expire. */
export function jsonLifetimeFields(item: Item, ttl: TtlOf): string {
  const { lifetime } = item;
  const ms = lifetime === undefined ? undefined : ttl(item);
  if (lifetime === undefined || ms === undefined) return '';
  const lease = lifetime.type === 'lease' ? `,"lease":"${lifetime.lease}"` : '';
  return `,"ttl":"${formatDuration(ms)}"${lease}`;
}
