/**
 * On macOS, `fsync` leaves the data in the drive's cache, and the bundled LevelDB calls nothing
 * else. Node's syncs use `F_FULLFSYNC`, which flushes that cache, and with it all that was synced
 * before on the same device.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { messageOf } from '../../runtime/errors.ts';
import { StorageError } from './storage-error.ts';

/** Returns `undefined` on a system whose `fsync` flushes the cache itself. */
export async function openDriveCache(folder: string): Promise<DriveCache | undefined> {
  return process.platform === 'darwin' ? new DriveCache(await open(folder, 'r')) : undefined;
}

export class DriveCache {
  readonly #folder: FileHandle;
  #failure: StorageError | undefined;

  constructor(folder: FileHandle) {
    this.#folder = folder;
  }

  /** Once a flush has failed, every later one fails too, for the reason that database.ts gives. */
  async flush(): Promise<void> {
    try {
      await this.#folder.sync();
    } catch (cause) {
      const problem = `cannot flush the cache of the drive: ${messageOf(cause)}`;
      this.#failure ??= new StorageError(problem, { cause });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  close(): Promise<void> {
    return this.#folder.close();
  }
}
