/** Reads the lists of names (name-lists.ts) without trusting them, and rewrites them. */
import { compareBytes } from '../bytes.ts';
import type { Key } from '../key.ts';
import {
  decodeName,
  encodeHead,
  encodeName,
  encodePage,
  entryFor,
  headIn,
  type HeadKind,
  movedToPages,
  type NameList,
  pageIn,
  pageKey,
} from '../name-lists.ts';
import { runToEnd } from '../pausable.ts';
import type { Records, RepairDraft } from './repair-draft.ts';

interface Listed {
  /** Those of the head and of all pages, whatever the head says of them. */
  readonly names: readonly string[];
  /** The revision at which the list was last known to be right about this name. */
  revisionFor(name: string): number;
}

/** `dated` gives the revisions of the list's records. */
export function listed(draft: RepairDraft, list: NameList, dated: Pick<Records, 'item'>): Listed {
  const { at, kind } = list;
  const head = headIn(draft, kind);
  const paged = pageKeys(draft, entryFor(list, kind.pages)).flatMap((key) => pageIn(draft, key));
  const revisionOf = (key: Key): number => dated.item(key)?.revision ?? 0;
  // If the count is wrong, a page is lost or outdated, so the head does not speak for the pages.
  const headRevision = (head.counts?.[at] ?? 0) === paged.length ? revisionOf(kind.key) : 0;
  return {
    names: [...entryFor(list, head.names), ...paged].map((name) => decodeName(kind, name)),
    revisionFor: (name) => Math.max(headRevision, revisionOf(pageKey(list, name))),
  };
}

/** Makes the lists of a head hold exactly these names. They are paged if any record says so. */
export function relist(
  draft: RepairDraft,
  kind: HeadKind,
  lists: readonly (readonly string[])[],
): void {
  const set = (key: Key, value: Uint8Array): void => {
    const stored = draft.item(key)?.value;
    if (stored === undefined || compareBytes(stored, value) !== 0)
      draft.set(key, value, `the list of ${kind.what} is wrong`);
  };
  const head = headIn(draft, kind);
  const names = lists.map((list) => list.map(encodeName));
  const stored = kind.pages.flatMap((prefix) => pageKeys(draft, prefix));
  if (head.counts === undefined && stored.length === 0) {
    if (draft.item(kind.key) !== undefined || names.flat().length > 0)
      set(kind.key, encodeHead(kind, { byte: head.byte, names }));
    return;
  }
  const pages = runToEnd(movedToPages(kind, names));
  for (const key of new Set([...stored, ...pages.keys()]))
    set(key, encodePage(pages.get(key) ?? []));
  const counts = lists.map(({ length }) => length);
  set(kind.key, encodeHead(kind, { byte: head.byte, names: lists.map(() => []), counts }));
}

function pageKeys(draft: RepairDraft, prefix: Key): readonly Key[] {
  return Array.from(draft.under(prefix), ([key]) => key);
}
