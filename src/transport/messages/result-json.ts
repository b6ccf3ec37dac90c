/** JSON encoding of transaction results, for messages between replicas. */
import type { ActionResult, ListedItem } from '../../kv/answer.ts';
import type { Item } from '../../kv/item.ts';
import {
  ALL_ITEMS,
  MAX_TRANSACTION_DEPTH,
  MAX_TRANSACTION_PARTS,
} from '../../kv/transactions/transaction.ts';
import { unreachable } from '../../runtime/assert.ts';
import { itemJson, keyJson, parseItem, parseKey } from './item-json.ts';
import { exactFields, type Fields, flag, integer, list, refuse, typeOf } from './json-checks.ts';

export function resultJson(result: ActionResult): object {
  switch (result.type) {
    case 'put':
      return { ...result, key: keyJson(result.key), ...prevJson(result) };
    case 'incremented':
      return { ...result, key: keyJson(result.key) };
    case 'deleted':
      return result.prev === undefined ? result : { ...result, prev: result.prev.map(listedJson) };
    case 'transaction':
      return { ...result, results: result.results.map(resultJson) };
    case 'got': {
      const { item, key, type } = result;
      return { type, key: keyJson(key), item: item === null ? null : itemJson(item) };
    }
    case 'listed':
      return { ...result, items: result.items.map(listedJson) };
    default:
      return unreachable(result);
  }
}

function listedJson({ item, key }: ListedItem): object {
  return { key: keyJson(key), ...(item === undefined ? {} : { item: itemJson(item) }) };
}

export function prevJson({ prev }: { readonly prev?: Item | null }): object {
  if (prev === undefined) return {};
  return { prev: prev === null ? null : itemJson(prev) };
}

export function parsePrev(fields: Fields): { readonly prev?: Item | null } {
  if (!Object.hasOwn(fields, 'prev')) return {};
  return { prev: fields.prev === null ? null : parseItem(fields.prev) };
}

/** `depth` is 1 for the results of the outermost transaction. */
export function parseResults(value: unknown, depth = 1): readonly ActionResult[] {
  if (depth > MAX_TRANSACTION_DEPTH) return refuse('results are nested too deeply');
  return list(value, MAX_TRANSACTION_PARTS, (result) => parseResult(result, depth));
}

function parseResult(value: unknown, depth: number): ActionResult {
  const type = typeOf(value);
  switch (type) {
    case 'put': {
      const fields = exactFields(value, ['type', 'key', 'version', 'created'], ['prev']);
      return { type, ...parseWritten(fields), ...parsePrev(fields) };
    }
    case 'incremented': {
      const fields = exactFields(value, ['type', ...INCREMENTED]);
      return { type, ...parseIncremented(fields) };
    }
    case 'deleted': {
      const { deleted, prev } = exactFields(value, ['type', 'deleted'], ['prev']);
      const gone = prev === undefined ? {} : { prev: list(prev, ALL_ITEMS, parseListed) };
      return { type, deleted: integer(deleted, 0), ...gone };
    }
    case 'transaction': {
      const { results, succeeded } = exactFields(value, ['type', 'succeeded', 'results']);
      return { type, succeeded: flag(succeeded), results: parseResults(results, depth + 1) };
    }
    case 'got': {
      const { item, key } = exactFields(value, ['type', 'key', 'item']);
      return { type, key: parseKey(key), item: item === null ? null : parseItem(item) };
    }
    case 'listed': {
      const fields = exactFields(value, ['type', 'items', 'more'], ['count']);
      const items = list(fields.items, ALL_ITEMS, parseListed);
      const count = fields.count === undefined ? {} : { count: integer(fields.count, 0) };
      return { type, items, more: flag(fields.more), ...count };
    }
    default:
      return refuse('unknown result type');
  }
}

function parseListed(value: unknown): ListedItem {
  const fields = exactFields(value, ['key'], ['item']);
  const key = parseKey(fields.key);
  return fields.item === undefined ? { key } : { key, item: parseItem(fields.item) };
}

/** The fields of an increment's result, besides its type. */
export const INCREMENTED: readonly string[] = ['key', 'number', 'version', 'created'];

export function parseIncremented(fields: Fields) {
  const { MAX_SAFE_INTEGER: max } = Number;
  return { number: integer(fields.number, -max, max), ...parseWritten(fields) };
}

function parseWritten({ created, key, version }: Fields) {
  return { key: parseKey(key), version: integer(version, 1), created: flag(created) };
}
