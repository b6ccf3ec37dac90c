/**
 * Log-structured garbage collection. Once a segment is mostly garbage and its changes have expired
 * from the history, its live items are copied to the active segment.
 *
 * Invariants:
 *
 * - C1. Only a sealed, durable segment whose changes have all left the history is cleaned.
 * - C2. A moved item loses its links to older versions, but those have already left the history.
 * - C3. A fully cleaned segment has no live items.
 * - C4. Copies fit the disk budget. At most one segment at a time borrows space beyond what is
 *   spare, and only one whose removal needs no checkpoint, which would take yet more space.
 */
import { assert } from '../../runtime/assert.ts';
import { oneAtATime } from '../../runtime/scratch.ts';
import type { Contents } from './contents.ts';
import type { DiskBudget } from './disk-budget.ts';
import type { StoredRecord } from './record.ts';
import type { Segment } from './segments.ts';
import type { Task } from './task.ts';

/** Clean segments with less than 50% live data, so disk use (history aside) at most doubles. */
const MAX_LIVE_SHARE = 1 / 2;
/**
 * Under write load, cleaning is delayed until this many full-size segments need it. The delay lets
 * more of their items be overwritten, so fewer have to be copied.
 */
const WAITING_SEGMENTS = 2;
/** Segment bytes that the cleaner reads per event loop turn. */
const TURN_BYTES = 256 * 1024;

/** The checkpoint status that the segment cleaner depends on. */
export interface CheckpointStatus {
  /** Startup replays the records from this offset on, so their segments cannot be removed. */
  readonly from: number;
  /** Disk space that the checkpoint in progress still needs. */
  readonly remainingBytes: number;
}

export class Cleaner {
  /** While space is being reclaimed: sealed segments to clean even if they are mostly live. */
  targets: ReadonlySet<Segment> | undefined;
  readonly #contents: Contents;
  readonly #budget: DiskBudget;
  readonly #checkpoint: () => CheckpointStatus;
  readonly #allocate = oneAtATime();
  /** The last segment whose cleaning overdrew the disk budget. Deleting it frees that space. */
  #borrower: Segment | undefined;
  /** The segment being cleaned, and the offset of its next record. */
  #cleaning: { readonly segment: Segment; offset: number } | undefined;

  constructor(contents: Contents, budget: DiskBudget, checkpoint: () => CheckpointStatus) {
    this.#contents = contents;
    this.#budget = budget;
    this.#checkpoint = checkpoint;
  }

  /** Disk space needed to finish cleaning the current segment. */
  get remainingBytes(): number {
    return this.#cleaning?.segment.liveBytes ?? 0;
  }

  get hasWork(): boolean {
    return this.#cleaning !== undefined || this.#deadest() !== undefined;
  }

  /** Cleans about `maxBytes` of segments. `isBusy`: writes have arrived since the last call. */
  *clean(maxBytes: number, isBusy: boolean): Task<void> {
    const { segments } = this.#contents;
    const mayWait = isBusy && this.targets === undefined;
    for (let left = maxBytes; left > 0;) {
      this.#cleaning ??= this.#begin(mayWait ? WAITING_SEGMENTS * segments.maxBytes : 0);
      if (this.#cleaning === undefined) return;
      const { offset, segment } = this.#cleaning;
      const end = segment.offset + segment.length;
      // Recheck the disk budget: free space may have shrunk since this segment was picked.
      if (segment.liveBytes === 0 || segment.liveBytes > this.#budget.maxBytes) {
        this.#cleaning = undefined;
        continue;
      }
      assert(segment !== segments.open && this.#isOld(segment), 'C1: a cleaned segment is old');
      assert(offset < end, 'C3: a cleaned segment has no live items');
      const move = (record: StoredRecord): void => this.#move(record);
      const bytes = Math.min(left, TURN_BYTES);
      this.#cleaning.offset = yield* segments.scan(offset, end, bytes, move, this.#allocate);
      left -= this.#cleaning.offset - offset;
    }
  }

  #begin(waitingBytes: number): { readonly segment: Segment; offset: number } | undefined {
    const { segments } = this.#contents;
    const segment = this.#deadest(waitingBytes);
    if (segment === undefined) return undefined;
    if (segment === segments.open) segments.seal();
    assert(segment.liveBytes <= Math.max(0, this.#budget.maxBytes), 'C4: the copies fit the disk');
    const neededBytes = segment.liveBytes + this.#checkpoint().remainingBytes;
    if (segment.liveBytes > 0 && neededBytes > this.#budget.spareBytes) this.#borrower = segment;
    return { segment, offset: segment.offset };
  }

  /**
   * Picks the segment with the lowest live ratio, once `waitingBytes` of segments need cleaning.
   */
  #deadest(waitingBytes = 0): Segment | undefined {
    const { segments } = this.#contents;
    const fits = this.#fitsBudget();
    let deadest: Segment | undefined;
    let lowest = 1;
    let bytes = 0;
    for (const segment of segments.all) {
      const { length, liveBytes } = segment;
      const isWorthIt = segment === segments.open ? length >= segments.minBytes : liveBytes > 0;
      const isSparse = liveBytes / length < MAX_LIVE_SHARE || this.targets?.has(segment) === true;
      if (!isWorthIt || !isSparse || !this.#isOld(segment) || !fits(segment)) continue;
      bytes += length;
      if (liveBytes / length >= lowest) continue;
      deadest = segment;
      lowest = liveBytes / length;
    }
    return bytes > waitingBytes ? deadest : undefined;
  }

  #isOld({ lastRevision, length, offset }: Segment): boolean {
    const { history, segments } = this.#contents;
    return lastRevision <= history.oldestRevision && offset + length <= segments.written;
  }

  #fitsBudget(): (segment: Segment) => boolean {
    const { maxBytes, spareBytes } = this.#budget;
    const { from, remainingBytes } = this.#checkpoint();
    const borrower = this.#borrower;
    const isOwed = borrower?.liveBytes === 0 && this.#contents.segments.all.includes(borrower);
    return ({ length, liveBytes, offset }) => {
      const mayBorrow = !isOwed && offset + length <= from;
      return liveBytes === 0 || liveBytes + remainingBytes <= (mayBorrow ? maxBytes : spareBytes);
    };
  }

  #move({ item, key, offset }: StoredRecord): void {
    if (item === undefined || this.#contents.index.get(key)?.offset !== offset) return;
    const { history } = this.#contents;
    assert(item.revision <= history.oldestRevision, 'C2: a moved item has left the history');
    this.#contents.keep(key, item);
  }
}
