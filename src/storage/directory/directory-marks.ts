/** Marker files that record the status of a data directory, readable before it is opened. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { syncDirectory } from '../../runtime/durable-directory.ts';
import { StorageError } from '../database/storage-error.ts';

/**
 * Marks a data directory while it is being created. The replica has not promised anything yet. If
 * the power fails now, LevelDB may leave a log that it cannot open; that log was empty and may be
 * deleted.
 */
const BEGINNING = 'beginning';

/** Durably writes the `beginning` marker, unless a log exists. Throws if the disk fails. */
export function markBeginning(root: string): void {
  if (!existsSync(join(root, 'log')))
    writeDurableFile(join(root, BEGINNING), 'This is being made.\n');
}

/**
 * Whether the directory is still being created. `identity.json` is written last: once it exists,
 * the log may hold votes even if the marker is still there.
 */
export function isBeginning(root: string): boolean {
  return existsSync(join(root, BEGINNING)) && !existsSync(join(root, 'identity.json'));
}

/**
 * Durably removes the `beginning` marker. Must be called before the replica promises anything.
 * Throws if the disk fails.
 */
export function markBegun(root: string): void {
  if (!existsSync(join(root, BEGINNING))) return;
  rmSync(join(root, BEGINNING));
  syncDirectory(root);
}

/**
 * Marks a data directory while a restore or a recovery fills it. If that is interrupted, part of
 * the state is missing. A replica that started on it would create an empty cluster.
 */
export const UNFINISHED = 'unfinished';

/** Durably writes the `unfinished` marker. Throws if the disk fails. */
export function markUnfinished(root: string): void {
  writeDurableFile(join(root, UNFINISHED), 'A restore or a recovery was begun here.\n');
}

/** Durably removes the `unfinished` marker. Throws if the disk fails. */
export function markFinished(root: string): void {
  rmSync(join(root, UNFINISHED));
  syncDirectory(root);
}

/** Throws a `StorageError` that says what to do if the directory was not filled completely. */
export function refuseUnfinished(root: string): void {
  if (!existsSync(join(root, UNFINISHED))) return;
  throw new StorageError(
    `${root} is incomplete: the restore or recovery that was filling it did not finish. ` +
      'Delete this directory and run that command again.',
  );
}

/**
 * Marker file that exists until the process has read the whole state or closed it. If it is present
 * at startup, the previous process may have crashed on a damaged SSTable, so all SSTables are
 * checked first, regardless of size. The marker need not survive a power failure.
 */
const READING = 'reading';

export function isMarkedReading(root: string): boolean {
  return existsSync(join(root, READING));
}

/** Writes the `reading` marker. Throws if the disk fails. */
export function markReading(root: string): void {
  // An empty file can be created even on a full disk.
  writeFileSync(join(root, READING), '', { mode: 0o600 });
}

/** Removes the `reading` marker. Throws if the disk fails. */
export function markRead(root: string): void {
  rmSync(join(root, READING), { force: true });
}

/**
 * Marks the directory of a replica whose cluster requires client tokens. A replica with no admin
 * token of its own then requires them from startup, before it has opened its state.
 */
const GUARDED = 'guarded';
/** Marks the directory of a replica whose cluster has had access control turned off. */
const UNGUARDED = 'unguarded';

/** Whether access control was turned on or off; `undefined` if the directory has no such mark. */
export function guardedMarkOf(root: string): boolean | undefined {
  if (existsSync(join(root, GUARDED))) return true;
  return existsSync(join(root, UNGUARDED)) ? false : undefined;
}

/** Durably replaces one of these markers by the other. Throws if the disk fails. */
export function markGuarded(root: string, isGuarded: boolean): void {
  const [now, before] = isGuarded ? [GUARDED, UNGUARDED] : [UNGUARDED, GUARDED];
  writeFileSync(join(root, now), '', { mode: 0o600 });
  rmSync(join(root, before), { force: true });
  syncDirectory(root);
}
