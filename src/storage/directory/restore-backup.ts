/** Checks backups, and restores them as a new cluster of one replica (new-cluster.ts). */
import { existsSync, rmdirSync, statSync } from 'node:fs';
import { type BackupHead, type BackupReader, readBackup } from '../state/backup-file.ts';
import { ContentSum } from '../state/content-sum.ts';
import type { Entry } from '../database/database.ts';
import { inputStream, isStandardInput } from './input-stream.ts';
import {
  emptyAgain,
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
  refuseNonEmpty,
} from './new-cluster.ts';
import { META_KEY, parseMeta, type StateMeta } from '../state/state-meta.ts';
import { checkStateRecord, FIRST_ITEM_KEY, isCurrentItem } from '../old-state/state-records.ts';
import { StorageError } from '../database/storage-error.ts';

export interface RestoreOptions extends Omit<NewClusterOptions, 'epoch' | 'nowMs'> {
  /** As `inputStream` takes it. */
  readonly file: string;
}

export interface CheckedBackup {
  readonly head: BackupHead;
  /** How many keys of clients there are. */
  readonly keys: number;
}

const MISMATCH = 'damaged backup: its content does not match its last record';
const NEEDS_EMPTY = 'a backup can only be restored into an empty directory';

/**
 * A file is checked before anything is written. A pipe can be read only once, so it is checked on
 * the way, and what was written is removed if it fails. Rejects with an error that says what is
 * wrong.
 */
export async function restoreBackup({
  file,
  ...options
}: RestoreOptions): Promise<NewCluster & CheckedBackup> {
  const { dataDir } = options;
  refuseNonEmpty(dataDir, NEEDS_EMPTY);
  const isFile = !isStandardInput(file) && statSync(file, { throwIfNoEntry: false })?.isFile();
  if (isFile === true) await checkBackup(inputStream(file));
  const stream = inputStream(file);
  const isNew = !existsSync(dataDir);
  let content: CheckedContent | undefined;
  try {
    content = new CheckedContent(await readBackup(stream));
    // A pipe may have been silent for long.
    refuseNonEmpty(dataDir, NEEDS_EMPTY);
    const { head } = content;
    const place = { ...options, epoch: head.epoch + 1, nowMs: Date.now() };
    const made = await makeNewCluster(content, place);
    return { ...made, head, keys: content.keys };
  } catch (error) {
    // Before the first record, the directory may be that of another process.
    if (content?.isBegun === true) emptyAgain(dataDir);
    if (content?.isBegun === true && isNew) rmdirSync(dataDir);
    throw error;
  } finally {
    await stream.return();
  }
}

/** Reads all of it. Rejects with a `StorageError` if anything is wrong or missing. */
export async function checkBackup(stream: AsyncGenerator<Buffer, void>): Promise<CheckedBackup> {
  try {
    const content = new CheckedContent(await readBackup(stream));
    while ((await content.records.next()).done !== true);
    return { head: content.head, keys: content.keys };
  } finally {
    await stream.return();
  }
}

/** The records of a backup, checked while they are read. */
class CheckedContent {
  readonly head: BackupHead;
  readonly records: AsyncGenerator<readonly Entry[], void, undefined>;
  keys = 0;
  isBegun = false;
  readonly #sum = new ContentSum();
  #meta: StateMeta | undefined;

  constructor({ frames, head }: BackupReader) {
    this.head = head;
    this.records = this.#read(frames);
  }

  get meta(): StateMeta {
    if (this.#meta === undefined) throw new StorageError(MISMATCH);
    return this.#meta;
  }

  async *#read(frames: BackupReader['frames']): AsyncGenerator<readonly Entry[], void, undefined> {
    this.isBegun = true;
    for await (const entries of frames) {
      for (const entry of entries) this.#check(entry);
      yield entries;
    }
    const { appliedUpTo, contentSum } = this.meta;
    if (appliedUpTo !== this.head.slot || contentSum !== this.#sum.hex) {
      throw new StorageError(MISMATCH);
    }
  }

  #check([key, value]: Entry): void {
    if (this.#meta !== undefined) {
      throw new StorageError('damaged backup: there are records after its last one');
    }
    if (META_KEY.equals(key)) {
      this.#meta = parseMeta(value).meta;
      return;
    }
    checkStateRecord([key, value]);
    if (!isCurrentItem(key)) return;
    this.#sum.add(key, value);
    // The server's own records come in the same form.
    if (key[0] === FIRST_ITEM_KEY[0]) this.keys += 1;
  }
}
