/** The requests that change a key. Each has a condition, and asks for its trace. */
import type { Key } from '../../client/names.ts';
import type { Call, Traced } from '../../client/routes/call.ts';
import { KV } from '../../client/routes/kv.ts';
import type { ShownCall } from '../cluster/curl.ts';

export interface Put {
  readonly key: Key;
  readonly contentType: string;
  /** The revision that the key must have; without one, it must not exist. */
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
