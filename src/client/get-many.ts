/** Reads several keys at one revision: in one transaction if possible, or else key by key. */
import { SynodError } from './errors.ts';
import { type Item, itemOrUndefined } from './item.ts';
import { listIn } from './json.ts';
import type { KeySpace } from './key-space.ts';
import { despiteCompaction } from './listing.ts';
import type { Key } from './names.ts';
import type { RevisionOptions } from './options.ts';
import type { Requests } from './requests.ts';
import { get, jsonBody } from './routes/call.ts';
import { KV } from './routes/kv.ts';
import { transactionJson } from './transaction.ts';

type Items = (Item | undefined)[];

/** A replica would put a larger transaction into the log. */
const GETS_IN_TRANSACTION = 1_000;
/** Concurrent reads can share one quorum round trip. */
const READS_AT_ONCE = 32;
/** A limit of transactions, or a proxy that passes only GET. */
const REFUSALS: ReadonlySet<number | undefined> = new Set([400, 403, 405, 413]);

export async function getMany(
  requests: Requests,
  space: KeySpace,
  keys: readonly Key[],
  options: RevisionOptions,
  getOne: (key: Key, options: RevisionOptions) => Promise<Item | undefined>,
): Promise<Items> {
  const [first] = keys;
  if (first === undefined) return [];
  const keyByKey = async (): Promise<Items> => {
    const request = { ...KV.value(space.key(first), options), expectedStatus: 404 };
    const { revision = (await requests.ask(request)).revision } = options;
    const at = { ...options, revision, minRevision: revision };
    const items: Items = [];
    for (let from = 0; from < keys.length; from += READS_AT_ONCE) {
      const some = keys.slice(from, from + READS_AT_ONCE);
      items.push(...(await Promise.all(some.map((key) => getOne(key, at)))));
    }
    return items;
  };
  const items = await inTransaction(requests, space, keys, options);
  return items ?? despiteCompaction(keyByKey, () => options.revision !== undefined);
}

/** `undefined` if a transaction cannot take these options, or is refused. */
async function inTransaction(
  requests: Requests,
  space: KeySpace,
  keys: readonly Key[],
  { signal, timeoutMs, ...others }: RevisionOptions,
): Promise<Items | undefined> {
  const isPlain = Object.values(others).every((value) => value === undefined);
  if (!isPlain || keys.length > GETS_IN_TRANSACTION) return undefined;
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  const json = transactionJson({ then: keys.map((key) => ({ op: 'get', key })) }, space);
  const request = { ...get('/v1/txn', { signal, timeoutMs }), ...jsonBody(json) };
  try {
    const response = await requests.ask({ ...request, method: 'POST', isRead: true });
    return listIn(space.relative(response.json()), 'results').map(itemOrUndefined);
  } catch (error) {
    if (error instanceof SynodError && REFUSALS.has(error.status)) return undefined;
    throw error;
  }
}
