/**
 * Runs the steps of a command against the state of one revision, while later slots are applied.
 * Nothing is written: the caller takes only the result.
 */
import type { View } from '../../kv/apply-context.ts';
import { type Item, UnreadItem, withoutValue } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { KEY_BYTES } from '../../kv/pausable.ts';
import { missing } from '../../runtime/assert.ts';
import type { Evaluation } from '../state/state.ts';
import type { Contents } from './contents.ts';
import type { IndexEntry } from './index/index-entry.ts';
import { readKeys } from './key-reads.ts';
import { type Disk, runNow, type Task } from './task.ts';

/** The work between two pauses, counted as in kv/pausable.ts. */
const STEP_BYTES = 256 * KEY_BYTES;
/** Finding an older version may block on the disk, so few fit into a step. */
const OLDER_VERSION_BYTES = 16 * KEY_BYTES;
const KEPT_OLDER_VERSIONS = 16_384;

/** Returns `undefined` if the revision leaves the history first. */
export function* evaluate<Result>(
  view: ViewAtRevision,
  { begin, pause }: Evaluation<Result>,
): Task<Result | undefined> {
  const steps = begin(view);
  while (view.isKept) {
    const { done, value } = steps.next();
    if (done === true) return value;
    if (typeof value === 'object') {
      yield* 'range' in value ? view.readRange(value.range, value.limit) : view.load(value.keys);
    }
    if (!view.goesOn(typeof value === 'number' ? value : 0)) {
      yield pause;
      view.beginStep();
    }
  }
  return undefined;
}

export class ViewAtRevision implements View {
  readonly #contents: Contents;
  readonly #disk: Disk;
  readonly #revision: number;
  /** The items of keys that have changed since, so that guards on one key share the search. */
  readonly #older = new Map<Key, Item | undefined>();
  #scanned: readonly Key[] = [];
  #bytes = 0;

  constructor(contents: Contents, disk: Disk, revision: number) {
    this.#contents = contents;
    this.#disk = disk;
    this.#revision = revision;
  }

  get isKept(): boolean {
    return this.#revision >= this.#contents.history.oldestRevision;
  }

  item(key: Key): Item | undefined {
    const entry = this.#contents.index.get(key);
    if (entry === undefined) return undefined;
    if (entry.revision > this.#revision) return this.#olderItem(key, entry);
    return entry.isDeleted
      ? undefined
      : new UnreadItem(entry, entry.valueBytes, this.#reader(entry));
  }

  scan(): readonly Key[] {
    return this.#scanned;
  }

  isInMemory(key: Key): boolean {
    return this.#coldEntry(key) === undefined;
  }

  goesOn(bytes: number): boolean {
    this.#bytes += KEY_BYTES + bytes;
    return this.#bytes < STEP_BYTES;
  }

  beginStep(): void {
    this.#bytes = 0;
  }

  *readRange(...[range, limit]: Parameters<View['scan']>): Task<void> {
    const keys = yield* readKeys(this.#contents, { limit, ...range }, this.#revision);
    this.#scanned = keys === 'compacted' ? [] : keys;
    this.#bytes += KEY_BYTES * this.#scanned.length;
  }

  /** Loads as many of the first values as one read of the disk takes. */
  *load(keys: readonly Key[]): Task<void> {
    yield* this.#contents.reader.batch(keys.flatMap((key) => this.#coldEntry(key) ?? []));
  }

  #coldEntry(key: Key): IndexEntry | undefined {
    const { index, reader } = this.#contents;
    const entry = index.get(key);
    const isCurrent = entry !== undefined && entry.revision <= this.#revision && !entry.isDeleted;
    return isCurrent && !reader.isInMemory(entry) ? entry : undefined;
  }

  #olderItem(key: Key, newest: IndexEntry): Item | undefined {
    if (this.#older.has(key)) return this.#older.get(key);
    if (this.#older.size === KEPT_OLDER_VERSIONS) this.#older.clear();
    const whole = this.#versionOf(newest);
    const item =
      whole && new UnreadItem(withoutValue(whole), whole.value.length, this.#reader(newest));
    this.#bytes += OLDER_VERSION_BYTES + newest.valueBytes + (whole?.value.length ?? 0);
    this.#older.set(key, item);
    return item;
  }

  #reader(entry: IndexEntry): () => Item {
    return () => this.#versionOf(entry) ?? missing('the item of a key that exists');
  }

  /** Blocks if the record is not in memory. Throws a `StorageError`. */
  #versionOf(entry: IndexEntry): Item | undefined {
    const { reader } = this.#contents;
    const current = entry.revision <= this.#revision ? reader.fromMemory(entry) : undefined;
    return (current ?? runNow(this.#disk, reader.versionsAt([entry], this.#revision))[0])?.item;
  }
}
