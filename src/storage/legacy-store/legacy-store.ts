/**
 * The legacy store keeps the key-value state in LevelDB, below cluster level 4. Reads go through
 * these layers, newest first:
 *
 *   pending     applied since the last flush started; a large slot has a layer of its own
 *   in flight   being written by the current flush
 *   cache       recently used items, of limited size; never older than the database
 *   database    everything up to `durablyApplied`
 *
 * `apply` changes only memory. `flush` writes everything pending in one synced batch, together with
 * the slot that the state has reached. After a crash the state therefore matches a prefix of the
 * log, and the slots after it are applied again.
 */
import { type LeaseTimers, NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import type { Write } from '../../kv/apply-context.ts';
import { type DeferredWrites, NO_DEFERRED_WRITES } from '../../kv/deferred-writes.ts';
import { type Item, UnreadItem, valueLength } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { type Pausable, runToEnd } from '../../kv/pausable.ts';
import { compactedRevisionIn, COMPACTION_KEY } from '../../kv/revisions.ts';
import { assert } from '../../runtime/assert.ts';
import type { Ballot } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { changeListWrites } from './change-list.ts';
import { ContentSum } from '../state/content-sum.ts';
import type { Database, DatabaseWrite } from '../database/database.ts';
import type { HistoryPruner } from './history-pruner.ts';
import { ItemCache } from './item-cache.ts';
import { changesOf, type Held, heldOf, StateLayer, type StateSource } from './state-layer.ts';
import { itemInHead, valueLengthIn } from './long-items.ts';
import type { LongItemMover } from './long-item-mover.ts';
import { RevisionView } from './revision-view.ts';
import {
  EMPTY_META,
  hashedMeta,
  META_KEY,
  metaAfter,
  type StateIdentity,
  type StateMeta,
  writeMeta,
} from '../state/state-meta.ts';
import { StateReader } from './state-reader.ts';
import { LegacyScrub } from './legacy-scrub.ts';
import type { RevisionWrites, ScrubPass, Size, State, StateChange } from '../state/state.ts';
import { type LegacySize, StateSize } from './state-size.ts';
import type { StateView } from '../state/state-view.ts';
import { checkStored, currentKey, decodeValue } from './state-records.ts';
import { readWhole, wholeItems } from './whole-items.ts';
import { inTurns, TURN_BYTES } from '../state/event-loop-turns.ts';
import { type ReadableDatabase, type WatchScan, watchedScans } from '../database/scans.ts';

export interface StateLimits {
  readonly cacheBytes: number;
  /** Maximum changes pruned from the history per flush. Large flushes get a higher limit. */
  readonly historyDeletions: number;
  readonly changeListBytes: number;
  /**
   * Maximum writes in a small slot. A small slot with no large values is applied in one step, into
   * an in-memory layer shared with other slots.
   */
  readonly joinedWrites: number;
  /** Record size from which an item is split into two records (long-items.ts). */
  readonly longBytes: () => number;
}

/** The maintenance tasks that run with each flush. */
export interface StateWork {
  readonly history: HistoryPruner;
  readonly mover: LongItemMover;
}

/** Options for an in-memory layer whose writes also go straight into the item cache. */
const CACHED = { isCached: true } as const;

/** Collects the writes of a slot, and the state checksum that includes them. */
interface SlotChanges {
  readonly layer: StateLayer;
  readonly sum: ContentSum;
}

export class LegacyStore extends StateReader implements State {
  readonly memoryBytes = 0;
  readonly recordBytes = (): number => 0;
  readonly flushFactor = 1;
  readonly #database: Database;
  /** A view of the database that reassembles large items. */
  readonly #whole: ReadableDatabase;
  readonly #identity: StateIdentity;
  readonly #limits: StateLimits;
  readonly #history: HistoryPruner;
  readonly #cache: ItemCache;
  readonly #mover: LongItemMover;
  readonly #size: StateSize;
  /** Layers waiting for the next flush, oldest first. There is always at least one. */
  #pending: readonly StateLayer[];
  #inFlight: readonly StateLayer[] = [];
  /** Whether a large slot is being applied incrementally, into a layer that is not yet visible. */
  #isDrafting = false;
  /** How many bytes of history the current flush deletes. */
  #freedInFlight = 0;
  #sum: ContentSum;
  #meta: StateMeta;
  #durable: StateMeta | undefined;
  #compactedRevision: number;
  #state: 'ready' | 'flushing' | 'failed' = 'ready';

  /** Throws a `StorageError` if the record of the last compaction cannot be read. */
  constructor(
    database: Database,
    identity: StateIdentity,
    limits: StateLimits,
    { history, mover }: StateWork,
    meta: StateMeta,
  ) {
    super();
    this.#database = database;
    this.#whole = wholeItems(database);
    this.#pending = [new StateLayer(limits.longBytes(), CACHED)];
    this.#identity = identity;
    this.#limits = limits;
    this.#history = history;
    history.begin(meta);
    this.#cache = new ItemCache(limits.cacheBytes);
    this.#mover = mover;
    this.#sum = new ContentSum(meta.contentSum);
    this.#meta = meta;
    this.#durable = meta === EMPTY_META ? undefined : meta;
    this.#size = new StateSize({ isEmpty: meta === EMPTY_META });
    this.#compactedRevision = this.#readCompaction();
  }

  get appliedUpTo(): Slot {
    return this.#meta.appliedUpTo;
  }

  /** The last slot that is applied and flushed, and so survives a crash. */
  get durablyApplied(): Slot {
    return this.#durable?.appliedUpTo ?? 0;
  }

  /** The meta record as last flushed, or `undefined` if there is none yet. */
  get durableMeta(): StateMeta | undefined {
    return this.#durable;
  }

  /** The slot at which this state was installed from a peer, or 0. */
  get base(): Slot {
    return this.#meta.base;
  }

  override get revision(): number {
    return this.#meta.revision;
  }

  /** Cluster time: the highest timestamp of any applied slot, so it never decreases. */
  get timeMs(): number {
    return this.#meta.timeMs;
  }

  get lineage(): StateMeta['lineage'] {
    return this.#meta.lineage;
  }

  get ballot(): Ballot {
    return this.#meta.ballot;
  }

  /** Membership and first slot of the epoch that the next slot belongs to. */
  get epoch(): Pick<StateMeta, 'membership' | 'epochFrom'> {
    return this.#meta;
  }

  /** System key writes deferred until the next revision. `item` does not include them. */
  get waiting(): DeferredWrites {
    return this.#meta.waiting ?? NO_DEFERRED_WRITES;
  }

  get timers(): LeaseTimers {
    return this.#meta.timers ?? NO_TIMERS;
  }

  /** A hash of the whole applied state. Equal on all replicas that have applied the same slots. */
  get hash(): string {
    const whole = this.#sum.copy();
    whole.add(META_KEY, hashedMeta(this.#meta));
    return whole.hex;
  }

  override get compactedRevision(): number {
    return this.#compactedRevision;
  }

  /** Key count and byte size, or `undefined` until the first scrub has counted them. */
  get size(): Size | undefined {
    const size = this.countedSize;
    return size && { keys: size.keys, bytes: size.bytes };
  }

  get countedSize(): LegacySize | undefined {
    return this.#size.with([...this.#inFlight, ...this.#pending].map(({ growth }) => growth));
  }

  /** Size of the superseded items that are kept, as of the last flush. */
  get historyBytes(): number {
    return this.#meta.historyBytes;
  }

  /** The newest revision whose history is gone, or is at least halfway to being discarded. */
  agingRevision(nowMs: number): number {
    return Math.max(this.#history.agingUpTo(nowMs, this.revision), this.#compactedRevision - 1);
  }

  /** Approximate memory that the next flush will free. */
  get pendingBytes(): number {
    return this.#pending.reduce((bytes, layer) => bytes + layer.bytes, 0);
  }

  /** Whether background work needs more flushes even if no slot is applied. */
  get hasPendingWork(): boolean {
    return this.#durable !== undefined && this.#mover.isActive;
  }

  get flushing(): boolean {
    return this.#state === 'flushing';
  }

  /** Reads an item synchronously. Throws a `DamagedRecordError` rather than return a wrong one. */
  item(key: Key): Item | undefined {
    const held = this.#held(key);
    const { stored, whole } = held;
    if (stored === undefined || whole !== undefined) return itemOf(held);
    return decodeValue(readWhole(this.#database, key, { stored, whole }));
  }

  /** Like `item`, but reads the value of a large item only when it is used (kv/item.ts). */
  itemToReplace(key: Key): Item | undefined {
    const held = this.#held(key);
    const { stored, whole } = held;
    if (stored === undefined || whole !== undefined) return itemOf(held);
    return new UnreadItem(itemInHead(stored), valueLengthIn(stored), () => {
      return decodeValue(readWhole(this.#database, key, { stored, whole }));
    });
  }

  hasKeyInIndex(): boolean {
    return false;
  }

  isInMemory(): boolean {
    return true;
  }

  load(_: readonly Key[], done: (error: Error | undefined) => void): void {
    done(undefined);
  }

  apply(change: StateChange): void {
    runToEnd(this.applySteps(change));
  }

  /**
   * Like `apply`, but in steps. The changes of a large slot go into a new layer that nobody reads
   * until it is complete, so reads, flushes and hashes in between still see the state before the
   * slot.
   */
  *applySteps(change: StateChange): Pausable<void> {
    const { slot, revisions } = change;
    assert(slot === this.#meta.appliedUpTo + 1, 'slots are applied in order');
    const held = this.#heldIfShort(revisions);
    if (held !== undefined) {
      const draft = { layer: this.#newest, sum: this.#sum };
      let at = 0;
      for (const step of revisions) {
        for (const write of step.writes) {
          putInto(draft, write, held[at] ?? this.#held(write.key), step.revision);
          this.#cache.put(write.key, this.#held(write.key));
          at += 1;
        }
      }
    } else {
      this.#isDrafting = true;
      const draft = { layer: new StateLayer(this.#limits.longBytes()), sum: this.#sum.copy() };
      for (const { revision, writes } of revisions) {
        for (const write of writes) yield putInto(draft, write, this.#held(write.key), revision);
      }
      this.#pending = [...this.#pending, draft.layer];
      this.#sum = draft.sum;
      this.#isDrafting = false;
    }
    this.#meta = metaAfter(this.#meta, change);
    if (change.isCompaction === true) this.#compactedRevision = this.#readCompaction();
  }

  #readCompaction(): number {
    const item = this.waiting.writes.get(COMPACTION_KEY) ?? this.item(COMPACTION_KEY);
    return item === undefined ? 0 : compactedRevisionIn(item);
  }

  /**
   * Looks up the current record of each key that a slot writes, in write order. Returns `undefined`
   * if the slot has too many writes, or too many bytes to hash, for one event loop turn.
   */
  #heldIfShort(revisions: readonly RevisionWrites[]): readonly Held[] | undefined {
    const count = revisions.reduce((sum, { writes }) => sum + writes.length, 0);
    if (count > this.#limits.joinedWrites) return undefined;
    const all: Held[] = [];
    let bytes = 0;
    for (const { writes } of revisions) {
      for (const { item, key } of writes) {
        const held = this.#held(key);
        bytes += (held.whole?.length ?? 0) + valueLength(item);
        if (bytes > TURN_BYTES) return undefined;
        all.push(held);
      }
    }
    return all;
  }

  get #newest(): StateLayer {
    const layer = this.#pending.at(-1);
    assert(layer !== undefined, 'there is always a pending layer');
    return layer;
  }

  /**
   * A view of the durable state with its history, or `undefined` if nothing is durable yet. Must be
   * closed.
   */
  openView(watchScan?: WatchScan): StateView | undefined {
    const durable = this.#durable;
    if (durable === undefined) return undefined;
    // Exclude from the view the history that the current flush deletes.
    const { oldestRevision } = this.#meta;
    const historyBytes = durable.historyBytes - this.#freedInFlight;
    const meta = { ...durable, oldestRevision, historyBytes };
    const onClosed = this.#history.keepAbove(oldestRevision);
    const database = watchedScans(this.#whole, watchScan);
    return new RevisionView({ database, identity: this.#identity, meta, onClosed });
  }

  /** Pins the history until the returned function is called. */
  keepHistory(): () => void {
    return this.#history.keepAbove(this.#meta.oldestRevision);
  }

  openScrub(watchScan?: WatchScan): ScrubPass | undefined {
    const view = this.openView(watchScan);
    return view === undefined ? undefined : new LegacyScrub(view, this.#size.beginCount());
  }

  /** Makes the applied slots durable. Only one flush may run at a time, and none after an error. */
  flush(done: (error: Error | undefined) => void): void {
    assert(this.#state === 'ready', `cannot flush while the state is ${this.#state}`);
    this.#state = 'flushing';
    const moved = this.#moved();
    const layers = moved === undefined ? this.#pending : [moved.layer, ...this.#pending];
    this.#pending = [new StateLayer(this.#limits.longBytes(), CACHED)];
    this.#inFlight = layers;
    const writes = this.#flushWrites(layers, moved?.position);
    const meta = this.#meta;
    this.#database.write(writes, { sync: true }, (error) => {
      if (error !== undefined) {
        this.#state = 'failed';
        return done(error);
      }
      this.#endFlush(layers, meta, done);
    });
  }

  protected override source(): StateSource {
    return {
      database: this.#whole,
      oldestRevision: this.#meta.oldestRevision,
      revision: this.#meta.revision,
      flushed: this.#durable?.revision ?? 0,
      layers: [...this.#inFlight, ...this.#pending],
    };
  }

  #held(key: Key): Held {
    const layered = heldIn(this.#pending, key) ?? heldIn(this.#inFlight, key);
    return layered ?? this.#cache.get(key) ?? this.#read(key);
  }

  #read(key: Key): Held {
    const recordKey = currentKey(key);
    const stored = this.#database.get(recordKey);
    if (stored !== undefined) checkStored(recordKey, key, stored);
    const held = heldOf(stored);
    this.#cache.put(key, held);
    return held;
  }

  /**
   * Builds an in-memory layer that splits large items into two records, skipping keys with pending
   * writes. Does nothing while a large slot is being applied, because that slot could copy the
   * unsplit item into the history.
   */
  #moved(): { readonly layer: StateLayer; readonly position: DatabaseWrite } | undefined {
    const found = this.#isDrafting ? undefined : this.#mover.take();
    if (found === undefined) return undefined;
    const layer = new StateLayer(this.#limits.longBytes());
    for (const { key, whole } of found.items) {
      if (heldIn(this.#pending, key) === undefined) layer.move(key, whole);
    }
    return { layer, position: found.position };
  }

  /** Builds a flush's writes. Raises `oldestRevision` first, so no read uses pruned history. */
  #flushWrites(
    layers: readonly StateLayer[],
    position: DatabaseWrite | undefined,
  ): Iterable<DatabaseWrite> {
    const { revision, timeMs } = this.#meta;
    const changes = changesOf(layers);
    const superseded = layers.reduce((bytes, layer) => bytes + layer.supersededBytes, 0);
    if (changes.length > 0) this.#history.hasMore(this.#meta, superseded);
    const historyBytes = this.#meta.historyBytes + superseded;
    const max = Math.max(this.#limits.historyDeletions, 2 * changes.length);
    const now = { timeMs, revision, historyBytes, compactedRevision: this.#compactedRevision };
    const due = this.#history.takeDue(now, max);
    this.#freedInFlight = due.bytes;
    this.#meta = {
      ...this.#meta,
      oldestRevision: due.oldestRevision,
      historyBytes: historyBytes - due.bytes,
      contentSum: this.#sum.hex,
    };
    const lists = changeListWrites({ timeMs, changes }, this.#limits.changeListBytes);
    const meta = writeMeta(this.#identity, this.#meta);
    const last = position === undefined ? [meta] : [position, meta];
    return allWrites(layers, lists, due.writes, last);
  }

  /** Finishes a flush. The flushed layers stay readable until stale cache entries are updated. */
  #endFlush(
    layers: readonly StateLayer[],
    meta: StateMeta,
    done: (error: Error | undefined) => void,
  ): void {
    inTurns(this.#database, this.#cacheSteps(layers), () => {
      this.#inFlight = [];
      this.#freedInFlight = 0;
      this.#durable = meta;
      this.#size.flushed(layers.map(({ growth }) => growth));
      this.#history.load((error) => {
        if (error !== undefined) return this.#finish(error, done);
        this.#mover.load((error) => this.#finish(error, done));
      });
    });
  }

  #finish(error: Error | undefined, done: (error: Error | undefined) => void): void {
    this.#state = error === undefined ? 'ready' : 'failed';
    done(error);
  }

  /**
   * Updates the cache with the writes of large slots, after their flush. Small slots update it
   * cheaply as they are applied, but doing so for a large one would expose a partly applied slot.
   */
  *#cacheSteps(layers: readonly StateLayer[]): Pausable<void> {
    for (const layer of layers.filter(({ isCached }) => !isCached)) {
      for (const [key, { current }] of layer.current()) {
        // Skip keys with pending writes: a small slot may have cached a newer item.
        if (heldIn(this.#pending, key) === undefined) this.#cache.put(key, current);
        yield current.stored?.length ?? 0;
      }
    }
  }
}

/** Returns the item of an in-memory record, decoding it on first use. */
function itemOf(held: Held): Item | undefined {
  if (held.item === undefined && held.whole !== undefined) held.item = decodeValue(held.whole);
  return held.item;
}

/** Adds a write to the slot's layer. Returns the number of record bytes processed. */
function putInto(
  { layer, sum }: SlotChanges,
  write: Write,
  before: Held,
  revision: number,
): number {
  const { item } = write;
  assert(
    item === undefined || item.revision === revision,
    'an item has the revision that wrote it',
  );
  return layer.put(write, before, revision, sum);
}

function heldIn(layers: readonly StateLayer[], key: Key): Held | undefined {
  for (let at = layers.length - 1; at >= 0; at -= 1) {
    const held = layers[at]?.get(key);
    if (held !== undefined) return held;
  }
  return undefined;
}

/** Lazily yields all database writes of one flush. */
function* allWrites(
  layers: readonly StateLayer[],
  lists: Iterable<DatabaseWrite>,
  deletions: Iterable<DatabaseWrite>,
  last: readonly DatabaseWrite[],
): Generator<DatabaseWrite> {
  for (const layer of layers) yield* layer.writes();
  yield* lists;
  yield* deletions;
  yield* last;
}
