/** `synod backup`: takes a backup, once or on a schedule, or verifies one. */
import { mkdir, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../config/unknown-values.ts';
import { asBuffer } from '../../storage/database/bytes.ts';
import { inputStream } from '../../storage/directory/input-stream.ts';
import { checkBackup, type CheckedBackup } from '../../storage/directory/restore-backup.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration, parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { amount, Progress } from '../progress.ts';
import { runReported, type Session } from '../session.ts';
import { PARTIAL, type Target, targetOf, writeBackup } from './backup-target.ts';

export interface BackupOptions {
  readonly every?: string;
  readonly keep?: string;
  readonly force?: boolean;
}

const DEFAULT_KEPT = '24';
/** Maximum length of one sleep. A timer of more than 24 days overflows and fires immediately. */
const LONGEST_SLEEP_MS = 86_400_000;
/** Scheduled backups are named by UTC timestamp, so they sort chronologically. */
const SCHEDULED = /^synod-\d{8}T\d{6}Z\.backup$/;

export async function backup(call: Call<BackupOptions>): Promise<void> {
  const { args, options, session } = call;
  const [place = ''] = args;
  if (options.every !== undefined) return backupBySchedule(call);
  if (options.keep !== undefined) throw new UsageError('--keep requires --every');
  if (place === '')
    throw new UsageError('name the file, or - for standard output: synod backup FILE');
  if (session.isCurl) return void (await openSnapshot(session));
  await takeBackup(session, targetOf(place, options.force === true));
}

export async function verifyBackup({ args, session }: Call<object>): Promise<void> {
  const [name = ''] = args;
  const size = { bytes: 0 };
  const checked = await checkBackup(counted(inputStream(name), session, size));
  report(session, { type: 'file', name }, { ...checked, ...size });
}

/** Takes backups until a signal arrives. A failure is reported, and the schedule continues. */
async function backupBySchedule({ args, options, session }: Call<BackupOptions>): Promise<void> {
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
  await mkdir(folder, { recursive: true, mode: 0o700 }).catch((error: Error) => {
    throw new CommandError(EXIT.failed, `--every needs a folder to write to: ${error.message}`);
  });
  for (let dueMs = Date.now(); ; dueMs += everyMs) {
    while (Date.now() < dueMs) await sleep(Math.min(dueMs - Date.now(), LONGEST_SLEEP_MS));
    const name = `synod-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}.backup`;
    const target = { type: 'file', name: path.join(folder, name) } as const;
    const status = await runReported(session.out, () => takeBackup(session, target));
    if (status === EXIT.done) await removeOldest(folder, keep, name);
    else session.out.note(`no backup was taken; the next one is due in ${options.every}`);
    // If the machine was suspended, make up for the missed backups with just one.
    dueMs = Math.max(dueMs, Date.now() - everyMs);
  }
}

/** Prunes old backups, and partial files older than `newest` left by SIGKILL or a power cut. */
async function removeOldest(folder: string, keep: number, newest: string): Promise<void> {
  const names = (await readdir(folder)).toSorted();
  const old = names.filter((name) => SCHEDULED.test(name)).slice(0, -keep);
  const cut = names.filter(
    (name) => name < newest && name.endsWith(PARTIAL) && SCHEDULED.test(path.parse(name).name),
  );
  for (const name of [...old, ...cut]) await rm(path.join(folder, name), { force: true });
}

async function takeBackup(session: Session, target: Target): Promise<void> {
  const size = { bytes: 0 };
  const checked = await writeBackup(target, counted(download(session), session, size));
  report(session, target, { ...checked, ...size });
}

function openSnapshot(session: Session) {
  return session.read(({ maintenance }, call) => maintenance.snapshot(call));
}

async function* download(session: Session): AsyncGenerator<Uint8Array, void, undefined> {
  const response = await openSnapshot(session);
  try {
    yield* response;
  } catch (error) {
    const why = messageOf(error);
    throw new CommandError(EXIT.notDone, `the backup from ${response.endpoint} failed: ${why}`, [
      'take another; if that fails too, see the log of the replica',
    ]);
  }
}

async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  { out }: Session,
  size: { bytes: number },
): AsyncGenerator<Buffer, void, undefined> {
  const progress = new Progress(out, { unit: 'bytes' });
  try {
    for await (const chunk of chunks) {
      size.bytes += chunk.length;
      progress.at(size.bytes);
      yield asBuffer(chunk);
    }
  } finally {
    progress.end();
  }
}

function report(
  { isJson, out }: Session,
  { name, type }: Target,
  { bytes, head: { revision }, keys }: CheckedBackup & { readonly bytes: number },
): void {
  const count = amount(keys, keys === 1 ? 'key' : 'keys');
  const fields = [count, `revision ${revision}`, amount(bytes, 'bytes'), 'verified'];
  const json = { file: name, keys, revision, bytes };
  if (type === 'output') out.note(isJson ? JSON.stringify(json) : fields.join(', '));
  else if (isJson) out.json(json);
  else out.fields(name, ...fields);
}
