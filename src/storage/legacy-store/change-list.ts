/**
 * A change list records what one flush changed. For each change, in order of revision, it names the
 * key and the size of the superseded item. Pruning uses these lists to delete old history
 * (history-pruner.ts), and watches use them to find events (change-reader.ts).
 *
 * A list is one record, which a snapshot transfer cannot split, so its size is limited. Further
 * changes go into the next list, even in the middle of a revision.
 *
 *   cluster time of the flush (8 bytes)
 *   for each change: revision (8)  length of the superseded item (4)  shape (1)  key size (2)  key
 *                    [revision of the superseded item (8)]
 *
 *   shape: bit 0 the key had an item before, bit 1 it has none now, bit 2 it is a system key,
 *   bit 3 it expired, bit 4 the superseded item is large (long-items.ts), so its revision follows
 */
import type { Key } from '../../kv/key.ts';
import { isSystemKey, unprefixed, systemKey } from '../../kv/system-records.ts';
import {
  readUint64,
  UINT32_BYTES,
  UINT64_BYTES,
  writeByteString,
  writeUint64,
} from '../database/bytes.ts';
import type { DatabaseWrite } from '../database/database.ts';
import { longItemKey } from './long-items.ts';
import {
  currentKey,
  historyListKey,
  LAST_PLACE,
  revisionOfList,
  supersededKey,
} from './state-records.ts';
import { openRecord, sealRecord } from '../state/state-meta.ts';

/** What happened to one key at one revision. */
export interface Change {
  readonly revision: number;
  readonly key: Key;
  /** Size of the superseded item's record, or `undefined` if there was none. */
  readonly superseded: number | undefined;
  /** The superseded item's revision, if it is large and stored in two records (long-items.ts). */
  readonly longItem: number | undefined;
  readonly isDeleted: boolean;
  /** Whether the key was deleted because it expired. */
  readonly isExpired: boolean;
}

export interface ChangeList {
  /** Cluster time of the flush: an upper bound on the time of every change in the list. */
  readonly timeMs: number;
  readonly changes: readonly Change[];
}

const TIME_BYTES = 8;
const SHAPE_BYTES = 1;
const KEY_LENGTH_BYTES = 2;
const CHANGE_BYTES = UINT64_BYTES + UINT32_BYTES + SHAPE_BYTES + KEY_LENGTH_BYTES;
const SUPERSEDES = 1;
const DELETES = 2;
const SYSTEM = 4;
const EXPIRES = 8;
const LONG = 16;

/** Encodes the changes as list records, starting a new list once one reaches `listBytes`. */
export function* changeListWrites(
  { changes, timeMs }: ChangeList,
  listBytes: number,
): Generator<DatabaseWrite> {
  /** Tracks a revision that is split across change lists, and how many lists it has so far. */
  let broken = { revision: 0, lists: 0 };
  let from = 0;
  let bytes = 0;
  for (const [at, change] of changes.entries()) {
    const { revision } = change;
    bytes += bytesOf(change);
    const next = changes[at + 1];
    if (next !== undefined && bytes < listBytes) continue;
    const lists = broken.revision === revision ? broken.lists : 0;
    const continues = next?.revision === revision;
    const last = lists > 0 ? LAST_PLACE : undefined;
    const recordKey = historyListKey(revision, continues ? lists : last);
    if (continues) broken = { revision, lists: lists + 1 };
    const value = sealRecord(recordKey, encode(changes.slice(from, at + 1), timeMs, bytes));
    yield { key: recordKey, value };
    from = at + 1;
    bytes = 0;
  }
}

function bytesOf({ key, longItem }: Change): number {
  return CHANGE_BYTES + unprefixed(key).length + (longItem === undefined ? 0 : UINT64_BYTES);
}

