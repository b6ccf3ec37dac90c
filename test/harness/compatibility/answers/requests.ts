/** Short forms for the parts of requests. */
import type { JsonObject } from '../../../../src/client/json.ts';
import { prefixEnd } from '../../../../src/kv/key-range.ts';

export const ALL = { key: '\0', range_end: '\0' } as const;
export const SORT_TARGETS = ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'] as const;
export const RESULTS = ['EQUAL', 'NOT_EQUAL', 'LESS', 'GREATER'] as const;

export function prefixed(key: string): JsonObject {
  return { key, range_end: prefixEnd(key) };
}

export function put(key: string, value = 'v', more: JsonObject = {}): JsonObject {
  return { request_put: { key, value, ...more } };
}

export function get(key: string, more: JsonObject = {}): JsonObject {
  return { request_range: { key, ...more } };
}

export function del(key: string, more: JsonObject = {}): JsonObject {
  return { request_delete_range: { key, ...more } };
}

export function nested(request_txn: JsonObject): JsonObject {
  return { request_txn };
}

export function isAbsent(key: string): JsonObject {
  return { key, target: 'CREATE', create_revision: 0 };
}
