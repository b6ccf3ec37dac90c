/** The lifetime of a key: parsing `ttl` and `lease`, and the time that is left. */
import { type Lease, decodeLease, leaseKey } from '../../kv/leases/lease-records.ts';
import { type LeaseId, type RequestedLifetime, MAX_TTL_MS } from '../../kv/lifetime.ts';
import type { Item } from '../../kv/item.ts';
import type { ReplicaApi } from '../../host/api.ts';
import { formatDuration, parseDuration, parseWhole } from './numbers-and-durations.ts';
import type { Problem } from '../problem.ts';
import { invalid, type LIFETIME_PARAMETERS, type Query } from './query.ts';
import { quoteBytes } from './quoting.ts';

/** In ms; `undefined` if the item stays until it is deleted. */
export type TtlOf = (item: Item) => number | undefined;

/** Parses `?ttl=30s` and `?lease=ID`. */
export function parseLifetime(
  query: Query<keyof typeof LIFETIME_PARAMETERS>,
): RequestedLifetime | undefined {
  const ttl = query.text('ttl');
  const lease = query.text('lease');
  if (ttl === undefined && lease === undefined) return undefined;
  if (ttl !== undefined && lease !== undefined) {
    throw invalid('lease', 'cannot be combined with `ttl`: a key has one or the other');
  }
  const ttlMs = ttl === undefined ? undefined : parseTtlMs(ttl);
  const id = lease === undefined ? undefined : parseLeaseId(lease);
  if (ttlMs === undefined && id === undefined) throw invalidLifetime(ttl, lease);
  return lifetimeOf(ttlMs, id);
}

/** At most one of the arguments is defined. */
export function lifetimeOf(
  ttlMs: number | undefined,
  lease: LeaseId | undefined,
): RequestedLifetime | undefined {
  if (ttlMs !== undefined) return { type: 'ttl', ttlMs };
  return lease === undefined ? undefined : { type: 'lease', lease };
}

function invalidLifetime(ttl: string | undefined, lease = ''): Problem {
  if (ttl !== undefined) return invalid('ttl', `must be ${TTL_RULE}, not ${quoteBytes(ttl)}`);
  const rule = 'must be the id of a lease, a whole number above zero';
  return invalid('lease', `${rule}, not ${quoteBytes(lease)}`);
}

export const TTL_RULE = 'a duration such as 30s, above zero and at most ten years';

export function parseTtlMs(text: string): number | undefined {
  const ms = parseDuration(text);
  return ms !== undefined && ms >= 1 && ms <= MAX_TTL_MS ? ms : undefined;
}

export function parseLeaseId(text: string): LeaseId | undefined {
  const id = parseWhole(text);
  return id !== undefined && id > 0 ? id : undefined;
}

/** The time is an estimate, because the leader advances cluster time. */
export function ttlOf(replica: ReplicaApi): TtlOf {
  return ({ lifetime }) => {
    if (lifetime === undefined) return undefined;
    if (lifetime.type === 'until') return remainingMs(replica, lifetime.untilMs);
    const lease = leaseIn(replica, lifetime.lease);
    return lease === undefined ? 0 : remainingMs(replica, lease.untilMs);
  };
}

export function leaseIn({ store }: ReplicaApi, id: LeaseId): Lease | undefined {
  const item = store.item(leaseKey(id));
  return item === undefined ? undefined : decodeLease(item.value);
}

export function remainingMs(replica: ReplicaApi, untilMs: number): number {
  return Math.max(0, Math.floor(untilMs - replica.clusterTimeMs()));
}

/** `,"ttl":...` and the lease if there is one, or an empty string. */
export function jsonLifetimeMembers(item: Item, ttl: TtlOf): string {
  const { lifetime } = item;
  const ms = lifetime === undefined ? undefined : ttl(item);
  if (lifetime === undefined || ms === undefined) return '';
  const lease = lifetime.type === 'lease' ? `,"lease":"${lifetime.lease}"` : '';
  return `,"ttl":"${formatDuration(ms)}"${lease}`;
}
