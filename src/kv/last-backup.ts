/**
 * The record of the last good backup. It is part of the replicated state, so every replica can
 * raise the alarm when backups stop, also after a restart. No command depends on it.
 */
import type { Applied, Moment, View } from './apply-context.ts';
import { ByteReader, type ByteSink, ByteWriter, countLength } from './bytes.ts';
import type { Item } from './item.ts';
import type { Key } from './key.ts';
import { systemItem, systemKey } from './system-records.ts';

export interface LastBackup {
  /**
   * The backup has every write that was acknowledged before this time, in ms since 1970. It is 0
   * from a restore until the next backup.
   */
  readonly wallMs: number;
  /** How soon the next backup is expected; 0 if it has no schedule. */
  readonly everyMs: number;
}

/** The operation that records the latest successful backup. It creates no revision. */
export interface RecordBackup extends LastBackup {
  readonly type: 'recordBackup';
}

export const LAST_BACKUP_KEY: Key = systemKey('B');

export function writeLastBackup(sink: ByteSink, { everyMs, wallMs }: LastBackup): void {
  sink.writeCount(wallMs);
  sink.writeCount(everyMs);
}

export function readLastBackup(reader: ByteReader): LastBackup {
  return { wallMs: reader.readCount(), everyMs: reader.readCount() };
}

export function encodeLastBackup(backup: LastBackup): Uint8Array {
  const writer = new ByteWriter(countLength(backup.wallMs) + countLength(backup.everyMs));
  writeLastBackup(writer, backup);
  return writer.finish();
}

export function lastBackupIn(item: Item): LastBackup {
  return readLastBackup(new ByteReader(item.value, 'record of the last backup'));
}

export function applyRecordBackup(
  view: Pick<View, 'item'>,
  backup: LastBackup,
  { revision }: Moment,
): Applied {
  const item = systemItem(view.item(LAST_BACKUP_KEY), encodeLastBackup(backup), revision + 1);
  const deferred = [{ key: LAST_BACKUP_KEY, item }];
  return { writes: [], deferred, answer: { type: 'hasRevision', revision } };
}
