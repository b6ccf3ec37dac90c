/**
 * Keeps the disk and the index from growing for ever. Once the changes of a segment have left the
 * history, and most of it is dead, the items that still live in it are appended again. Tombstones
 * leave the index when their deletion leaves the history.
 */
import type { Key } from '../../kv/key.ts';
import { assert } from '../../paxos/assert.ts';
import type { Contents } from './contents.ts';
import type { StoredRecord } from './record.ts';
import type { Segment } from './segments.ts';
import { NEXT_TURN, type Task } from './task.ts';

/** So the segments outside the history take at most twice the size of their items. */
const MAX_LIVE_SHARE = 1 / 2;
/**
 * While changes arrive, so many segments of the largest size may wait to be cleaned. More of their
 * items are overwritten meanwhile, and need not be moved.
 */
const WAITING_SEGMENTS = 2;
/** How much is read, and how many tombstones are looked at, in one turn of the event loop. */
const TURN_BYTES = 256 * 1024;
const TURN_TOMBSTONES = 1024;

export class Cleaner {
  readonly #contents: Contents;
  /** The segment that is being cleaned, and the place of its next record. */
  #cleaning: { readonly segment: Segment; place: number } | undefined;
  /** The pass over the tombstones: its next key, and the lowest revision that it has left. */
  #sweeping: { start: Key; oldestLeft: number } | undefined;
  /** No tombstone has a lower revision. */
  #oldestTombstone = 0;

  constructor(contents: Contents) {
    this.#contents = contents;
  }

  get hasWork(): boolean {
    return this.#cleaning !== undefined || this.#isSweepDue || this.#deadest() !== undefined;
  }

  /** Goes through about so many bytes of segments. `isBusy`: changes have arrived since the last call. */
  *clean(maxBytes: number, isBusy: boolean): Task<void> {
    const { segments } = this.#contents;
    for (let left = maxBytes; left > 0;) {
      this.#cleaning ??= this.#begin(isBusy ? WAITING_SEGMENTS * segments.maxBytes : 0);
      if (this.#cleaning === undefined) return;
      const { place, segment } = this.#cleaning;
      const end = segment.place + segment.length;
      if (segment.liveBytes === 0) {
        this.#cleaning = undefined;
        continue;
      }
      assert(place < end, 'nothing lives in a segment that was cleaned');
      const move = (record: StoredRecord): void => this.#move(record);
      this.#cleaning.place = yield* segments.scan(place, end, Math.min(left, TURN_BYTES), move);
      left -= this.#cleaning.place - place;
    }
  }

  #begin(waitingBytes: number): { readonly segment: Segment; place: number } | undefined {
    const { segments } = this.#contents;
    const segment = this.#deadest(waitingBytes);
    if (segment === undefined) return undefined;
    if (segment === segments.open) segments.seal();
    return { segment, place: segment.place };
  }

  /** `undefined` unless the segments that are worth cleaning have more than `waitingBytes`. */
  #deadest(waitingBytes = 0): Segment | undefined {
    const { history, segments } = this.#contents;
    let deadest: Segment | undefined;
    let lowest = MAX_LIVE_SHARE;
    let bytes = 0;
    for (const segment of segments.all) {
      const { lastRevision, length, liveBytes, place } = segment;
      const isWorthIt = segment === segments.open ? length >= segments.leastBytes : liveBytes > 0;
      const isOld = lastRevision <= history.oldestRevision && place + length <= segments.written;
      if (!isWorthIt || !isOld || liveBytes / length >= MAX_LIVE_SHARE) continue;
      bytes += length;
      if (liveBytes / length >= lowest) continue;
      deadest = segment;
      lowest = liveBytes / length;
    }
    return bytes > waitingBytes ? deadest : undefined;
  }

  #move({ item, key, place }: StoredRecord): void {
    if (item === undefined || this.#contents.index.get(key)?.place !== place) return;
    this.#contents.keep(key, item);
  }

  get #isSweepDue(): boolean {
    const { history, index } = this.#contents;
    const isAnyOld = index.size > index.live && this.#oldestTombstone <= history.oldestRevision;
    return isAnyOld || this.#sweeping !== undefined;
  }

  /** Looks at about so many tombstones. `revision`: those that come later are above it. */
  *sweep(max: number, revision: number): Task<void> {
    const { history, index } = this.#contents;
    for (let left = max; left > 0 && this.#isSweepDue; left -= TURN_TOMBSTONES) {
      if (left < max) yield NEXT_TURN;
      const pass = (this.#sweeping ??= { start: '', oldestLeft: revision + 1 });
      const old: Key[] = [];
      let seen = 0;
      const limit = Math.min(left, TURN_TOMBSTONES);
      index.scanDeleted(pass.start, (key, entry) => {
        pass.start = key;
        seen += 1;
        if (seen > limit) return false;
        if (entry.revision <= history.oldestRevision) old.push(key);
        else pass.oldestLeft = Math.min(pass.oldestLeft, entry.revision);
        return true;
      });
      for (const key of old) index.delete(key);
      if (seen > limit) continue;
      this.#oldestTombstone = pass.oldestLeft;
      this.#sweeping = undefined;
    }
  }
}
