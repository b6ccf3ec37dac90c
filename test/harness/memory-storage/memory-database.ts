/**
 * A database in memory with a simulated disk, for simulations and tests. One part is durable, and
 * the rest is lost in a crash. It has no clock and no randomness: the given scheduler runs each
 * completion, and the given functions decide each failure and what survives.
 *
 * It behaves as badly as LevelDB may. A write without a sync can be lost even if a later synced
 * write is kept. A write that was in progress at a crash, or that failed, may turn out to be
 * durable. After a failed write no sync means anything (src/storage/database/database.ts says why),
 * so whatever was written since may be lost.
 */
import {
  type Database,
  type DatabaseWrite,
  type Entry,
  type GetManyDone,
  type KeyRange,
  MAX_SCAN_ENTRIES,
  type ScanDone,
  type ScanRange,
  type WriteDone,
  type WriteOptions,
} from '../../../src/storage/database/database.ts';
import { asBuffer } from '../../../src/storage/database/bytes.ts';
import {
  type FileContents,
  type FileOperation,
  type FilesCrash,
  MemoryFiles,
  type Operation,
} from './memory-files.ts';
import { SortedByteMap } from './sorted-byte-map.ts';

/** Schedules the completion of an operation. `file` is set only for file operations. */
type Schedule = (complete: () => void, file?: FileOperation) => void;

export interface MemoryDatabaseOptions {
  /** Runs a completion later, never during the call. By default in a microtask. */
  readonly schedule?: Schedule;
  /** Called once at the start of each operation. Returning an error makes the operation fail. */
  readonly fail?: (operation: Operation) => Error | undefined;
}

export interface CrashOptions extends FilesCrash {
  /**
   * Called for each write that a crash may lose, in the order of the calls: a write that was not
   * synced, that failed or came after a failed one, or that was in progress. By default none
   * survives.
   */
  readonly survives?: (write: MemoryWrite) => boolean;
}

export interface MemoryWrite {
  readonly writes: readonly DatabaseWrite[];
  readonly sync: boolean;
  readonly state: 'underWay' | 'done' | 'failed';
}

interface JournalEntry {
  readonly writes: readonly DatabaseWrite[];
  readonly sync: boolean;
  state: 'underWay' | 'done' | 'failed';
}

/** How many writes without a sync are remembered for the next crash. */
const MAX_UNSYNCED = 64;
const NO_VALUE = new Uint8Array();

export class MemoryDatabase implements Database {
  readonly files: MemoryFiles;
  readonly #schedule: Schedule;
  readonly #fail: (operation: Operation) => Error | undefined;
  /** The contents that reads see, including unsynced writes. */
  #visible = new SortedByteMap();
  /** The contents that survive any crash. Excludes the writes still in `#journal`. */
  #durable = new SortedByteMap();
  /** Writes in call order, starting with the first one that a crash may lose. */
  #journal: JournalEntry[] = [];
  /** Counts crashes, so that completions from before a crash never run. */
  #life = 0;
  #isIntact = true;

  constructor(options: MemoryDatabaseOptions = {}) {
    this.#schedule = options.schedule ?? queueMicrotask;
    this.#fail = options.fail ?? (() => undefined);
    this.files = new MemoryFiles({
      complete: (operation, run) => this.#complete(run, operation),
      fail: this.#fail,
    });
  }

  /** False once a bit was flipped, which LevelDB's table checksums would reveal. */
  get isIntact(): boolean {
    return this.#isIntact;
  }

