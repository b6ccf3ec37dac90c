/**
 * Deletes, repairs and locks LevelDB databases that this process has not opened. Delete and repair
 * reject if another process has the database open. They are looked up by name because the types of
 * `level` also describe its browser version, which has neither.
 */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';

export async function deleteLevelDatabase(path: string): Promise<void> {
  await callLevel('destroy', path);
}

/**
 * Repairs a damaged database in place, keeping whatever can be read. Records may be missing
 * afterwards, or older than before. Only use it on a copy whose records carry their own checksums.
 */
export async function repairLevelDatabase(path: string): Promise<void> {
  await callLevel('repair', path);
}

async function callLevel(name: 'destroy' | 'repair', path: string): Promise<void> {
  const found: unknown = Reflect.get(Level, name);
  if (typeof found === 'function') await Promise.resolve<unknown>(found.call(Level, path));
}

/**
 * LevelDB locks the file `LOCK` in the directory of a database, and follows a symbolic link to do
 * so. A scratch database whose `LOCK` links to that file therefore takes the lock and touches
 * nothing else.
 */
export const LOCK = 'LOCK';

export interface DatabaseLock {
  release(): Promise<void>;
}

/**
 * Locks the database at `path`, which must have a `LOCK` file, by opening a scratch database at
 * `scratch`. Rejects with LevelDB's error; `isLockedError` tells whether another process has the
 * lock.
 */
export async function lockDatabase(path: string, scratch: string): Promise<DatabaseLock> {
  mkdirSync(scratch, { recursive: true });
  symlinkSync(join(path, LOCK), join(scratch, LOCK));
  return holdNewLock(scratch);
}

/** Creates an empty database for the sake of its lock, which ends with this process at the latest. */
export async function holdNewLock(path: string): Promise<DatabaseLock> {
  const level = new Level(path);
  await level.open();
  return { release: () => level.close() };
}

/**
 * Whether no other process has the lock of a database. No database meets both options, which LevelDB
 * checks once it has the lock. So it stops before it writes, and this works on a full disk.
 */
export async function isLockFree(path: string): Promise<boolean> {
  const failure = await new Level(path, { createIfMissing: false, errorIfExists: true })
    .open()
    .catch((error: unknown) => (error instanceof Error ? error.cause : undefined));
  return failure instanceof Error && failure.message.startsWith('Invalid argument');
}

export function isLockedError(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && 'code' in cause && cause.code === 'LEVEL_LOCKED';
}
