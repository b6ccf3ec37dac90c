/**
 * The engine's policy for reclaiming space. Normally it keeps its whole history and tolerates
 * segments that are half garbage. When disk or memory is low, it shortens the history and cleans
 * segments more aggressively. A defragmentation cleans in the same way, but discards only history
 * that clients have compacted.
 */
import type { KeyRange } from '../../kv/key-range.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type {
  DefragmentDone,
  DiskCapacity,
  DiskShortage,
  HistoryCut,
  HistoryCutCause,
  SpaceReclaimer,
} from '../state/space-reclaimer.ts';
import { COMPACTED_MS } from '../state/state-options.ts';
import type { State } from '../state/state.ts';
import type { Contents } from './contents.ts';
import type { Flusher } from './flusher.ts';
import { garbageOf, neededBelow, type Segment } from './segments.ts';

/** Minimum garbage ratio to clean a segment when disk space is low. Bounds write amplification. */
const SHORTAGE_GARBAGE_SHARE = 1 / 8;
const SEVERE_GARBAGE_SHARE = 1 / 64;
/** Fraction of the total garbage that a defragmentation may leave in mostly live segments. */
const LEFT_SHARE = 1 / 8;
/** Time for open watches to report a change before a defragmentation discards it. */
const DEFRAGMENT_HISTORY_MS = 1_000;
/** How long a defragmentation waits for disk space, since freed space shows up with a delay. */
const STARVED_MS = 1_000;

/** The size of a tombstone's record without its key. */
const TOMBSTONE_OVERHEAD_BYTES = 40;
const SAMPLED_KEYS = 32;

interface Defragmentation {
  /** Segments from this offset on were created after the defragmentation was requested. */
  readonly end: number;
  readonly minGarbageShare: number;
}

export class Reclaimer implements SpaceReclaimer {
  readonly #state: Pick<State, 'revision' | 'compactedRevision'>;
  readonly #contents: Contents;
  readonly #flusher: Flusher;
  /** The state's revision at each recent tick, oldest first, going back at least `COMPACTED_MS`. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  readonly #waiters = new Set<DefragmentDone>();
  #memoryHistoryMs: number | undefined;
  #defragmentation: Defragmentation | undefined;
  /** The last time that defragmentation was not blocked on disk space. */
  #unblockedAtMs = 0;

  constructor(
    state: Pick<State, 'revision' | 'compactedRevision'>,
    contents: Contents,
    flusher: Flusher,
  ) {
    this.#state = state;
    this.#contents = contents;
    this.#flusher = flusher;
  }

