/**
 * Creates a single-replica cluster from a state, in an empty data directory. The cluster gets a new
 * id and a higher epoch, so that members of the old cluster are never mistaken for its own. Its
 * revisions and lease ids start above any issued before (unused-numbers.ts). The history is
 * dropped, so clients must restart their watches. More replicas can then be added as usual.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { levelPart, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import { type Address, type Epoch, majorities, type Membership } from '../../paxos/membership.ts';
import { openDataDirectory } from './data-directory.ts';
import type { Database } from '../database/database.ts';
import type { Engine } from '../engine/engine.ts';
import type { StateIdentity } from '../state/state-meta.ts';
import { continueWith, flushState } from './new-state.ts';
import { StorageError } from '../database/storage-error.ts';
import { markFinished, refuseUnfinished, UNFINISHED } from './directory-marks.ts';
import { compactAll, type FirstRevision, firstRevision, skipNumbers } from './unused-numbers.ts';

export interface NewClusterOptions {
  readonly dataDir: string;
  readonly replicaId: ReplicaId;
  readonly address: Address;
  /** The new cluster's id: 32 random hexadecimal digits. */
  readonly clusterId: string;
  /** The new cluster's epoch. Must be higher than any epoch of the old cluster. */
  readonly epoch: Epoch;
  /** Current wall-clock time, from which the first revision is derived. */
  readonly nowMs: number;
}

export interface NewCluster extends FirstRevision {
  readonly membership: Membership;
  readonly appliedUpTo: Slot;
}

/** A directory that ext4 creates at the root of every volume. */
const MADE_BY_FILE_SYSTEM = 'lost+found';

/** Throws a `StorageError` if the directory is not empty. */
export function refuseNonEmpty(dataDir: string, what: string): void {
  if (!existsSync(dataDir)) return;
  if (readdirSync(dataDir).every((name) => name === MADE_BY_FILE_SYSTEM)) return;
  refuseUnfinished(dataDir);
  throw new StorageError(`${dataDir} is not empty: ${what}. Name another with --data-dir`);
}

/** Cleans up after a failed `makeNewCluster`. Removes the `unfinished` marker last. */
export function emptyAgain(dataDir: string): void {
  const names = readdirSync(dataDir).filter((name) => name !== MADE_BY_FILE_SYSTEM);
  for (const name of [...names.filter((one) => one !== UNFINISHED), UNFINISHED]) {
    rmSync(join(dataDir, name), { recursive: true, force: true });
  }
}

/**
 * Creates a single-replica cluster whose state is built by `fill` (new-state.ts). If interrupted,
 * the directory stays marked as unfinished and no replica can use it (directory-marks.ts).
 */
export async function makeNewCluster(
  { address, clusterId, dataDir, epoch, nowMs, replicaId }: NewClusterOptions,
  fill: (database: Database, identity: StateIdentity) => Promise<Engine>,
): Promise<NewCluster> {
  const directory = await openDataDirectory(dataDir, { replicaId, isUnfinished: true });
  try {
    const { incarnation, state } = directory;
    directory.noteLevel(NEWEST_LEVEL);
    const engine = await fill(state, { clusterId, replicaId, incarnation });
    const membership: Membership = {
      clusterId,
      epoch,
      members: [{ id: replicaId, incarnation, role: 'voter', ...address }],
      quorums: majorities(1),
      ...levelPart(NEWEST_LEVEL),
    };
    const { appliedUpTo } = engine;
    const { isClockBehind, revision } = firstRevision(engine.revision, nowMs);
    skipNumbers(engine, revision);
    compactAll(engine);
    const epochStart = { membership, ballot: ZERO_BALLOT, epochFrom: appliedUpTo + 1 };
    continueWith(engine, { ...engine.meta, ...epochStart, base: appliedUpTo });
    await flushState(engine);
    const stored = directory.storeGenesis(membership);
    if (stored.type === 'refused') throw new StorageError(stored.reason);
    markFinished(directory.path);
    return { membership, appliedUpTo, revision, isClockBehind };
  } finally {
    await directory.close();
  }
}
