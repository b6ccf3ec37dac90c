/**
 * How keys hold what a tree has besides plain names and values. A `/` in a key opens a level, so one
 * inside a name is `~1`, as in a JSON Pointer (RFC 6901). An empty object is a key with the value `{}`.
 */
import type { Item } from '../../client/item.ts';
import { LITERAL_TYPE } from '../../kv/literal-types.ts';
import { foldersAbove } from './formats.ts';

export const EMPTY_OBJECT = '{}';

/** Unlike in a JSON Pointer, `~` is escaped only where it could be misread. */
export function escapedName(name: string): string {
  return name.replaceAll(/~(?=0*1)/g, '~0').replaceAll('/', '~1');
}

export function unescapedName(key: string): string {
  return key.includes('~') ? key.replaceAll('~1', '/').replaceAll(/~0(?=0*1)/g, '~') : key;
}

export function isEmptyObject(item: Pick<Item, 'contentType' | 'text'>): boolean {
  return item.contentType === LITERAL_TYPE && item.text.trim() === EMPTY_OBJECT;
}

/** An empty object clashes with what a key inside it would clash with, and so not with such keys. */
export function placeInTree(name: string, isEmpty: boolean): string {
  return isEmpty ? `${name}/\0` : name;
}

/** Leaves out each empty object that has got keys, from a put or from another file or prefix. */
export function withoutFilled(named: ReadonlyMap<string, Item>): ReadonlyMap<string, Item> {
  if (![...named.values()].some(isEmptyObject)) return named;
  const folders = new Set([...named.keys()].flatMap(foldersAbove));
  return new Map(
    [...named].filter(([name, item]) => !(isEmptyObject(item) && folders.has(`${name}/`))),
  );
}
