/** Builds the requests that change a key. All are conditional writes with tracing enabled. */
import type { Key } from '../../client/names.ts';
import type { Call, Traced } from '../../client/routes/call.ts';
import { KV } from '../../client/routes/kv.ts';
import type { ShownCall } from '../kit/curl.ts';

export interface Put {
  readonly key: Key;
  readonly contentType: string;
  /** Stores the content type even over that of a boolean, number, null or list. */
  readonly exactType?: boolean;
  /** The key's expected revision. If absent, the write succeeds only if the key does not exist. */
  readonly revision?: number | undefined;
  readonly ttl?: string | undefined;
  readonly lease?: string | undefined;
  /** The name of the file that the value comes from. */
  readonly file?: string | undefined;
}

export interface WriteResult extends Traced {
  readonly revision: number;
}

export type KeyWrite = Call<WriteResult> & ShownCall;

export function putRequest(put: Put, body: string | Uint8Array): KeyWrite {
  const { file, key, revision, ...options } = put;
  return { ...KV.put(key, body, { ...options, ifRevision: revision, trace: true }), file };
}

export function deleteRequest(key: Key, revision: number): KeyWrite {
  return KV.delete(key, { ifRevision: revision, trace: true });
}
