/** Parses the TTL or lease that a request sets on a key. */
import type { LeaseId, RequestedLifetime } from '../../kv/lifetime.ts';
import type { Problem } from '../problem.ts';
import { invalid, type LIFETIME_PARAMETERS, type Query } from './query.ts';
import { quoteBytes } from './quoting.ts';
import { parseLeaseId, parseTtlMs, TTL_RULE } from './numbers-and-durations.ts';

/** Parses `?ttl=30s`, `?lease=ID` and `?lease=keep`. */
export function parseLifetime(
  query: Query<keyof typeof LIFETIME_PARAMETERS>,
): RequestedLifetime | undefined {
  const ttl = query.text('ttl');
  const lease = query.text('lease');
  if (ttl === undefined && lease === undefined) return undefined;
  if (ttl !== undefined && lease !== undefined) {
    throw invalid('lease', 'cannot be combined with `ttl`: a key has one or the other');
  }
  if (lease === 'keep') return { type: 'keptLease' };
  const ttlMs = ttl === undefined ? undefined : parseTtlMs(ttl);
  const id = lease === undefined ? undefined : parseLeaseId(lease);
  if (ttlMs === undefined && id === undefined) throw invalidLifetime(ttl, lease);
  return lifetimeOf(ttlMs, id);
}

/** Builds a key's expiry setting from a TTL or a lease. At most one of them may be given. */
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
