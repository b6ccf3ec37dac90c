/** Reads one key from this replica. */
import { SynodError } from '../../client/errors.ts';
import { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { KV } from '../../client/routes/kv.ts';
import { client } from '../cluster/connection.ts';

export interface KeyState {
  /** `undefined` if there is no such key. */
  readonly item: Item | undefined;
  /** Of the whole store. */
  readonly revision: number | undefined;
  /** By `Date.now()`. */
  readonly readAtMs: number;
}

export async function readKey(key: Key, signal?: AbortSignal): Promise<KeyState> {
  try {
    const call = KV.get(key, { signal });
    const response = await client.send({ ...call, parse: (whole) => whole });
    const item = new Item({ ...call.parse(response) });
    return { item, revision: response.revision, readAtMs: Date.now() };
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== 'key_not_found') throw error;
    return { item: undefined, revision: error.revision, readAtMs: Date.now() };
  }
}
