/** `client.quotas`: limits on the keys and bytes below a prefix. */
import { argument, fields, KEY, kind, options, TEXT } from '../arguments.ts';
import type { NoteOptions } from '../authorship.ts';
import { toBase64Url } from '../bytes.ts';
import type { Key } from '../names.ts';
import { CALL, FLAG, READ, type ReadOptions } from '../options.ts';
import type { CallOptions, Request } from '../requests.ts';
import { change, jsonBody, type Method, read, returning, route, type Traced } from './call.ts';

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
export interface Quota extends QuotaPrefix, QuotaLimits {
  readonly keys: number;
  readonly bytes: number;
}

export interface QuotaChanged extends QuotaPrefix, Traced {
  readonly revision: number;
}

type ChangeOptions = CallOptions & NoteOptions & { readonly trace?: boolean | undefined };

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
const CHANGE = options({ note: TEXT, trace: FLAG, ...CALL });

export const QUOTAS = {
  list: route([options(READ)], (options?: ReadOptions) =>
    returning<{ readonly quotas: readonly Quota[] }>('quotas', read(PATH, options)),
  ),
  set: route(
    [PREFIX, fields({}, { maxKeys: LIMIT, maxBytes: LIMIT }), CHANGE],
    (prefix: Key, limits: Partial<QuotaLimits>, options?: ChangeOptions) =>
      returning<QuotaChanged & QuotaLimits>('revision', {
        ...changeOf('PUT', prefix, options),
        ...jsonBody(limits),
      }),
  ),
  delete: route([PREFIX, CHANGE], (prefix: Key, options?: ChangeOptions) =>
    returning<QuotaChanged>('revision', changeOf('DELETE', prefix, options)),
  ),
};

function changeOf(method: string, prefix: Key, options?: ChangeOptions): Request {
  const isText = typeof prefix === 'string' || prefix.length === 0;
  const named = isText ? { prefix: String(prefix) } : { prefix64: toBase64Url(prefix) };
  return {
    ...change(method, PATH, options),
    query: { ...named, note: options?.note, trace: options?.trace },
  };
}
