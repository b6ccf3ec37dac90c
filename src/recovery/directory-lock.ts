/** Locks a data directory without changing any of its files. */
import { existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  type DatabaseLock,
  lockDatabase,
  isLockedError,
  LOCK,
} from '../storage/database/closed-database.ts';
import { StorageError } from '../storage/database/storage-error.ts';

/**
 * Locks those of the given databases that have a lock file. A database without one is not in use.
 */
export async function lockDirectory(
  root: string,
  databases: readonly string[],
  scratch: string,
): Promise<DatabaseLock> {
  const held: DatabaseLock[] = [];
  const release = async (): Promise<void> => {
    for (const one of held.splice(0)) await one.release();
  };
  try {
    for (const name of databases) {
      if (existsSync(join(root, name, LOCK))) held.push(await hold(root, name, scratch));
    }
    return { release };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Runs `work` with all databases of the data directories locked. Throws first if one is in use. */
export async function whileLocked(
  roots: readonly string[],
  scratch: string,
  work: () => void,
): Promise<void> {
  const held: DatabaseLock[] = [];
  try {
    for (const root of new Set(roots.map((one) => resolve(one)).filter(existsSync)))
      held.push(await lockDirectory(root, readdirSync(root), mkdtempSync(join(scratch, 'locks-'))));
    work();
  } finally {
    for (const one of held) await one.release();
  }
}

async function hold(root: string, name: string, scratch: string): Promise<DatabaseLock> {
  const path = join(root, name);
  try {
    return await lockDatabase(path, join(scratch, `held-${name}`));
  } catch (error) {
    throw isLockedError(error) ? inUse(root, error) : cannotLock(join(path, LOCK), error);
  }
}

function inUse(root: string, cause: unknown): StorageError {
  return new StorageError(
    `${root} is in use: a replica is running on it, or another recovery is reading it. ` +
      'Stop all replicas first.',
    { cause },
  );
}

function cannotLock(lock: string, cause: unknown): StorageError {
  return new StorageError(
    `cannot lock ${lock}, so a replica may be running on it. Run this command as the user that ` +
      'runs the server. If the disk is read-only, copy the directory to another disk first.',
    { cause },
  );
}
