/**
 * The file that names a replica's cluster, and in further lines the clusters that it has replaced.
 * It lies outside the data directory, so it is still there when that is missing or an old one. It
 * keeps the replica from founding an empty cluster, and from serving a replaced one.
 */
import { dirname, join } from 'node:path';
import { makeDurableDirectory, syncDirectory } from '../../runtime/durable-directory.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from './optional-file.ts';

export interface FoundingRecord {
  /** Unknown if the file is empty. */
  readonly clusterId: string | undefined;
  readonly replaced: readonly string[];
}

/** The file holds no secret, and root may write it before the service's user reads it. */
const READABLE_BY_ALL = 0o644;
const OPEN_FOLDER = 0o755;

export function readFoundingRecord(file: string): FoundingRecord | undefined {
  const text = readFileIfThere(file);
  if (text === undefined) return undefined;
  const [clusterId, ...replaced] = text.match(/\S+/g) ?? [];
  return { clusterId, replaced };
}

/** Throws if the file cannot be written. The replicas of one cluster may share it. */
export function writeFoundingRecord(file: string, clusterId: string, writer: number): void {
  const old = readFoundingRecord(file);
  if (old?.clusterId === clusterId) return;
  const ids = new Set([clusterId, old?.clusterId ?? clusterId, ...(old?.replaced ?? [])]);
  makeDurableDirectory(dirname(file), syncDirectory, OPEN_FOLDER);
  writeDurableFile(file, `${[...ids].join('\n')}\n`, {
    draft: `${file}.${writer}.tmp`,
    mode: READABLE_BY_ALL,
  });
}

/** The cluster of a data directory, even if the directory is in use or too damaged to open. */
export function clusterIdIn(dataDir: string): string | undefined {
  const genesis = readFileIfThere(join(dataDir, 'genesis.json')) ?? '';
  return /"clusterId":\s*"(\w+)"/.exec(genesis)?.[1];
}
