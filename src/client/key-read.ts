/** Reads a key for those who watch it afterwards: registrations and elections. */
import { SynodError } from './errors.ts';
import { Item } from './item.ts';
import { objectOf } from './json.ts';
import type { Key } from './names.ts';
import type { CallOptions, Requests } from './requests.ts';
import { KV } from './routes/kv.ts';

export interface KeyRead {
  readonly item: Item | undefined;
  /** The revision of the store, from which a watch can go on. */
  readonly revision: number;
}

export async function readKey(requests: Requests, key: Key, call: CallOptions): Promise<KeyRead> {
  try {
    const response = await requests.ask(KV.get(key, { consistency: 'linearizable', ...call }));
    return { item: new Item(objectOf(response.json())), revision: response.revision };
  } catch (error) {
    const isAbsent = error instanceof SynodError && error.code === 'key_not_found';
    if (!isAbsent || error.revision === undefined) throw error;
    return { item: undefined, revision: error.revision };
  }
}
