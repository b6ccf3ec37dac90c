/**
 * Implements `Database` on LevelDB, using the `level` package.
 *
 * Writes use a chained batch, which hands each record to LevelDB at once. That costs the event loop
 * 15 to 20 times less than an array of operations (0.4 instead of 7 us a record, measured). A large
 * batch is assembled over several turns of the event loop.
 *
 * Iterators are short-lived because of a bug in the bundled LevelDB (1.20; google/leveldb issue
 * 320). `level` takes a snapshot for each iterator. A compaction that starts while there is a
 * snapshot keeps both the old and the new value of a key, and may end an SSTable between the two. A
 * later compaction may move only the SSTable with the new value down a level. `get` then finds the
 * old value first until the SSTables are merged again; iterators, which merge all levels, do not.
 * So each scan ends after a limited number of entries, bytes and milliseconds, and the caller
 * starts a new one after the last key.
 */
import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import { messageOf } from '../../runtime/errors.ts';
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
} from './database.ts';
import { lockDatabase, isLockedError, LOCK } from './closed-database.ts';
import { bytesAfter } from './scans.ts';
import { checkTables } from './damage-check/damaged-tables.ts';
import { DiskFiles } from './disk-files.ts';
import { type DriveCache, openDriveCache } from './drive-cache.ts';
import { FILES_FOLDER } from './files.ts';
import { asWriteError, isMediaError, StorageError } from './storage-error.ts';

export interface LevelOptions {
  /** Memtable size at which LevelDB flushes it to an SSTable. Up to two memtables are in memory. */
  readonly writeBufferBytes?: number;
  readonly blockCacheBytes?: number;
  /** Size of an SSTable block. LevelDB makes one system call for each block it writes. */
  readonly blockBytes?: number;
  /** Compresses SSTables with snappy. */
  readonly compression?: boolean;
  /** Skips the check on open if the SSTables total more bytes than this. Unlimited by default. */
  readonly maxCheckedBytes?: number;
  /** Treats any SSTable checksum error as damage, even if LevelDB could still parse the block. */
  readonly isStrict?: boolean;
  /** Creates the error to report when LevelDB finds corruption. Defaults to LevelDB's error. */
  readonly damageOf?: DamageOf;
}

type DamageOf = (cause: Error) => Error;

const MIB = 1024 * 1024;

/** The log's SSTables never overlap, and the state keeps little here, so more would save no work. */
const WRITE_BUFFER_BYTES = 4 * MIB;
const DEFAULT_BLOCK_BYTES = 4096;
const DEFAULT_BLOCK_CACHE_BYTES = 8 * MIB;
/** Limits on one iterator: bytes of keys and values read, and time open (for slow disks). */
const MAX_SCAN_BYTES = MIB;
const MAX_SCAN_MS = 50;
/** Bytes that an iterator reads between checks of its time limit. */
const SCAN_STEP_BYTES = 128 * 1024;
const NO_VALUE = new Uint8Array();
/** How much of a batch is assembled in one turn of the event loop. */
const TURN_WRITES = 2_000;
const TURN_WRITTEN_BYTES = MIB / 2;

/** Matches LevelDB's error for a missing or short file. A damaged name may contain a newline. */
const LOST_FILE = /^IO error: .+: (?:No such file or directory|Invalid argument)$/s;

/**
 * Picks a random write buffer size between 75% and 100% of `maxBytes`. Replicas get the same
 * writes, so without this jitter they would all flush an SSTable at the same moment, and every
 * quorum would be slow.
 */
export function staggeredBufferBytes(maxBytes: number): number {
  return maxBytes - randomInt(maxBytes / 4);
}

type ByteLevel = Level<Uint8Array, Uint8Array>;

/**
 * Creates the database if there is none; otherwise checks its SSTables first. Rejects with a
 * `StorageError` that says what to do.
 */
export async function openLevelDatabase(
  path: string,
  options: LevelOptions = {},
): Promise<LevelDatabase> {
  const { damageOf } = options;
  try {
    const isIntact = await refuseDamagedTables(path, options);
    const level = await openLevel(path, options);
    let cache: DriveCache | undefined;
    try {
      cache = await openDriveCache(path);
      // Opening has moved the journal's records to an SSTable, and the replica will rely on them.
      await cache?.flush();
    } catch (error) {
      await Promise.all([cache?.close(), level.close()]);
      throw error;
    }
    return new LevelDatabase(level, options, isIntact, cache);
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    throw damaged(cause, damageOf) ?? openError(path, cause);
  }
}

async function openLevel(path: string, options: LevelOptions): Promise<ByteLevel> {
  // The `Level` constructor starts opening the database; `open()` only waits for the result.
  const level: ByteLevel = new Level(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    writeBufferSize: options.writeBufferBytes ?? staggeredBufferBytes(WRITE_BUFFER_BYTES),
    cacheSize: options.blockCacheBytes ?? DEFAULT_BLOCK_CACHE_BYTES,
    blockSize: options.blockBytes ?? DEFAULT_BLOCK_BYTES,
    compression: options.compression ?? true,
  });
  await level.open();
  return level;
}

