/**
 * Reads one surviving data directory without changing it: locks it, copies its databases, and reads
 * the copies. Damage is reported, and everything that is still readable is used.
 */
import { realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../runtime/errors.ts';
import type { Slot } from '../paxos/command.ts';
import type { Membership } from '../paxos/membership.ts';
import type { LevelDatabase } from '../storage/database/level-database.ts';
import { EMPTY_META, type StateIdentity } from '../storage/state/state-meta.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { checkRoom, copyDatabase } from './database-copy.ts';
import type { DamagedState } from './salvaged-state.ts';
import { lockDirectory } from './directory-lock.ts';
import { readSurvivingFiles, type SurvivingFiles } from './surviving-files.ts';
import { openSurvivingLog, readWitness, type SurvivingLog } from './surviving-log.ts';
import {
  checkSurvivingState,
  openCopy,
  readStateSummary,
  type StateSummary,
  storedMeta,
  type WholeState,
} from './surviving-state.ts';

export interface SurvivingDirectory {
  readonly root: string;
  readonly identity: StateIdentity;
  readonly genesis: Membership | undefined;
  readonly decommission: SurvivingFiles['decommission'];
  /** Descriptions of what is damaged, missing or in doubt. */
  readonly problems: readonly string[];
  readonly isSuspect: boolean;
  /**
   * Slots up to this one may be covered by a peer's snapshot, so the log's commands for them are
   * not necessarily the chosen ones.
   */
  readonly installedUpTo: Slot;
  readonly state: WholeState | undefined;
  /** The directory's damaged state databases, including those that were moved aside earlier. */
  readonly damaged: readonly DamagedState[];
  /** Summary of the state's meta record, which may be readable even if the state is damaged. */
  readonly summary: StateSummary | undefined;
  readonly log: SurvivingLog | undefined;
  readonly copiedBytes: number;
}

/** Cleanup functions, run in reverse order when the recovery ends. */
export type Closers = (() => Promise<void>)[];

const LOG = 'log';

/** Resolves symbolic links. Throws a `StorageError` if the path is not a directory. */
export function rootOf(path: string): string {
  try {
    const root = realpathSync(path);
    if (statSync(root).isDirectory()) return root;
  } catch (error) {
    const detail = messageOf(error);
    throw new StorageError(`cannot read ${path}: ${detail}`, { cause: error });
  }
  throw new StorageError(
    `${path} is not a directory: name the data directory of a replica. For a backup, use "synod restore"`,
  );
}

/**
 * Locks, copies and reads a surviving directory. Rejects with a `StorageError` if it is in use, or
 * does not show which replica it belongs to.
 */
export async function openSurvivor(
  root: string,
  scratch: string,
  closers: Closers,
): Promise<SurvivingDirectory> {
  const files = readSurvivingFiles(root);
  const names = [LOG, ...files.states, ...files.setAside];
  const hold = await lockDirectory(root, names, scratch);
  closers.push(() => hold.release());
  await checkRoom(root, names, scratch);
  const problems = [...files.problems];
  const databases = new Map<string, LevelDatabase>();
  let copiedBytes = 0;
  for (const name of names) {
    const copied = await copyDatabase(join(root, name), join(scratch, name));
    if (copied === undefined) problems.push(`${name} is missing`);
    else {
      copiedBytes += copied.bytes;
      problems.push(...copied.problems);
      const database = await openCopy(join(scratch, name), problems);
      if (database !== undefined) {
        closers.push(() => database.close());
        databases.set(name, database);
      }
    }
  }
  const databasesOf = (all: readonly string[]): LevelDatabase[] =>
    all.flatMap((name) => databases.get(name) ?? []);
  const [states, setAside] = [databasesOf(files.states), databasesOf(files.setAside)];
  const summary = furthest([
    ...states.flatMap((database) => readStateSummary(database) ?? []),
    ...setAside.flatMap((database) => summaryOfThisIncarnation(database, files) ?? []),
  ]);
  const identity = identify(root, files, summary);
  const { state, notWhole } = await checkStates(states, identity, problems);
  const damaged = damagedOf([...notWhole, ...setAside], identity);
  if (files.suspicion !== undefined) problems.push(`suspect: ${files.suspicion.text}`);
  const log = await openLog(databases.get(LOG), { root, scratch, files, identity }, problems);
  const { decommission, genesis, suspicion } = files;
  const isSuspect = suspicion !== undefined;
  const base = summary?.base ?? (files.wasInstalled ? Number.MAX_SAFE_INTEGER : 0);
  const installedUpTo = Math.max(base, log?.whole?.recovered.base ?? 0);
  const marks = { decommission, problems, isSuspect, installedUpTo };
  return { root, identity, genesis, ...marks, state, damaged, summary, log, copiedBytes };
}

function furthest<T extends { readonly appliedUpTo: number }>(all: readonly T[]): T | undefined {
  return all.toSorted((a, b) => b.appliedUpTo - a.appliedUpTo)[0];
}

function identify(
  root: string,
  { genesis, identity }: SurvivingFiles,
  summary: StateSummary | undefined,
): StateIdentity {
  const owner = identity ?? summary?.identity;
  const clusterId = genesis?.clusterId ?? summary?.identity.clusterId;
  if (owner !== undefined && clusterId !== undefined) {
    return { clusterId, replicaId: owner.replicaId, incarnation: owner.incarnation };
  }
  throw new StorageError(
    `${root} does not show which replica and cluster it belongs to. Leave it out.`,
  );
}

/** Summarizes a state database, unless its data directory id shows that it predates the log. */
function summaryOfThisIncarnation(
  database: LevelDatabase,
  { identity }: SurvivingFiles,
): StateSummary | undefined {
  const summary = readStateSummary(database);
  const isOfToday = identity?.incarnation === summary?.identity.incarnation;
  return identity === undefined || isOfToday ? summary : undefined;
}

interface CheckedStates {
  readonly state: WholeState | undefined;
  readonly notWhole: readonly LevelDatabase[];
}

async function checkStates(
  states: readonly LevelDatabase[],
  identity: StateIdentity,
  problems: string[],
): Promise<CheckedStates> {
  const whole: WholeState[] = [];
  const notWhole: LevelDatabase[] = [];
  for (const database of states) {
    const state = await checkSurvivingState(database, identity, problems);
    if (state === undefined) notWhole.push(database);
    else whole.push(state);
  }
  const [state] = whole.toSorted((a, b) => b.meta.appliedUpTo - a.meta.appliedUpTo);
  return { state, notWhole };
}

function damagedOf(
  databases: readonly LevelDatabase[],
  identity: StateIdentity,
): readonly DamagedState[] {
  return databases.flatMap((database) => {
    const { identity: owner, meta = EMPTY_META } = storedMeta(database) ?? {};
    const isOurs =
      owner?.clusterId === identity.clusterId && owner.replicaId === identity.replicaId;
    return isOurs ? [{ database, identity, meta }] : [];
  });
}

async function openLog(
  database: LevelDatabase | undefined,
  place: {
    readonly root: string;
    readonly scratch: string;
    readonly files: SurvivingFiles;
    readonly identity: StateIdentity;
  },
  problems: string[],
): Promise<SurvivingLog | undefined> {
  if (database === undefined) return undefined;
  const { files, identity, root, scratch } = place;
  const witness = await readWitness(root, scratch, identity.incarnation);
  const epoch = files.genesis?.epoch ?? 1;
  const log = await openSurvivingLog(database, { ...identity, epoch }, witness, problems);
  const { sequence = 0, witnessed = 0 } = log.whole?.recovered ?? {};
  if (log.whole !== undefined && sequence < witnessed) {
    const known = `but its witness knows of write ${witnessed}`;
    problems.push(`its log ends at write ${sequence}, ${known}, so it may have forgotten votes`);
  }
  return log;
}
