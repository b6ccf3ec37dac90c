/** Checks backups, and restores them as a new cluster of one replica (new-cluster.ts). */
import { createReadStream } from 'node:fs';
import { type BackupHead, readBackup } from '../state/backup-file.ts';
import { ContentSum } from '../state/content-sum.ts';
import {
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
  refuseNonEmpty,
} from './new-cluster.ts';
import { parseMeta, type StateMeta } from '../state/state-meta.ts';
import {
  checkStateRecord,
  FIRST_ITEM_KEY,
  isCurrentItem,
  META_KEY,
} from '../state/state-records.ts';
import { StorageError } from '../database/storage-error.ts';

export interface RestoreOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs'> {
  readonly file: string;
}

export interface Restored extends NewCluster {
  readonly head: BackupHead;
  /** How many keys of clients there are. */
  readonly keys: number;
}

/**
 * Checks the whole backup before it writes anything. Rejects with a `StorageError` that says what
 * is wrong.
 */
export async function restoreBackup({ file, ...options }: RestoreOptions): Promise<Restored> {
  refuseNonEmpty(options.dataDir, 'a backup can only be restored into an empty directory');
  const { head, keys, meta } = await checkBackup(file);
  const { frames: records } = await openFile(file);
  const epoch = head.epoch + 1;
  const made = await makeNewCluster({ meta, records }, { ...options, epoch, nowMs: Date.now() });
  return { ...made, head, keys };
}

interface Checked {
  readonly head: BackupHead;
  readonly meta: StateMeta;
  readonly keys: number;
}

/** Reads all of it. Rejects with a `StorageError` if anything is wrong or missing. */
export async function checkBackup(file: string): Promise<Checked> {
  const { frames, head } = await openFile(file);
  const sum = new ContentSum();
  let keys = 0;
  let meta: StateMeta | undefined;
  for await (const entries of frames) {
    for (const [key, value] of entries) {
      if (meta !== undefined)
        throw new StorageError('damaged backup: there are records after its last one');
      if (META_KEY.equals(key)) {
        meta = parseMeta(value).meta;
      } else {
        checkStateRecord([key, value]);
        if (!isCurrentItem(key)) continue;
        sum.add(key, value);
        // The server's own records come in the same form.
        if (key[0] === FIRST_ITEM_KEY[0]) keys += 1;
      }
    }
  }
  if (meta === undefined || meta.appliedUpTo !== head.slot || meta.contentSum !== sum.hex) {
    throw new StorageError('damaged backup: its content does not match its last record');
  }
  return { head, meta, keys };
}

function openFile(file: string) {
  const stream: AsyncIterable<Buffer> = createReadStream(file);
  return readBackup(stream);
}
