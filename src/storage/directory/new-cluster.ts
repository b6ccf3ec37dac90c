/**
 * Creates a cluster from a state, in empty data directories. The cluster gets a new id and a higher
 * epoch, so that members of the old cluster are never mistaken for its own. Its revisions and lease
 * ids start above any issued before (unused-numbers.ts). The history is dropped, so clients must
 * restart their watches.
 */
import { existsSync, lchownSync, readdirSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readAccess } from '../../kv/access/access-records.ts';
import { DESTINATIONS_KEY, encodeLastBackup, LAST_BACKUP_KEY } from '../../kv/last-backup.ts';
import type { Flaw } from '../../kv/soundness/repair-draft.ts';
import { assert } from '../../runtime/assert.ts';
import { type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { type Level, levelPart, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import {
  type Address,
  type Epoch,
  majorities,
  type Member,
  type Membership,
} from '../../paxos/membership.ts';
import { type DataDirectory, openDataDirectory } from './data-directory.ts';
import type { Database } from '../database/database.ts';
import type { Engine } from '../engine/engine.ts';
import type { StateIdentity } from '../state/state-meta.ts';
import { continueWith, flushState, replaceItem, replaceItems } from './new-state.ts';
import { StorageError } from '../database/storage-error.ts';
import { markFinished, refuseUnfinished, UNFINISHED } from './directory-marks.ts';
import { repairState } from './state-repair.ts';
import {
  compactAll,
  type FirstRevision,
  firstRevision,
  type RevisionSource,
  skipNumbers,
  lastLevelOf,
} from './unused-numbers.ts';

export interface NewReplica {
  readonly dataDir: string;
  readonly replicaId: ReplicaId;
  readonly address: Address;
}

/** What the new cluster's first revision depends on, besides the state. */
interface Numbering extends Pick<RevisionSource, 'shortRevisions'> {
  readonly nowMs: number;
  /** The old cluster's level, unless the state's membership has a higher one. */
  readonly sourceLevel: Level;
  /** The lowest level of the other moments that may have been restored from the same place. */
  readonly oldestLevel?: Level | undefined;
  /** The highest revision in that place. */
  readonly highestRevision?: number | undefined;
}

interface Filling extends Numbering {
  /** Takes rights away from the repaired state, and returns which. */
  readonly withdraw?: (engine: Engine) => readonly Flaw[];
}

export interface NewClusterOptions extends NewReplica, Filling {
  /** The new cluster's other voters, in ascending id order. All start with the same state. */
  readonly others?: readonly NewReplica[];
  /** The new cluster's id: 32 random hexadecimal digits. */
  readonly clusterId: string;
  /** The new cluster's epoch. Must be higher than any epoch of the old cluster. */
  readonly epoch: Epoch;
  /** Receives a function that removes what has been written, for a process that must end early. */
  readonly ifInterrupted?: (cleanUp: () => void) => void;
}

export interface NewCluster extends FirstRevision {
  readonly membership: Membership;
  readonly appliedUpTo: Slot;
  /** Whether access control is on. */
  readonly isGuarded: boolean;
  /** Whether the state has tokens or users. */
  readonly hasCredentials: boolean;
  /** What was wrong with the state, and has been repaired. */
  readonly repairs: readonly Flaw[];
  readonly withdrawn: readonly Flaw[];
}

type Fill = (database: Database, identity: StateIdentity) => Promise<Engine>;

/** A directory that ext4 creates at the root of every volume. */
const MADE_BY_FILE_SYSTEM = 'lost+found';

/** Throws a `StorageError` if the directory is not empty. */
export function refuseNonEmpty(dataDir: string, what: string): void {
  if (!existsSync(dataDir)) return;
  if (readdirSync(dataDir).every((name) => name === MADE_BY_FILE_SYSTEM)) return;
  refuseUnfinished(dataDir);
  throw new StorageError(`${dataDir} is not empty: ${what}. Name another with --data-dir`);
}

/** Cleans up an unfinished directory. Removes the `unfinished` marker last. */
function emptyAgain(dataDir: string, existed: boolean): void {
  if (!existsSync(dataDir)) return;
  const names = readdirSync(dataDir).filter((name) => name !== MADE_BY_FILE_SYSTEM);
  for (const name of [...names.filter((one) => one !== UNFINISHED), UNFINISHED]) {
    rmSync(join(dataDir, name), { recursive: true, force: true, maxRetries: 3 });
  }
  if (!existed) rmdirSync(dataDir);
}

/**
 * Creates a cluster whose state is built by `fill` (new-state.ts), once for each replica. If
 * that fails, what was written is removed. After a crash, the directories stay marked as
 * unfinished and no replica can use them (directory-marks.ts).
 */
export async function makeNewCluster(options: NewClusterOptions, fill: Fill): Promise<NewCluster> {
  const cleanUps = [options, ...(options.others ?? [])].map(({ dataDir }) => {
    refuseNonEmpty(dataDir, 'a new cluster needs an empty directory');
    const existed = existsSync(dataDir);
    return () => emptyAgain(dataDir, existed);
  });
  for (const cleanUp of cleanUps) options.ifInterrupted?.(cleanUp);
  let isLocked = false;
  try {
    return await fillDirectories(options, (database, identity) => {
      isLocked = true;
      return fill(database, identity);
    });
  } catch (error) {
    // A directory that could not be locked may belong to another process.
    if (isLocked) for (const cleanUp of cleanUps) cleanUp();
    throw error;
  }
}

async function fillDirectories(options: NewClusterOptions, fill: Fill): Promise<NewCluster> {
  const { clusterId, epoch, others = [] } = options;
  const owner = serviceOwner(options.dataDir);
  const directories: DataDirectory[] = [];
  const members: Member[] = [];
  let made: NewCluster | undefined;
  try {
    for (const { address, dataDir, replicaId } of [options, ...others]) {
      const directory = await openDataDirectory(dataDir, { replicaId, isUnfinished: true });
      directories.push(directory);
      members.push({
        id: replicaId,
        incarnation: directory.incarnation,
        role: 'voter',
        ...address,
      });
    }
    const quorums = majorities(members.length);
    const membership = { clusterId, epoch, members, quorums, ...levelPart(NEWEST_LEVEL) };
    for (const directory of directories)
      made = await fillDirectory(directory, membership, options, fill);
    for (const { path } of directories) markFinished(path);
  } finally {
    for (const directory of directories) await directory.close();
  }
  owner?.takeOver();
  assert(made !== undefined, 'a cluster has a replica');
  return made;
}

/** Gives one replica of the new cluster its state and its genesis. */
export async function fillDirectory(
  directory: Pick<DataDirectory, 'incarnation' | 'replicaId' | 'noteLevel' | 'storeGenesis'> & {
    readonly state: Database;
    noteGuarded?(isGuarded: boolean): void;
  },
  membership: Membership,
  {
    highestRevision = 0,
    nowMs,
    oldestLevel = Infinity,
    shortRevisions,
    sourceLevel,
    withdraw,
  }: Filling,
  fill: Fill,
): Promise<NewCluster> {
  const { incarnation, replicaId, state } = directory;
  directory.noteLevel(NEWEST_LEVEL);
  const engine = await fill(state, { clusterId: membership.clusterId, replicaId, incarnation });
  const { appliedUpTo } = engine;
  const repairs = repairState(engine);
  const withdrawn = withdraw?.(engine) ?? [];
  const source = {
    revision: Math.max(engine.revision, highestRevision),
    level: Math.min(lastLevelOf(engine, sourceLevel), oldestLevel),
    shortRevisions,
  };
  const { isClockBehind, revision } = firstRevision(source, nowMs);
  skipNumbers(engine, revision);
  compactAll(engine);
  forgetLastBackup(engine);
  const epochStart = { membership, ballot: ZERO_BALLOT, epochFrom: appliedUpTo + 1 };
  continueWith(engine, { ...engine.meta, ...epochStart, base: appliedUpTo, lineage: undefined });
  await flushState(engine);
  const stored = directory.storeGenesis(membership);
  if (stored.type === 'refused') throw new StorageError(stored.reason);
  const { isOn, tokens, users } = readAccess(engine);
  if (isOn !== undefined) directory.noteGuarded?.(isOn);
  const access = { isGuarded: isOn === true, hasCredentials: tokens.size + users.size > 0 };
  return { membership, appliedUpTo, revision, isClockBehind, repairs, withdrawn, ...access };
}

/**
 * Makes the new cluster report that it has no backup yet. A state without the record gets one too,
 * because a cluster's first backup does not contain its own record.
 */
function forgetLastBackup(engine: Engine): void {
  replaceItems(engine, engine.meta, [[DESTINATIONS_KEY, undefined]]);
  replaceItem(engine, engine.meta, LAST_BACKUP_KEY, () =>
    encodeLastBackup({ wallMs: 0, everyMs: 0 }),
  );
}

/**
 * When root restores into another user's folder, such as /var/lib/synod, that user must own the
 * files. Call this before creating the data directory, and `takeOver` (chown) after closing it.
 */
function serviceOwner(dataDir: string): { takeOver(): void } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  let top = resolve(dataDir);
  while (!existsSync(dirname(top))) top = dirname(top);
  const { gid, uid } = statSync(existsSync(top) ? top : dirname(top));
  if (uid === 0) return undefined;
  const giveAway = (path: string): void => {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      if (entry.name === MADE_BY_FILE_SYSTEM) continue;
      if (entry.isDirectory()) giveAway(join(path, entry.name));
      else lchownSync(join(path, entry.name), uid, gid);
    }
    lchownSync(path, uid, gid);
  };
  return { takeOver: () => giveAway(top) };
}
