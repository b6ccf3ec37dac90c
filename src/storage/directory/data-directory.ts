/**
 * The data directory of one replica. It belongs to one replica, in one incarnation, of one cluster,
 * and only one process may use it at a time.
 *
 *   identity.json   which replica it belongs to (directory-files.ts)
 *   genesis.json    the cluster's first membership, once this replica has stored it
 *   members.json    the latest membership that this replica was in: whom to ask for a state
 *   etcd-urls.json  the last known etcd URLs of the other members (etcd/cluster/url-file.ts)
 *   suspect.json    present if this replica must not vote
 *   next-incarnation.json   the incarnation in which a suspect asks to rejoin (incarnation.ts)
 *   fenced.json     present if a recovery made another cluster from it (decommission.ts)
 *   beginning       present while the directory is being created (directory-marks.ts)
 *   unfinished      present while a restore or recovery fills it (directory-marks.ts)
 *   reading         present until the state was read completely, or closed (directory-marks.ts)
 *   guarded, unguarded   access control is on, or was turned off (directory-marks.ts)
 *   witness         how far the log was durable (witness-file.ts)
 *   log/            LevelDB: the acceptor's log
 *   state/          LevelDB: the key-value state, or `state-1` and so on (state-directories.ts)
 *   state.json      which of these it is, once a state was installed from a peer
 *   damaged-state/  a damaged state, kept until an intact one exists (damaged-state.ts)
 *   former/         the last incarnation's data, kept until this one has a state (incarnation.ts)
 *   outdated-ID/    the same for an outdated incarnation, kept until an operator deletes it
 *   diverged.json, diverged/   a timeline that differs from the cluster's (diverged-data.ts)
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import type { Incarnation, Membership } from '../../paxos/membership.ts';
import {
  guardedMarkOf,
  isMarkedReading,
  markBeginning,
  markBegun,
  markGuarded,
  markRead,
  markReading,
  markUnfinished,
  refuseUnfinished,
} from './directory-marks.ts';
import type { Database } from '../database/database.ts';
import {
  type DirectoryIdentity,
  genesisText,
  identityText,
  levelOfIdentity,
  type NextIncarnation,
  suspicionText,
} from './directory-files.ts';
import { DivergedData } from './diverged-data.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { makeDurableDirectory } from '../../runtime/durable-directory.ts';
import { refuseDecommissioned } from './decommission.ts';
import { freeSpaceOf } from './free-space.ts';
import { type GenesisStored, judgeGenesis } from './genesis-choice.ts';
import type { LevelDatabase } from '../database/level-database.ts';
import { openLog } from '../log/log-database.ts';
import {
  beginIncarnation,
  drawIdentity,
  drawIncarnation,
  formerFolder,
  keepFormerLog,
  keepFormerState,
  outdatedFolder,
  writeNextIncarnation,
} from './incarnation.ts';
import {
  LATEST_FILE,
  makeDirectory,
  readGenesis,
  readIdentity,
  readLatest,
  readNext,
  readSuspicion,
  unusable,
} from './directory-reader.ts';
import {
  hasStagedState,
  openStateDirectories,
  type StateDirectories,
  stateNameOf,
  stateNumberOf,
  tidyStates,
} from '../state/state-directories.ts';
import { openWitnessFile, type WitnessFile } from '../log/witness-file.ts';

export interface DirectoryOptions {
  readonly replicaId: ReplicaId;
  /** A restore or recovery will fill the directory. No replica can open it until `markFinished`. */
  readonly isUnfinished?: boolean;
  /** If set, a partly downloaded snapshot is deleted when fewer bytes than this are free. */
  readonly minFreeBytes?: number;
}

/**
 * LevelDB block size for the state. Larger blocks make compaction cheaper and barely slow reads,
 * since SSTables are memory-mapped. The cost is that `synod recover` loses more per damaged block.
 */
const STATE_BLOCK_BYTES = 32 * 1024;
/**
 * Maximum total size of the state's SSTables for the check at startup, about a second's work.
 * Larger states are checked only if the last process may have died from reading damaged SSTables.
 */
const MAX_CHECKED_BYTES = 1024 * 1024 * 1024;

/**
 * Creates the directory if there is none. Rejects with a `StorageError` that says what to do if the
 * directory belongs to another replica, has another format, is decommissioned, was not filled
 * completely, is in use by another process, or is damaged.
 */
