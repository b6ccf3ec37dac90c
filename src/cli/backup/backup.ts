/** `synod backup`: takes a backup, once or on a schedule. */
import { mkdir } from 'node:fs/promises';
import { isLasting } from '../../backup/archive-loop.ts';
import { addBackup, type FolderOptions, keepTakingBackups } from '../../backup/backup-schedule.ts';
import { download, recordBackup } from '../../backup/cluster-feed.ts';
import { type Encryption, encryptionTo } from '../../backup/encryption.ts';
import { THIS_MACHINE } from '../../backup/machine.ts';
import { listBackups } from '../../backup/single-backups.ts';
import { isFolder, isInS3, openStore } from '../../backup/stores/locations.ts';
import type { ObjectStore } from '../../backup/stores/object-store.ts';
import { messageOf } from '../../runtime/errors.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { NewerFormatError } from '../../storage/database/storage-error.ts';
import type { ByteStream } from '../../recovery/backup-streams.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';
import { reporterOf } from '../progress.ts';
import { runReported, type Session } from '../session.ts';
import { type Target, targetOf, writeBackup } from './backup-target.ts';
import { type Schedule, watched } from './destinations.ts';
import { follow } from './follow.ts';
import { reportBackup } from './verify.ts';

export interface BackupOptions {
  readonly every?: string;
  readonly keep?: string;
  readonly force?: boolean;
  readonly follow?: boolean;
  readonly retain?: string;
  readonly name?: string;
  readonly encryptTo?: readonly string[];
}

interface Job {
  readonly session: Session;
  readonly encryption: Encryption;
  /** 0 without a schedule. */
  readonly everyMs: number;
  readonly destination?: string;
}

const DEFAULT_KEPT = '24';

export async function backup(call: Call<BackupOptions>): Promise<void> {
  const { options } = call;
  try {
    if (options.follow === true) await watched(call, async () => follow(call, await prepare(call)));
    else if (options.every === undefined) await backupOnce(call, await prepare(call));
    else await watched(call, async () => backupBySchedule(call, await prepare(call)));
  } catch (error) {
    if (!(error instanceof NewerFormatError)) throw error;
    throw new CommandError(
      EXIT.failed,
      `this process is too old for its cluster: ${error.message}`,
      ['then start it again; install.sh does both'],
    );
  }
}

/** Checks the options that all kinds of backup share. */
async function prepare({ args, options, session }: Call<BackupOptions>): Promise<Encryption> {
  refuseBeside(options, 'force', ['follow']);
  if (options.keep !== undefined && options.follow === true)
    throw new UsageError('an archive is kept for a time: use --retain instead of --keep');
  if (options.retain !== undefined && options.follow !== true)
    throw new UsageError('--retain requires --follow');
  const isScheduled = options.follow === true || options.every !== undefined;
  if (isScheduled && process.env['AWS_SESSION_TOKEN'] && isInS3(args[0] ?? ''))
    session.out.note('Warning: AWS_SESSION_TOKEN is not renewed, so backups stop when it expires.');
  const encryption = await encryptionTo(options.encryptTo);
  if (options.follow !== true && encryption.problem)
    session.out.note(`Warning: ${encryption.problem}`);
  return encryption;
}

async function backupOnce(
  { args, options, session }: Call<BackupOptions>,
  encryption: Encryption,
): Promise<void> {
  const [place = ''] = args;
  if (options.keep !== undefined) throw new UsageError('--keep requires --every');
  if (options.name !== undefined) throw new UsageError('--name requires --every or --follow');
  if (place === '')
    throw new UsageError('name the file, or - for standard output: synod backup FILE');
  if (place.endsWith('.age') && encryption.suffix === '')
    throw new UsageError(`${place} would not be encrypted: add --encrypt-to`);
  if (session.isCurl) return void (await openSnapshot(session));
  const job = { session, encryption, everyMs: 0 };
  if (place !== '-' && isFolder(place))
    await addBackup(inFolder(job, await openFolder(place, 'a backup')));
  else
    await save(
      job,
      await targetOf(place, options.force === true),
      snapshot(session),
      performance.now(),
    );
}

/** Takes backups until a signal arrives. A failure is reported, and the schedule continues. */
function backupBySchedule(call: Call<BackupOptions>, encryption: Encryption): Schedule {
  const { args, options, session } = call;
  const everyMs = parseDuration('--every', options.every ?? '');
  const keep = parseWhole('--keep', options.keep ?? DEFAULT_KEPT, 1);
  const [folder = ''] = args;
  if (session.isCurl) return { everyMs, run: async () => void (await openSnapshot(session)) };
  if (options.force === true) {
    session.out.note('Warning: --force has no effect with --every: each backup has a new name.');
  }
  const run = async (destination: string): Promise<void> => {
    const store = await openFolder(folder, '--every');
    await keepTakingBackups({
      ...inFolder({ session, encryption, everyMs, destination }, store),
      everyMs,
      keep,
      reporter: reporterOf(session.out),
      onFailure: async (failure, step) => {
        await runReported(session.out, () => Promise.reject(failure));
        if (step === 'pruning') session.out.note('old backups were not deleted');
        else session.out.note(`no backup was taken; the next one is due in ${options.every}`);
      },
    });
  };
  return { everyMs, run };
}

/** Opens the backup folder. Throws on wrong credentials or a wrong path, but not on an outage. */
async function openFolder(folder: string, user: string): Promise<ObjectStore> {
  const store = await openStore(folder);
  if (isInS3(folder)) {
    await listBackups(store).catch((error: unknown) => {
      if (isLasting(error)) throw error;
    });
  } else {
    await mkdir(folder, { recursive: true, mode: 0o700 }).catch((error: Error) => {
      throw new CommandError(EXIT.failed, `${user} needs a folder to write to: ${error.message}`);
    });
  }
  return store;
}

function inFolder(job: Job, store: ObjectStore): FolderOptions {
  return {
    store,
    machine: THIS_MACHINE,
    suffix: job.encryption.suffix,
    snapshot: () => snapshot(job.session),
    save: async (name, bytes, startMs) =>
      save(job, await targetOf(store.locate(name), true), bytes, startMs),
  };
}

async function save(job: Job, target: Target, source: ByteStream, startMs: number): Promise<void> {
  const { destination, encryption, everyMs, session } = job;
  const { clusterId } = await reportBackup(session, target, source, (bytes) =>
    writeBackup(target, bytes, encryption),
  );
  await recordBackup(session.client, {
    clusterId,
    ageMs: performance.now() - startMs,
    everyMs,
    destination,
  }).catch((error: unknown) => {
    session.out.note(
      `Warning: the backup is good, but the cluster was not told: ${messageOf(error)}`,
    );
  });
}

function openSnapshot(session: Session) {
  return session.read(({ maintenance }, call) => maintenance.snapshot(call));
}

async function* snapshot(session: Session): ByteStream {
  yield* download(await openSnapshot(session));
}
