/** `synod ls`: lists or counts keys. */
import type { Selection } from '../../client/client.ts';
import { SynodError } from '../../client/errors.ts';
import { isObject } from '../../client/json.ts';
import type { ReadOptions } from '../../client/options.ts';
import { KV, type RangePage } from '../../client/routes/kv.ts';
import type { SavedKeys } from '../backup/saved-keys.ts';
import { orFromBackup } from './from-backup.ts';
import { noteWildcard } from './meant-prefix.ts';
import { visible } from './partial-lists.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Output } from '../output.ts';
import { shownKey } from './key-argument.ts';

export interface ListOptions {
  readonly start?: string;
  readonly end?: string;
  readonly order?: Selection['order'];
  readonly descending?: boolean;
  readonly minRevision?: string;
  readonly maxRevision?: string;
  readonly minCreateRevision?: string;
  readonly maxCreateRevision?: string;
  readonly long?: boolean;
  readonly count?: boolean;
  readonly delimiter?: string;
  readonly limit?: string;
  readonly revision?: string;
  readonly consistency?: ReadOptions['consistency'];
  /** Ends each key with a zero byte, for `xargs -0`. */
  readonly null?: boolean;
}

const HEAD = ['KEY', 'REVISION', 'BYTES', 'ENDS IN'];
const PAGE_ITEMS = 1000;
/** A name costs little beside a request. */
const PAGE_NAMES = 10_000;

export const list = orFromBackup(listKeys);

async function listKeys(
  { args, options, session }: Call<ListOptions>,
  saved?: SavedKeys,
): Promise<void> {
  const {
    consistency,
    count = false,
    delimiter,
    descending,
    end,
    long = false,
    order,
    start,
  } = options;
  const given = { ...options, json: session.options.json };
  for (const name of ['limit', 'delimiter', 'long', 'null'] as const) {
    refuseBeside(given, name, ['count']);
  }
  refuseBeside(given, 'null', ['long', 'json']);
  const [prefix = ''] = args;
  const revision =
    options.revision === undefined ? undefined : parseWhole('--revision', options.revision);
  const range = { prefix, start, end, order, descending, ...filterOf(options) };
  const at = { revision, consistency };
  if (count) {
    const counted = saved
      ? await countIn(saved, range)
      : await session.read((client, call) =>
          client.send(visible(KV.count(range, { ...at, ...call }), session.out)),
        );
    if (counted.count === 0) noteWildcard({ session }, 'ls', prefix);
    return session.out.json(session.isJson ? counted : counted.count);
  }
  let left = options.limit === undefined ? Infinity : parseWhole('--limit', options.limit, 1);
  const isShort = !long && !session.isJson;
  let limit: number | undefined = Math.min(left, isShort && !delimiter ? PAGE_NAMES : PAGE_ITEMS);
  let isFirst = true;
  const pages =
    saved?.pages(range, { delimiter: delimiter ?? '', limit: left }) ??
    session.pages<RangePage<unknown>>((client, call) => {
      const read = () => {
        const page = (isShort ? KV.keys : KV.range)(range, { ...at, delimiter, limit, ...call });
        return client.send(visible<RangePage<unknown>>(page, session.out));
      };
      return read().catch((error: unknown) => {
        if (!(error instanceof SynodError) || error.problem['parameter'] !== 'limit') throw error;
        // The replica has a lower `limits.listItems`.
        limit = undefined;
        return read();
      });
    });
  for await (const page of pages) {
    const entries = entriesOf(page).slice(0, left);
    left -= entries.length;
    await print({ options, session }, entries, isFirst);
    if (isFirst && entries.length === 0 && !page.next) noteWildcard({ session }, 'ls', prefix);
    isFirst = false;
    if (left === 0) return;
  }
}

async function countIn(saved: SavedKeys, range: Selection) {
  let count = 0;
  for await (const { items } of saved.pages(range)) count += items.length;
  return { revision: saved.head.revision, count };
}

function filterOf(options: ListOptions): Selection {
  return {
    minRevision: boundOf('--min-revision', options.minRevision),
    maxRevision: boundOf('--max-revision', options.maxRevision),
    minCreateRevision: boundOf('--min-create-revision', options.minCreateRevision),
    maxCreateRevision: boundOf('--max-create-revision', options.maxCreateRevision),
  };
}

function boundOf(flag: string, text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseWhole(flag, text, 1);
}

/** Merges a page's items and common prefixes into one list, sorted by key. */
function entriesOf({ items, prefixes }: RangePage<unknown>): readonly unknown[] {
  return prefixes.length === 0 ? items : [...items, ...prefixes].toSorted(byKey);
}

function byKey(one: unknown, other: unknown): number {
  return Buffer.compare(keyBytes(one), keyBytes(other));
}

function keyBytes(entry: unknown): Buffer {
  if (!isObject(entry)) return Buffer.from(String(entry));
  const { key, key64, prefix64 } = entry;
  const encoded = key64 ?? prefix64;
  return typeof encoded === 'string' ? Buffer.from(encoded, 'base64url') : Buffer.from(String(key));
}

async function print(
  { options, session }: Pick<Call<ListOptions>, 'options' | 'session'>,
  entries: readonly unknown[],
  isFirst: boolean,
): Promise<void> {
  const { out } = session;
  if (session.isJson) {
    await out.bytes(entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
  } else if (options.long === true) {
    out.table(
      HEAD,
      entries.map((entry) => rowOf(entry, out)),
      { hasHead: isFirst },
    );
  } else if (options.null === true) {
    for (const entry of entries) await out.bytes(Buffer.concat([keyBytes(entry), Buffer.of(0)]));
  } else {
    await out.bytes(entries.map((entry) => `${out.cell(shownKey(entry))}\n`).join(''));
  }
}

function rowOf(entry: unknown, out: Output): readonly string[] {
  if (!isObject(entry)) return [shownKey(entry), '', '', ''];
  const { encoding, revision, ttl = '', value } = entry;
  const bytes = Buffer.byteLength(String(value), encoding === 'base64' ? 'base64' : 'utf8');
  return [shownKey(entry), String(revision), String(bytes), out.duration(ttl)];
}
