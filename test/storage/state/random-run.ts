/** Runs a state store through random steps and compares it with a plain model. */
import assert from 'node:assert/strict';
import type { Item } from '../../../src/kv/item.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import type { Page, State } from '../../../src/storage/state/state.ts';
import type { Pausable } from '../../../src/kv/pausable.ts';
import { isSystemKey, systemKey } from '../../../src/kv/system-records.ts';
import { textOf } from '../records.ts';
import { seededRandom } from '../random.ts';

/** Revision, key, and the texts of the new and the previous item. */
type ModelChange = readonly [number, string, string | undefined, string | undefined];

function inOrder([revision, key]: ModelChange, [other, otherKey]: ModelChange): number {
  return revision - other || (key < otherKey ? -1 : 1);
}

/** Revision, and the text of the item, or `undefined` if it was deleted. */
type ModelEntry = readonly [number, string | undefined];

/** The plain model: the complete state after each revision. */
class Model {
  readonly states: ReadonlyMap<string, Item>[] = [new Map()];
  /** The revision after each slot. */
  readonly revisions: number[] = [0];

  get revision(): number {
    return this.states.length - 1;
  }

  get newest(): ReadonlyMap<string, Item> {
    return this.at(this.revision);
  }

  at(revision: number): ReadonlyMap<string, Item> {
    return this.states[revision] ?? new Map();
  }

  page(revision: number, start: string, end: string | undefined, limit: number) {
    const keys = [...this.at(revision).keys()].filter((key) => !isSystemKey(key)).toSorted();
    const range = keys.filter((key) => key >= start && (end === undefined || key < end));
    return {
      entries: range.slice(0, limit).map((key) => [key, textOf(this.at(revision).get(key)?.value)]),
      next: range[limit],
    };
  }

  /** In the order of revisions and keys. */
  changes(after: number, upTo: number, start: string, end: string | undefined): ModelChange[] {
    const changes: ModelChange[] = [];
    for (let revision = after + 1; revision <= upTo; revision += 1) {
      const before = this.at(revision - 1);
      const now = this.at(revision);
      for (const key of new Set([...before.keys(), ...now.keys()])) {
        const isWithin = key >= start && (end === undefined || key < end);
        const [item, old] = [now.get(key), before.get(key)];
        if (isWithin && !isSystemKey(key) && item !== old)
          changes.push([revision, key, textOf(item?.value), textOf(old?.value)]);
      }
    }
    return changes.toSorted(inOrder);
  }

  /** Newest first, without items superseded up to `oldestRevision`. */
  keyHistory(key: string, upTo: number, oldestRevision: number): readonly ModelEntry[] {
    const entries: ModelEntry[] = [];
    for (let revision = upTo; revision > 0; revision -= 1) {
      const [item, before] = [this.at(revision).get(key), this.at(revision - 1).get(key)];
      if (item !== before) entries.push([revision, textOf(item?.value)]);
      if (revision === oldestRevision) break;
    }
    const last = this.at(oldestRevision).get(key);
    const isListed = last === undefined || entries.some(([revision]) => revision === last.revision);
    if (!isListed) entries.push([last.revision, textOf(last.value)]);
    // A deletion at the oldest revision is no longer reported.
    return entries.filter(([revision, text]) => text !== undefined || revision > oldestRevision);
  }

  forgetAfter(slot: number): void {
    this.revisions.length = slot + 1;
    this.states.length = (this.revisions[slot] ?? 0) + 1;
  }
}

const ENDS = ['', 'a', 'a\0', 'a\0\x01', 'a\xff', 'aa', 'b', '\0', '\xff'];
const KEYS = [...ENDS.map((end) => `k${end}`), systemKey('k'), systemKey('a\0\x01')];

/** The kind of state that a run tests. */
export interface Subject {
  readonly historyMs: number;
  open(database: MemoryDatabase, done: (error: Error | undefined, store?: State) => void): void;
  /** A rare step of its own. */
  act(store: State): void;
  /** Looks at the disk after a crash. */
  inspect(database: MemoryDatabase): void;
}

/**
 * A store on a database whose completions wait until the run picks them. Each step of the run
 * completes one of them.
 */
export class Run {
  readonly model = new Model();
  readonly #random: () => number;
  readonly #waiting: (() => void)[] = [];
  readonly #database = new MemoryDatabase({ schedule: (run) => this.#waiting.push(run) });
  readonly #subject: Subject;
  #store: State | undefined;
  /** A slot that is being applied, which nobody may see yet, and the model's result for it. */
  #applying: { readonly steps: Pausable<void>; readonly end: () => void } | undefined;
  /** Number of slots that were interrupted by another step. */
  interrupted = 0;
  pagesRead = 0;
  pagesCompacted = 0;
  changesRead = 0;
  changesCompacted = 0;
  historyRead = 0;
  crashes = 0;
  counted = 0;

