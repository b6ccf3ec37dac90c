/**
 * Writes a state as the legacy store of versions up to 0.8.0 kept it. src/upgrade/legacy-store has
 * the layout, and test/released has states that those versions wrote themselves.
 */
import { crc32 } from 'node:zlib';
import { encodeItem, type Item } from '../../../src/kv/item.ts';
import type { Key } from '../../../src/kv/key.ts';
import { type LeaseTimers, NO_TIMERS } from '../../../src/kv/leases/lease-timers.ts';
import { isSystemKey, unprefixed } from '../../../src/kv/system-records.ts';
import { assert } from '../../../src/runtime/assert.ts';
import type { DatabaseWrite, Entry } from '../../../src/storage/database/database.ts';
import { importChecked, type ImportedChange } from '../../../src/storage/engine/engine-stream.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { resultOf, type Task } from '../../../src/storage/engine/task.ts';
import { ContentSum } from '../../../src/storage/state/content-sum.ts';
import {
  META_KEY,
  parseMeta,
  sealRecord,
  type StateIdentity,
  type StateMeta,
  withTimers,
  writeMeta,
} from '../../../src/storage/state/state-meta.ts';
import type { StatePart } from '../../../src/storage/state/state-view.ts';
import { withEncoded } from '../../../src/storage/state/timer-bytes.ts';
import { longItemKey } from '../../../src/upgrade/legacy-store/long-items.ts';
import { currentKey } from '../../../src/upgrade/legacy-store/records.ts';

export interface LegacyLayout {
  /** The size from which an item has two records. Level 1 and backups have none, the default. */
  readonly longBytes?: number;
  /** The changes in one list. A revision may span lists. */
  readonly listChanges?: number;
}

interface Listed extends ImportedChange {
  readonly timeMs: number;
  readonly before: Item | undefined;
}

/** Takes the items as of the oldest revision, and then each later change. */
export class LegacyWriter {
  timers: LeaseTimers = NO_TIMERS;
  readonly #layout: Required<LegacyLayout>;
  readonly #current = new Map<Key, Item>();
  readonly #changes: Listed[] = [];

  constructor({ listChanges = 5, longBytes = Infinity }: LegacyLayout = {}) {
    this.#layout = { listChanges, longBytes };
  }

  importItem(key: Key, item: Item): void {
    this.#current.set(key, item);
  }

  importChange(change: ImportedChange, timeMs: number): void {
    const { item, key } = change;
    this.#changes.push({ ...change, timeMs, before: this.#current.get(key) });
    if (item === undefined) this.#current.delete(key);
    else this.#current.set(key, item);
  }

  importTimers(bytes: Buffer): void {
    this.timers = withEncoded(this.timers, bytes);
  }

  /** All records, in the order of their keys. `meta` has the timers of the leases, if any. */
  records(identity: StateIdentity, meta: StateMeta): Entry[] {
    const sum = new ContentSum();
    const records = this.#lists();
    let historyBytes = 0;
    for (const [key, item] of this.#current) {
      sum.add(currentKey(key), sealedItem(key, item));
      records.push(...this.#stored(currentKey(key), key, item));
    }
    for (const { before, key, revision } of this.#changes) {
      if (before === undefined) continue;
      historyBytes += sealedItem(key, before).length;
      records.push(...this.#stored(supersededKey(key, revision), key, before));
    }
    const { value } = writeMeta(identity, { ...meta, contentSum: sum.hex, historyBytes });
    assert(value !== undefined, 'the meta record is a put');
    records.push([META_KEY, value]);
    return records.toSorted(([one], [other]) => Buffer.compare(one, other));
  }

  #stored(recordKey: Buffer, key: Key, item: Item): Entry[] {
    const whole = sealedItem(key, item);
    if (whole.length < this.#layout.longBytes) return [[recordKey, whole]];
    const digest = new ContentSum();
    digest.add(currentKey(key), whole);
    const words = Buffer.from(digest.hex, 'hex').swap32();
    const facts = encodeItem({ ...item, value: Buffer.of() });
    const head = Buffer.concat([Buffer.of(3), uint(4, whole.length), words, facts]);
    return [
      [recordKey, sealRecord(currentKey(key), head)],
      [longItemKey(currentKey(key), item.revision), whole],
    ];
  }

  #lists(): Entry[] {
    const lists: Entry[] = [];
    const { listChanges } = this.#layout;
    for (let at = 0; at < this.#changes.length; at += listChanges) {
      const changes = this.#changes.slice(at, at + listChanges);
      const { revision = 0, timeMs = 0 } = changes.at(-1) ?? {};
      const time = Buffer.alloc(8);
      time.writeDoubleBE(timeMs);
      const continues = this.#changes[at + listChanges]?.revision === revision;
      const key = Buffer.concat([
        Buffer.from('h'),
        uint(8, revision),
        uint(4, continues ? at : 2 ** 32 - 1),
      ]);
      const content = Buffer.concat([time, ...changes.map((change) => this.#listed(change))]);
      lists.push([key, sealRecord(key, content)]);
    }
    return lists;
  }

  #listed({ before, isExpired, item, key, revision }: Listed): Buffer {
    const bytes = before === undefined ? 0 : sealedItem(key, before).length;
    const isLong = before !== undefined && bytes >= this.#layout.longBytes;
    const bits = [before !== undefined, item === undefined, isSystemKey(key), isExpired, isLong];
    const shape = bits.reduce((sum, isSet, bit) => sum + (isSet === true ? 2 ** bit : 0), 0);
    const name = Buffer.from(unprefixed(key), 'latin1');
    const fields = [uint(8, revision), uint(4, bytes), uint(1, shape), uint(2, name.length), name];
    return Buffer.concat(isLong ? [...fields, uint(8, before.revision)] : fields);
  }
}

/** The records of a legacy store with the flushed state and history of this engine. */
export function* legacyRecordsOf(engine: Engine, layout?: LegacyLayout): Task<Entry[]> {
  const view = engine.openView();
  if (view === undefined) return [];
  const writer = new LegacyWriter(layout);
  for (let after: Uint8Array | undefined; ;) {
    const { entries } = yield* resultOf<StatePart>((done) => view.read(after, 1 << 20, done));
    for (const entry of entries) {
      [after] = entry;
      if (!META_KEY.equals(after)) {
        importChecked(writer, entry);
        continue;
      }
      view.close();
      const { identity, meta } = parseMeta(entry[1]);
      return writer.records(identity, withTimers(meta, writer.timers));
    }
  }
}

export function writesOf(records: readonly Entry[]): DatabaseWrite[] {
  return records.map(([key, value]) => ({ key, value }));
}

export function sealedItem(key: Key, item: Item): Buffer {
  return sealRecord(currentKey(key), encodeItem(item));
}

export function supersededKey(key: Key, revision: number): Buffer {
  const start = Buffer.concat([currentKey(key).subarray(0, -1), uint(8, revision)]);
  return Buffer.concat([start, uint(4, crc32(start))]);
}

function uint(bytes: number, value: number): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex');
}
