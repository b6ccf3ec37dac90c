/**
 * A quota limits the number and the size of the keys that have a prefix. Prefixes may nest: a key
 * counts toward every quota that covers it.
 */
import type { Key } from '../key.ts';

/** These limits are not configurable: replicas with different limits would diverge. */
export const MAX_QUOTAS = 4_096;
export const MAX_QUOTA_PREFIX_BYTES = 256;

export const QUOTA_UNITS = ['keys', 'bytes'] as const;
export type QuotaUnit = (typeof QUOTA_UNITS)[number];

/** An absent limit means no limit. */
export interface QuotaLimits {
  readonly maxKeys?: number | undefined;
  readonly maxBytes?: number | undefined;
}

export interface Usage {
  readonly keys: number;
  /** The size of the keys and of their current values. */
  readonly bytes: number;
}

export interface Quota extends QuotaLimits, Usage {
  /** The empty prefix covers all keys. */
  readonly prefix: Key;
}

/** All quotas, by prefix. */
export type Quotas = ReadonlyMap<Key, Quota>;

export const NO_QUOTAS: Quotas = new Map();

export interface QuotaLookup {
  /** The quotas after the last command, which may be in the middle of a slot. */
  readonly current: Quotas;
  /** The quotas that a client's key counts toward. */
  covering(key: Key): readonly Quota[];
}

/** Creates a quota, or replaces its limits. They may be below the current usage. */
export interface QuotaSet extends QuotaLimits {
  readonly type: 'quotaSet';
  readonly prefix: Key;
  /** The limit that stays as it is, whatever this operation has for it. */
  readonly keeps?: QuotaUnit;
}

interface QuotaDelete {
  readonly type: 'quotaDelete';
  readonly prefix: Key;
}

export type QuotaOperation = QuotaSet | QuotaDelete;

export function isQuotaOperation(operation: {
  readonly type: string;
}): operation is QuotaOperation {
  return operation.type === 'quotaSet' || operation.type === 'quotaDelete';
}
