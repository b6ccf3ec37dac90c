/**
 * Finds the revisions that changed a key range, newest first. The history can only be read
 * forwards, so the search steps back by windows of revisions, whose width adapts to their content.
 */
import type { StoreReader } from '../../storage/state/state.ts';
import { mayReadKey } from '../../kv/access/rules.ts';
import type { Key } from '../../kv/key.ts';
import type { HttpExchange } from '../exchange.ts';
import { mayKnowAuthor } from '../keys/authors.ts';
import { Problem } from '../problem.ts';
import { changePages, type ChangeWindow } from './change-pages.ts';

/** What one revision did to the keys of the range that the caller may read. */
export interface Summary {
  readonly revision: number;
  written: number;
  deleted: number;
  expired: number;
  readonly keys: Key[];
  truncated?: true;
  /** Whether the caller may know the name of its author. */
  mayKnow: boolean;
}

export const NAMED_KEYS = 3;
/** Counting a larger revision to its end could outlast the client's patience. */
export const COUNTED_KEYS = 100_000;
const FIRST_WINDOW_REVISIONS = 16;
const WINDOW_PAGES = 16;

/** Yields each window's revisions, newest first, and the highest revision that is left to search. */
export async function* revisionsDownFrom(
  exchange: HttpExchange,
  store: StoreReader,
  { after: since, range, upTo: newest }: ChangeWindow,
): AsyncIterable<{ readonly summaries: readonly Summary[]; readonly rest: number }> {
  let width = FIRST_WINDOW_REVISIONS;
  for (let upTo = newest; upTo > Math.max(since, store.oldestRevision);) {
    const after = Math.max(since, store.oldestRevision, upTo - width);
    const found = await summarize(exchange, store, { range, after, upTo }).catch(
      (error: unknown) => {
        // The oldest revisions expire all the time, also while they are read.
        if (error instanceof Problem && after < store.oldestRevision) return undefined;
        throw error;
      },
    );
    if (found === undefined) {
      width = Math.ceil((upTo - after) / 2);
      continue;
    }
    if (found.pages <= WINDOW_PAGES / 4) width *= 2;
    upTo = after;
    yield { summaries: found.summaries.toReversed(), rest: after };
  }
}

/** Returns `undefined` if the window has too many changes and can be split. */
async function summarize(
  exchange: HttpExchange,
  store: StoreReader,
  window: ChangeWindow,
): Promise<{ readonly summaries: readonly Summary[]; readonly pages: number } | undefined> {
  const isSingle = window.upTo === window.after + 1;
  const summaries: Summary[] = [];
  let pages = 0;
  for await (const { changes } of changePages(exchange, store, window)) {
    pages += 1;
    if (pages > WINDOW_PAGES && !isSingle) return undefined;
    const { rules } = exchange.caller;
    for (const { isExpired, item, key, revision } of changes) {
      if (rules !== undefined && !mayReadKey(rules, key)) continue;
      let last = summaries.at(-1);
      if (last?.revision !== revision) {
        last = { revision, written: 0, deleted: 0, expired: 0, keys: [], mayKnow: false };
        summaries.push(last);
      }
      if (isSingle && last.written + last.deleted + last.expired === COUNTED_KEYS) {
        last.truncated = true;
        return { summaries, pages };
      }
      last[item === undefined ? (isExpired ? 'expired' : 'deleted') : 'written'] += 1;
      last.mayKnow ||= mayKnowAuthor(exchange.caller, key);
      if (last.keys.length < NAMED_KEYS) last.keys.push(key);
    }
  }
  return { summaries, pages };
}
