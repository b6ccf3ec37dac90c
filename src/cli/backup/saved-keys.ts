/** Reads the keys of a backup or an archive, without a cluster, in the shapes of the HTTP API. */
import { isUtf8 } from 'node:buffer';
import { type Source, withSource } from '../../backup/backup-source.ts';
import { apiDuration } from '../../client/item.ts';
import type { Key as GivenKey } from '../../client/names.ts';
import type { ItemJson, KeyRange, KeySelection, RangePage } from '../../client/routes/kv.ts';
import type { Key } from '../../kv/key.ts';
import { decodeLease, leaseKey } from '../../kv/leases/lease-records.ts';
import { ListSelection, passes } from '../../kv/list-selection.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import { UsageError } from '../../process/exit-status.ts';
import { asBuffer } from '../../storage/database/bytes.ts';
import { type BackupHead, readBackup } from '../../storage/state/backup-file.ts';
import { withBackup } from '../../recovery/backup-streams.ts';
import { ItemStream } from '../../recovery/item-stream.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import type { Session } from '../session.ts';
import { revisionText, type SourceFlags, sourceOptions, withProgress } from './source-options.ts';

/** Metadata read in a first pass, because a backup has leases and cluster time after the keys. */
interface Survey {
  readonly head: BackupHead;
  readonly timeMs: number;
  /** The expiry time of each lease that has keys, indexed by the lease's internal storage key. */
  readonly leases: ReadonlyMap<Key, number>;
}

/** Verifies the whole backup before `use` sees any of it. */
export async function withSavedKeys<Result>(
  { isCurl, out }: Session,
  location: string,
  flags: SourceFlags,
  use: (saved: SavedKeys) => Promise<Result>,
): Promise<Result> {
  if (isCurl) throw new UsageError('--curl has no effect with --from: leave out one of them');
  return withSource(
    { ...(await sourceOptions(location, flags, out)), rereads: true },
    async (source) => {
      const survey = await withBackup(
        withProgress(source.open(), out),
        async ({ content, head }) => {
          const leases = new Map<Key, number>();
          for await (const entries of content.items) {
            for (const { item, key } of entries) {
              if (item.lifetime?.type === 'lease') leases.set(leaseKey(item.lifetime.lease), 0);
              if (isSystemKey(key) && leases.has(key))
                leases.set(key, decodeLease(item.value).untilMs);
            }
          }
          for (const { lease, untilMs } of content.meta.timers?.slice() ?? [])
            if (leases.has(leaseKey(lease))) leases.set(leaseKey(lease), untilMs);
          return { head, timeMs: content.meta.timeMs, leases };
        },
      );
      return use(new SavedKeys(source, survey));
    },
  );
}

export class SavedKeys {
  readonly head: BackupHead;
  /** The cluster time of the backup, from which the TTLs of its items count. */
  readonly timeMs: number;
  /** The backup's revision and, if known, its time, formatted for messages. */
  readonly moment: string;
  readonly #source: Source;
  readonly #leases: Survey['leases'];

  constructor(source: Source, { head, leases, timeMs }: Survey) {
    this.head = head;
    this.timeMs = timeMs;
    this.moment = revisionText(head.revision, source);
    this.#source = source;
    this.#leases = leases;
  }

  async get(key: GivenKey): Promise<ItemJson | undefined> {
    const range = { start: key, end: Buffer.concat([Buffer.from(key), Buffer.of(0)]) };
    for await (const [entry] of this.#entries(range)) if (entry) return this.#jsonOf(entry);
    return undefined;
  }

  /** Lists a range like `kv.range`. `limit` only bounds the memory for sorting. */
  async *pages(
    range: KeySelection,
    { delimiter = '', limit = Infinity } = {},
  ): AsyncIterable<RangePage<ItemJson>> {
    const { descending = false, order: by = 'key' } = range;
    const {
      maxCreateRevision = 0,
      maxRevision = 0,
      minCreateRevision = 0,
      minRevision = 0,
    } = range;
    const filter = { minRevision, maxRevision, minCreateRevision, maxCreateRevision };
    const sorted =
      descending || by !== 'key'
        ? new ListSelection(limit, { order: { by, descending } })
        : undefined;
    if (sorted && delimiter !== '')
      throw new UsageError('--delimiter needs the ascending order of the keys');
    const [from, separator] = [keyOf(range.prefix).length, keyOf(delimiter)];
    let lastGroup = '';
    for await (const entries of this.#entries(range)) {
      const items: PageEntry[] = [];
      const groups: Key[] = [];
      for (const entry of entries.filter(({ item }) => passes(item, filter))) {
        const at = separator === '' ? -1 : entry.key.indexOf(separator, from);
        const group = at < 0 ? '' : entry.key.slice(0, at + separator.length);
        if (sorted) sorted.add(entry);
        else if (group === '') items.push(entry);
        else if (group !== lastGroup) groups.push(group);
        lastGroup = group;
      }
      if (items.length + groups.length > 0) yield this.#pageOf(items, groups);
    }
    yield this.#pageOf(sorted?.entries() ?? [], []);
  }

  async *#entries(range: KeyRange): AsyncIterable<readonly PageEntry[]> {
    const [prefix, start, end] = [keyOf(range.prefix), keyOf(range.start), keyOf(range.end)];
    if (range.end !== undefined && end < start)
      throw new UsageError('--end must not come before --start');
    const isPast = (key: Key): boolean =>
      isSystemKey(key) ||
      (range.end !== undefined && key >= end) ||
      (key > prefix && !key.startsWith(prefix));
    const stream = this.#source.open();
    try {
      const { frames } = await readBackup(stream);
      for await (const entries of new ItemStream('backup', this.head.slot, frames).items) {
        yield entries.filter(({ key }) => key >= start && key >= prefix && !isPast(key));
        if (entries.some(({ key }) => isPast(key))) return;
      }
    } finally {
      await stream.return();
    }
  }

  #pageOf(entries: readonly PageEntry[], groups: readonly Key[]): RangePage<ItemJson> {
    const prefixes = groups.map(keyJson).map((json) => ('key' in json ? json.key : json));
    return {
      revision: this.head.revision,
      items: entries.map((entry) => this.#jsonOf(entry)),
      prefixes,
      next: null,
    };
  }

  #jsonOf({ item, key }: PageEntry): ItemJson {
    const { contentType, createRevision, lifetime, revision, version } = item;
    const encoding = isUtf8(item.value) ? 'utf8' : 'base64';
    const value = asBuffer(item.value).toString(encoding);
    const json = Object.assign(keyJson(key), {
      value,
      encoding,
      contentType,
      createRevision,
      revision,
      version,
    } as const);
    if (lifetime === undefined) return json;
    const untilMs =
      lifetime.type === 'until'
        ? lifetime.untilMs
        : (this.#leases.get(leaseKey(lifetime.lease)) ?? 0);
    const ttl = apiDuration(Math.max(0, Math.floor(untilMs - this.timeMs)));
    return Object.assign(
      json,
      { ttl },
      lifetime.type === 'lease' ? { lease: `${lifetime.lease}` } : {},
    );
  }
}

function keyOf(given: GivenKey = ''): Key {
  return Buffer.from(given).toString('latin1');
}

function keyJson(key: Key): { readonly key: string } | { readonly key64: string } {
  const bytes = Buffer.from(key, 'latin1');
  return isUtf8(bytes) ? { key: bytes.toString() } : { key64: bytes.toString('base64url') };
}
