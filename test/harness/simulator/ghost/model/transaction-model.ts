/**
 * The intended behaviour of a transaction, on a simple map of the store: written from the API's
 * description, without any code of the product.
 */
import type { ActionResult, ListedItem, Unrevised } from '../../../../../src/kv/answer.ts';
import type { Item } from '../../../../../src/kv/item.ts';
import type { Lifetime } from '../../../../../src/kv/lifetime.ts';
import type {
  Action,
  Guard,
  List,
  PutAction,
  Transaction,
} from '../../../../../src/kv/transactions/transaction.ts';
import { unreachable } from '../../../../../src/runtime/assert.ts';
import { entriesIn, listed, looksAtAll, orderOf } from './list-model.ts';
import { typeAfter } from './type-model.ts';

type Items = ReadonlyMap<string, Item>;

/** The limits of the API. */
export interface TransactionBounds {
  readonly maxChangedKeys: number;
  /** From level 5, range guards and range deletes without `prev` have limits of their own. */
  readonly hasBulkDeletes?: boolean;
  readonly keepsTypes?: boolean;
  readonly checksTypes?: boolean;
  readonly hasReadBudget?: boolean;
  readonly hasUntypedLists?: boolean;
  /** The lifetime that a put requests. `'gone'`: its lease has ended. */
  readonly lifetimeOf: (
    put: Pick<PutAction, 'key' | 'lifetime'>,
    before?: Item,
  ) => Lifetime | undefined | 'gone';
}

export interface TransactionOutcome {
  /** Without its revision. */
  readonly answer: Unrevised;
  /** The store afterwards. Undefined: unchanged. */
  readonly after: Items | undefined;
  readonly written: ReadonlySet<string>;
}

const MAX = Number.MAX_SAFE_INTEGER;
/** A transaction may look at this many keys in whole ranges for each key that it may change. */
const SCANNED_PER_CHANGED = 2;
const DELETED_PER_CHANGED = 10;
/** What a transaction may read, and what a key in a range and a value count beyond their bytes. */
const READ_BYTES = 64 * 2 ** 20;
const KEY_BYTES = 128;
const VALUE_BYTES = 1024;

/** The first limit that range deletes of these items exceed: that on keys, or that on leases. */
export function exceededBulkLimit(
  items: readonly (Item | undefined)[],
  maxChangedKeys: number,
): number | undefined {
  const maxKeys = DELETED_PER_CHANGED * maxChangedKeys;
  const leases = items.flatMap((item) =>
    item?.lifetime?.type === 'lease' ? [item.lifetime.lease] : [],
  );
  if (items.length > maxKeys) return maxKeys;
  return new Set(leases).size > maxChangedKeys ? maxChangedKeys : undefined;
}

export function modelTransaction(
  before: Items,
  transaction: Transaction,
  next: number,
  bounds: TransactionBounds,
): TransactionOutcome {
  const steps = new Steps(before, next, bounds);
  const failed = failedGuards(before, transaction);
  steps.countGuards(transaction);
  if (failed.length > 0 && transaction.otherwise === undefined) {
    steps.refusal ??= { type: 'guardsFailed', failed };
  }
  const results = steps.doAll(transaction, undefined);
  const { refusal, written } = steps;
  if (refusal !== undefined) return { answer: refusal, after: undefined, written: new Set() };
  const answer = { type: 'transaction', succeeded: failed.length === 0, results } as const;
  return { answer, after: written.size === 0 ? undefined : steps.items, written };
}

/** `before`: the store before the outermost transaction. */
function chosenActions(before: Items, transaction: Transaction): readonly Action[] {
  const isMet = failedGuards(before, transaction).length === 0;
  return isMet ? transaction.whenMet : (transaction.otherwise ?? []);
}

function failedGuards(before: Items, { guards }: Transaction): readonly number[] {
  return guards.flatMap((guard, at) => (isTrueOfAll(before, guard) ? [] : [at]));
}

function readsValue(guard: Guard, { value }: Item): boolean {
  if (guard.type !== 'value') return false;
  return ['<', '>'].includes(guard.comparison) || value.length === guard.operand.length;
}

function isTrueOfAll(before: Items, guard: Guard): boolean {
  if (guard.end === undefined) return isTrue(before.get(guard.key), guard);
  const entries = entriesIn(before, guard.key, guard.end);
  if (entries.length === 0) return isTrue(undefined, guard);
  return entries.every(({ item }) => isTrue(item, guard));
}

