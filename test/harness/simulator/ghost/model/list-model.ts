/**
 * The intended behaviour of a list in a transaction: written from the API's description, without
 * any code of the product.
 */
import type { ActionResult } from '../../../../../src/kv/answer.ts';
import type { Item } from '../../../../../src/kv/item.ts';
import type { ListOrder, RevisionFilter } from '../../../../../src/kv/list-selection.ts';
import type { List } from '../../../../../src/kv/transactions/transaction.ts';

interface Entry {
  readonly key: string;
  readonly item: Item;
}

/** The keys from `start` to before `end`, in order. */
export function entriesIn(
  items: ReadonlyMap<string, Item>,
  start: string,
  end: string | undefined,
): readonly Entry[] {
  const entries: Entry[] = [];
  for (const [key, item] of items) {
    if (key >= start && (end === undefined || key < end)) entries.push({ key, item });
  }
  return entries.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

/** Whether the list has to look at every key of its range. */
export function looksAtAll({ count, filter, order }: List): boolean {
  return count === true || filter !== undefined || order !== undefined;
}

/** `all`: the whole range, by ascending keys. */
export function listed(all: readonly Entry[], list: List): ActionResult {
  const { filter, keysOnly, limit, order } = list;
  const passed = filter === undefined ? all : all.filter(({ item }) => passes(item, filter));
  const sorted =
    order === undefined ? passed : passed.toSorted((a, b) => compareEntries(a, b, order));
  const items = sorted.slice(0, limit).map(({ item, key }) => {
    if (keysOnly) return { key };
    return { key, item: list.withoutValues === true ? { ...item, value: new Uint8Array() } : item };
  });
  const count = list.count === true ? { count: all.length } : {};
  return { type: 'listed', items, more: passed.length > limit, ...count };
}

function passes({ createRevision, revision }: Item, filter: RevisionFilter): boolean {
  if (revision < filter.minRevision || createRevision < filter.minCreateRevision) return false;
  if (filter.maxRevision !== 0 && revision > filter.maxRevision) return false;
  return filter.maxCreateRevision === 0 || createRevision <= filter.maxCreateRevision;
}

/** Sorting is stable, so equal items stay in the order of their keys. */
function compareEntries(a: Entry, b: Entry, { by, descending }: ListOrder): number {
  const [first, second] = descending ? [b, a] : [a, b];
  if (by === 'key') return first.key < second.key ? -1 : 1;
  if (by === 'value') return orderOf(first.item.value, second.item.value);
  return first.item[by] - second.item[by];
}

/** Compares byte by byte. Negative if `a` comes first. */
export function orderOf(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, place) => byte !== b[place]);
  if (at === -1) return a.length - b.length;
  return at >= b.length ? 1 : (a[at] ?? 0) - (b[at] ?? 0);
}
