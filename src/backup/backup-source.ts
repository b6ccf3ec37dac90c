/** Turns what a user names as a source (a backup, a folder of them, an archive) into one backup. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Flaw } from '../kv/soundness/repair-draft.ts';
import { messageOf } from '../runtime/errors.ts';
import { openScratch, type Scratch } from '../recovery/scratch-directory.ts';
import { openLevelDatabase } from '../storage/database/level-database.ts';
import { inputStream, isStandardInput, rawInput } from '../recovery/input-stream.ts';
import { type ByteStream, withBackup } from '../recovery/backup-streams.ts';
import type { StateClock } from '../recovery/token-ageing.ts';
import { badManifest, MANIFEST, openArchive } from './archive-manifest.ts';
import { pieceOf } from './archive-names.ts';
import { type WithDatabase, withReplay } from './archive-replay.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { decrypted, type Identity } from './encryption.ts';
import { metered } from './reporter.ts';
import { goalOf } from './restore-goal.ts';
import { timeInName } from './single-backups.ts';
import { type ChoiceOptions, chooseSource } from './source-choice.ts';
import { isFolder, isInS3, openObject, openStore } from './stores/locations.ts';

export interface SourceOptions extends ChoiceOptions {
  readonly location: string;
  /** Whether the backup is read more than once. If so, a pipe or download is spooled to disk. */
  readonly rereads?: boolean;
}

export interface Source {
  readonly open: () => ByteStream;
  /** The wall-clock time of the backed-up state. Known only if the source is an archive. */
  readonly wallMs?: number;
  /** Dates the state, in case the backup does not. */
  readonly clock?: StateClock | undefined;
  /** Where it is stored, for `historiesAround`. Absent for a pipe, which can be read only once. */
  readonly folder?: string | undefined;
  /** The name of a single backup in that folder. */
  readonly file?: string;
  /** Whether the backup is a local file, which is cheap to read twice. */
  readonly isFile?: boolean;
  /** What the replay of an archive has repaired. */
  readonly repairs?: readonly Flaw[];
}

interface SingleBackup {
  readonly name: string;
  readonly read: () => ByteStream;
}

export async function findSource(options: SourceOptions): Promise<Archive | SingleBackup> {
  const { identity, location } = options;
  if (path.basename(location) === MANIFEST) {
    const store = await openStore(location.slice(0, -MANIFEST.length) || '.');
    const archive = await openArchive(store, identity);
    if (archive === undefined) throw await badManifest(store, 'is missing');
    return archive;
  }
  if (!isFolder(location)) {
    if (!isInS3(location)) return { name: location, read: () => rawInput(location) };
    const [store, name] = await openObject(location);
    if (await store.has(name)) return { name: location, read: () => store.read(name) };
  }
  const store = await openStore(location);
  const chosen = await chooseSource(store, options);
  if (typeof chosen === 'string')
    return { name: store.locate(chosen), read: () => store.read(chosen) };
  if (chosen !== undefined) return chosen;
  const problem = existsSync(path.join(location, 'identity.json')) ? 'data-directory' : 'no-source';
  throw new BackupError(problem, `there is no backup or archive at ${location}`);
}

/** Decrypts and decompresses a backup as needed. */
export function plainBackup(
  { name, read }: SingleBackup,
  identity: Identity | undefined,
): ByteStream {
  return inputStream(name, decrypted(read(), identity));
}

export async function withSource<Result>(
  options: SourceOptions,
  use: (source: Source) => Promise<Result>,
): Promise<Result> {
  const { identity, reporter, rereads = false, target } = options;
  const found = await findSource(options);
  if ('store' in found) {
    found.requireIdentity();
    const goal = await goalOf(found, target);
    const folder = absolute(found.store.locate('')).replace(/\/?$/, '/');
    return withReplay({ archive: found, goal, reporter, withDatabase }, (replayed) =>
      use({ folder, ...replayed }),
    );
  }
  const { name } = found;
  if (target.timeMs !== undefined)
    throw new BackupError('only-one-moment', `${name} is a single backup`);
  const serve = async (read: () => ByteStream, isFile: boolean): Promise<Result> => {
    const open = (): ByteStream => plainBackup({ name, read }, identity);
    if (target.revision !== undefined) {
      const { revision } = await withBackup(open(), async ({ head }) => head);
      if (revision !== target.revision)
        throw new BackupError('only-one-moment', `${name} has only revision ${revision}`);
    }
    return use({ open, isFile, ...placeOf(name) });
  };
  const isFile = isLocalFile(name);
  if (isFile || (!rereads && target.revision === undefined)) return serve(found.read, isFile);
  return inScratch(async (file) => {
    await writeFile(
      file,
      metered(found.read(), reporter.meter('bytes'), ({ length }) => length),
    );
    return serve(() => rawInput(file), true);
  });
}

function isLocalFile(name: string): boolean {
  return !isStandardInput(name) && statSync(name, { throwIfNoEntry: false })?.isFile() === true;
}

function absolute(location: string): string {
  return isInS3(location) ? location : realpathSync(location);
}

/** What the name of a single backup, or of an archive's base, says about it. */
function placeOf(name: string): Pick<Source, 'clock' | 'file' | 'folder'> {
  const isFile = isLocalFile(name);
  if (!isFile && !isInS3(name)) return {};
  const whole = absolute(name);
  const wallMs =
    pieceOf({ name: whole, bytes: 0 })?.wallMs ??
    timeInName(path.basename(whole)) ??
    (isFile ? statSync(whole).mtimeMs : undefined);
  return {
    file: path.basename(whole),
    folder: whole.replace(/(?<=\/)([\da-f]{32}\/bases\/)?[^/]*$/, ''),
    clock: wallMs === undefined ? undefined : { wallMs },
  };
}

export const withDatabase: WithDatabase = (use) =>
  inScratch(async (directory) => {
    const database = await openLevelDatabase(directory);
    try {
      return await use(database);
    } finally {
      await database.close();
    }
  });

/** Calls `use` with an unused path in a private temporary directory, and cleans up afterwards. */
async function inScratch<Result>(use: (unused: string) => Promise<Result>): Promise<Result> {
  let scratch: Scratch | undefined;
  try {
    scratch = await openScratch(undefined, []);
    return await use(path.join(scratch.path, 'source'));
  } catch (error) {
    if (!/no space left/i.test(messageOf(error))) throw error;
    throw new BackupError('no-scratch-space', messageOf(error));
  } finally {
    await scratch?.remove();
  }
}
