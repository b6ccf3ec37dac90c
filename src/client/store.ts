/** The high-level API for keys, locks and leases, over a whole cluster or one namespace. */
import {
  check,
  checkBounds,
  checkOptions,
  FUNCTION,
  jsonOf,
  KEY,
  kind,
  NAME,
  NUMBER,
  TEXT,
  VALUE,
} from './arguments.ts';
import { ElectedKey } from './elected-key.ts';
import { Aborted, ConditionFailed, LeaseLost, SynodError } from './errors.ts';
import {
  apiDuration,
  deletedItemsIn,
  type HistoryEntry,
  historyEntryOf,
  Item,
  itemOf,
  itemOrUndefined,
  keyedOf,
} from './item.ts';
import { getMany } from './get-many.ts';
import { isObject, type JsonObject, numberIn, objectOf } from './json.ts';
import { JsonStore } from './json-store.ts';
import { KeySpace } from './key-space.ts';
import {
  acquireLock,
  GRANT,
  grantLease,
  type GrantOptions,
  type Lease,
  LOCK,
  Lock,
  type LockOptions,
} from './lease.ts';
import { type LimitedSelection, Listing, type Range } from './listing.ts';
import { MIRROR, Mirror, type MirrorOptions } from './mirror.ts';
import type { Key, Keyed } from './names.ts';
import { observe } from './observer.ts';
import {
  CALL,
  checkedRange,
  CONDITION,
  type ConditionOptions,
  DELETE,
  DELETE_PREFIX,
  DELETE_RANGE,
  type DeleteOptions,
  type DeleteRangeOptions,
  LIMIT,
  LIST,
  type ListOptions,
  PUT,
  type PutOptions,
  RANGE,
  READ,
  READ_AT,
  type RevisionOptions,
  SELECTION,
  UPDATE,
  type UpdateOptions,
  WRITE,
} from './options.ts';
import { REGISTER, type RegisterOptions, Registration } from './registration.ts';
import type { CallOptions, Request, Requests } from './requests.ts';
import type { BufferedResponse } from './responses.ts';
import type { DeleteDone, DeleteRangeDone, PutDone } from './results.ts';
import { type Call, send } from './routes/call.ts';
import { historyItemsIn, KV } from './routes/kv.ts';
import { ANY_JSON, SCHEMA, type StandardSchema } from './schema.ts';
import {
  type Actions,
  type Transaction,
  transactionDone,
  type TransactionDone,
  transactionJson,
  type TypedTransactionDone,
  writtenOf,
} from './transaction.ts';
import { type Change, refuseRoundedPut, update } from './update.ts';
import { WATCH, Watch, type WatchOptions } from './watch.ts';
import type { Fence, WriteOptions } from './write.ts';

/** The result of winning an election with `elect`: the held lock. */
export type Elected = Lock;

const KEYS = kind(
  'an array of strings or Uint8Arrays',
  (keys) => Array.isArray(keys) && keys.every(KEY.accepts),
);

export class Store {
  readonly #requests: Requests;
  readonly #space: KeySpace;

  constructor(requests: Requests, space: KeySpace) {
    this.#requests = requests;
    this.#space = space;
  }