export async function openDataDirectory(
  path: string,
  options: DirectoryOptions,
): Promise<DataDirectory> {
  const root = resolve(path);
  makeDirectory(root);
  if (options.isUnfinished) markUnfinished(root);
  else refuseUnfinished(root);
  refuseDecommissioned(root);
  if (readIdentity(root, options.replicaId) === undefined) markBeginning(root);
  const log = await openLog(root);
  try {
    const wasReading = isMarkedReading(root);
    // Write the `reading` marker first: LevelDB reads and compacts SSTables as soon as it opens.
    markReading(root);
    const { minFreeBytes = 0 } = options;
    // Check free space only if there is a partial snapshot to delete, since it may spawn `df`.
    const mayFreeSpace = minFreeBytes > 0 && hasStagedState(root);
    tidyStates(root, mayFreeSpace && (await freeSpaceOf(root)()) < minFreeBytes);
    const states = await openStateDirectories(root, {
      blockBytes: STATE_BLOCK_BYTES,
      compression: false,
      ...(wasReading ? {} : { maxCheckedBytes: MAX_CHECKED_BYTES }),
    });
    try {
      return await openLocked(root, options, log, states);
    } catch (error) {
      await states.close();
      throw error;
    }
  } catch (error) {
    await log.close();
    throw error;
  }
}

/** Both databases are locked here, so no other process writes these files. */
async function openLocked(
  root: string,
  options: DirectoryOptions,
  opened: Database,
  states: StateDirectories,
): Promise<DataDirectory> {
  // Check again under the locks: `synod recover` may have run since the first check.
  refuseDecommissioned(root);
  const { replicaId } = options;
  const log = (await startNewIncarnation(root, options, opened, states)) ?? opened;
  const identity =
    readIdentity(root, replicaId) ?? (await drawIdentity(root, replicaId, log, states.state));
  markBegun(root);
  const next = readNext(root);
  const genesis = readGenesis(root, identity);
  const memberships = { genesis, latest: readLatest(root, genesis) };
  const suspicion = readSuspicion(root);
  const level = levelOfIdentity(readFileSync(join(root, 'identity.json'), 'utf8'));
  const files = { identity, level, ...memberships, suspicion, next, stateBytes: sizeOfState(root) };
  return new DataDirectory(root, files, { log, states });
}

/** Disk size of the current state, excluding downloads. Tolerates concurrent file deletion. */
function sizeOfState(root: string): number {
  const numbers = readdirSync(root).flatMap((name) => stateNumberOf(name) ?? []);
  const folder = join(root, stateNameOf(Math.min(...numbers)));
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return files.reduce((sum, file) => {
    const found = statSync(join(folder, file), { throwIfNoEntry: false });
    return sum + (found?.isFile() === true ? found.size : 0);
  }, 0);
}

/**
 * If the replica was readmitted to the cluster, resets its data directory to a new id and an empty
 * log and state, and returns the new log. Otherwise returns `undefined`.
 */
async function startNewIncarnation(
  root: string,
  { replicaId }: DirectoryOptions,
  log: Database,
  states: StateDirectories,
): Promise<Database | undefined> {
  const { incarnation, membership } = readNext(root) ?? {};
  if (incarnation === undefined || !membership) return undefined;
  const folder = formerFolder(root, readIdentity(root, replicaId)?.incarnation);
  await keepFormerState(root, folder, states);
  await log.close();
  keepFormerLog(root, folder);
  await states.replaceByEmpty();
  // Create the log first, so that its directory entry is fsynced along with the other files.
  const next = await openLog(root);
  try {
    beginIncarnation(root, { replicaId, incarnation }, membership);
    return next;
  } catch (error) {
    await next.close();
    throw error;
  }
}

export class DataDirectory {
  readonly path: string;
  readonly replicaId: ReplicaId;
  readonly incarnation: Incarnation;
  /** Size of the state on the disk when the directory was opened. */
  readonly stateBytes: number;
  readonly log: Database;
  /** The directories of the current state and of any snapshot being downloaded from a peer. */
  readonly states: StateDirectories;
  readonly diverged: DivergedData;
  #genesis: Membership | undefined;
  #latest: Membership | undefined;
  #level: Level;
  #suspicion: Notice | undefined;
  #next: Incarnation | undefined;
  #witness: WitnessFile | undefined;

  constructor(
    path: string,
    files: {
      readonly identity: DirectoryIdentity;
      readonly level: Level;
      readonly genesis: Membership | undefined;
      readonly latest: Membership | undefined;
      readonly suspicion: Notice | undefined;
      readonly next: NextIncarnation | undefined;
      readonly stateBytes: number;
    },
    databases: { readonly log: Database; readonly states: StateDirectories },
  ) {
    this.path = path;
    this.replicaId = files.identity.replicaId;
    this.incarnation = files.identity.incarnation;
    this.stateBytes = files.stateBytes;
    this.#genesis = files.genesis;
    this.#latest = files.latest;
    this.#level = files.level;
    this.#suspicion = files.suspicion;
    this.#next = files.next?.incarnation;
    this.log = databases.log;
    this.states = databases.states;
    this.diverged = new DivergedData(path, this.log, this.states);
  }

