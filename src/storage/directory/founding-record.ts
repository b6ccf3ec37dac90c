/**
 * The file that names a replica's cluster. It lies outside the data directory, so it is still there
 * when that is missing, and keeps the replica from founding an empty cluster in its place.
 */
import { dirname } from 'node:path';
import { makeDurableDirectory } from '../../runtime/durable-directory.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from './optional-file.ts';

export interface FoundingRecord {
  readonly file: string;
  readonly clusterId: string;
}

/** The file holds no secret, and root may write it before the service's user reads it. */
const READABLE_BY_ALL = 0o644;

export function readFoundingRecord(file: string): FoundingRecord | undefined {
  const clusterId = readFileIfThere(file)?.trim();
  return clusterId === undefined ? undefined : { file, clusterId };
}

/** Throws if the file cannot be written. The replicas of one cluster may share it. */
export function writeFoundingRecord({ clusterId, file }: FoundingRecord, writer: number): void {
  if (readFoundingRecord(file)?.clusterId === clusterId) return;
  makeDurableDirectory(dirname(file));
  writeDurableFile(file, `${clusterId}\n`, {
    draft: `${file}.${writer}.tmp`,
    mode: READABLE_BY_ALL,
  });
}
