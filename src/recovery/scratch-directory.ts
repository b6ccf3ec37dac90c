/** A temporary directory for database copies. Deleted on exit or, after SIGKILL, by the next run. */
import { realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { sep } from 'node:path';
import { messageOf } from '../runtime/errors.ts';
import { onInterruption } from '../process/interruption.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { openTemporaryFolder } from '../storage/directory/temporary-folder.ts';

export interface Scratch {
  readonly path: string;
  remove(): Promise<void>;
}

/** Creates the scratch directory, which must be outside the surviving directories (`roots`). */
export async function openScratch(
  base: string | undefined,
  roots: readonly string[],
): Promise<Scratch> {
  const parent = realParent(base ?? tmpdir());
  refuseWithin(parent, roots);
  const folder = await openTemporaryFolder(parent);
  const release = onInterruption(folder.erase);
  return { path: folder.path, remove: () => folder.remove().finally(release) };
}

/** Throws a `StorageError` if the path is inside one of the `roots`. */
export function refuseWithin(path: string, roots: readonly string[]): void {
  const inside = roots.find((root) => path === root || path.startsWith(root + sep));
  if (inside === undefined) return;
  throw new StorageError(`${path} is inside ${inside}, which must not be changed`);
}

function realParent(base: string): string {
  try {
    return realpathSync(base);
  } catch (error) {
    const detail = messageOf(error);
    throw new StorageError(`cannot copy into ${base}: ${detail}`, { cause: error });
  }
}
