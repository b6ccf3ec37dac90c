/**
 * A private temporary folder. If its process is killed, the next one that is made in the same place
 * removes it. A file lock shows whether the owner lives: unlike a process id, it means the same in
 * every container, and after a reboot.
 *
 *   synod-scratch-XXXXXX/lock/   locked by the owner
 *   synod-scratch-XXXXXX/work/   the files. It is made after the lock is taken, and removed before it
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { type DatabaseLock, holdNewLock, isLockFree } from '../database/closed-database.ts';

const PREFIX = 'synod-scratch-';
const WHOLLY = { recursive: true, force: true, maxRetries: 5 };
/** A process must not test its own locks: closing any descriptor of a file releases them. */
const own = new Set<string>();

export interface TemporaryFolder {
  readonly path: string;
  /** For a process that is about to exit. */
  readonly erase: () => void;
  readonly remove: () => Promise<void>;
}

export async function openTemporaryFolder(base: string): Promise<TemporaryFolder> {
  const parent = realpathSync(base);
  // First, because what was left may have filled the disk.
  await removeAbandoned(parent);
  const root = mkdtempSync(join(parent, PREFIX));
  const path = join(root, 'work');
  own.add(root);
  let lock: DatabaseLock | undefined;
  const remove = async (): Promise<void> => {
    try {
      erase(root);
    } finally {
      await lock?.release();
      own.delete(root);
    }
  };
  try {
    lock = await holdNewLock(join(root, 'lock'));
    mkdirSync(path, { mode: 0o700 });
    return { path, erase: () => erase(root), remove };
  } catch (error) {
    await remove();
    // LevelDB's own error says only that it failed to open.
    throw error instanceof Error && error.cause instanceof Error ? error.cause : error;
  }
}

/** Removes this user's folders whose processes have ended. */
async function removeAbandoned(parent: string): Promise<void> {
  for (const name of namesIn(parent).filter((one) => one.startsWith(PREFIX))) {
    const root = join(parent, name);
    const found = lstatSync(root, { throwIfNoEntry: false });
    if (own.has(root) || found?.isDirectory() !== true || found.uid !== process.getuid?.())
      continue;
    const work = join(root, 'work');
    if (!existsSync(work) || !(await isLockFree(join(root, 'lock')))) continue;
    // What cannot be removed must not keep a restore from starting. The next run tries again.
    if (tryToRemove(work)) tryToRemove(root);
  }
}

/** A shared temporary directory may let its users create files, but not list them. */
function namesIn(parent: string): readonly string[] {
  try {
    return readdirSync(parent);
  } catch {
    return [];
  }
}

function erase(root: string): void {
  rmSync(join(root, 'work'), WHOLLY);
  // A process that tests the lock just now creates files here, and removes them afterwards.
  tryToRemove(root);
}

function tryToRemove(path: string): boolean {
  try {
    rmSync(path, WHOLLY);
    return true;
  } catch {
    return false;
  }
}