  /**
   * Reads a key. Resolves to `undefined` if it does not exist.
   *
   * @example
   * await store.put('greeting', 'hello');
   * const item = await store.get('greeting');
   * console.log(item?.text); // hello
   */
  async get(key: Key, options: RevisionOptions = {}): Promise<Item | undefined> {
    check('get: the key', key, KEY);
    checkOptions('get', options, READ_AT);
    const response = await this.#send(KV.value(this.#space.key(key), options)).catch(unlessAbsent);
    return response && (itemOf(key, response) ?? this.#getAsJson(key, options));
  }

  async #getAsJson(key: Key, options: RevisionOptions): Promise<Item | undefined> {
    const json = await this.#send(KV.get(this.#space.key(key), options)).catch(unlessAbsent);
    return json && new Item(this.#space.relative(json));
  }

  /**
   * Reads a value as JSON; `undefined` if the key does not exist. `T` is not checked.
   *
   * @example
   * await store.putJson('limits', { users: 5 });
   * const limits = await store.getJson<{ users: number }>('limits');
   * console.log(limits?.users); // 5
   */
  async getJson<T = unknown>(key: Key, options: RevisionOptions = {}): Promise<T | undefined> {
    const item = await this.get(key, options);
    try {
      return item?.json<T>();
    } catch (cause) {
      throw new SyntaxError(`getJson: the value of "${item?.key}" is not JSON`, { cause });
    }
  }

  /**
   * Reads several keys at one revision. The results are in the same order as `keys`.
   *
   * @example
   * await store.put('db/host', 'alpha');
   * const [host, port] = await store.getMany(['db/host', 'db/port']);
   * console.log(host?.text, port?.text); // alpha undefined
   */
  async getMany(
    keys: readonly Key[],
    options: RevisionOptions = {},
  ): Promise<(Item | undefined)[]> {
    check('getMany: the first argument', keys, KEYS);
    checkOptions('getMany', options, READ_AT);
    return getMany(this.#requests, this.#space, keys, options, (key, at) => this.get(key, at));
  }

  /**
   * Lists the items in a range or under a prefix, sorted by key by default.
   *
   * @example
   * await store.put('users/7', 'anna');
   * for await (const { key, text } of store.list('users/')) console.log(key, text); // users/7 anna
   */
  list(range: string | LimitedSelection = {}, options: ListOptions = {}): Listing<Item> {
    const { limit, selection } = this.#selection('list', range, options);
    return new Listing(
      (page) => this.#send(KV.range(selection, { ...options, ...page })),
      (json) => new Item(this.#space.relative(json)),
      limit,
    );
  }

  /**
   * Lists the keys in a range or under a prefix, without their values.
   *
   * @example
   * await store.put('users/7', 'anna');
   * for await (const { key } of store.keys('users/')) console.log(key); // users/7
   */
  keys(range: string | LimitedSelection = {}, options: ListOptions = {}): Listing<Keyed> {
    const { limit, selection } = this.#selection('keys', range, options);
    return new Listing(
      (page) => this.#send(KV.keys(selection, { ...options, ...page })),
      (json) => keyedOf(this.#space.entry(json)),
      limit,
    );
  }

  /** Validates a listing's arguments. `limit` may be in the range or the options, but not both. */
  #selection(call: string, range: string | LimitedSelection, options: ListOptions) {
    const given: LimitedSelection = checkedRange(call, range, { ...SELECTION, limit: LIMIT });
    checkOptions(call, options, LIST);
    const { limit, ...selection } = given;
    if (limit !== undefined && options.limit !== undefined) {
      throw new TypeError(`${call}: limit is given twice`);
    }
    return { limit: limit ?? options.limit, selection: this.#space.range(selection) };
  }

  /**
   * Counts the keys in a range or under a prefix.
   *
   * @example
   * await store.put('users/7', 'anna');
   * console.log(await store.count('users/')); // 1
   */
  async count(range: string | Range = {}, options: RevisionOptions = {}): Promise<number> {
    const selection = checkedRange('count', range);
    checkOptions('count', options, READ_AT);
    return (await this.#send(KV.count(this.#space.range(selection), options))).count;
  }

  /**
   * Lists the key's retained history, newest first, with the `author` and `note` of each revision.
   *
   * @example
   * await store.put('color', 'red');
   * await store.put('color', 'blue');
   * for await (const { item } of store.history('color', { limit: 2 })) {
   *   console.log(item?.text); // blue, then red
   * }
   */
  history(key: Key, options: Omit<ListOptions, 'revision'> = {}): Listing<HistoryEntry> {
    check('history: the key', key, KEY);
    checkOptions('history', options, { limit: LIMIT, ...READ });
    return new Listing(
      async (page) => {
        const call = KV.history(this.#space.key(key), { ...options, ...page });
        const found = await this.#send(call).catch(unlessAbsent);
        if (found === undefined) return { revision: 0, items: [], next: null };
        return { ...found, items: historyItemsIn(found) };
      },
      (json) => historyEntryOf(this.#space.relative(json)),
      options.limit,
    );
  }

  /**
   * Writes a key. Throws `ConditionFailed` if `ifRevision` or `ifAbsent` does not hold.
   *
   * @example
   * const { revision } = await store.put('greeting', 'hello');
   * await store.put('greeting', 'hi', { ifRevision: revision, ttlMs: 60_000 });
   */
  async put(key: Key, value: string | Uint8Array, options: PutOptions = {}): Promise<PutDone> {
    check('put: the key', key, KEY);
    check('put: the value', value, VALUE);
    checkOptions('put', options, PUT);
    return this.#put(key, value, options);
  }

  /**
   * Writes a value as JSON. Refuses what JSON would lose, such as `NaN` or a `Map`.
   *
   * @example
   * await store.putJson('users/7', { name: 'anna', roles: ['admin'] });
   */
  async putJson(key: Key, value: unknown, options: PutOptions = {}): Promise<PutDone> {
    check('putJson: the key', key, KEY);
    checkOptions('putJson', options, PUT);
    const { contentType = 'application/json' } = options;
    const json = jsonOf(value);
    await refuseRoundedPut(this, { key, json }, options);
    return this.#put(key, json, { ...options, contentType });
  }

  async #put(key: Key, body: string | Uint8Array, options: PutOptions): Promise<PutDone> {
    const ttl = options.ttlMs === undefined ? undefined : apiDuration(options.ttlMs);
    const whole = this.#space.key(key);
    // Off its lease, the key of an election would outlive its leader, and block the next.
    const { lease = ttl === undefined ? this.#requests.elections.get(whole) : undefined } = options;
    const json = await this.#write(KV.put(whole, body, { ...options, lease, ttl }));
    return { ...writtenOf(json), prev: itemOrUndefined(json['prev'] ?? null) };
  }

  /**
   * Read-modify-write: writes the result of `change`, and resolves to the new item. If another
   * client changes the key in between, `change` is called again.
   *
   * @example
   * await store.put('greeting', 'hello');
   * const item = await store.update('greeting', (old) => old?.text.toUpperCase());
   * console.log(item?.text); // HELLO
   */
  async update(key: Key, change: Change, options: UpdateOptions = {}): Promise<Item | undefined> {
    check('update: the key', key, KEY);
    check('update: the second argument', change, FUNCTION);
    checkOptions('update', options, UPDATE);
    const { timeoutMs = this.#requests.timeoutMs } = options;
    const guarded: Change = async (item) => {
      const value = await change(item);
      const isCreated = item === undefined && value !== undefined && value !== null;
      if (isCreated && (options.lease ?? options.ttlMs) === undefined)
        Registration.refuseOrphan(this.#requests, this.#space.key(key));
      return value;
    };
    return update(this, key, guarded, { ...options, timeoutMs });
  }

  /**
   * Deletes a key. The result's `deleted` count is 0 if the key did not exist.
   *
   * @example
   * await store.put('greeting', 'hello');
   * const { deleted, prev } = await store.delete('greeting', { prev: true });
   * console.log(deleted, prev?.text); // 1 hello
   */
  async delete(key: Key, options: DeleteOptions = {}): Promise<DeleteDone> {
    check('delete: the key', key, KEY);
    checkOptions('delete', options, DELETE);
    try {
      return deletedOf(await this.#write(KV.delete(this.#space.key(key), options)));
    } catch (error) {
      if (!(error instanceof SynodError) || error.code !== 'key_not_found') throw error;
      return { deleted: 0, revision: error.revision ?? 0, prev: undefined };
    }
  }

  /**
   * Deletes all keys with this prefix, in one revision. An empty prefix needs `all`.
   *
   * @example
   * const { deleted } = await store.deletePrefix('sessions/');
   */
  async deletePrefix(
    prefix: string,
    options: WriteOptions & { readonly all?: boolean } = {},
  ): Promise<DeleteDone> {
    check('deletePrefix: the prefix', prefix, NAME);
    checkOptions('deletePrefix', options, DELETE_PREFIX);
    return deletedOf(await this.#deleteAll('deletePrefix', { prefix }, options));
  }

  /**
   * Deletes all keys of the range, in one revision. A bound may be left out, but not `undefined`.
   *
   * @example
   * await store.deleteRange({ start: 'logs/2025', end: 'logs/2026' });
   */
  async deleteRange(range: Range, options: DeleteRangeOptions = {}): Promise<DeleteRangeDone> {
    const given = checkedRange('deleteRange', range, RANGE);
    checkBounds('deleteRange', given);
    checkOptions('deleteRange', options, DELETE_RANGE);
    const json = await this.#deleteAll('deleteRange', given, options);
    const prev = deletedItemsIn(json);
    return { deleted: numberIn(json, 'deleted'), revision: numberIn(json, 'revision'), prev };
  }

  #deleteAll(call: string, range: Range, options: DeleteRangeOptions): Promise<JsonObject> {
    const all = this.#space.confirmAll(call, range, options.all);
    return this.#write(KV.deleteRange(this.#space.range(range), { ...options, all }));
  }

  /**
   * Increments the key, and resolves to the new value. A missing key counts as 0.
   *
   * @example
   * console.log(await store.increment('visits')); // 1
   * console.log(await store.increment('visits', 10)); // 11
   */
  async increment(key: Key, by = 1, options: ConditionOptions = {}): Promise<number> {
    check('increment: the key', key, KEY);
    check('increment: the amount', by, NUMBER);
    checkOptions('increment', options, CONDITION);
    return this.#send(KV.increment(this.#space.key(key), by, options));
  }

  /**
   * Runs an atomic transaction: either all of its writes apply, in one revision, or none do.
   *
   * @example
   * const { succeeded } = await store.transaction({
   *   if: [{ key: 'owner', exists: false }],
   *   then: [{ op: 'put', key: 'owner', value: 'anna' }],
   *   else: [{ op: 'get', key: 'owner' }],
   * });
   * console.log(succeeded); // true
   */
  transaction<const Then extends Actions, const Else extends Actions = never>(
    transaction: Transaction<Then, Else>,
    options?: WriteOptions,
  ): Promise<TypedTransactionDone<Then, Else>>;
  async transaction(
    transaction: Transaction,
    options: WriteOptions = {},
  ): Promise<TransactionDone> {
    checkOptions('transaction', options, WRITE);
    const text = transactionJson(transaction, this.#space, this.#requests.elections);
    const json = await this.#write(KV.txn(text, options));
    return transactionDone(transaction, json);
  }

  /**
   * Streams changes as they happen. See `Watch` for the guarantees.
   *
   * @example
   * await store.put('config/theme', 'dark');
   * for await (const { item, key, type } of store.watch({ prefix: 'config/', initial: true })) {
   *   console.log(type, key, item?.text); // put config/theme dark
   *   break;
   * }
   */
  watch(options: WatchOptions): Watch {
    checkOptions('watch', options, WATCH);
    if (arguments[1] !== undefined) {
      throw new TypeError('watch: all options go into one object; read it with `for await`');
    }
    return new Watch(this.#requests, options, this.#space);
  }

  /**
   * Keeps a local copy of the keys under `prefix`, which changes by whole revisions only.
   *
   * @example
   * await store.put('config/theme', 'dark');
   * await using config = await store.mirror('config/');
   * console.log(config.get('config/theme')?.text); // dark
   */
  async mirror(prefix: string, options: MirrorOptions = {}): Promise<Mirror> {
    check('mirror: the prefix', prefix, TEXT);
    checkOptions('mirror', options, MIRROR);
    const source = { requests: this.#requests, space: this.#space, prefix };
    return Mirror.open<Item>({ decode: frozen, ...source }, options);
  }

  /**
   * Writes a key that exists while this process lives, and writes it again if it is lost or
   * overwritten. Never replaces a key that somebody else has created.
   *
   * @example
   * await using me = await store.register('api/7', '10.0.0.7:80', { onLost: console.warn });
   */
  async register(
    key: Key,
    value: string | Uint8Array,
    options: RegisterOptions = {},
  ): Promise<Registration<string | Uint8Array>> {
    check('register: the key', key, KEY);
    checkOptions('register', options, REGISTER);
    const entry = { key: this.#space.key(key), value, encode: copyOf };
    return Registration.open(this.#requests, entry, options);
  }

  /**
   * Returns a view whose calls take and give JSON values, checked by `schema` if there is one.
   *
   * @example
   * const flags = store.namespace('flags/').json(z.object({ on: z.boolean() }));
   * await flags.update('beta', (flag) => ({ on: !flag?.on }));
   */
  json<Input = unknown, Output = Input>(
    schema?: StandardSchema<Input, Output>,
  ): JsonStore<Input, Output>;
  json(schema = ANY_JSON): JsonStore {
    check('json: the argument', schema, SCHEMA);
    return new JsonStore(this, { requests: this.#requests, space: this.#space }, schema);
  }

  /**
   * Grants a lease, and renews it automatically until it is released.
   *
   * @example
   * await using lease = await store.lease({ ttlMs: 30_000 });
   * await store.put('workers/7', 'busy', { lease: lease.id });
   */
  async lease(options: GrantOptions = {}): Promise<Lease> {
    checkOptions('lease', options, GRANT);
    return grantLease(this.#requests, options);
  }

  /**
   * Waits for the lock, and holds it until it is released.
   *
   * @example
   * await using lock = await store.lock('migration', { waitMs: 60_000 });
   * await store.put('schema', '2', { fence: lock.fence });
   */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return new Lock(await this.#acquire(name, options));
  }

  #acquire(name: string, options: LockOptions): ReturnType<typeof acquireLock> {
    check('lock: the name', name, NAME);
    checkOptions('lock', options, LOCK);
    return acquireLock(this.#requests, this.#space.name(name), options);
  }

  /**
   * Runs `work` while holding a lock. If the lock is lost or the client is closed, the signal
   * passed to `work` aborts and this method throws `LeaseLost`, even if `work` completes.
   *
   * @example
   * await store.withLock('migration', async (fence, signal) => {
   *   await store.put('schema', '2', { fence, signal });
   * });
   */
  async withLock<T>(
    name: string,
    work: (fence: Fence, signal: AbortSignal) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    check('withLock: the second argument', work, FUNCTION);
    const { fence, holding } = await this.#acquire(name, options);
    return holding.run(() => work(fence, holding.signal));
  }

  /**
   * Waits until this client is elected. The winner holds the lock `name` and publishes `value`
   * under the key `name`, until it calls `release` or its lease expires. It restores the key if
   * somebody deletes or overwrites it. Throws `ConditionFailed` if another key has that name.
   *
   * @example
   * await using leadership = await store.elect('scheduler', 'anna');
   * await store.put('jobs/next', '17', { fence: leadership.fence });
   */
  async elect(
    name: string,
    value: string | Uint8Array,
    options: LockOptions = {},
  ): Promise<Elected> {
    check('elect: the name', name, TEXT);
    check('elect: the value', value, VALUE);
    for (;;) {
      const lock = await this.lock(name, options);
      const { fence, lease } = lock;
      const { note, signal, timeoutMs } = options;
      try {
        // A predecessor's key has ended with its lock, so a key that exists is somebody else's.
        const put = { fence, lease, ifAbsent: true, note, signal, timeoutMs };
        const { revision } = await this.put(name, value, put);
        const election = { fence, lease, note, revision, value: copyOf('elect', value) };
        ElectedKey.keep(this.#requests, lock, election);
        return lock;
      } catch (error) {
        const released = Lock.holdingOf(lock)
          .dispose()
          .catch(() => undefined);
        if (!(error instanceof Aborted)) await released;
        if (error instanceof ConditionFailed) throw keyTaken(name, error);
        if (!(error instanceof LeaseLost)) throw error;
      }
    }
  }

  /**
   * Follows an election without campaigning: yields the current winner, then each change. The item
   * holds the `value` passed to `elect`, and is `undefined` while nobody is elected.
   *
   * @example
   * await using leadership = await store.elect('scheduler', 'anna');
   * for await (const leader of store.observe('scheduler')) {
   *   console.log(leader?.text); // anna
   *   break;
   * }
   */
  async *observe(name: string, options: CallOptions = {}): AsyncGenerator<Item | undefined, void> {
    check('observe: the name', name, TEXT);
    checkOptions('observe', options, CALL);
    const first = await this.get(name, options);
    yield* observe(this.#requests, this.#space, { name, first }, options);
  }

  /**
   * Returns a store scoped to the keys and locks under `prefix`. The prefix is added to the names
   * you pass and stripped from the keys you get back.
   *
   * @example
   * await store.namespace('shop/').put('cart', 'tea');
   * console.log((await store.get('shop/cart'))?.text); // tea
   */
  namespace(prefix: string): Store {
    check('namespace: the prefix', prefix, TEXT);
    // Reject an empty prefix, which usually means that the caller passed an unset variable.
    if (prefix === '') throw new TypeError('namespace: the prefix must not be empty');
    return new Store(this.#requests, new KeySpace(this.#space.prefix + prefix));
  }

  #send<Result>(call: Call<Result>): Promise<Result> {
    return send(this.#requests, call);
  }

  async #write(request: Request): Promise<JsonObject> {
    return this.#space.relative(wholeJsonOf(await this.#requests.ask(request)));
  }
}

/** A registration writes its value again later, when the caller may have reused the buffer. */
function copyOf(call: string, value: string | Uint8Array): string | Uint8Array {
  check(`${call}: the value`, value, VALUE);
  return typeof value === 'string' ? value : new Uint8Array(value).slice();
}

function keyTaken(name: string, { problem, revision, status }: ConditionFailed): ConditionFailed {
  const detail = `the key "${name}" exists, and the election would replace it: delete it, or choose another name`;
  const refused = { outcome: 'not_applied', retryable: false } as const;
  return new ConditionFailed({ code: 'key_taken', detail, problem, revision, status, ...refused });
}

function unlessAbsent(error: unknown): undefined {
  if (error instanceof SynodError && error.code === 'key_not_found') return undefined;
  throw error;
}

function deletedOf(json: JsonObject): DeleteDone {
  const prev = itemOrUndefined(json['prev'] ?? null);
  return { deleted: numberIn(json, 'deleted'), revision: numberIn(json, 'revision'), prev };
}

/**
 * Parses a write's response. Throws if the write was retried and the server could not replay the
 * original response because it was too large to store.
 */
function wholeJsonOf(response: BufferedResponse): JsonObject {
  const json = response.json();
  if (!isObject(json) || json['truncated'] !== true) return objectOf(json);
  throw new SynodError({
    code: 'answer_lost',
    detail: 'the write was applied, but its response was lost and is too large to replay',
    revision: response.revision,
    outcome: 'applied',
    retryable: false,
    status: response.status,
    problem: json,
  });
}

function frozen(item: Item): { readonly value: Item } {
  Object.freeze(item);
  return { value: item };
}