  write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    const error = this.#fail('write');
    const entry: JournalEntry = {
      writes: Array.from(writes, copyOf),
      sync: options.sync,
      state: 'underWay',
    };
    this.#journal.push(entry);
    this.#complete(() => {
      if (error === undefined) {
        entry.state = 'done';
        this.#visible.apply(entry.writes);
        this.#settleJournal();
      } else {
        entry.state = 'failed';
      }
      done(error);
    });
  }

  defer(run: () => void): void {
    this.#complete(run);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const error = this.#fail('get');
    if (error !== undefined) throw error;
    return this.#visible.get(key);
  }

  /** For fault injection `getMany` counts as a scan, because both are asynchronous. */
  getMany(keys: readonly Uint8Array[], done: GetManyDone): void {
    const error = this.#fail('scan');
    const values = error === undefined ? keys.map((key) => this.#visible.get(key)) : [];
    this.#complete(() => done(error, values));
  }

  scan(range: ScanRange, done: ScanDone): void {
    const error = this.#fail('scan');
    if (error !== undefined) {
      this.#complete(() => done(error, [], false));
      return;
    }
    const { entries, more } = readRange(this.#visible, range);
    this.#complete(() => done(undefined, entries, more));
  }

  /** Deletes a range key by key, so a crash may bring back some keys and not others. */
  clear({ gte, lt }: KeyRange, done: WriteDone): void {
    const error = this.#fail('write');
    const entries = [...this.#visible.range(gte, lt, false)].map(([key]): JournalEntry => {
      return { writes: [{ key }], sync: false, state: 'underWay' };
    });
    for (const entry of entries) this.#journal.push(entry);
    this.#complete(() => {
      for (const entry of entries) {
        entry.state = error === undefined ? 'done' : 'failed';
        if (error === undefined) this.#visible.apply(entry.writes);
      }
      this.#settleJournal();
      done(error);
    });
  }

  reclaim(_range: KeyRange, done: WriteDone): void {
    const error = this.#fail('write');
    this.#complete(() => done(error));
  }

  /**
   * Simulates a power failure. Writes that were not synced are lost, and operations in progress
   * never complete. The database can be used again at once, by the restarted replica.
   */
  crash(options: CrashOptions = {}): void {
    const survives = options.survives ?? (() => false);
    this.#life += 1;
    this.files.crash(options);
    let hasFailed = false;
    for (const entry of this.#journal) {
      hasFailed ||= entry.state === 'failed';
      const synced = entry.sync && entry.state === 'done' && !hasFailed;
      if (synced || survives(entry)) this.#durable.apply(entry.writes);
    }
    this.#journal = [];
    this.#visible = this.#durable.copy();
  }

  /**
   * Flips one bit of one durable value and returns its key, or `undefined` if nothing is stored.
   * `choose` picks the value and the bit: it returns an integer below its argument.
   */
  flipBit(choose: (below: number) => number): Uint8Array | undefined {
    const [key, value] = this.#durable.at(choose(Math.max(1, this.#durable.size))) ?? [];
    if (key === undefined || value === undefined || value.length === 0) return undefined;
    this.#isIntact = false;
    const damaged = value.slice();
    const bit = choose(8 * value.length);
    damaged[bit >> 3] = (damaged[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    const isSeen = this.#visible.get(key) === value;
    const writes = [{ key, value: damaged }];
    this.#durable.apply(writes);
    if (isSeen) this.#visible.apply(writes);
    return key;
  }

  /** Copies the records that would survive a worst-case power failure now. */
  durableCopy(): SortedByteMap {
    return this.#durable.copy();
  }

  /**
   * Replaces the whole content with an older copy, or with nothing. Call it after a crash. The
   * files are those of `files.durableCopy`.
   */
  replace(copy = new SortedByteMap(), files?: FileContents): void {
    this.files.replace(files);
    this.#life += 1;
    this.#journal = [];
    this.#durable = copy.copy();
    this.#visible = copy.copy();
  }

  close(): Promise<void> {
    this.files.close();
    return Promise.resolve();
  }

  #complete(complete: () => void, file?: FileOperation): void {
    const life = this.#life;
    this.#schedule(() => {
      if (life === this.#life) complete();
    }, file);
  }

  /**
   * Removes writes from the journal once no crash can lose them. An unsynced write keeps later
   * writes to the same keys in the journal. Beyond `MAX_UNSYNCED`, the oldest become durable.
   */
  #settleJournal(): void {
    const first = this.#journal.findIndex(({ state, sync }) => !sync || state !== 'done');
    const settled = this.#journal.splice(0, first < 0 ? this.#journal.length : first);
    for (const { writes } of settled) this.#durable.apply(writes);
    let unsynced = this.#journal.filter(({ sync }) => !sync).length;
    if (unsynced === 0) return;
    const heldBack = new Set<string>();
    const left: JournalEntry[] = [];
    for (const [index, entry] of this.#journal.entries()) {
      if (entry.state === 'failed') {
        left.push(...this.#journal.slice(index));
        break;
      }
      const isOld = !entry.sync && unsynced > MAX_UNSYNCED;
      const keys = entry.writes.map(({ key }) => asBuffer(key).toString('latin1'));
      const isFree = !keys.some((key) => heldBack.has(key));
      if (entry.state === 'done' && (entry.sync || isOld) && isFree) {
        this.#durable.apply(entry.writes);
      } else {
        left.push(entry);
        for (const key of keys) heldBack.add(key);
      }
      if (!entry.sync) unsynced -= 1;
    }
    this.#journal = left;
  }
}

function readRange(
  sorted: SortedByteMap,
  range: ScanRange,
): { entries: readonly Entry[]; more: boolean } {
  const maxBytes = range.maxBytes ?? Number.POSITIVE_INFINITY;
  const limit = Math.min(range.limit, MAX_SCAN_ENTRIES);
  const entries: Entry[] = [];
  let bytes = 0;
  for (const [key, value] of sorted.range(range.gte, range.lt, range.reverse ?? false)) {
    if (entries.length >= limit || bytes >= maxBytes) return { entries, more: true };
    const entry: Entry = [key, range.keysOnly === true ? NO_VALUE : value];
    entries.push(entry);
    bytes += key.length + entry[1].length;
  }
  return { entries, more: false };
}

function copyOf(write: DatabaseWrite): DatabaseWrite {
  const key = write.key.slice();
  return write.value === undefined ? { key } : { key, value: new Uint8Array(write.value) };
}
