/** Reads and validates a data directory's metadata files. Throws if the replica cannot use them. */
import { accessSync, chmodSync, constants, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Notice } from '../../notices/notice.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Membership } from '../../paxos/membership.ts';
import {
  type DirectoryIdentity,
  type NextIncarnation,
  parseGenesis,
  parseIdentity,
  parseNextIncarnation,
  parseSuspicion,
} from './directory-files.ts';
import { readFileIfThere } from './optional-file.ts';
import { makeDurableDirectory } from '../../runtime/durable-directory.ts';
import { genesisProblem } from './genesis-choice.ts';
import { NEXT_INCARNATION_FILE } from './incarnation.ts';
import { caught, StorageError } from '../database/storage-error.ts';

/** The file that stores the latest membership that included this replica. */
export const LATEST_FILE = 'members.json';

const OWNER_ONLY = 0o700;
const GROUP_ALL = 0o070;
const OTHERS_WRITE = 0o002;
const SET_GID = 0o2000;
const { R_OK, W_OK, X_OK } = constants;

export function makeDirectory(root: string): void {
  try {
    makeDurableDirectory(root);
    if (isSharedWithGroup(statSync(root))) accessSync(root, R_OK | W_OK | X_OK);
    else chmodSync(root, OWNER_ONLY);
  } catch (error) {
    throw unusable(root, error);
  }
}

/**
 * Whether a directory has another owner and full group access, as Kubernetes mounts a volume for a
 * pod's `fsGroup`. The owner is root, or a former `runAsUser`. The mode must be left alone: only
 * the owner could change it, and removing group access would lock the replica out.
 */
export function isSharedWithGroup(
  { gid, mode, uid }: Pick<Stats, 'gid' | 'mode' | 'uid'>,
  ownUid = process.getuid?.(),
): boolean {
  if ((mode & GROUP_ALL) !== GROUP_ALL) return false;
  if (uid !== 0) return ownUid !== 0 && ownUid !== uid && (mode & SET_GID) !== 0;
  // When running as root, a root:root directory is our own, not a Kubernetes `fsGroup` volume.
  if (gid === 0 && ownUid === 0) return false;
  return (mode & SET_GID) !== 0 || (mode & OTHERS_WRITE) === 0;
}

export function readIdentity(root: string, replicaId: ReplicaId): DirectoryIdentity | undefined {
  const path = join(root, 'identity.json');
  const text = readOwnFile(path);
  if (text === undefined) return undefined;
  const identity = parseIdentity(path, text);
  if (identity.replicaId === replicaId) return identity;
  throw new StorageError(
    `${root} belongs to replica ${identity.replicaId}, but this is replica ${replicaId}. ` +
      'Start each replica with its own directory, or with a new one.',
  );
}

export function readGenesis(root: string, identity: DirectoryIdentity): Membership | undefined {
  const path = join(root, 'genesis.json');
  const text = readOwnFile(path);
  if (text === undefined) return undefined;
  const genesis = parseGenesis(path, text);
  const problem = genesisProblem(genesis, identity);
  if (problem === undefined) return genesis;
  throw new StorageError(`${path} does not match this directory: ${problem}.`);
}

/** Reads the latest known membership. The file is only a hint, so a damaged one is ignored. */
export function readLatest(root: string, genesis: Membership | undefined): Membership | undefined {
  const path = join(root, LATEST_FILE);
  const latest = caught(() => {
    const text = readOwnFile(path);
    return text === undefined ? undefined : parseGenesis(path, text);
  });
  const isLater =
    latest !== undefined &&
    !(latest instanceof StorageError) &&
    latest.clusterId === genesis?.clusterId &&
    latest.epoch > genesis.epoch;
  return isLater ? latest : undefined;
}

export function readSuspicion(root: string): Notice | undefined {
  const path = join(root, 'suspect.json');
  const text = readOwnFile(path);
  return text === undefined ? undefined : parseSuspicion(path, text);
}

export function readNext(root: string): NextIncarnation | undefined {
  const path = join(root, NEXT_INCARNATION_FILE);
  const text = readOwnFile(path);
  return text === undefined ? undefined : parseNextIncarnation(path, text);
}

function readOwnFile(path: string): string | undefined {
  try {
    return readFileIfThere(path);
  } catch (error) {
    throw unusable(path, error);
  }
}

export function unusable(path: string, error: unknown): StorageError {
  const detail = messageOf(error);
  return new StorageError(
    `cannot use ${path}: ${detail}. The user that runs the server must own the data directory; ` +
      'in Kubernetes, set fsGroup in the securityContext of the pod.',
    { cause: error },
  );
}
