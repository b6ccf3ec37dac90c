/** Responds to `GET /v1/kv` with one page of a list, or with the number of its keys. */
import type { Deadline } from '../../api/admission/deadline.ts';
import type { Steps } from '../../api/admission/turns.ts';
import type { ItemPage } from '../../host/api.ts';
import type { Item } from '../../kv/item.ts';
import { hasPrefix, isInRange, keyAfter, type KeyRange, prefixEnd } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import {
  type ListOrder,
  type ListOptions,
  passes,
  type Selected,
} from '../../kv/list-selection.ts';
import type { Detail } from '../../storage/state/state.ts';
import type { HttpContext } from '../context.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import type { ConsistencyOptions } from '../request/consistency.ts';
import { type Cursor, formatCursor } from '../request/cursor.ts';
import { jsonKey } from '../request/key-encoding.ts';
import { jsonItem } from '../keys/item-json.ts';
import { jsonWildcardHint } from '../mistakes/meant-command.ts';
import { jsonPlusHint } from '../mistakes/plus-hint.ts';
import { respondInPieces } from '../response/backpressure.ts';
import { type Texts, withCommas } from '../response/json-pieces.ts';
import { jsonPreview } from './preview.ts';
import { SortedPage } from './sorted-page.ts';
import { detailForNames, problemOf, type RangeRead, readRange, scanOf } from './range-reads.ts';

export interface ListRequest {
  readonly prefix: Key;
  readonly start: Key;
  /** Exclusive end of the range; `undefined` means no upper bound. */
  readonly end: Key | undefined;
  /** Keys that contain this delimiter after the prefix are grouped into entries of `prefixes`. */
  readonly delimiter: Key | undefined;
  /** Maximum number of items and prefixes on one page. */
  readonly limit: number;
  readonly shape: 'items' | 'keys' | 'previews' | 'count';
  readonly listOptions: ListOptions;
  /** Whether to stream the list as NDJSON, up to `streamLimit` lines, instead of paginating. */
  readonly isStream: boolean;
  readonly streamLimit: number | undefined;
  /** The past revision to list at, if the client requested one. */
  readonly revision: number | undefined;
  readonly cursor: Cursor | undefined;
  /** A hash of the request's parameters, used to reject cursors from a different request. */
  readonly digest: string;
  readonly options: ConsistencyOptions;
}

/** A list request in progress. */
interface Reading {
  readonly exchange: HttpExchange;
  readonly list: ListRequest;
  readonly revision: number;
  readonly deadline: Deadline;
}

/** One page of a key listing, with its entries already serialized as JSON. */
interface PageContent {
  readonly items: readonly string[];
  readonly prefixes: readonly string[];
  /** The key to put in the next page's cursor; `undefined` on the last page. */
  readonly next: Key | undefined;
}

export function respondWithList(reading: Reading, headers: readonly string[]): void {
  const { exchange, list, revision } = reading;
  const send = (fields: Texts): void =>
    respondInPieces(exchange, revision, [`{"revision":${revision},`, fields, '}'], headers);
  if (list.shape === 'count')
    return countKeys(reading, (count) => send(`"count":${count}${jsonPlusHint(exchange, count)}`));
  collectPage(reading, ({ items, next, prefixes }) => {
    const cursor =
      next === undefined ? 'null' : `"${formatCursor({ revision, next }, list.digest)}"`;
    const found = items.length + prefixes.length;
    const wildcardHint = found === 0 ? jsonWildcardHint(exchange.request, list.prefix) : '';
    const page = [
      '"items":[',
      withCommas(items, String),
      '],"prefixes":[',
      withCommas(prefixes, String),
      `],"next":${cursor}`,
      wildcardHint || jsonPlusHint(exchange, found),
    ];
    if (list.listOptions.count === true)
      countKeys(reading, (count) => send([page, `,"count":${count}`]));
    else send(page);
  });
}

/** Visits each key of the range that the caller may read. */
function visitAll(
  { deadline, exchange, list, revision }: Reading,
  { end, start }: KeyRange,
  {
    visit,
    ...rest
  }: Pick<RangeRead, 'afterPage' | 'keptBytes' | 'done'> & {
    readonly visit: (entry: Selected) => void;
  },
): void {
  readRange(exchange, {
    revision,
    deadline,
    start,
    end,
    rules: exchange.caller.rules,
    detailOf: list.shape === 'keys' ? () => detailForNames(list.listOptions) : undefined,
    take: ({ entries, next }) => {
      for (const entry of entries) visit(entry);
      return next;
    },
    ...rest,
  });
}

function countKeys(
  { deadline, exchange, list, revision }: Reading,
  done: (count: number) => void,
): void {
  if (list.end !== undefined && list.start >= list.end) return done(0);
  scanOf(exchange, { deadline, rules: exchange.caller.rules }).count(list, revision, (result) => {
    if (typeof result === 'number') done(result);
    else exchange.refuse(problemOf(exchange, result), revision);
  });
}

function collectPage(reading: Reading, done: (content: PageContent) => void): void {
  const { deadline, exchange, list, revision } = reading;
  const { filter, order } = list.listOptions;
  if (order !== undefined) return collectSortedPage(reading, order, done);
  const collected = new ListPage(list, exchange.context);
  readRange(exchange, {
    revision,
    deadline,
    start: list.cursor?.next ?? list.start,
    end: list.end,
    rules: exchange.caller.rules,
    detailOf: collected.detailOf,
    pageLimit: () => (filter === undefined ? collected.room : Infinity),
    keptBytes: () => collected.bytes,
    take: (found) => collected.take(found),
    done: () => done(collected.content),
  });
}

