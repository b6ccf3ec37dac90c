/** Assigns a data directory its id (incarnation): at creation, and on rejoining after data loss. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { existsSync, renameSync, rmSync } from 'node:fs';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Incarnation, Membership } from '../../paxos/membership.ts';
import type { Database } from '../database/database.ts';
import {
  type DirectoryIdentity,
  genesisText,
  identityText,
  nextIncarnationText,
} from './directory-files.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from './optional-file.ts';
import { makeDurableDirectory, syncDirectory } from '../../runtime/durable-directory.ts';
import { StorageError } from '../database/storage-error.ts';
import { levelOf } from '../../paxos/cluster-level.ts';
import { FORMER_DATA, type StateDirectories } from '../state/state-directories.ts';

const INCARNATION_BYTES = 16;
/** An upper bound on all keys in the log and state databases. */
const END_OF_KEYS = Buffer.of(0xff);

/**
 * Generates and stores the identity of a new directory. Refuses a directory that already has
 * records, because its identity must have been lost.
 */
export async function drawIdentity(
  root: string,
  replicaId: ReplicaId,
  log: Database,
  state: Database,
): Promise<DirectoryIdentity> {
  if (!(await isEmpty(log)) || !(await isEmpty(state))) {
    throw new StorageError(
      `${root} has data but no identity.json. Restore that file; without it this directory ` +
        'cannot be used, and the replica must be replaced.',
    );
  }
  const identity = { replicaId, incarnation: drawIncarnation() };
  writeDurableFile(join(root, 'identity.json'), identityText(identity));
  return identity;
}

export function drawIncarnation(): Incarnation {
  return randomBytes(INCARNATION_BYTES).toString('hex');
}

function isEmpty(database: Database): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const all = { gte: new Uint8Array(0), lt: END_OF_KEYS, limit: 1 };
    database.scan(all, (error, entries) => {
      if (error === undefined) resolve(entries.length === 0);
      else reject(error);
    });
  });
}

/**
 * The file through which a suspect replica rejoins the cluster in a new incarnation. The replica
 * first generates the incarnation id and stores it here, so that it requests the same one after a
 * crash. Once it receives a membership that includes that incarnation, it stores the membership
 * (`null` until then) in the same file and restarts.
 *
 * The next startup finds both and moves the old log and state aside. Each step can be repeated
 * after a crash. The file is deleted last, so all steps are complete before the new incarnation
 * promises anything. One of the two databases is locked throughout, which keeps other processes out.
 */
export const NEXT_INCARNATION_FILE = 'next-incarnation.json';

/** Durably writes `next-incarnation.json`. */
export function writeNextIncarnation(
  root: string,
  incarnation: Incarnation,
  membership: Membership | null,
): void {
  writeDurableFile(
    join(root, NEXT_INCARNATION_FILE),
    nextIncarnationText({ incarnation, membership }),
  );
}

/** Where the data of an outdated incarnation goes. Only an operator deletes it. */
export function outdatedFolder(root: string, incarnation: Incarnation): string {
  return join(root, `outdated-${incarnation}`);
}

/** Where a readmission puts this incarnation's data: into its own folder, if it has one. */
export function formerFolder(root: string, incarnation: Incarnation | undefined): string {
  const own = incarnation === undefined ? undefined : outdatedFolder(root, incarnation);
  return own !== undefined && existsSync(own) ? own : join(root, FORMER_DATA);
}

/**
 * Moves the state of a readmitted replica into a folder that `synod recover` can read. If the peers
 * fail before a new state has arrived, it may be the last copy. A state that is there already
 * stays, since the replica has had none since.
 */
export async function keepFormerState(
  root: string,
  folder: string,
  states: StateDirectories,
): Promise<void> {
  if (existsSync(join(folder, 'state'))) return;
  const prepare = async (): Promise<void> => {
    makeDurableDirectory(folder);
    copyIdentity(root, folder);
  };
  await new Promise<void>((resolve, reject) => {
    states.moveTo(join(folder, 'state'), prepare, (error) => (error ? reject(error) : resolve()));
  });
}

/** Moves the closed log to the state that `keepFormerState` has kept, unless that has its log. */
export function keepFormerLog(root: string, folder: string): void {
  if (existsSync(join(folder, 'log'))) rmSync(join(root, 'log'), { recursive: true, force: true });
  else renameSync(join(root, 'log'), join(folder, 'log'));
  syncDirectory(folder);
}

/** Copies the files that tell `synod recover` whose log and state a folder holds. */
export function copyIdentity(root: string, folder: string): void {
  for (const name of ['identity.json', 'genesis.json', 'suspect.json']) {
    const text = readFileIfThere(join(root, name));
    if (text !== undefined) writeDurableFile(join(folder, name), text);
  }
}

/** Durably gives the data directory a new identity. The log and the state must be empty. */
export function beginIncarnation(
  root: string,
  identity: DirectoryIdentity,
  membership: Membership,
): void {
  rmSync(join(root, 'witness'), { force: true });
  writeDurableFile(join(root, 'identity.json'), identityText(identity, levelOf(membership)));
  writeDurableFile(join(root, 'genesis.json'), genesisText(membership));
  rmSync(join(root, 'suspect.json'), { force: true });
  syncDirectory(root);
  rmSync(join(root, NEXT_INCARNATION_FILE));
  syncDirectory(root);
}