  constructor(seed: number, subject: Subject) {
    this.#subject = subject;
    this.#random = seededRandom(seed);
    this.#reopen();
  }

  get store(): State {
    if (this.#store === undefined) throw new Error('not open');
    return this.#store;
  }

  step(): void {
    const choice = this.#random();
    if (choice < 0.4) this.#apply();
    else if (choice < 0.5 && !this.store.flushing) this.store.flush(failWith);
    else if (choice < 0.65) this.#page();
    else if (choice < 0.68) this.#keys();
    else if (choice < 0.75) this.#changes();
    else if (choice < 0.8) this.#keyHistory();
    else if (choice < 0.81) this.#crash();
    else if (choice < 0.82) this.#subject.act(this.store);
    else if (choice < 0.84) this.#count();
    else for (let count = 1 / (1.01 - this.#random()); count >= 1; count -= 1) this.#complete();
    this.#checkItem();
    this.#checkHistory();
  }

  drain(): void {
    while (this.#waiting.length > 0) this.#complete();
  }

  #complete(): void {
    const [run] = this.#waiting.splice(Math.floor(this.#random() * this.#waiting.length), 1);
    run?.();
  }

  #apply(): void {
    this.#applying ??= this.#begin();
    if (this.#applying.steps.next().done !== true) {
      this.interrupted += 1;
      return;
    }
    this.#applying.end();
    this.#applying = undefined;
  }

  #begin(): { readonly steps: Pausable<void>; readonly end: () => void } {
    const slot = this.store.appliedUpTo + 1;
    const states: ReadonlyMap<string, Item>[] = [];
    const revisions = [];
    for (let count = Math.floor(this.#random() * 3); count > 0; count -= 1) {
      const revision = this.model.revision + states.length + 1;
      const state = new Map(states.at(-1) ?? this.model.newest);
      const writes = [];
      for (const key of this.#someKeys()) {
        const item = this.#random() < 0.7 ? this.#item(state.get(key), revision) : undefined;
        if (item === undefined) state.delete(key);
        else state.set(key, item);
        writes.push({ key, item });
      }
      states.push(state);
      revisions.push({ revision, writes });
    }
    const end = (): void => {
      this.model.states.push(...states);
      this.model.revisions[slot] = this.model.revision;
    };
    return { steps: this.store.applySteps({ slot, timeMs: timeOf(slot), revisions }), end };
  }

  #item(before: Item | undefined, revision: number): Item {
    return {
      value: Buffer.from(`${revision}:${'x'.repeat(Math.floor(this.#random() * 50))}`),
      contentType: 'a/b',
      createRevision: before?.createRevision ?? revision,
      revision,
      version: (before?.version ?? 0) + 1,
    };
  }

  #someKeys(): readonly string[] {
    const chosen = KEYS.filter(() => this.#random() < 0.15);
    return chosen.length > 0 ? chosen : [this.#key()];
  }

  /** For a range of client keys. */
  #bound(): string {
    return `k${ENDS[Math.floor(this.#random() * ENDS.length)] ?? ''}`;
  }

  #key(): string {
    return KEYS[Math.floor(this.#random() * KEYS.length)] ?? '';
  }

  #page(): void {
    const { revision: newest } = this.model;
    const revision = Math.max(0, newest - Math.floor(this.#random() * 12));
    const start = this.#random() < 0.5 ? '' : this.#bound();
    const end = this.#random() < 0.5 ? undefined : this.#bound();
    const limit = 1 + Math.floor(this.#random() * 6);
    const expected = this.model.page(revision, start, end, limit);
    const query = { start, end, revision, limit, maxBytes: 10_000 };
    this.store.page(query, (error, page) => {
      failWith(error);
      this.#checkPage(page, revision, expected);
    });
  }

  #checkPage(page: Page, revision: number, expected: ReturnType<Model['page']>): void {
    if (page.type === 'page') {
      const entries = page.entries.map(({ key, item }) => [key, textOf(item.value)]);
      assert.deepEqual({ entries, next: page.next }, expected);
      this.pagesRead += 1;
    } else {
      assert.equal(page.type, 'compacted');
      assert.ok(revision < this.store.oldestRevision);
      this.pagesCompacted += 1;
    }
  }

  #changes(): void {
    const revision = this.model.revision;
    const after = Math.max(0, revision + 2 - Math.floor(this.#random() * 14));
    const start = this.#random() < 0.5 ? '' : this.#bound();
    const end = this.#random() < 0.5 ? undefined : this.#bound();
    const withBefore = this.#random() < 0.5;
    const limit = 1 + Math.floor(this.#random() * 6);
    const range = { start, end };
    const was = this.model.changes(after, revision, start, end);
    const maxBytes = this.#random() < 0.5 ? 50 : 10_000;
    this.store.changes({ after, range, withBefore, limit, maxBytes }, (error, found) => {
      failWith(error);
      if (found.type === 'compacted') {
        assert.ok(after < this.store.oldestRevision);
        this.changesCompacted += 1;
        return;
      }
      assert.ok(found.upTo <= Math.max(after, revision));
      assert.ok(found.upTo > after || revision <= after);
      const told = found.changes.map(({ before, item, key, revision }): ModelChange => {
        return [revision, key, textOf(item?.value), textOf(before?.value)];
      });
      const expected = was.filter(([at]) => at <= found.upTo);
      assert.deepEqual(
        told.toSorted(inOrder),
        withBefore ? expected : expected.map(([at, key, item]) => [at, key, item, undefined]),
      );
      assert.deepEqual(
        told.map(([at]) => at),
        told.map(([at]) => at).toSorted((a, b) => a - b),
      );
      this.changesRead += told.length;
    });
  }

  /** Reads page after page to the end, while the run continues. */
  #keyHistory(): void {
    const key = this.#key();
    const upTo = this.model.revision;
    const limit = 1 + Math.floor(this.#random() * 6);
    const everything = this.model.keyHistory(key, upTo, 0);
    const told: ModelEntry[] = [];
    const read = (below: number): void => {
      this.store.keyHistory({ key, below, limit, maxBytes: 10_000 }, (error, { entries, more }) => {
        failWith(error);
        for (const { item, revision } of entries) {
          if (revision <= upTo) told.push([revision, textOf(item?.value)]);
        }
        assert.deepEqual(told, everything.slice(0, told.length));
        assert.ok(entries.length <= limit);
        const last = entries.at(-1)?.revision;
        if (more && last !== undefined) return read(last);
        const { oldestRevision } = this.store;
        if (oldestRevision > upTo) return;
        const kept = this.model.keyHistory(key, upTo, oldestRevision);
        assert.ok(told.length >= kept.length);
        this.historyRead += told.length;
      });
    };
    read(Number.POSITIVE_INFINITY);
  }

  #keys(): void {
    const expected = [...this.model.newest.keys()].filter((key) => !isSystemKey(key)).toSorted();
    const revision = this.model.revision;
    this.store.keys({ start: 'k', end: 'l', limit: 100 }, (error, keys) => {
      failWith(error);
      if (revision >= this.store.oldestRevision) assert.deepEqual(keys, expected);
    });
  }

  #count(): void {
    const revision = Math.max(0, this.model.revision - Math.floor(this.#random() * 12));
    const range = { start: this.#bound(), end: this.#random() < 0.5 ? undefined : this.#bound() };
    const { entries } = this.model.page(revision, range.start, range.end, KEYS.length);
    this.store.count(range, revision, (error, count) => {
      failWith(error);
      if (count === 'compacted') return assert.ok(revision < this.store.oldestRevision);
      assert.equal(count, entries.length);
      this.counted += count;
    });
  }

  #checkItem(): void {
    const key = this.#key();
    const expected = this.model.newest.get(key);
    const { value, ...rest } = this.store.item(key) ?? {};
    assert.equal(textOf(value), textOf(expected?.value));
    if (expected !== undefined) {
      const { createRevision, revision, version } = expected;
      const { contentType } = expected;
      assert.deepEqual(rest, { contentType, createRevision, revision, version });
    }
  }

  /** Items superseded at `oldestRevision` may be deleted, so they must be old enough for that. */
  #checkHistory(): void {
    const { oldestRevision, timeMs } = this.store;
    if (oldestRevision === 0) return;
    const slot = this.model.revisions.findIndex((revision) => revision >= oldestRevision);
    assert.ok(timeMs - timeOf(slot) > this.#subject.historyMs, 'deleted too early');
  }

  /**
   * Slots that were not flushed are lost as a whole. A flush in progress may or may not survive.
   */
  #crash(): void {
    const { durablyApplied, appliedUpTo } = this.store;
    this.#waiting.length = 0;
    this.#applying = undefined;
    this.#database.crash({
      survives: () => this.#random() < 0.5,
      choose: (below) => Math.floor(this.#random() * below),
    });
    this.#subject.inspect(this.#database);
    this.#reopen();
    assert.ok(this.store.appliedUpTo >= durablyApplied);
    assert.ok(this.store.appliedUpTo <= appliedUpTo);
    this.model.forgetAfter(this.store.appliedUpTo);
    assert.equal(this.store.revision, this.model.revision);
    for (const key of KEYS) {
      const expected = textOf(this.model.newest.get(key)?.value);
      assert.equal(textOf(this.store.item(key)?.value), expected);
    }
    this.crashes += 1;
  }

  #reopen(): void {
    this.#subject.open(this.#database, (error, store) => {
      failWith(error);
      this.#store = store;
    });
    this.drain();
  }
}

function timeOf(slot: number): number {
  return slot * 10;
}

function failWith(error: Error | undefined): void {
  if (error !== undefined) throw error;
}
