/** Buffers the changes made by one slot's commands before they are applied to the store. */
import type { AccessState } from '../kv/access/access-records.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import type { Write } from '../kv/apply-context.ts';
import type { Authorship } from '../kv/authorship.ts';
import type { CommandId } from '../kv/command-id.ts';
import { type DeferredWrites, NO_DEFERRED_WRITES, withDeferred } from '../kv/deferred-writes.ts';
import type { Item } from '../kv/item.ts';
import type { KeyRange } from '../kv/key-range.ts';
import type { Key } from '../kv/key.ts';
import type { LeaseTimers } from '../kv/leases/lease-timers.ts';
import { ChangedKeys } from '../kv/merge-keys.ts';
import { Pace, type Pausable } from '../kv/pausable.ts';
import type { QuotaTable } from '../kv/quotas/quota-table.ts';
import { expanded } from '../kv/range-deletes/bulk-deletes.ts';
import { RangeTombstones } from '../kv/range-deletes/range-tombstones.ts';
import { END_OF_KEYS, isSystemKey } from '../kv/system-records.ts';
import type { RevisionWrites, State } from '../storage/state/state.ts';

export type StoreBeforeSlot = Pick<
  State,
  'revision' | 'waiting' | 'timers' | 'itemToReplace' | 'isInMemory'
> & { readonly index: Pick<State['index'], 'count'> };

export class SlotWork {
  readonly timeMs: number;
  revision: number;
  readonly #store: StoreBeforeSlot;
  /** The items that this slot has changed so far; `null` for a deleted key. */
  readonly changes = new Map<Key, Item | null>();
  readonly changedKeys = new ChangedKeys((key) => {
    const item = this.changes.get(key);
    return item === undefined ? undefined : item !== null;
  });
  /** Ranges deleted in this slot, which hide the store's keys. `changes` takes precedence. */
  readonly tombstones = new RangeTombstones();
  readonly revisions: RevisionWrites[] = [];
  readonly answers: { id: CommandId; answer: CommandAnswer }[] = [];
  /** System keys that were written. */
  readonly system: Key[] = [];
  /** Writes deferred until the next revision, from this slot and earlier ones. */
  waiting: DeferredWrites;
  /** The writes that this slot alone has deferred until the next revision. */
  noted: { answers: number; readonly writes: Write[] } = { answers: 0, writes: [] };
  timers: LeaseTimers;
  access: AccessState;
  readonly quotas: QuotaTable;
  isCompaction = false;
  /** The slot's last command skips updating `changes`, since no later command would read it. */
  isLastCommand = false;
  /** That of the command that is being applied. */
  authorship: Authorship | undefined;

  constructor(timeMs: number, store: StoreBeforeSlot, access: AccessState, quotas: QuotaTable) {
    this.quotas = quotas;
    this.#store = store;
    this.access = access;
    this.waiting = store.waiting;
    this.timers = store.timers;
    for (const [key, item] of this.waiting.writes) this.#set(key, item);
    this.timeMs = timeMs;
    this.revision = store.revision;
  }

  /** What the key holds after the earlier commands of the slot. */
  item(key: Key): Item | undefined {
    // Skip an empty map, because a lookup would still hash the whole key.
    const changed = this.changes.size === 0 ? undefined : this.changes.get(key);
    if (changed !== undefined) return changed ?? undefined;
    return this.tombstones.hides(key) ? undefined : this.#store.itemToReplace(key);
  }

  isInMemory(key: Key): boolean {
    return this.changes.has(key) || this.#store.isInMemory(key);
  }

  minKeysIn({ end = END_OF_KEYS, start }: KeyRange): number {
    if (!this.tombstones.isEmpty) return 0;
    return this.#store.index.count(start, end) - this.changes.size;
  }

  maxKeysIn({ end, start }: KeyRange): number {
    return this.#store.index.count(start, end) + this.changes.size;
  }

  /** Creates a new revision from these writes, unless there are none. */
  add(own: readonly Write[]): void {
    for (const write of this.#begin(own)) this.#change(write);
  }

  /** Creates a revision like `add`, but yields periodically and supports bulk deletes. */
  *addSteps(own: readonly Write[]): Pausable<void> {
    const pace = new Pace();
    const hasBulk = own.some(({ bulk }) => bulk !== undefined);
    if (hasBulk && !this.isLastCommand) yield* this.#hideRanges(own);
    for (const write of this.#begin(own, hasBulk)) {
      if (write.bulk === undefined) this.#change(write);
      pace.add(0);
      if (pace.isPauseDue) yield pace.take();
    }
  }

  /** Like `add`, but the new revision is `revision`, however far ahead that is. */
  jumpTo(revision: number, own: readonly Write[]): void {
    const writes = withDeferred(own, this.waiting);
    this.revision = revision - 1;
    this.add(writes.map(({ item, key }) => ({ key, item: item && { ...item, revision } })));
  }

  /** Hides the keys in bulk-deleted ranges, including keys written earlier in the same slot. */
  *#hideRanges(writes: readonly Write[]): Pausable<void> {
    const added = new RangeTombstones();
    for (const { bulk } of writes) {
      if (bulk === undefined) continue;
      added.add(bulk.range);
      this.tombstones.add(bulk.range);
    }
    const pace = new Pace();
    for (const key of this.changes.keys()) {
      if (added.hides(key)) this.changes.delete(key);
      pace.add(0);
      if (pace.isPauseDue) yield pace.take();
    }
  }

  /** Starts a new revision and returns all of its writes, including the deferred ones. */
  #begin(own: readonly Write[], hasBulk = false): readonly Write[] {
    if (own.length === 0) return own;
    const writes = withDeferred(own, this.waiting);
    this.waiting = NO_DEFERRED_WRITES;
    if (this.noted.answers > 0) this.noted = { answers: 0, writes: [] };
    this.revision += 1;
    const { authorship, revision } = this;
    this.revisions.push({ revision, writes: hasBulk ? expanded(writes) : writes, authorship });
    return writes;
  }

  #change(write: Write): void {
    const { item, key } = write;
    if (!this.isLastCommand) this.#set(key, item);
    if (!isSystemKey(key)) return;
    if (item !== undefined) this.system.push(key);
    this.quotas.update(write);
  }

  /** Defers writes to the next revision, instead of creating a revision just for them. */
  note(writes: readonly Write[]): void {
    const all = new Map(this.waiting.writes);
    for (const { item, key } of writes) {
      this.#set(key, item);
      all.set(key, item);
    }
    this.noted.writes.push(...writes);
    this.noted.answers += 1;
    this.waiting = { answers: this.waiting.answers + 1, writes: all };
  }

  #set(key: Key, item: Item | undefined): void {
    this.changes.set(key, item ?? null);
    this.changedKeys.add(key, item === undefined);
  }
}