/** Encodes one change list. `length` is the total encoded size of the changes. */
function encode(changes: readonly Change[], timeMs: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(TIME_BYTES + length);
  let at = bytes.writeDoubleBE(timeMs, 0);
  for (const { isDeleted, isExpired, key, longItem, revision, superseded } of changes) {
    at = writeUint64(bytes, revision, at);
    at = bytes.writeUInt32BE(superseded ?? 0, at);
    const name = unprefixed(key);
    const shape = (superseded === undefined ? 0 : SUPERSEDES) + (isDeleted ? DELETES : 0);
    const kind = (isSystemKey(key) ? SYSTEM : 0) + (isExpired ? EXPIRES : 0);
    at = bytes.writeUInt8(shape + kind + (longItem === undefined ? 0 : LONG), at);
    at = bytes.writeUInt16BE(name.length, at);
    at = writeByteString(bytes, name, at);
    if (longItem !== undefined) at = writeUint64(bytes, longItem, at);
  }
  return bytes;
}

/** A cursor that decodes a change list lazily. Throws a `DamagedStateError` on corruption. */
export class OpenList {
  readonly recordKey: Uint8Array;
  readonly timeMs: number;
  readonly lastRevision: number | undefined;
  readonly #content: Buffer;
  #at = TIME_BYTES;

  constructor(recordKey: Uint8Array, value: Uint8Array) {
    this.recordKey = recordKey;
    this.lastRevision = revisionOfList(recordKey);
    this.#content = openRecord(recordKey, value, 'a list of changes');
    this.timeMs = this.#content.readDoubleBE(0);
  }

  /** Revision of the next change, or `undefined` at the end. */
  get nextRevision(): number | undefined {
    return this.#at < this.#content.length ? readUint64(this.#content, this.#at) : undefined;
  }

  /** Byte offset of the next change in the list. */
  get position(): number {
    return this.#at;
  }

  take(): Change {
    const at = this.#at;
    this.#at = endOfChange(this.#content, at);
    return changeAt(this.#content, at);
  }

  /** Like `take`, but does not decode the change. */
  pass(): Pick<Change, 'revision' | 'superseded'> {
    const at = this.#at;
    this.#at = endOfChange(this.#content, at);
    return { revision: readUint64(this.#content, at), superseded: supersededAt(this.#content, at) };
  }

  /** Database keys of the items superseded by a range of changes. Does not move the cursor. */
  *supersededKeys(from: number, to: number): Generator<Buffer> {
    const bytes = this.#content;
    for (let at = from, end = at; at < to; at = end) {
      end = endOfChange(bytes, at);
      const { key, longItem, revision, superseded } = changeAt(bytes, at);
      if (superseded === undefined) continue;
      const current = currentKey(key);
      yield supersededKey(current, revision);
      if (longItem !== undefined) yield longItemKey(current, longItem);
    }
  }

  /** Skips changes of earlier revisions. */
  skipBelow(revision: number): void {
    while ((this.nextRevision ?? revision) < revision) this.pass();
  }
}

const SHAPE_AT = UINT64_BYTES + UINT32_BYTES;
const LENGTH_AT = SHAPE_AT + SHAPE_BYTES;

function endOfName(content: Buffer, at: number): number {
  return at + CHANGE_BYTES + content.readUInt16BE(at + LENGTH_AT);
}

function endOfChange(content: Buffer, at: number): number {
  const isLong = (content.readUInt8(at + SHAPE_AT) & LONG) !== 0;
  return endOfName(content, at) + (isLong ? UINT64_BYTES : 0);
}

function supersededAt(content: Buffer, at: number): number | undefined {
  const isThere = (content.readUInt8(at + SHAPE_AT) & SUPERSEDES) !== 0;
  return isThere ? content.readUInt32BE(at + UINT64_BYTES) : undefined;
}

function changeAt(content: Buffer, at: number): Change {
  const shape = content.readUInt8(at + SHAPE_AT);
  const nameEnd = endOfName(content, at);
  const name = content.toString('latin1', at + CHANGE_BYTES, nameEnd);
  return {
    revision: readUint64(content, at),
    key: (shape & SYSTEM) === 0 ? name : systemKey(name),
    superseded: supersededAt(content, at),
    longItem: (shape & LONG) === 0 ? undefined : readUint64(content, nameEnd),
    isDeleted: (shape & DELETES) !== 0,
    isExpired: (shape & EXPIRES) !== 0,
  };
}