/** Returns whether all SSTables were verified. Throws a LevelDB-style error on corruption. */
async function refuseDamagedTables(
  path: string,
  { isStrict, maxCheckedBytes }: LevelOptions,
): Promise<boolean> {
  const check = await checkTables(path, { isStrict, maxTotalBytes: maxCheckedBytes });
  const { damage, isIntact } = check;
  if (damage === undefined) return isIntact;
  const still = existsSync(join(path, LOCK)) ? await damageWhileHeld(path, isStrict) : damage;
  if (still !== undefined) throw new Error(`Corruption: ${still}`);
  return false;
}

/**
 * Rechecks the SSTables while holding the database lock. Another process rewriting them can look
 * like corruption, and a false report could make the caller discard the database.
 */
async function damageWhileHeld(path: string, isStrict?: boolean): Promise<string | undefined> {
  const scratch = mkdtempSync(join(path, 'held-'));
  try {
    const hold = await lockDatabase(path, scratch);
    try {
      const { damage } = await checkTables(path, { isStrict });
      return damage;
    } finally {
      await hold.release();
    }
  } catch (error) {
    // A held lock is not damage. LevelDB reports it when it opens the database.
    if (isLockedError(error)) return undefined;
    throw error;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

export class LevelDatabase implements Database {
  readonly #level: ByteLevel;
  readonly #underWay = new Set<Promise<unknown>>();
  readonly #damageOf: DamageOf | undefined;
  readonly #cache: DriveCache | undefined;
  readonly isIntact: boolean;
  readonly files: DiskFiles;

  constructor(
    level: ByteLevel,
    { damageOf }: LevelOptions = {},
    isIntact = false,
    cache?: DriveCache,
  ) {
    this.#cache = cache;
    this.#level = level;
    this.#damageOf = damageOf;
    this.isIntact = isIntact;
    this.files = new DiskFiles(join(level.location, FILES_FOLDER), (one) => this.#own(one));
  }

  write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    const cache = options.sync ? this.#cache : undefined;
    const written = writeBatch(this.#level, writes, options);
    this.#own(this.#finishWrite(cache ? written.then(() => cache.flush()) : written, done));
  }

  defer(run: () => void): void {
    this.#own(nextTurn().then(run));
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#readNow(() => this.#level.getSync(key));
  }

  getMany(keys: readonly Uint8Array[], done: GetManyDone): void {
    this.#own(this.#finishGetMany(this.#level.getMany([...keys]), done));
  }

  scan(range: ScanRange, done: ScanDone): void {
    this.#own(this.#finishScan(readRange(this.#level, range), done));
  }

  clear({ gte, lt }: KeyRange, done: WriteDone): void {
    this.#own(this.#finishWrite(clearRange(this.#level, gte, lt), done));
  }

  /** Compacts the range. Otherwise LevelDB keeps deleted records until it merges their SSTables. */
  reclaim({ gte, lt }: KeyRange, done: WriteDone): void {
    this.#own(this.#finishWrite(compactRange(this.#level, gte, lt), done));
  }

  async close(): Promise<void> {
    while (this.#underWay.size > 0) await Promise.allSettled(this.#underWay);
    this.files.close();
    await this.#cache?.close();
    await this.#level.close();
  }

  #readNow<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      const cause = asError(error);
      const problem = `cannot read from the database: ${cause.message}`;
      throw this.#readDamage(cause) ?? new StorageError(problem, { cause });
    }
  }

  #readDamage(error: unknown): Error | undefined {
    return isMediaError(error) ? this.#damageOf?.(error) : damaged(error, this.#damageOf);
  }

  /**
   * Awaits a write and calls `done`. If `done` throws, that is a bug: the rejection is left
   * unhandled, so the process exits.
   */
  async #finishWrite(written: Promise<void>, done: WriteDone): Promise<void> {
    let problem: Error | undefined;
    try {
      await written;
    } catch (error) {
      problem = damaged(error, this.#damageOf) ?? asWriteError(asError(error));
    }
    done(problem);
  }

  /** Passes the values to `done`. If `done` throws, the process exits, as in `#finishWrite`. */
  async #finishGetMany(
    reading: Promise<readonly (Uint8Array | undefined)[]>,
    done: GetManyDone,
  ): Promise<void> {
    let values: readonly (Uint8Array | undefined)[] = [];
    let problem: Error | undefined;
    try {
      values = await reading;
    } catch (error) {
      problem = this.#readDamage(error) ?? asError(error);
    }
    done(problem, values);
  }

  /** Passes the entries to `done`. If `done` throws, the process exits, as in `#finishWrite`. */
  async #finishScan(reading: Promise<Found>, done: ScanDone): Promise<void> {
    let found: Found = { entries: [], more: false };
    let problem: Error | undefined;
    try {
      found = await reading;
    } catch (error) {
      problem = this.#readDamage(error) ?? asError(error);
    }
    done(problem, found.entries, found.more);
  }

  #own(operation: Promise<void>): void {
    this.#underWay.add(operation);
    void operation.finally(() => this.#underWay.delete(operation));
  }
}