function isTrue(item: Item | undefined, guard: Guard): boolean {
  if (guard.type === 'exists') return guard.operand === (item !== undefined);
  if (guard.type === 'value') {
    if (item === undefined) return guard.comparison === '!=';
    const order = orderOf(item.value, guard.operand);
    return { '=': order === 0, '!=': order !== 0, '<': order < 0, '>': order > 0 }[
      guard.comparison
    ];
  }
  const lease = item?.lifetime?.type === 'lease' ? item.lifetime.lease : 0;
  const held = guard.type === 'lease' ? lease : (item?.[guard.type] ?? 0);
  const { operand } = guard;
  const is = { '=': held === operand, '!=': held !== operand, '<': held < operand };
  return { ...is, '>': held > operand }[guard.comparison];
}

class Steps {
  readonly items: Map<string, Item>;
  readonly written = new Set<string>();
  /** The first reason to refuse the transaction. Results mean nothing once there is one. */
  refusal: Unrevised | undefined;
  readonly #before: Items;
  readonly #next: number;
  readonly #bounds: TransactionBounds;
  /** The written keys that count toward `maxChangedKeys`, and the deleted items that do not. */
  readonly #changed = new Set<string>();
  readonly #bulk: (Item | undefined)[] = [];
  /** The changed keys that were deleted at some point. */
  readonly #deleted = new Set<string>();
  readonly #looked = { lists: 0, guards: 0 };
  #readBytes = 0;
  /** The key whose value a guard has read last. */
  #guarded: string | undefined;

  constructor(before: Items, next: number, bounds: TransactionBounds) {
    this.items = new Map(before);
    this.#before = before;
    this.#next = next;
    this.#bounds = bounds;
  }

  /** Counts what its guards look at, and those in the chosen branches. */
  countGuards(transaction: Transaction): void {
    for (const guard of transaction.guards) {
      let isOpen = true;
      for (const { item, key } of entriesIn(
        this.#before,
        guard.key,
        guard.end ?? `${guard.key}\0`,
      )) {
        if (guard.end !== undefined)
          this.#look(key, this.#bounds.hasBulkDeletes === true ? 'guards' : 'lists');
        if (isOpen && readsValue(guard, item) && key !== this.#guarded) {
          this.#read(VALUE_BYTES + item.value.length);
          this.#guarded = key;
        }
        isOpen &&= isTrue(item, guard);
      }
    }
    for (const action of chosenActions(this.#before, transaction)) {
      if (action.type === 'transaction') this.countGuards(action);
    }
  }

  /** Counts a key of a range that is looked at as a whole. */
  #look(key: string, by: 'lists' | 'guards'): void {
    const perChanged = by === 'lists' ? SCANNED_PER_CHANGED : DELETED_PER_CHANGED;
    const max = perChanged * this.#bounds.maxChangedKeys;
    this.#read(KEY_BYTES + key.length);
    this.#looked[by] += 1;
    if (this.#looked[by] > max) this.refusal ??= { type: 'tooManyScanned', max, actual: max + 1 };
  }

  #read(bytes: number): void {
    this.#readBytes += bytes;
    if (this.#bounds.hasReadBudget !== true || this.#readBytes <= READ_BYTES) return;
    this.refusal ??= { type: 'tooManyScanned', max: READ_BYTES, actual: READ_BYTES + 1 };
  }

  #skipDeleted(isInRange: (key: string) => boolean): void {
    for (const key of this.#deleted) if (isInRange(key)) this.#read(KEY_BYTES + key.length);
  }

  /** `outer`: the index of the outermost action around this transaction, if it is an inner one. */
  doAll(transaction: Transaction, outer: number | undefined): readonly ActionResult[] {
    const max = this.#bounds.maxChangedKeys;
    return chosenActions(this.#before, transaction).map((action, at) => {
      const result = this.#do(action, outer ?? at);
      if (this.#changed.size > max) this.refusal ??= { type: 'tooManyKeys', max, actual: max + 1 };
      return result;
    });
  }

  #do(action: Action, at: number): ActionResult {
    switch (action.type) {
      case 'put':
        return this.#put(action, at);
      case 'increment':
        return this.#increment(action.key, action.by, at);
      case 'delete':
        return this.#delete(entriesIn(this.items, action.key, `${action.key}\0`), action.prev);
      case 'deletePrefix': {
        this.#skipDeleted((key) => key.startsWith(action.prefix));
        const all = entriesIn(this.items, action.prefix, undefined);
        return this.#deleteRange(
          all.filter(({ key }) => key.startsWith(action.prefix)),
          false,
        );
      }
      case 'deleteKeys':
        this.#skipDeleted((key) => isBetween(key, action));
        return this.#deleteRange(entriesIn(this.items, action.start, action.end), action.prev);
      case 'get':
        return { type: 'got', key: action.key, item: this.items.get(action.key) ?? null };
      case 'list':
        return this.#list(action);
      case 'transaction': {
        const succeeded = failedGuards(this.#before, action).length === 0;
        return { type: 'transaction', succeeded, results: this.doAll(action, at) };
      }
      default:
        return unreachable(action);
    }
  }

