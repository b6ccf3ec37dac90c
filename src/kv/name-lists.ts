/**
 * The lists of all tokens, users, roles and quotas, by which a replica finds their records. A list
 * is in a head record, which users and roles share:
 *
 *   head           [one byte of its owner's]  each list's names  [each list's length, if paged]
 *   tag, number    a page: the names that hash to its number, sorted. An emptied page stays,
 *                  because its revision shows that a name was removed (soundness/list-check.ts)
 *
 * Without the rule `pagedLists` the names are in the head, so each change leaves all of them in the
 * history. With it, the first change moves them to pages, and each later one rewrites the head and
 * one page.
 */
import { missing } from '../runtime/assert.ts';
import type { Applying, View } from './apply-context.ts';
import { ByteReader, type ByteSink, compareBytes, written } from './bytes.ts';
import { compareKeys, type Key } from './key.ts';
import { runToEnd } from './pausable.ts';
import { hashOfName } from './shared-map.ts';
import { systemKey } from './system-records.ts';
import { loaded } from './used-values.ts';

type Items = Pick<View, 'item' | 'isInMemory'>;

/** Updates to records, as key-value pairs. An `undefined` value is a delete. */
export type Values = readonly (readonly [Key, Uint8Array | undefined])[];

/** A name with its length before it. A head can have 2 MB of names, too many to decode. */
type EncodedName = Uint8Array;

export interface HeadKind {
  readonly key: Key;
  /** What it lists, for messages. */
  readonly what: string;
  readonly hasByte: boolean;
  /** For each list, how the keys of its pages begin. */
  readonly pages: readonly Key[];
  readonly maxNameBytes: number;
}

export interface NameList {
  readonly kind: HeadKind;
  /** Its place among the lists of the head. */
  readonly at: number;
}

export interface Head {
  readonly byte: number;
  readonly names: readonly (readonly EncodedName[])[];
  /** Present once the names are in pages. */
  readonly counts?: readonly number[] | undefined;
}

export interface ListChange {
  readonly added?: string | undefined;
  readonly removed?: string | undefined;
  /** The rule `pagedLists`. */
  readonly hasPages: boolean;
}

/** Part of the data format. A full list has four names on a page. */
const PAGES = 1_024;

export const ACCESS_HEAD = headKind('a', 'tokens', 'T', 64);
export const USERS_HEAD = headKind('U', 'users and roles', 'VR', 255);
export const QUOTAS_HEAD = headKind('P', 'quotas', 'S', 256);

export const TOKEN_LIST: NameList = { kind: ACCESS_HEAD, at: 0 };
export const USER_LIST: NameList = { kind: USERS_HEAD, at: 0 };
export const ROLE_LIST: NameList = { kind: USERS_HEAD, at: 1 };
export const QUOTA_LIST: NameList = { kind: QUOTAS_HEAD, at: 0 };

function headKind(tag: string, what: string, pageTags: string, maxNameBytes: number): HeadKind {
  const pages = pageTags.split('').map(systemKey);
  return { key: systemKey(tag), what, hasByte: tag === 'a', pages, maxNameBytes };
}

export function headIn(store: Items, { hasByte, key, pages, what }: HeadKind): Head {
  const value = store.item(key)?.value;
  if (value === undefined) return { byte: 0, names: pages.map(() => []) };
  const reader = new ByteReader(value, `list of ${what}`);
  const byte = hasByte ? reader.readByte() : 0;
  const names = pages.map(() => readNames(reader, value));
  const counts = reader.remaining === 0 ? undefined : pages.map(() => reader.readCount());
  reader.finish();
  return { byte, names, counts };
}

export function encodeHead({ hasByte }: HeadKind, { byte, counts = [], names }: Head): Uint8Array {
  return written((sink) => {
    if (hasByte) sink.writeByte(byte);
    for (const list of names) writeNames(sink, list);
    for (const count of counts) sink.writeCount(count);
  });
}

/** The length of a list, from its head alone. */
export function countIn(store: Items, list: NameList): number {
  const { counts, names } = headIn(store, list.kind);
  return counts === undefined ? entryFor(list, names).length : entryFor(list, counts);
}

/** A list's element of an array that has one for each list of the head. */
export function entryFor<Entry>({ at }: NameList, entries: readonly Entry[]): Entry {
  return entries[at] ?? missing('a list of its head');
}

export function namesIn(store: Items, list: NameList): readonly string[] {
  return runToEnd(encodedNames(store, list)).map((name) => decodeName(list.kind, name));
}

