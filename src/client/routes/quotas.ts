/** `client.quotas`: limits on the keys and bytes below a prefix. */
import { argument, fields, KEY, kind, options } from '../arguments.ts';
import { toBase64Url } from '../bytes.ts';
import type { Key } from '../names.ts';
import { FLAG, READ, type ReadOptions } from '../options.ts';
import type { Request } from '../requests.ts';
import {
  type AbsentOptions,
  adminChange,
  MATCH,
  type MatchOptions,
  type Tagged,
} from './admin-change.ts';
import { type Method, read, returning, route, type Traced } from './call.ts';

/** `null` means no limit. */
export interface QuotaLimits {
  readonly maxKeys: number | null;
  /** The limit on the sum of the lengths of keys and values. */
  readonly maxBytes: number | null;
}

interface QuotaPrefix {
  /** The empty prefix is the whole store. */
  readonly prefix?: string;
  /** In place of `prefix`, if it is not UTF-8: in base64url. */
  readonly prefix64?: string;
}

/** A quota, with the keys and bytes that are in use. */
export interface Quota extends QuotaPrefix, QuotaLimits, Tagged {
  readonly keys: number;
  readonly bytes: number;
}

export interface QuotaChanged extends QuotaPrefix, Traced {
  readonly revision: number;
}

export type QuotasMethods = {
  /**
   * The quotas that this client may see, sorted by prefix.
   *
   * @example
   * const { quotas } = await store.quotas.list();
   * for (const { keys, maxKeys, prefix } of quotas) console.log(prefix, keys, maxKeys);
   */
  readonly list: Method<typeof QUOTAS.list>;
  /**
   * Creates a quota, or changes its limits. One that is left out stays as it is.
   *
   * @example
   * await store.quotas.set('shop/', { maxKeys: 10_000, maxBytes: null });
   */
  readonly set: Method<typeof QUOTAS.set>;
  /**
   * Deletes a quota. Its keys stay.
   *
   * @example
   * await store.quotas.delete('shop/');
   */
  readonly delete: Method<typeof QUOTAS.delete>;
};

const PATH = '/v1/quotas';
const PREFIX = argument('the prefix', KEY);
export const LIMIT = kind(
  'a whole number, or null for no limit',
  (value) => value === null || Number.isInteger(value),
);

export const QUOTAS = {
  list: route([options(READ)], (options?: ReadOptions) =>
    returning<{ readonly quotas: readonly Quota[] }>('quotas', read(PATH, options)),
  ),
  set: route(
    [
      PREFIX,
      fields({}, { maxKeys: LIMIT, maxBytes: LIMIT }),
      options({ ifAbsent: FLAG, ...MATCH }),
    ],
    (prefix: Key, limits: Partial<QuotaLimits>, options?: AbsentOptions) =>
      returning<QuotaChanged & QuotaLimits>(
        'revision',
        adminChange({ method: 'PUT', ...targetOf(prefix), json: limits }, options),
      ),
  ),
  delete: route([PREFIX, options(MATCH)], (prefix: Key, options?: MatchOptions) =>
    returning<QuotaChanged>(
      'revision',
      adminChange({ method: 'DELETE', ...targetOf(prefix) }, options),
    ),
  ),
};

function targetOf(prefix: Key): Pick<Request, 'path' | 'query'> {
  const isText = typeof prefix === 'string' || prefix.length === 0;
  return {
    path: PATH,
    query: isText ? { prefix: String(prefix) } : { prefix64: toBase64Url(prefix) },
  };
}
