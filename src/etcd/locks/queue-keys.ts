/**
 * The queue of a lock or an election, as etcd's clients keep it: each contender puts the key
 * `NAME/LEASE` with its lease, and the key with the lowest create revision holds the lock. Clients
 * that lock with their own transactions use the same keys, so both kinds exclude each other.
 */
import { mayReadAll, type Right } from '../../api/access/rights.ts';
import { rangeOfPrefix } from '../../kv/key-range.ts';
import { type Key, MAX_KEY_BYTES } from '../../kv/key.ts';
import type { LeaseId } from '../../kv/lifetime.ts';
import type { Guard } from '../../kv/transactions/transaction.ts';
import { type Failure, FAILURES } from '../failures.ts';
import { keyOf } from '../keys.ts';

const HEX = 16;
const LONGEST_LEASE = Number.MAX_SAFE_INTEGER.toString(HEX);

/** The common prefix of all keys in the queue of this lock or election. */
export function prefixOf(name: Uint8Array): Key | Failure {
  const fits = name.length + 1 + LONGEST_LEASE.length <= MAX_KEY_BYTES;
  return fits ? `${keyOf(name)}/` : FAILURES.longKey;
}

export function contenderKey(prefix: Key, lease: LeaseId): Key {
  return prefix + lease.toString(HEX);
}

export function mayReadQueue(prefix: Key): Right {
  return mayReadAll(rangeOfPrefix(prefix));
}

/** A guard that passes if the key has not been deleted since its creation at this revision. */
export function createdAt(key: Key, revision: number): Guard {
  return { type: 'createRevision', key, comparison: '=', operand: revision };
}
