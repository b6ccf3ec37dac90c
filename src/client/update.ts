/** Optimistic read-modify-write: retries if another client changed the key in between. */
import { check, KEY, kind } from './arguments.ts';
import { bytesOf, sourceOf } from './bytes.ts';
import { pause } from './cutoff.ts';
import { ConditionFailed, NotAllowed } from './errors.ts';
import { ExactNumbers, hasRoundedInteger, longIntegersIn, refuseRounded } from './exact-numbers.ts';
import { apiDuration, Item } from './item.ts';
import { type Key, keyField } from './names.ts';
import { contentTypeOf, type PutOptions, type ReadOptions, type UpdateOptions } from './options.ts';
import type { Transaction } from './transaction.ts';
import type { WriteOptions } from './write.ts';

/** Returns the new value, `null` to delete the key, or its argument to leave the key unchanged. */
export type Change = (item: Item | undefined) => Changed | Promise<Changed>;
type Changed = string | Uint8Array | Item | null | undefined;

type Write<Args extends unknown[]> = (...args: Args) => Promise<{ readonly revision: number }>;

/** The store methods that `update` needs. */
interface Keys {
  readonly get: (key: Key, options: ReadOptions) => Promise<Item | undefined>;
  readonly put: Write<[Key, string | Uint8Array, PutOptions]>;
  readonly delete: Write<[Key, PutOptions]>;
  readonly transaction: Write<[Transaction, WriteOptions]>;
}

const CHANGED = kind(
  'a string or a Uint8Array, null to delete the key, or the item to leave it as it is',
  KEY.accepts,
);
const FIRST_PAUSE_MS = 4;
const MAX_PAUSE_MS = 250;

export async function update(
  store: Keys,
  key: Key,
  change: Change,
  options: UpdateOptions & { readonly timeoutMs: number },
): Promise<Item | undefined> {
  const { signal, timeoutMs } = options;
  const untilMs = performance.now() + timeoutMs;
  for (let tries = 0; ; tries += 1) {
    const item = await store.get(key, { signal, timeoutMs });
    const value = await changeExactly(item, change);
    if (value === item || (value === null && item === undefined)) return item;
    if (value !== null) check('update: the result of the function', value, CHANGED);
    try {
      return await replace(store, { key, item, value }, options);
    } catch (error) {
      if (!(error instanceof ConditionFailed) || performance.now() >= untilMs) throw error;
    }
    // Back off with jitter, so that conflicting clients do not collide again.
    await pause(Math.random() * Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** tries), signal);
  }
}

/** Calls `change`. If that has used `item.json()`, long integers get their stored digits back. */
async function changeExactly(item: Item | undefined, change: Change): Promise<Changed> {
  if (item === undefined || !hasRoundedInteger(item.text)) return change(item);
  let numbers: ExactNumbers | undefined;
  const json = (): unknown =>
    (numbers ??= new ExactNumbers(item.key, sourceOf(item.bytes))).parse();
  Object.defineProperty(item, 'json', { value: json, configurable: true });
  const value = await change(item);
  Reflect.deleteProperty(item, 'json');
  const isValue = typeof value === 'string' || value instanceof Uint8Array;
  if (numbers === undefined || !isValue || !isJson(bytesOf(value))) return value;
  return numbers.restore(sourceOf(bytesOf(value)));
}

function isJson(bytes: Uint8Array): boolean {
  try {
    JSON.parse(sourceOf(bytes));
    return true;
  } catch {
    return false;
  }
}

/** Stops a program that has read a value, and puts it back with its 64-bit ids rounded. */
export async function refuseRoundedPut(
  store: Pick<Keys, 'get'>,
  { key, json }: { readonly key: Key; readonly json: string },
  { signal, timeoutMs }: PutOptions,
): Promise<void> {
  if (longIntegersIn(json).length === 0) return;
  const item = await store.get(key, { signal, timeoutMs }).catch((error: unknown) => {
    // A program that may not read the key has rounded none of its numbers.
    if (!(error instanceof NotAllowed)) throw error;
  });
  if (item) refuseRounded(item.key, item.text, json);
}

/** Puts or deletes a key by compare-and-swap. Keeps its content type, lease and TTL by default. */
async function replace(
  store: Keys,
  { item, key, value }: { key: Key; item: Item | undefined; value: Changed },
  options: UpdateOptions,
): Promise<Item | undefined> {
  const { fence, note, signal, timeoutMs } = options;
  const call = { fence, note, signal, timeoutMs };
  const ifRevision = item?.revision ?? 0;
  if (value === null || value === undefined || value instanceof Item) {
    await store.delete(key, { ...call, ifRevision });
    return undefined;
  }
  const { contentType = item?.contentType ?? contentTypeOf(value) } = options;
  const keeps = item !== undefined && (options.lease ?? options.ttlMs) === undefined;
  const { lease, ttlMs } = keeps ? item : options;
  const put = { op: 'put', key, value, contentType, keepLifetime: true } as const;
  // Use a transaction to preserve the key's expiry time, which a plain put cannot do.
  const { revision } =
    keeps && lease === undefined && ttlMs !== undefined
      ? // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
        await store.transaction({ if: [{ key, revision: ifRevision }], then: [put] }, call)
      : await store.put(key, value, {
          ...call,
          ifRevision,
          contentType,
          ...(keeps ? { lease } : { lease, ttlMs }),
        });
  const json = {
    ...keyField(key),
    contentType,
    revision,
    createRevision: item?.createRevision ?? revision,
    version: (item?.version ?? 0) + 1,
    ttl: ttlMs === undefined ? undefined : apiDuration(ttlMs),
    lease,
  };
  return new Item(json, bytesOf(value));
}