export function* encodedNames(view: Items, list: NameList): Applying<readonly EncodedName[]> {
  const { counts, names } = headIn(view, list.kind);
  if (counts === undefined || entryFor(list, counts) === 0) return entryFor(list, names);
  const found: EncodedName[] = [];
  for (let page = 0; page < PAGES; page += 1) {
    const key = numberedPage(list, page);
    yield* loaded(view, [key]);
    found.push(...pageIn(view, key));
    yield 0;
  }
  return found;
}

/** The updates that add a name to a list, remove one, or both. The head must be loaded. */
export function* changeList(view: Items, list: NameList, change: ListChange): Applying<Values> {
  const { at, kind } = list;
  const head = headIn(view, kind);
  if (head.counts === undefined && !change.hasPages) {
    const names = head.names.with(at, changedInHead(list, entryFor(list, head.names), change));
    return [[kind.key, encodeHead(kind, { byte: head.byte, names })]];
  }
  const pages = yield* movedToPages(kind, head.names);
  const counts = [...(head.counts ?? head.names.map(({ length }) => length))];
  for (const side of ['removed', 'added'] as const) {
    const name = change[side];
    if (name === undefined) continue;
    const key = pageKey(list, name);
    yield* loaded(view, [key]);
    const before = pages.get(key) ?? pageIn(view, key);
    const after = [...without(before, name), ...(side === 'added' ? [encodeName(name)] : [])];
    counts[at] = Math.max(0, entryFor(list, counts) + after.length - before.length);
    pages.set(key, after);
  }
  return [
    [kind.key, encodeHead(kind, { byte: head.byte, names: kind.pages.map(() => []), counts })],
    ...Array.from(pages, ([key, names]) => [key, encodePage(names)] as const),
  ];
}

/** The three heads differ in details, which stored logs depend on. */
function changedInHead(
  { kind }: NameList,
  before: readonly EncodedName[],
  { added, removed }: ListChange,
): readonly EncodedName[] {
  const kept = removed === undefined ? before : without(before, removed, kind === USERS_HEAD);
  if (added === undefined) return kept;
  const isSorted = kind === QUOTAS_HEAD;
  const at = isSorted ? kept.findIndex((one) => compareKeys(decodeName(kind, one), added) > 0) : -1;
  return kept.toSpliced(at < 0 ? kept.length : at, 0, encodeName(added));
}

/** The pages, by key, that hold these names of each list of a head. */
export function* movedToPages(
  kind: HeadKind,
  lists: Head['names'],
): Applying<Map<Key, readonly EncodedName[]>> {
  const pages = new Map<Key, readonly EncodedName[]>();
  for (const [at, names] of lists.entries()) {
    for (const name of names) {
      const key = pageKey({ kind, at }, decodeName(kind, name));
      pages.set(key, [...(pages.get(key) ?? []), name]);
      yield name.length;
    }
  }
  return pages;
}

export function pageKey(list: NameList, name: string): Key {
  return numberedPage(list, hashOfName(name) % PAGES);
}

function numberedPage(list: NameList, page: number): Key {
  return entryFor(list, list.kind.pages) + String.fromCharCode(page >>> 8, page & 0xff);
}

export function pageIn(store: Items, key: Key): readonly EncodedName[] {
  const value = store.item(key)?.value;
  if (value === undefined) return [];
  const reader = new ByteReader(value, 'page of names');
  const names = readNames(reader, value);
  reader.finish();
  return names;
}

export function encodePage(names: readonly EncodedName[]): Uint8Array {
  return written((sink) => writeNames(sink, names.toSorted(compareBytes)));
}

export function encodeName(name: string): EncodedName {
  return written((sink) => sink.writeString(name));
}

export function decodeName({ maxNameBytes, what }: HeadKind, name: EncodedName): string {
  return new ByteReader(name, `list of ${what}`).readString(maxNameBytes);
}

function without(names: readonly EncodedName[], name: string, isOnce = false) {
  const encoded = encodeName(name);
  const isSame = (other: EncodedName): boolean => compareBytes(other, encoded) === 0;
  const first = names.findIndex(isSame);
  return names.filter((other, at) => (isOnce ? at !== first : !isSame(other)));
}

function readNames(reader: ByteReader, record: Uint8Array): readonly EncodedName[] {
  const names: EncodedName[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) {
    const from = record.length - reader.remaining;
    reader.readBytes(reader.readCount());
    names.push(record.subarray(from, record.length - reader.remaining));
  }
  return names;
}

function writeNames(sink: ByteSink, names: readonly EncodedName[]): void {
  sink.writeCount(names.length);
  for (const name of names) sink.writeBytes(name);
}
