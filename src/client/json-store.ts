/**
 * A typed view of keys that hold JSON. The store keeps a schema's input, and reads return its
 * output, so a transform runs once on the way from a writer to a reader.
 */
// oxlint-disable no-thenable -- `then` is a field of the transaction API
import { sourceOf } from './bytes.ts';
import { check, checkOptions, FUNCTION, isRecord, jsonOf, KEY, TEXT } from './arguments.ts';
import { ExactNumbers } from './exact-numbers.ts';
import { Item } from './item.ts';
import type { KeySpace } from './key-space.ts';
import { type LimitedSelection, Listing, type Range } from './listing.ts';
import { type JsonMirrorOptions, MIRROR, Mirror } from './mirror.ts';
import { type Key, Keyed, keyField } from './names.ts';
import {
  type DeleteOptions,
  FLAG,
  type ListOptions,
  PUT,
  type PutOptions,
  type RevisionOptions,
  UPDATE,
  type UpdateOptions,
} from './options.ts';
import { REGISTER, type RegisterOptions, Registration } from './registration.ts';
import type { Requests } from './requests.ts';
import type { DeleteDone, PutDone } from './results.ts';
import { decode, type InvalidValue, type StandardSchema } from './schema.ts';
import type { Action, ActionResult, Guard, Transaction, TransactionDone } from './transaction.ts';
import { type Change, refuseRoundedPut } from './update.ts';
import type { Watch, WatchEvent, WatchOptions } from './watch.ts';
import type { WriteOptions } from './write.ts';

/** An invalid item throws only if `value` is read, so that it does not hide the rest of a result. */
export interface JsonItem<Value> extends Item {
  /** Throws `error`, if there is one. */
  readonly value: Value;
  readonly error: InvalidValue | undefined;
}

/** A result in which every item has its value. */
export type WithValues<Result, Value> = Result extends Item
  ? JsonItem<Value>
  : Result extends Uint8Array
    ? Result
    : { readonly [Field in keyof Result]: WithValues<Result[Field], Value> };

export interface JsonWatch<Value>
  extends AsyncIterable<WithValues<WatchEvent, Value>>, Pick<Watch, 'ready' | 'revision'> {}

interface Valued<Value = unknown> {
  readonly value: Value;
}

export type JsonAction<Input> =
  | Exclude<Action, Valued | { readonly op: 'txn' }>
  | (Omit<Extract<Action, Valued>, 'value'> & Valued<Input>)
  | ({ readonly op: 'txn' } & JsonTransaction<Input>);

/** A guard on a value compares JSON texts, so the order of fields matters. */
export type JsonGuard<Input> =
  | Exclude<Guard, Valued>
  | (({ readonly key: Key } | Range) & { readonly op?: '=' | '!=' } & Valued<Input>);

export interface JsonTransaction<Input> {
  readonly if?: readonly JsonGuard<Input>[];
  readonly then: readonly JsonAction<Input>[];
  readonly else?: readonly JsonAction<Input>[];
}

interface Branch<Succeeded, Done extends readonly { readonly op: string }[], Value> {
  readonly succeeded: Succeeded;
  readonly revision: number;
  readonly results: {
    readonly [At in keyof Done]: WithValues<ActionResult & { readonly op: Done[At]['op'] }, Value>;
  };
}

/** The store methods that the view builds on. */
interface Keys {
  get(key: Key, options?: RevisionOptions): Promise<Item | undefined>;
  getMany(keys: readonly Key[], options?: RevisionOptions): Promise<(Item | undefined)[]>;
  list(range?: string | LimitedSelection, options?: ListOptions): Listing<Item>;
  put(key: Key, value: string, options: PutOptions): Promise<PutDone>;
  update(key: Key, change: Change, options: UpdateOptions): Promise<Item | undefined>;
  delete(key: Key, options?: DeleteOptions): Promise<DeleteDone>;
  transaction(transaction: Transaction, options?: WriteOptions): Promise<TransactionDone>;
  watch(options: WatchOptions): Watch;
}

interface Scope {
  readonly requests: Requests;
  readonly space: KeySpace;
}

/** Its methods are those of `Store`. A write of an invalid value throws, and sends nothing. */
export class JsonStore<Input = unknown, Output = Input> {
  readonly #keys: Keys;
  readonly #scope: Scope;
  readonly #schema: StandardSchema<Input, Output>;

  constructor(keys: Keys, scope: Scope, schema: StandardSchema<Input, Output>) {
    this.#keys = keys;
    this.#scope = scope;
    this.#schema = schema;
  }

