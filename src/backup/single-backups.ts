/**
 * The single backups in a folder: `synod-TIME-nNUMBER-rREVISION-CLUSTER.backup`. The number orders
 * them, because a clock may be wrong. Old names have only the time.
 */
import { extname } from 'node:path';
import { StorageError } from '../storage/database/storage-error.ts';
import { inputStream } from '../recovery/input-stream.ts';
import type { BackupHead } from '../storage/state/backup-file.ts';
import { type ByteStream, withBackup } from '../recovery/backup-streams.ts';
import { parseCompactTime } from './archive-names.ts';
import { EncryptionError } from './encryption-error.ts';
import { decrypted, type Identity } from './encryption.ts';
import { collect, type ObjectStore, StoreError } from './stores/object-store.ts';

export interface NumberedBackup {
  readonly name: string;
  /** 0 if the name has none. */
  readonly number: number;
  /** The time in its name. */
  readonly wallMs: number;
  /** Unknown if the name does not say it, and the file cannot be read. */
  readonly head: Pick<BackupHead, 'clusterId' | 'revision'> | undefined;
}

/** The suffix of a backup that is still being written, or was left by SIGKILL or a power cut. */
export const PARTIAL = '.partial';
const PREFIX = 'synod-';
const NAME = /^synod-(\d{8}T\d{6}Z)(?:-n(\d+)-r(\d+)-([\da-f]{32}))?\.backup(?:\.age)?$/;

export function backupName(wallMs: number, number: number, head: BackupHead): string {
  const time = new Date(wallMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return `${PREFIX}${time}-n${number}-r${head.revision}-${head.clusterId}.backup`;
}

/** The time in the name of a backup in a folder, if it has such a name. */
export function timeInName(name: string): number | undefined {
  const [, time] = NAME.exec(name) ?? [];
  return time === undefined ? undefined : parseCompactTime(time);
}

/** Lists the backups by their names alone, oldest first. `suffix` lists the partial ones instead. */
export async function listBackups(store: ObjectStore, suffix = ''): Promise<NumberedBackup[]> {
  const backups = (await collect(store.list(PREFIX))).flatMap(({ name }) => {
    const match = name.endsWith(suffix) && NAME.exec(name.slice(0, name.length - suffix.length));
    if (!match) return [];
    const [, time = '', number = 0, revision, clusterId] = match;
    const head = clusterId === undefined ? undefined : { clusterId, revision: Number(revision) };
    return { name, number: Number(number), wallMs: parseCompactTime(time), head };
  });
  return backups.toSorted((one, other) => one.number - other.number);
}

/** Like `listBackups`, but looks into the files whose names do not say their cluster. */
export async function identifyBackups(
  store: ObjectStore,
  identity?: Identity,
): Promise<readonly NumberedBackup[]> {
  const backups: NumberedBackup[] = [];
  for (const { head, name, ...rest } of await listBackups(store)) {
    const read = () => withBackup(readBackupIn(store, name, identity), async (one) => one.head);
    backups.push({ name, ...rest, head: head ?? (await read().catch(unlessUnreadable)) });
  }
  return backups;
}

/**
 * The backups that users have named: files with `.backup` in their names, or with the extension of
 * the file `like`. Only a restore reads them. `onLocked` is told of those that it cannot decrypt.
 */
export async function identifyNamedBackups(
  store: ObjectStore,
  like: string | undefined,
  identity: Identity | undefined,
  onLocked: (name: string, error: EncryptionError) => void,
): Promise<readonly NumberedBackup[]> {
  const backups: NumberedBackup[] = [];
  const nowMs = Date.now();
  for (const { bytes, name } of await store.files()) {
    const isAlike = like !== undefined && extensionOf(name) === extensionOf(like);
    if (!isAlike && !name.includes('.backup')) continue;
    // A named pipe has no size, and opening it would wait for a writer.
    if (bytes === 0 || NAME.test(name) || name.endsWith(PARTIAL)) continue;
    try {
      const head = await withBackup(readBackupIn(store, name, identity), async (one) => one.head);
      backups.push({ name, number: 0, wallMs: head.clock?.wallMs ?? nowMs, head });
    } catch (error) {
      if (error instanceof EncryptionError) onLocked(name, error);
      else unlessUnreadable(error);
    }
  }
  return backups;
}

function extensionOf(name: string): string {
  return extname(name.replace(/(\.gz|\.age)+$/, ''));
}

export function readBackupIn(store: ObjectStore, name: string, identity?: Identity): ByteStream {
  return inputStream(name, decrypted(store.read(name), identity));
}

/** Rethrows an error unless it concerns only one file. */
export function unlessUnreadable(error: unknown): undefined {
  if (error instanceof StorageError || error instanceof EncryptionError) return undefined;
  if (error instanceof StoreError && error.kind !== 'unavailable') return undefined;
  throw error;
}
