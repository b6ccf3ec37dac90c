/** Every kind of system record. The check of a state refuses a kind that is not listed here. */
import { decodeToken } from '../access/access-records.ts';
import { decodeRole, decodeUser } from '../access/user-records.ts';
import type { Item } from '../item.ts';
import type { Key } from '../key.ts';
import { destinationsIn, lastBackupIn } from '../last-backup.ts';
import {
  decodeLease,
  decodeLeaseCounters,
  decodeLock,
  decodeWaiter,
} from '../leases/lease-records.ts';
import {
  ACCESS_HEAD,
  decodeName,
  headIn,
  type HeadKind,
  pageIn,
  QUOTAS_HEAD,
  USERS_HEAD,
} from '../name-lists.ts';
import { decodeQuota } from '../quotas/quota-records.ts';
import { countersOf } from '../responses/expiry-queue.ts';
import { generationsOf, responseIn } from '../responses/generations.ts';
import { decodeResponse } from '../responses/stored-response.ts';
import { compactedRevisionIn } from '../revisions.ts';
import { isSystemKey, unprefixed } from '../system-records.ts';

interface RecordKind {
  readonly feature: 'access' | 'leases' | 'quotas' | 'responses' | 'marks';
  /** Throws if the record is malformed. Absent for a record that is only a key. */
  readonly decode?: (item: Item) => unknown;
}

/** By the first byte of the record's name. */
export const RECORD_KINDS: Readonly<Record<string, RecordKind>> = {
  a: { feature: 'access', decode: headOf(ACCESS_HEAD) },
  T: { feature: 'access', decode: pageOf(ACCESS_HEAD) },
  t: { feature: 'access', decode: ({ value }) => decodeToken(value) },
  U: { feature: 'access', decode: headOf(USERS_HEAD) },
  V: { feature: 'access', decode: pageOf(USERS_HEAD) },
  R: { feature: 'access', decode: pageOf(USERS_HEAD) },
  u: { feature: 'access', decode: ({ value }) => decodeUser(value) },
  r: { feature: 'access', decode: ({ value }) => decodeRole(value) },
  e: { feature: 'leases', decode: ({ value }) => decodeLeaseCounters(value) },
  l: { feature: 'leases', decode: ({ value }) => decodeLease(value) },
  k: { feature: 'leases' },
  d: { feature: 'leases' },
  n: { feature: 'leases', decode: ({ value }) => decodeLock(value) },
  w: { feature: 'leases', decode: ({ value }) => decodeWaiter(value) },
  P: { feature: 'quotas', decode: headOf(QUOTAS_HEAD) },
  S: { feature: 'quotas', decode: pageOf(QUOTAS_HEAD) },
  Q: { feature: 'quotas', decode: (item) => decodeQuota('', item) },
  c: { feature: 'responses', decode: (item) => countersOf({ item: () => item }) },
  o: { feature: 'responses', decode: ({ value }) => decodeResponse(value) },
  q: { feature: 'responses' },
  g: { feature: 'responses', decode: (item) => generationsOf({ item: () => item }) },
  p: { feature: 'responses', decode: ({ value }) => decodeResponse(responseIn(value)) },
  B: { feature: 'marks', decode: lastBackupIn },
  D: { feature: 'marks', decode: destinationsIn },
  f: { feature: 'marks' },
  x: { feature: 'marks', decode: compactedRevisionIn },
};

function headOf(kind: HeadKind): (item: Item) => unknown {
  return (item) =>
    headIn({ item: () => item }, kind)
      .names.flat()
      .map((name) => decodeName(kind, name));
}

function pageOf(kind: HeadKind): (item: Item) => unknown {
  return (item) => pageIn({ item: () => item }, '').map((name) => decodeName(kind, name));
}

export function kindOf(key: Key): RecordKind | undefined {
  return isSystemKey(key) ? RECORD_KINDS[unprefixed(key).charAt(0)] : undefined;
}

/** Whether a revision that wrote this key cannot have changed access control too. */
export function excludesAccessChange(key: Key): boolean {
  const feature = kindOf(key)?.feature;
  return !isSystemKey(key) || feature === 'leases' || feature === 'quotas';
}