  /**
   * @example
   * const limits = store.json(z.number());
   * await limits.put('limits/users', 5);
   * console.log(await limits.get('limits/users')); // 5
   */
  async get(key: Key, options?: RevisionOptions): Promise<Output | undefined> {
    return (await this.getItem(key, options))?.value;
  }

  /**
   * Reads the value with its metadata, such as the revision for a compare-and-set.
   *
   * @example
   * const limits = store.json(z.number());
   * const item = await limits.getItem('limits/users');
   * await limits.put('limits/users', (item?.value ?? 0) + 1, { ifRevision: item?.revision });
   */
  async getItem(key: Key, options?: RevisionOptions): Promise<JsonItem<Output> | undefined> {
    return this.#withValues(await this.#keys.get(key, options));
  }

  /**
   * @example
   * const limits = store.json(z.number());
   * const [users = 5, jobs = 100] = await limits.getMany(['limits/users', 'limits/jobs']);
   */
  async getMany(keys: readonly Key[], options?: RevisionOptions): Promise<(Output | undefined)[]> {
    const items = await this.#withValues(await this.#keys.getMany(keys, options));
    return items.map((item) => item?.value);
  }

  /**
   * @example
   * const limits = store.namespace('limits/').json(z.number());
   * await limits.put('users', 5);
   * for await (const { key, value } of limits.list()) console.log(key, value); // users 5
   */
  list(range?: string | LimitedSelection, options?: ListOptions): Listing<JsonItem<Output>> {
    return Listing.mapped(this.#keys.list(range, options), (item) => this.#withValues(item));
  }

  /**
   * @example
   * const users = store.json(z.object({ name: z.string() }));
   * await users.put('users/7', { name: 'anna' });
   */
  async put(
    key: Key,
    value: Input,
    options: PutOptions = {},
  ): Promise<WithValues<PutDone, Output>> {
    check('put: the key', key, KEY);
    checkOptions('put', options, PUT);
    const text = await this.#encode('put', key, value);
    await refuseRoundedPut(this.#keys, { key, json: text }, options);
    return this.#withValues(await this.#keys.put(key, text, asJson(options)));
  }

  /**
   * Writes the result of `change`, and resolves to the new value. `null` deletes the key. `change`
   * gets the checked value as it is stored, so unknown fields survive and no transform runs twice.
   * A number that JavaScript rounds, such as a 64-bit id, keeps its digits.
   *
   * @example
   * const carts = store.json(z.array(z.string()));
   * console.log(await carts.update('carts/7', (cart = []) => [...cart, 'tea'])); // [ 'tea' ]
   */
  async update(
    key: Key,
    change: (value: Input | undefined) => Input | null | Promise<Input | null>,
    options: UpdateOptions = {},
  ): Promise<Output | undefined> {
    check('update: the second argument', change, FUNCTION);
    checkOptions('update', options, UPDATE);
    const changeItem: Change = async (item) => {
      // After `item.json()`, the untyped `update` would restore the digits a second time.
      const stored = item && {
        key: item.key,
        json: (): unknown => JSON.parse(sourceOf(item.bytes)),
      };
      const { error } = stored === undefined ? {} : await decode(this.#schema, stored);
      if (error !== undefined) throw error;
      const numbers = item && new ExactNumbers(item.key, sourceOf(item.bytes));
      const value = await change(numbers?.parse<Input>());
      if (value === null) return null;
      const text = await this.#encode('update', key, value);
      return numbers?.restore(text) ?? text;
    };
    const written = await this.#keys.update(key, changeItem, asJson(options));
    return (await this.#withValues(written))?.value;
  }

  /**
   * @example
   * const limits = store.json(z.number());
   * await limits.put('limits/users', 5);
   * const { prev } = await limits.delete('limits/users', { prev: true });
   * console.log(prev?.value); // 5
   */
  async delete(key: Key, options?: DeleteOptions): Promise<WithValues<DeleteDone, Output>> {
    return this.#withValues(await this.#keys.delete(key, options));
  }

  /**
   * @example
   * await store.json(z.number()).transaction({
   *   then: [
   *     { op: 'put', key: 'pool/min', value: 2 },
   *     { op: 'put', key: 'pool/max', value: 8 },
   *   ],
   * });
   */
  transaction<
    const Then extends readonly JsonAction<Input>[],
    const Else extends readonly JsonAction<Input>[] = never,
  >(
    transaction: Pick<JsonTransaction<Input>, 'if'> & { readonly then: Then; readonly else?: Else },
    options?: WriteOptions,
  ): Promise<
    Branch<true, Then, Output> | ([Else] extends [never] ? never : Branch<false, Else, Output>)
  >;
  async transaction(transaction: JsonTransaction<Input>, options?: WriteOptions): Promise<unknown> {
    return this.#withValues(
      await this.#keys.transaction(await this.#encodeAll(transaction), options),
    );
  }

  /**
   * @example
   * const limits = store.json(z.number());
   * await limits.put('limits/users', 5);
   * for await (const { item } of limits.watch({ prefix: 'limits/', initial: true })) {
   *   console.log(item?.value); // 5
   *   break;
   * }
   */
  watch(options: WatchOptions): JsonWatch<Output> {
    const watch = this.#keys.watch(options);
    const withValues = (event: WatchEvent) => this.#withValues(event);
    return {
      get ready() {
        return watch.ready;
      },
      get revision() {
        return watch.revision;
      },
      async *[Symbol.asyncIterator]() {
        for await (const event of watch) yield withValues(event);
      },
    };
  }

  /**
   * @example
   * await store.putJson('flags/beta', true);
   * await using flags = await store.json(z.boolean()).mirror('flags/');
   * console.log(flags.get('flags/beta')); // true
   */
  async mirror(prefix: string, options: JsonMirrorOptions<Output> = {}): Promise<Mirror<Output>> {
    check('mirror: the prefix', prefix, TEXT);
    checkOptions('mirror', options, { keepLastValid: FLAG, onInvalid: FUNCTION, ...MIRROR });
    const source = { prefix, decode: (item: Item) => decode(this.#schema, item), ...this.#scope };
    const keepLastValid = String(options.keepLastValid) !== 'false';
    const effect = keepLastValid ? 'stays at its last valid state' : 'leaves out a key';
    const { onInvalid = (error) => warn(effect, error) } = options;
    return Mirror.open(source, { ...options, keepLastValid, onInvalid });
  }

  /**
   * @example
   * const servers = store.json(z.object({ port: z.number() }));
   * await using me = await servers.register('api/7', { port: 8080 });
   */
  async register(
    key: Key,
    value: Input,
    options: RegisterOptions = {},
  ): Promise<Registration<Input>> {
    check('register: the key', key, KEY);
    checkOptions('register', options, REGISTER);
    const { requests, space } = this.#scope;
    const encode = (call: string, next: Input) => this.#encode(call, key, next);
    return Registration.open(requests, { key: space.key(key), value, encode }, asJson(options));
  }

  /** Validates what a reader will parse, which may differ from `value`: a date becomes a string. */
  async #encode(call: string, key: Key, value: unknown): Promise<string> {
    const text = jsonOf(value, call);
    const stored = { key: new Keyed(keyField(key)).key, json: (): unknown => JSON.parse(text) };
    const { error } = await decode(this.#schema, stored);
    if (error !== undefined) throw error;
    return text;
  }

  /** Encodes the values in a transaction. Anything malformed is left for the store to refuse. */
  #encodeAll(transaction: unknown): Promise<Transaction>;
  async #encodeAll(part: unknown): Promise<unknown> {
    if (!isRecord(part)) return part;
    const { key, op, value } = part;
    if (op === 'put' && 'value' in part) {
      const name = typeof key === 'string' || key instanceof Uint8Array ? key : '';
      return { ...asJson(part), value: await this.#encode('transaction', name, value) };
    }
    if ('value' in part) return { ...part, value: jsonOf(value, 'transaction') };
    const encoded = { ...part };
    for (const [name, list] of Object.entries(part)) {
      if (Array.isArray(list))
        encoded[name] = await Promise.all(list.map((one) => this.#encodeAll(one)));
    }
    return encoded;
  }

  /** Adds `value` and `error` to every item in a result, in place. */
  #withValues<Result>(result: Result): Promise<WithValues<Result, Output>>;
  async #withValues(result: unknown): Promise<unknown> {
    if (result instanceof Item) {
      const { error, value } = await decode(this.#schema, result);
      if (error === undefined) return Object.assign(result, { value });
      const get = (): never => {
        throw error;
      };
      return Object.defineProperty(Object.assign(result, { error }), 'value', { get });
    }
    if (typeof result !== 'object' || result === null) return result;
    for (const part of Object.values(result)) await this.#withValues(part);
    return result;
  }
}

function asJson<Options extends { readonly contentType?: unknown }>(options: Options): Options {
  return { ...options, contentType: options.contentType ?? 'application/json' };
}

function warn(effect: string, { message }: InvalidValue): void {
  // oxlint-disable-next-line no-console -- the only report, if the caller has no `onInvalid`
  console.warn(`synod: a mirror ${effect}, because ${message}`);
}
