/** Turns what a user names as a source (a backup, a folder of them, an archive) into one backup. */
import { existsSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../config/unknown-values.ts';
import { CommandError, EXIT, UsageError } from '../process/exit-status.ts';
import { openScratch } from '../recovery/scratch-directory.ts';
import { inputStream, isStandardInput, rawInput } from '../storage/directory/input-stream.ts';
import { type ByteStream, withBackup } from '../storage/state/backup-streams.ts';
import { type Target, withReplay } from './archive-replay.ts';
import { type Archive, MANIFEST, openArchive } from './archive.ts';
import { decrypted, type Identity } from './encryption.ts';
import { metered, type Reporter } from './reporter.ts';
import { isFolder, isInS3, openObject, openStore } from './stores/locations.ts';
import { collect } from './stores/object-store.ts';

export interface SourceOptions {
  readonly location: string;
  readonly target: Target;
  readonly identity: Identity | undefined;
  readonly reporter: Reporter;
  /** Whether the backup is read more than once. If so, a pipe or download is spooled to disk. */
  readonly rereads?: boolean;
}

export interface Source {
  readonly open: () => ByteStream;
  /** The wall-clock time of the backed-up state. Known only if the source is an archive. */
  readonly wallMs?: number;
  /** Whether the backup is a local file, which is cheap to read twice. */
  readonly isFile?: boolean;
}

interface SingleBackup {
  readonly name: string;
  readonly read: () => ByteStream;
}

/** Backups in a folder are named by their time in UTC, so they sort chronologically. */
export const DATED = /^synod-\d{8}T\d{6}Z\.backup(\.age)?$/;

export function datedName(): string {
  return `synod-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}.backup`;
}

export async function findSource({
  identity,
  location,
  reporter,
}: SourceOptions): Promise<Archive | SingleBackup> {
  if (!isFolder(location)) {
    if (!isInS3(location)) return { name: location, read: () => rawInput(location) };
    const [store, name] = await openObject(location);
    if (await store.has(name)) return { name: location, read: () => store.read(name) };
  }
  const store = await openStore(location);
  const archive = await openArchive(store, identity);
  if (archive !== undefined) return archive;
  const newest = (await collect(store.list('synod-'))).findLast(({ name }) =>
    DATED.test(name),
  )?.name;
  if (newest === undefined) {
    const isData = existsSync(path.join(location, 'identity.json'));
    const hint = isData
      ? 'it is a data directory; this makes a backup of it:  synod recover --dir DIR --backup FILE'
      : `name a backup, or the folder that has ${MANIFEST}`;
    throw new CommandError(EXIT.failed, `there is no backup or archive at ${location}`, [hint]);
  }
  reporter.note(`The newest backup there is ${newest}.`);
  return { name: store.locate(newest), read: () => store.read(newest) };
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
  if ('store' in found)
    return inScratch((directory) =>
      withReplay({ archive: found, target, reporter }, directory, use),
    );
  const { name } = found;
  if (target.timeMs !== undefined) throw onlyOneMoment(`${name} is a single backup`);
  const serve = async (read: () => ByteStream, isFile: boolean): Promise<Result> => {
    const open = (): ByteStream => plainBackup({ name, read }, identity);
    if (target.revision !== undefined) {
      const { revision } = await withBackup(open(), async ({ head }) => head);
      if (revision !== target.revision)
        throw onlyOneMoment(`${name} has only revision ${revision}`);
    }
    return use({ open, isFile });
  };
  const isFile =
    !isStandardInput(name) && statSync(name, { throwIfNoEntry: false })?.isFile() === true;
  if (isFile || (!rereads && target.revision === undefined)) return serve(found.read, isFile);
  return inScratch(async (file) => {
    await writeFile(
      file,
      metered(found.read(), reporter.meter('bytes'), ({ length }) => length),
    );
    return serve(() => rawInput(file), true);
  });
}

function onlyOneMoment(problem: string): UsageError {
  return new UsageError(
    problem,
    'to choose a moment, name an archive from "synod backup --follow"',
  );
}

/** Calls `use` with an unused path in a private temporary directory, and cleans up afterwards. */
async function inScratch<Result>(use: (unused: string) => Promise<Result>): Promise<Result> {
  const scratch = openScratch(undefined, []);
  try {
    return await use(path.join(scratch.path, 'source'));
  } catch (error) {
    if (!/no space left/i.test(messageOf(error))) throw error;
    throw new CommandError(EXIT.failed, messageOf(error), [
      `this also needs space in ${tmpdir()}; TMPDIR names another folder`,
    ]);
  } finally {
    scratch.remove();
  }
}