/**
 * Calls classic-level's `compactRange`. The types of `level` omit it because they also cover
 * browsers.
 */
async function compactRange(level: object, gte: Uint8Array, lt: Uint8Array): Promise<void> {
  if (!('compactRange' in level) || typeof level.compactRange !== 'function') return;
  await Promise.resolve<unknown>(level.compactRange(gte, lt));
}

interface Found {
  readonly entries: readonly Entry[];
  readonly more: boolean;
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new StorageError(String(error));
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

/** Builds a batch over several event loop turns, starting synchronously, and writes it. */
async function writeBatch(
  level: ByteLevel,
  writes: Iterable<DatabaseWrite>,
  { sync }: WriteOptions,
): Promise<void> {
  const batch = level.batch();
  let [count, bytes] = [0, 0];
  for (const { key, value } of writes) {
    if (count >= TURN_WRITES || bytes >= TURN_WRITTEN_BYTES) {
      await nextTurn();
      [count, bytes] = [0, 0];
    }
    if (value === undefined) batch.del(key);
    else batch.put(key, value);
    count += 1;
    bytes += key.length + (value?.length ?? 0);
  }
  await batch.write({ sync });
}

/**
 * Deletes a range in batches. Avoids `level.clear`, which keeps one iterator open from the first
 * key to the last.
 */
async function clearRange(level: ByteLevel, gte: Uint8Array, lt: Uint8Array): Promise<void> {
  let from = gte;
  for (;;) {
    const keys = await readKeys(level, from, lt);
    const last = keys.at(-1);
    if (last === undefined) return;
    await writeBatch(
      level,
      keys.map((key) => ({ key })),
      { sync: false },
    );
    from = bytesAfter(last);
  }
}

async function readKeys(
  level: ByteLevel,
  gte: Uint8Array,
  lt: Uint8Array,
): Promise<readonly Uint8Array[]> {
  const iterator = level.keys({ gte, lt, limit: MAX_SCAN_ENTRIES });
  try {
    return await iterator.nextv(MAX_SCAN_ENTRIES);
  } finally {
    await iterator.close();
  }
}

/** Scans a range. Creates the iterator synchronously, so the snapshot is as of the call. */
async function readRange(level: ByteLevel, range: ScanRange): Promise<Found> {
  const beganAtMs = performance.now();
  const maxBytes = Math.min(range.maxBytes ?? MAX_SCAN_BYTES, MAX_SCAN_BYTES);
  const limit = Math.min(range.limit, MAX_SCAN_ENTRIES);
  const iterator = level.iterator({
    values: range.keysOnly !== true,
    gte: range.gte,
    lt: range.lt,
    limit,
    reverse: range.reverse ?? false,
    highWaterMarkBytes: Math.min(maxBytes, SCAN_STEP_BYTES),
  });
  try {
    const entries: Entry[] = [];
    let bytes = 0;
    while (entries.length < limit) {
      const found = await iterator.nextv(limit - entries.length);
      if (found.length === 0) return { entries, more: false };
      for (const [key, value = NO_VALUE] of found) {
        entries.push([key, value]);
        bytes += key.length + value.length;
        if (bytes >= maxBytes) return { entries, more: true };
      }
      if (performance.now() - beganAtMs >= MAX_SCAN_MS) return { entries, more: true };
    }
    return { entries, more: true };
  } finally {
    await iterator.close();
  }
}

/**
 * Converts the error with `damageOf` if LevelDB reports a corrupt, truncated or missing block,
 * SSTable or log. Otherwise returns `undefined`.
 */
function damaged(error: unknown, damageOf: DamageOf | undefined): Error | undefined {
  if (!(error instanceof Error)) return undefined;
  const isDamage =
    ('code' in error && error.code === 'LEVEL_CORRUPTION') ||
    error.message.startsWith('Corruption:') ||
    LOST_FILE.test(error.message);
  return isDamage ? damageOf?.(error) : undefined;
}

function openError(path: string, cause: unknown): StorageError {
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
  if (code === 'LEVEL_LOCKED') {
    return new StorageError(
      `${path} is in use by another process: one data directory serves one replica. ` +
        'Stop the other process, or give this replica a directory of its own.',
      { cause },
    );
  }
  const detail = messageOf(cause);
  return new StorageError(
    `cannot open the database in ${path}: ${detail}. Check its permissions and the disk. ` +
      'Do not delete or repair a damaged database by hand: it may hold votes.',
    { cause },
  );
}