/** Collects one page of a sorted list. Its cursor holds the last key of the previous page. */
function collectSortedPage(
  reading: Reading,
  order: ListOrder,
  done: (content: PageContent) => void,
): void {
  const { exchange, list } = reading;
  const { capacity, limits } = exchange.context;
  const { limit, shape, listOptions } = list;
  findCursorEntry(reading, (after) => {
    const { filter } = listOptions;
    const page = new SortedPage({ order, filter, limit, maxBytes: limits.listBytes, after });
    function* finish(): Steps<PageContent> {
      const { entries, more } = yield* page.finish();
      const items: string[] = [];
      let bytes = 0;
      for (const entry of entries) {
        const json = jsonEntry(entry, shape, exchange.context);
        items.push(json);
        bytes += json.length;
        if (bytes >= limits.listBytes) break;
        yield;
      }
      const isLast = !more && items.length === entries.length;
      return { items, prefixes: [], next: isLast ? undefined : entries[items.length - 1]?.key };
    }
    visitAll(reading, list, {
      visit: (entry) => page.add(entry),
      afterPage: (resume) => capacity.turns.run(page.trim(), resume),
      keptBytes: () => page.memoryBytes,
      done: () => capacity.turns.run(finish(), done),
    });
  });
}

/**
 * Passes `done` the entry that the pagination cursor points to, or `undefined` on the first page.
 * If the cursor is invalid, sends an error response instead.
 */
function findCursorEntry(reading: Reading, done: (entry: Selected | undefined) => void): void {
  const { exchange, list } = reading;
  const key = list.cursor?.next;
  if (key === undefined) return done(undefined);
  const refuse = (): void =>
    exchange.refuse(
      new Problem('invalid_cursor', '`cursor` names no key of this list: start again without it'),
    );
  if (!isInRange(key, list)) return refuse();
  let found: Selected | undefined;
  visitAll(
    reading,
    { start: key, end: keyAfter(key) },
    {
      visit: (entry) => (found = entry),
      done: () => (found === undefined ? refuse() : done(found)),
    },
  );
}

function jsonEntry(entry: Selected, shape: ListRequest['shape'], context: HttpContext): string {
  if (shape === 'previews') return jsonPreview(entry, context);
  return shape === 'keys' ? jsonKey(entry.key) : jsonItem(entry.key, entry.item, context.ttlOf);
}

/** One page of a list, limited by entries and by size. */
class ListPage {
  readonly #list: ListRequest;
  readonly #maxBytes: number;
  readonly #context: HttpContext;
  readonly #items: string[] = [];
  readonly #prefixes: string[] = [];
  #bytes = 0;
  /** Where the next page starts. */
  #next: Key | undefined;

  constructor(list: ListRequest, context: HttpContext) {
    this.#list = list;
    this.#maxBytes = context.limits.listBytes;
    this.#context = context;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get room(): number {
    return this.#list.limit - this.#items.length - this.#prefixes.length;
  }

  /** Values are read only for the items that are sent, so not for the keys of a group. */
  get detailOf(): RangeRead['detailOf'] {
    const { delimiter, listOptions, shape } = this.#list;
    const ofName = detailForNames(listOptions);
    if (shape === 'keys') return () => ofName;
    if (delimiter === undefined) return undefined;
    return (key): Detail => (this.#groupOf(key) === undefined ? 'item' : ofName);
  }

  /** Adds scanned entries to the page. Returns the next key to scan, or `undefined` to stop. */
  take(page: ItemPage): Key | undefined {
    const { filter } = this.#list.listOptions;
    let afterGroup = '';
    for (const { key, item } of page.entries) {
      if (key < afterGroup) continue;
      if (filter !== undefined && !passes(item, filter)) continue;
      const group = this.#groupOf(key);
      if (group !== undefined) {
        const json = jsonKey(group);
        this.#prefixes.push(json);
        this.#bytes += json.length;
        const end = prefixEnd(group);
        if (end === undefined || this.#isFull) return this.#resume(end);
        afterGroup = end;
        continue;
      }
      this.#push(key, item);
      if (this.#isFull) {
        const isLast = page.next === undefined && page.entries.at(-1)?.key === key;
        return this.#resume(isLast ? undefined : keyAfter(key));
      }
    }
    return page.next !== undefined && page.next < afterGroup ? afterGroup : page.next;
  }

  get content(): PageContent {
    return { items: this.#items, prefixes: this.#prefixes, next: this.#next };
  }

  get #isFull(): boolean {
    return this.room === 0 || this.#bytes >= this.#maxBytes;
  }

  /** The key's group: its prefix up to and including the delimiter, if it has one. */
  #groupOf(key: Key): Key | undefined {
    const { delimiter, prefix } = this.#list;
    if (delimiter === undefined || !hasPrefix(key, prefix)) return undefined;
    const at = key.indexOf(delimiter, prefix.length);
    return at === -1 ? undefined : key.slice(0, at + delimiter.length);
  }

  #push(key: Key, item: Item): void {
    const json = jsonEntry({ key, item }, this.#list.shape, this.#context);
    this.#items.push(json);
    this.#bytes += json.length;
  }

  /** Returns the next key to scan. If the page is full, saves that key as the cursor instead. */
  #resume(at: Key | undefined): Key | undefined {
    if (!this.#isFull) return at;
    this.#next = at;
    return undefined;
  }
}
