/** Builds the requests that change a key. All are conditional writes with tracing enabled. */
import { bytesOf } from '../../client/bytes.ts';
import type { Key } from '../../client/names.ts';
import type { Call, Traced } from '../../client/routes/call.ts';
import { KV } from '../../client/routes/kv.ts';
import type { ShownCall } from '../kit/curl.ts';
import { plainTextOf } from '../kit/plain-text.ts';
import { type Lifetime, ttlUntil } from './lifetime.ts';

export interface Put extends Lifetime {
  readonly key: Key;
  readonly contentType: string;
  /** Stores the content type even over that of a boolean, number, null or list. */
  readonly exactType?: boolean;
  /** The key's expected revision. If absent, the write succeeds only if the key does not exist. */
  readonly revision?: number | undefined;
  readonly note?: string | undefined;
  /** The name of the file that the value comes from. */
  readonly file?: string | undefined;
}

export interface WriteResult extends Traced {
  readonly revision: number;
}

export type KeyWrite = Call<WriteResult> & ShownCall;

/** The API's limit for the JSON of a transaction. */
const TRANSACTION_BYTES = 4_194_304;

export function putRequest(put: Put, body: string | Uint8Array): KeyWrite {
  const { file, key, revision, untilMs, ...options } = put;
  const keeping = untilMs === undefined ? undefined : keepingExpiry(put, bytesOf(body));
  if (keeping !== undefined) return keeping;
  const ttl = untilMs === undefined ? put.ttl : ttlUntil(untilMs);
  return { ...KV.put(key, body, { ...options, ttl, ifRevision: revision, trace: true }), file };
}

/** Only a transaction can leave an expiry as it is. The key must exist, and the value must fit. */
function keepingExpiry(put: Put, bytes: Uint8Array): KeyWrite | undefined {
  const { contentType, exactType, key, note, revision } = put;
  if (revision === undefined) return undefined;
  const value = plainTextOf(bytes) ?? bytes;
  const action = { op: 'put', key, value, contentType, keepLifetime: true } as const;
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  const transaction = { if: [{ key, revision }], then: [action] };
  const call = KV.txn(transaction, { exactType, note, trace: true });
  return bytesOf(call.body ?? '').length <= TRANSACTION_BYTES ? call : undefined;
}

export function deleteRequest(key: Key, revision: number, note: string | undefined): KeyWrite {
  return KV.delete(key, { ifRevision: revision, note, trace: true });
}
