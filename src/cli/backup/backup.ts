/** `synod backup`: takes a backup, once or on a schedule. */
import { mkdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { DATED, datedName } from '../../backup/backup-source.ts';
import { download, recordBackup } from '../../backup/cluster-feed.ts';
import { type Encryption, encryptionTo } from '../../backup/encryption.ts';
import { isFolder, isInS3, openStore } from '../../backup/stores/locations.ts';
import { collect, type ObjectStore } from '../../backup/stores/object-store.ts';
import { messageOf } from '../../config/unknown-values.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { NewerFormatError } from '../../storage/database/storage-error.ts';
import type { ByteStream } from '../../storage/state/backup-streams.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';
import { runReported, type Session } from '../session.ts';
import { PARTIAL, type Target, targetOf, writeBackup } from './backup-target.ts';
import { follow, isLasting } from './follow.ts';
import { reportBackup } from './verify.ts';

export interface BackupOptions {
  readonly every?: string;
  readonly keep?: string;
  readonly force?: boolean;
  readonly follow?: boolean;
  readonly retain?: string;
  readonly encryptTo?: readonly string[];
}

const DEFAULT_KEPT = '24';
/** Maximum length of one sleep. A timer of more than 24 days overflows and fires immediately. */
const LONGEST_SLEEP_MS = 86_400_000;

export async function backup(call: Call<BackupOptions>): Promise<void> {
  const { options } = call;
  refuseBeside(options, 'force', ['follow']);
  if (options.keep !== undefined && options.follow === true)
    throw new UsageError('an archive is kept for a time: use --retain instead of --keep');
  if (options.retain !== undefined && options.follow !== true)
    throw new UsageError('--retain requires --follow');
  const run =
    options.follow === true ? follow : options.every === undefined ? backupOnce : backupBySchedule;
  if (run !== backupOnce && process.env['AWS_SESSION_TOKEN'] && isInS3(call.args[0] ?? '')) {
    call.session.out.note(
      'Warning: AWS_SESSION_TOKEN is not renewed, so backups stop when it expires.',
    );
  }
  try {
    await run(call, await encryptionTo(options.encryptTo));
  } catch (error) {
    if (!(error instanceof NewerFormatError)) throw error;
    throw new CommandError(
      EXIT.failed,
      `this process is too old for its cluster: ${error.message}`,
      ['then start it again; install.sh does both'],
    );
  }
}

async function backupOnce(
  { args, options, session }: Call<BackupOptions>,
  encryption: Encryption,
): Promise<void> {
  const [place = ''] = args;
  if (options.keep !== undefined) throw new UsageError('--keep requires --every');
  if (place === '')
    throw new UsageError('name the file, or - for standard output: synod backup FILE');
  if (place.endsWith('.age') && encryption.suffix === '')
    throw new UsageError(`${place} would not be encrypted: add --encrypt-to`);
  if (session.isCurl) return void (await openSnapshot(session));
  const name =
    place !== '-' && isFolder(place)
      ? (await openFolder(place, 'a backup')).locate(datedName() + encryption.suffix)
      : place;
  await takeBackup(session, await targetOf(name, options.force === true), encryption, 0);
}

/** Takes backups until a signal arrives. A failure is reported, and the schedule continues. */
async function backupBySchedule(
  { args, options, session }: Call<BackupOptions>,
  encryption: Encryption,
): Promise<void> {
  const everyMs = parseDuration('--every', options.every ?? '');
  const keep = parseWhole('--keep', options.keep ?? DEFAULT_KEPT, 1);
  const [folder = ''] = args;
  if (folder === '' || folder === '-') {
    throw new UsageError('name the folder: synod backup --every 1h DIR');
  }
  if (session.isCurl) return void (await openSnapshot(session));
  if (options.force === true) {
    session.out.note('Warning: --force has no effect with --every: each backup has a new name.');
  }
  const store = await openFolder(folder, '--every');
  for (let dueMs = Date.now(); ; dueMs += everyMs) {
    while (Date.now() < dueMs) await sleep(Math.min(dueMs - Date.now(), LONGEST_SLEEP_MS));
    const name = datedName() + encryption.suffix;
    try {
      await takeBackup(session, await targetOf(store.locate(name), true), encryption, everyMs);
      await runReported(session.out, () => removeOldest(store, keep, name));
    } catch (error) {
      if (error instanceof NewerFormatError) throw error;
      await runReported(session.out, () => Promise.reject(error));
      session.out.note(`no backup was taken; the next one is due in ${options.every}`);
    }
    // If the machine was suspended, make up for the missed backups with just one.
    dueMs = Math.max(dueMs, Date.now() - everyMs);
  }
}

/** Opens the backup folder. Throws on wrong credentials or a wrong path, but not on an outage. */
async function openFolder(folder: string, user: string): Promise<ObjectStore> {
  const store = await openStore(folder);
  if (isInS3(folder)) {
    await store.has(datedName()).catch((error: unknown) => {
      if (isLasting(error)) throw error;
    });
  } else {
    await mkdir(folder, { recursive: true, mode: 0o700 }).catch((error: Error) => {
      throw new CommandError(EXIT.failed, `${user} needs a folder to write to: ${error.message}`);
    });
  }
  return store;
}

/** Prunes old backups, and partial files older than `newest` left by SIGKILL or a power cut. */
async function removeOldest(store: ObjectStore, keep: number, newest: string): Promise<void> {
  const names = (await collect(store.list('synod-'))).map(({ name }) => name);
  const old = names.filter((name) => DATED.test(name)).slice(0, -keep);
  const cut = names.filter(
    (name) => name < newest && name.endsWith(PARTIAL) && DATED.test(name.slice(0, -PARTIAL.length)),
  );
  for (const name of [...old, ...cut]) await store.remove(name);
}

async function takeBackup(
  session: Session,
  target: Target,
  encryption: Encryption,
  everyMs: number,
): Promise<void> {
  const startMs = performance.now();
  await reportBackup(session, target, snapshot(session), (bytes) =>
    writeBackup(target, bytes, encryption),
  );
  await recordBackup(session.client, performance.now() - startMs, everyMs).catch(
    (error: unknown) => {
      session.out.note(
        `Warning: the backup is good, but the cluster was not told: ${messageOf(error)}`,
      );
    },
  );
}

function openSnapshot(session: Session) {
  return session.read(({ maintenance }, call) => maintenance.snapshot(call));
}

async function* snapshot(session: Session): ByteStream {
  yield* download(await openSnapshot(session));
}
