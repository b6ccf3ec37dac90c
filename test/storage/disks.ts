/** Both databases behind one interface for the acceptance suite: a disk that can lose power. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type {
  Database,
  DatabaseWrite,
  GetManyDone,
  KeyRange,
  ScanDone,
  ScanRange,
  WriteDone,
  WriteOptions,
} from '../../src/storage/database/database.ts';
import type { Files } from '../../src/storage/database/files.ts';
import {
  type LevelDatabase,
  openLevelDatabase,
} from '../../src/storage/database/level-database.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import {
  copyAtOneMoment,
  cutPower,
  type LogSizes,
  type Random,
  recordLogSizes,
} from './power-cut.ts';

export interface Disk {
  open(): Promise<Database>;
  /**
   * Simulates a power failure under the open database, which loses whatever it may lose, and opens
   * what is left. Call it in the state that the process had at that moment, including writes in
   * progress.
   */
  loseAndOpen(random: Random): Promise<Database>;
  close(): Promise<void>;
}

/** Simulates a bug: no write is synced. */
export class UnsyncedDatabase implements Database {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  get files(): Files {
    const { files } = this.#database;
    return {
      list: (done) => files.list(done),
      write: (name, position, parts, done) => files.write(name, position, parts, done),
      sync: (_name, done) => this.defer(() => done(undefined)),
      read: (ranges, done) => files.read(ranges, done),
      readNow: (range) => files.readNow(range),
      truncate: (name, length, done) => files.truncate(name, length, done),
      remove: (name, done) => files.remove(name, done),
    };
  }

  write(writes: Iterable<DatabaseWrite>, _options: WriteOptions, done: WriteDone): void {
    this.#database.write(writes, { sync: false }, done);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#database.get(key);
  }

  getMany(keys: readonly Uint8Array[], done: GetManyDone): void {
    this.#database.getMany(keys, done);
  }

  scan(range: ScanRange, done: ScanDone): void {
    this.#database.scan(range, done);
  }

  defer(run: () => void): void {
    this.#database.defer(run);
  }

  clear(range: KeyRange, done: WriteDone): void {
    this.#database.clear(range, done);
  }

  reclaim(range: KeyRange, done: WriteDone): void {
    this.#database.reclaim(range, done);
  }

  close(): Promise<void> {
    return this.#database.close();
  }
}

export class MemoryDisk implements Disk {
  readonly #database = new MemoryDatabase({ schedule: (complete) => setImmediate(complete) });

  open(): Promise<Database> {
    return Promise.resolve(this.#database);
  }

  loseAndOpen(random: Random): Promise<Database> {
    this.#database.crash({
      survives: () => random() >= 0.5,
      choose: (below) => Math.floor(random() * below),
    });
    return this.open();
  }

  close(): Promise<void> {
    return this.#database.close();
  }
}

/** Small buffers, so that LevelDB starts new log files during a test. */
const WRITE_BUFFER_BYTES = 64 * 1024;

export class LevelDisk implements Disk {
  readonly #root = mkdtempSync(join(tmpdir(), 'synod-disk-'));
  #life = 0;
  #open: LevelDatabase | undefined;
  #synced: LogSizes = new Map();

  async open(): Promise<Database> {
    const level = await openLevelDatabase(this.#directory, {
      writeBufferBytes: WRITE_BUFFER_BYTES,
    });
    this.#open = level;
    this.#synced = recordLogSizes(this.#directory);
    return new RecordingDatabase(level, () => {
      this.#synced = recordLogSizes(this.#directory);
    });
  }

  async loseAndOpen(random: Random): Promise<Database> {
    const synced = this.#synced;
    const from = this.#directory;
    this.#life += 1;
    copyAtOneMoment(from, this.#directory);
    cutPower(this.#directory, synced, random);
    await this.#open?.close();
    return this.open();
  }

  async close(): Promise<void> {
    await this.#open?.close();
    rmSync(this.#root, { recursive: true, force: true });
  }

  get #directory(): string {
    return join(this.#root, `life-${this.#life}`);
  }
}

/**
 * Records the sizes of the log files when a synced write returns, before the caller hears of it.
 */
class RecordingDatabase implements Database {
  readonly #database: Database;
  readonly #record: () => void;

  constructor(database: Database, record: () => void) {
    this.#database = database;
    this.#record = record;
  }

  get files(): Files {
    return this.#database.files;
  }

  write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    this.#database.write(writes, options, (error) => {
      if (options.sync && error === undefined) this.#record();
      done(error);
    });
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#database.get(key);
  }

  getMany(keys: readonly Uint8Array[], done: GetManyDone): void {
    this.#database.getMany(keys, done);
  }

  scan(range: ScanRange, done: ScanDone): void {
    this.#database.scan(range, done);
  }

  defer(run: () => void): void {
    this.#database.defer(run);
  }

  clear(range: KeyRange, done: WriteDone): void {
    this.#database.clear(range, done);
  }

  reclaim(range: KeyRange, done: WriteDone): void {
    this.#database.reclaim(range, done);
  }

  close(): Promise<void> {
    return this.#database.close();
  }
}
