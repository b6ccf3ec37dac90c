/** The parts of etcd's requests. */
import { toBytes } from '../../etcd-wire/wire.ts';

/** etcd counts the life of a lease in whole seconds, and grants at least 2. */
export function leaseSeconds(ttlMs: number): number {
  return Math.max(2, Math.ceil(ttlMs / 1_000));
}

export function getOp(key: string): object {
  return { request_range: { key: toBytes(key) } };
}

export function putOp(key: string, value: string): object {
  return { request_put: { key: toBytes(key), value: toBytes(value) } };
}

export function deleteOp(key: string): object {
  return { request_delete_range: { key: toBytes(key) } };
}

/** An absent key has the revision 0. */
export function isChangedAt(key: string, revision: number): object {
  return { key: toBytes(key), target: 'MOD', result: 'EQUAL', mod_revision: revision };
}

/** An absent key has the revision 0. */
export function isCreatedAt(key: string, revision: number): object {
  return { key: toBytes(key), target: 'CREATE', result: 'EQUAL', create_revision: revision };
}

export function isPresent(key: string): object {
  return { key: toBytes(key), target: 'VERSION', result: 'GREATER', version: 0 };
}

export function hasValue(key: string, value: string): object {
  return { key: toBytes(key), target: 'VALUE', result: 'EQUAL', value: toBytes(value) };
}