  /** Minimum garbage that justifies discarding history or sealing a segment: 1 MiB by default. */
  get #minGarbageBytes(): number {
    return this.#contents.segments.minBytes / 4;
  }

  watchDisk(disk: DiskCapacity): void {
    this.#flusher.budget.disk = disk;
  }

  limitHistoryForMemory(historyMs: number | undefined): void {
    this.#memoryHistoryMs = historyMs;
  }

  defragment(done: DefragmentDone): () => void {
    const { segments } = this.#contents;
    const leftBytes = LEFT_SHARE * garbageOf(segments.all);
    const bytes = segments.all.reduce((sum, { length }) => sum + length, 0);
    if (segments.open !== undefined && garbageOf([segments.open]) > 0) segments.seal();
    this.#defragmentation = {
      end: segments.open?.offset ?? segments.end,
      minGarbageShare: leftBytes / Math.max(1, bytes),
    };
    this.#waiters.add(done);
    return () => void this.#waiters.delete(done);
  }

  get isDefragmenting(): boolean {
    return this.#defragmentation !== undefined;
  }

  tombstoneBytes({ end = END_OF_KEYS, start }: KeyRange): number {
    const { index } = this.#contents;
    let [keys, bytes] = [0, 0];
    index.scan(start, end, Infinity, (key, { lifetime }) => {
      // Deleting a key with a lease or TTL writes a second tombstone, for its system record.
      bytes += (lifetime === undefined ? 1 : 2) * (TOMBSTONE_OVERHEAD_BYTES + key.length);
      keys += 1;
      return keys < SAMPLED_KEYS;
    });
    return keys < SAMPLED_KEYS ? bytes : (bytes / keys) * index.count(start, end);
  }

  stop(): void {
    this.#endDefragmentation('stopped');
  }

  tick(nowMs: number, shortage: DiskShortage | undefined): HistoryCut | undefined {
    const { index } = this.#contents;
    this.#samples.push({ atMs: nowMs, revision: this.#state.revision });
    while (nowMs - (this.#samples[1]?.atMs ?? nowMs) >= COMPACTED_MS) this.#samples.shift();
    const forDisk = this.#targetsOfShortage(shortage);
    const forRequest = this.#targetsOfDefragmentation();
    const cuts = [
      this.#cut('disk', forDisk.length > 0 ? shortage?.historyMs : undefined),
      this.#cut('memory', index.size > index.live ? this.#memoryHistoryMs : undefined),
    ];
    const isDefragmenting = forRequest.length > 0;
    const isUrgent = shortage !== undefined || isDefragmenting;
    const targets = isUrgent ? new Set([...forDisk, ...forRequest]) : undefined;
    this.#flusher.setTargets(targets, isDefragmenting);
    if (!isDefragmenting) this.#endDefragmentation('done');
    if (!isDefragmenting || !this.#isStarved(forRequest)) this.#unblockedAtMs = nowMs;
    else if (nowMs - this.#unblockedAtMs >= STARVED_MS) this.#endDefragmentation('diskFull');
    return cuts.findLast((cut) => cut !== undefined);
  }

  #targetsOfShortage(shortage: DiskShortage | undefined): readonly Segment[] {
    if (shortage === undefined) return [];
    const { segments } = this.#contents;
    const share = shortage.isSevere ? SEVERE_GARBAGE_SHARE : SHORTAGE_GARBAGE_SHARE;
    const sparse = segments.all.filter((segment) => isSparse(segment, share));
    const open = sparse.filter((segment) => segment === segments.open);
    if (garbageOf(open) >= this.#minGarbageBytes) segments.seal();
    const sealed = sparse.filter((segment) => segment !== segments.open);
    return garbageOf(sealed) >= this.#minGarbageBytes ? sealed : [];
  }

  /** Picks the segments to defragment, and discards the history that clients have compacted. */
  #targetsOfDefragmentation(): readonly Segment[] {
    const job = this.#defragmentation;
    if (job === undefined) return [];
    const { history, segments } = this.#contents;
    const { compactedRevision } = this.#state;
    const sparse = segments.all.filter(
      (segment) => segment.offset < job.end && isSparse(segment, job.minGarbageShare),
    );
    const pinnedAbove = (revision: number): number =>
      garbageOf(sparse.filter((segment) => neededBelow(segment) > revision));
    // Keep the compacted revision for watches that start at it, unless it pins a lot of garbage.
    const gain = pinnedAbove(compactedRevision - 1) - pinnedAbove(compactedRevision);
    const compacted = compactedRevision - Number(gain < this.#minGarbageBytes);
    history.discardUpTo(Math.min(compacted, this.#revisionBefore(DEFRAGMENT_HISTORY_MS)));
    const floor = Math.max(compacted, history.oldestRevision);
    return sparse.filter((segment) => neededBelow(segment) <= floor);
  }

  /** Whether lack of disk space is all that prevents cleaning these segments. */
  #isStarved(targets: readonly Segment[]): boolean {
    const { history, segments } = this.#contents;
    const awaitsHistory = (segment: Segment): boolean =>
      neededBelow(segment) > history.oldestRevision;
    const emptied = segments.all.filter(({ liveBytes }) => liveBytes === 0);
    return !this.#flusher.hasWork && ![...targets, ...emptied].some(awaitsHistory);
  }

  #endDefragmentation(outcome: Parameters<DefragmentDone>[0]): void {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    this.#defragmentation = undefined;
    for (const done of waiters) done(outcome);
  }

  #cut(cause: HistoryCutCause, historyMs: number | undefined): HistoryCut | undefined {
    if (historyMs === undefined) return undefined;
    const oldestRevision = this.#revisionBefore(historyMs);
    const isNew = this.#contents.history.discardUpTo(oldestRevision, cause);
    return isNew ? { cause, oldestRevision } : undefined;
  }

  /** The state's revision at least `ms` before the last tick, or 0 if no sample is that old. */
  #revisionBefore(ms: number): number {
    const nowMs = this.#samples.at(-1)?.atMs ?? 0;
    return this.#samples.findLast(({ atMs }) => nowMs - atMs >= ms)?.revision ?? 0;
  }
}

function isSparse({ length, liveBytes }: Segment, minGarbageShare: number): boolean {
  return length - liveBytes > minGarbageShare * length;
}
