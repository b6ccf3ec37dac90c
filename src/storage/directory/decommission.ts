/**
 * Decommissions a data directory once `synod recover` has built a new cluster from it after quorum
 * loss. A replica that kept using it would serve and vote for a timeline that the new cluster
 * abandoned.
 */
import { join } from 'node:path';
import { type Decommission, decommissionText, parseDecommission } from './directory-files.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from './optional-file.ts';
import { OtherFormatError, StorageError } from '../database/storage-error.ts';

const FILE = 'fenced.json';

/** Durably writes `fenced.json`, replacing any earlier one. Throws if the disk fails. */
export function writeDecommission(root: string, decommission: Decommission): void {
  writeDurableFile(join(root, FILE), decommissionText(decommission));
}

/**
 * Reads `fenced.json`. Returns `damaged` if it is unreadable, which still counts as decommissioned.
 */
export function readDecommission(root: string): Decommission | 'damaged' | undefined {
  const path = join(root, FILE);
  const text = readFileIfThere(path);
  if (text === undefined) return undefined;
  try {
    return parseDecommission(path, text);
  } catch (error) {
    if (error instanceof OtherFormatError) throw error;
    if (error instanceof StorageError) return 'damaged';
    throw error;
  }
}

/** Throws a `StorageError` that says what to do if the directory is decommissioned. */
export function refuseDecommissioned(root: string): void {
  const decommission = readDecommission(root);
  if (decommission === undefined) return;
  const cluster =
    decommission === 'damaged' ? 'another cluster' : `cluster ${decommission.clusterId}`;
  const at = decommission === 'damaged' ? '' : ` at ${decommission.at}`;
  throw new StorageError(
    `${root} is fenced: a recovery without a quorum made ${cluster} from it${at}, and this directory ` +
      'is not part of that cluster. Move it away, start the replica with an empty directory, and ' +
      'add it to that cluster with "synod members add".',
  );
}