  get state(): LevelDatabase {
    return this.states.state;
  }

  /** The cluster's first membership, or `undefined` until it is stored. */
  get genesis(): Membership | undefined {
    return this.#genesis;
  }

  /** Durably stores the genesis. Only the first one is ever stored. Throws if the disk fails. */
  storeGenesis(membership: Membership): GenesisStored {
    const result = judgeGenesis(membership, this.#genesis, this);
    if (result.type === 'refused' || this.#genesis !== undefined) return result;
    this.noteLevel(levelOf(membership));
    writeDurableFile(join(this.path, 'genesis.json'), genesisText(membership));
    this.#genesis = membership;
    return result;
  }

  /** The most recently saved membership, falling back to the genesis. */
  get latest(): Membership | undefined {
    return this.#latest ?? this.#genesis;
  }

  /** Saves the membership, without fsync, as a hint for finding peers. Throws on disk failure. */
  noteMembership(membership: Membership): void {
    if (membership.epoch <= (this.latest?.epoch ?? 0)) return;
    this.noteLevel(levelOf(membership));
    writeDurableFile(join(this.path, LATEST_FILE), genesisText(membership), { flush: false });
    this.#latest = membership;
  }

  /**
   * Durably raises the format version of `identity.json`, so that releases that do not support this
   * cluster level refuse to open the directory. Throws if the disk fails.
   */
  noteLevel(level: Level): void {
    if (level <= this.#level) return;
    writeDurableFile(join(this.path, 'identity.json'), identityText(this, level));
    this.#level = level;
  }

  /** The cluster level that the directory's format stands for. It never falls. */
  get level(): Level {
    return this.#level;
  }

  /** Whether clients needed tokens when this replica last ran; `undefined` if nobody has decided. */
  get wasGuarded(): boolean | undefined {
    return guardedMarkOf(this.path);
  }

  /** Durably records whether clients need tokens. Throws on disk failure. */
  noteGuarded(isGuarded: boolean): void {
    markGuarded(this.path, isGuarded);
  }

  /** Why this replica may have forgotten votes, or `undefined` if it has not. */
  get suspicion(): Notice | undefined {
    return this.#suspicion;
  }

  /** Durably marks this replica as suspect. Keeps the first reason. Throws if the disk fails. */
  storeSuspicion(reason: Notice): void {
    if (this.#suspicion !== undefined) return;
    writeDurableFile(join(this.path, 'suspect.json'), suspicionText(reason));
    this.#suspicion = reason;
  }

  /**
   * Returns the new data directory id with which this replica asks to rejoin, generating and
   * durably storing it on first use. Throws if the disk fails.
   */
  nextIncarnation(): Incarnation {
    if (this.#next !== undefined) return this.#next;
    const next = drawIncarnation();
    writeNextIncarnation(this.path, next, null);
    this.#next = next;
    return next;
  }

  /** Creates the folder in which a readmission keeps the data for good. Throws if the disk fails. */
  markOutdated(): string {
    const folder = outdatedFolder(this.path, this.incarnation);
    makeDurableDirectory(folder);
    return folder;
  }

  /**
   * Durably stores the membership that readmits this replica. The next startup then clears the log
   * and state, and switches to the new data directory id. Throws if the disk fails.
   */
  storeReadmission(membership: Membership): void {
    this.noteLevel(levelOf(membership));
    writeNextIncarnation(this.path, this.nextIncarnation(), membership);
  }

  /**
   * Opens the witness file, which records the log's durable length, unless it is already open. If a
   * write to it fails, the first caller's `onFailed` is called.
   */
  openWitness(onFailed: (error: Error) => void): WitnessFile {
    if (this.#witness !== undefined) return this.#witness;
    const path = join(this.path, 'witness');
    try {
      this.#witness = openWitnessFile(path, { incarnation: this.incarnation, onFailed });
      return this.#witness;
    } catch (error) {
      throw unusable(path, error);
    }
  }

  /** Records that the whole state was read and is intact. Throws if the disk fails. */
  markRead(): void {
    markRead(this.path);
  }

  /**
   * Closes the data directory. The log closes first, so that the witness file records its last
   * write. The state closes last, so that its lock is held throughout.
   */
  async close(): Promise<void> {
    await this.log.close();
    await this.#witness?.close();
    this.#witness = undefined;
    this.markRead();
    await this.states.close();
  }
}