  #put(put: PutAction, action: number): ActionResult {
    const { keepLifetime = false, keepValue = false, key } = put;
    const before = this.items.get(key);
    const created = before === undefined;
    if (created && (keepValue || keepLifetime)) this.refusal ??= { type: 'keyAbsent', action };
    const requested = keepLifetime ? before?.lifetime : this.#bounds.lifetimeOf(put, before);
    if (requested === 'gone') this.refusal ??= { type: 'leaseGone', action };
    const { contentType, value } = (keepValue ? before : undefined) ?? {
      value: put.value,
      contentType: typeAfter(before, put, this.#bounds),
    };
    if (contentType === undefined) this.refusal ??= { type: 'wrongType', key, action };
    const lifetime = requested === 'gone' ? undefined : requested;
    const version = this.#set(key, { contentType: contentType ?? '', value, lifetime });
    const prev = put.prev === true ? { prev: before ?? null } : {};
    return { type: 'put', key, created, version, ...prev };
  }

  #increment(key: string, by: number, action: number): ActionResult {
    const before = this.items.get(key);
    const sum = sumOf(before, by);
    if (sum === undefined) this.refusal ??= { type: 'notANumber', action };
    const number = sum ?? 0;
    const contentType = before?.contentType ?? 'text/plain';
    const value = new TextEncoder().encode(`${number}`);
    const kept = before === undefined ? this.#bounds.lifetimeOf({ key }) : before.lifetime;
    if (kept === 'gone') this.refusal ??= { type: 'leaseGone', action };
    const lifetime = kept === 'gone' ? undefined : kept;
    const version = this.#set(key, { contentType, value, lifetime });
    return { type: 'incremented', key, number, created: before === undefined, version };
  }

  #list(list: List): ActionResult {
    const all = entriesIn(this.items, list.start, list.end);
    this.#skipDeleted((key) => isBetween(key, list));
    for (const { item, key } of looksAtAll(list) ? all : []) {
      this.#look(key, 'lists');
      if (list.order?.by === 'value') this.#read(VALUE_BYTES + item.value.length);
    }
    const result = listed(all, list);
    const isUntyped = list.withoutValues === true && this.#bounds.hasUntypedLists === true;
    if (!isUntyped || result.type !== 'listed') return result;
    const items = result.items.map(({ item, key }) =>
      item === undefined ? { key } : { key, item: { ...item, contentType: '' } },
    );
    return { ...result, items };
  }

  /** Returns the item's version. */
  #set(
    key: string,
    { lifetime, ...content }: Pick<Item, 'contentType' | 'value' | 'lifetime'>,
  ): number {
    const before = this.items.get(key);
    const version = before === undefined ? 1 : before.version + 1;
    const createRevision = before?.createRevision ?? this.#next;
    const item = { ...content, createRevision, revision: this.#next, version };
    this.items.set(key, lifetime === undefined ? item : { ...item, lifetime });
    this.written.add(key);
    this.#changed.add(key);
    return version;
  }

  #deleteRange(entries: readonly ListedItem[], wantsPrev: boolean | undefined): ActionResult {
    const { hasBulkDeletes, maxChangedKeys } = this.#bounds;
    if (hasBulkDeletes !== true || wantsPrev === true) return this.#delete(entries, wantsPrev);
    for (const { item, key } of entries) {
      if (this.#changed.has(key)) this.#deleted.add(key);
      else this.#bulk.push(item);
      this.items.delete(key);
      this.written.add(key);
    }
    const max = exceededBulkLimit(this.#bulk, maxChangedKeys);
    if (max !== undefined) this.refusal ??= { type: 'tooManyKeys', max, actual: max + 1 };
    return { type: 'deleted', deleted: entries.length };
  }

  #delete(entries: readonly ListedItem[], wantsPrev: boolean | undefined): ActionResult {
    for (const { key } of entries) {
      this.#changed.add(key);
      this.#deleted.add(key);
      this.items.delete(key);
      this.written.add(key);
    }
    const prev = wantsPrev === true ? { prev: entries } : {};
    return { type: 'deleted', deleted: entries.length, ...prev };
  }
}

function isBetween(key: string, { end, start }: Pick<List, 'end' | 'start'>): boolean {
  return key >= start && (end === undefined || key < end);
}

/** Undefined if the present value or the sum is not a whole number below 2^53. */
export function sumOf(item: Item | undefined, by: number): number | undefined {
  const text = item === undefined ? '0' : new TextDecoder('latin1').decode(item.value);
  if (!/^(0|-?[1-9]\d{0,15})$/.test(text)) return undefined;
  const sum = BigInt(text) + BigInt(by);
  const isExact = [BigInt(text), sum].every((one) => one <= MAX && one >= -MAX);
  return isExact ? Number(sum) : undefined;
}
