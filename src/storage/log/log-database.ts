/**
 * Opens the database of the acceptor's log. A damaged log that may hold votes is never deleted or
 * replaced.
 */
import { join } from 'node:path';
import { isBeginning } from '../directory/directory-marks.ts';
import { deleteLevelDatabase } from '../database/closed-database.ts';
import type { Database, GetManyDone, ScanDone, WriteDone } from '../database/database.ts';
import type { Files } from '../database/files.ts';
import { openLevelDatabase } from '../database/level-database.ts';
import { tidyStates } from '../state/state-directories.ts';
import {
  DamagedRecordError,
  isDiskFullError,
  type StorageError,
} from '../database/storage-error.ts';

/**
 * If LevelDB finds the log damaged, returns a stand-in that reports the damage for every operation.
 * The log is only deleted if its directory was still being created, because it holds no votes then.
 */
export async function openLog(root: string): Promise<Database> {
  try {
    const log = await open(root);
    if (!(log instanceof UnreadableDatabase) || !isBeginning(root)) return log;
    await deleteLevelDatabase(join(root, 'log'));
    return await open(root);
  } catch (error) {
    // If the disk is full, delete unused state directories and retry. That is safe: LevelDB got its
    // lock before failing, so no other process is using the data directory.
    if (!isDiskFullError(error)) throw error;
    tidyStates(root, true);
    return open(root);
  }
}

async function open(root: string): Promise<Database> {
  try {
    return await openLevelDatabase(join(root, 'log'), {
      compression: false,
      damageOf: (cause) => new DamagedRecordError('the database of the log', cause.message),
    });
  } catch (error) {
    if (error instanceof DamagedRecordError) return new UnreadableDatabase(error);
    throw error;
  }
}

/** Stands in for a database that could not be opened. Every operation fails with the reason. */
class UnreadableDatabase implements Database {
  readonly #error: StorageError;
  readonly files: Files = {
    list: (done) => this.defer(() => done(this.#error, new Map())),
    write: (_name, _position, _parts, done) => this.defer(() => done(this.#error)),
    sync: (_name, done) => this.defer(() => done(this.#error)),
    read: (_ranges, done) => this.defer(() => done(this.#error, [])),
    readNow: () => this.get(),
    truncate: (_name, _length, done) => this.defer(() => done(this.#error)),
    remove: (_name, done) => this.defer(() => done(this.#error)),
  };

  constructor(error: StorageError) {
    this.#error = error;
  }

  write(_writes: unknown, _options: unknown, done: WriteDone): void {
    queueMicrotask(() => done(this.#error));
  }

  get(): never {
    throw this.#error;
  }

  getMany(_keys: unknown, done: GetManyDone): void {
    queueMicrotask(() => done(this.#error, []));
  }

  scan(_range: unknown, done: ScanDone): void {
    queueMicrotask(() => done(this.#error, [], false));
  }

  clear(_range: unknown, done: WriteDone): void {
    queueMicrotask(() => done(this.#error));
  }

  defer(run: () => void): void {
    queueMicrotask(run);
  }

  reclaim(_range: unknown, done: WriteDone): void {
    queueMicrotask(() => done(this.#error));
  }

  async close(): Promise<void> {}
}
