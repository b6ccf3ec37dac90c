/**
 * Fences a data directory once `synod recover` has built a new cluster from it after quorum loss. A
 * replica that kept using it would serve and vote for a history that the new cluster abandoned.
 */
import { join } from 'node:path';
import { type Fence, fenceText, parseFence } from './directory-files.ts';
import { readFileIfThere, writeDurableFile } from './durable-file.ts';
import { OtherFormatError, StorageError } from '../database/storage-error.ts';

const FILE = 'fenced.json';

/** Durably writes `fenced.json`, replacing any earlier one. Throws if the disk fails. */
export function writeFence(root: string, fence: Fence): void {
  writeDurableFile(join(root, FILE), fenceText(fence));
}

/** Reads `fenced.json`. Returns `damaged` if it is unreadable, which still counts as fenced. */
export function readFence(root: string): Fence | 'damaged' | undefined {
  const path = join(root, FILE);
  const text = readFileIfThere(path);
  if (text === undefined) return undefined;
  try {
    return parseFence(path, text);
  } catch (error) {
    if (error instanceof OtherFormatError) throw error;
    if (error instanceof StorageError) return 'damaged';
    throw error;
  }
}

/** Throws a `StorageError` that says what to do if the directory is fenced. */
export function refuseFenced(root: string): void {
  const fence = readFence(root);
  if (fence === undefined) return;
  const cluster = fence === 'damaged' ? 'another cluster' : `cluster ${fence.clusterId}`;
  const at = fence === 'damaged' ? '' : ` at ${fence.at}`;
  throw new StorageError(
    `${root} is fenced: a recovery without a quorum made ${cluster} from it${at}, and this directory ` +
      'is not part of that cluster. Move it away, start the replica with an empty directory, and ' +
      'add it to that cluster with "synod members add".',
  );
}
