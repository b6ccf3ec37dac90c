/**
 * Makes a new cluster of one replica from a state, in an empty data directory. The cluster gets its
 * own id and a higher epoch, so that no member of the old one is ever mistaken for one of it. Its
 * revisions and lease ids start above any that were given out before (unused-numbers.ts). The history
 * is left out, so clients that watched the old cluster must start over. Other replicas are added
 * afterwards, as to any cluster.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import { levelPart, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import { type Address, type Epoch, majorities, type Membership } from '../../paxos/membership.ts';
import { openDataDirectory } from './data-directory.ts';
import type { Database, DatabaseWrite, Entry } from '../database/database.ts';
import { type StateMeta, writeMeta } from '../state/state-meta.ts';
import { isCurrentItem } from '../old-state/state-records.ts';
import { StorageError } from '../database/storage-error.ts';
import { markFinished, refuseUnfinished, UNFINISHED } from './directory-marks.ts';
import { compactAll, type FirstRevision, firstRevision, skipNumbers } from './unused-numbers.ts';

export interface NewClusterOptions {
  readonly dataDir: string;
  readonly replicaId: ReplicaId;
  readonly address: Address;
  /** 32 random hexadecimal digits. */
  readonly clusterId: string;
  /** Higher than any epoch of the old cluster. */
  readonly epoch: Epoch;
  /** By the wall clock. */
  readonly nowMs: number;
}

export interface StateSource {
  /** Is read after the records. */
  readonly meta: StateMeta;
  /** The whole state in key order. Only current items are copied. */
  readonly records: AsyncIterable<readonly Entry[]>;
}

export interface NewCluster extends FirstRevision {
  readonly membership: Membership;
}

/** ext4 creates this in the top directory of each volume. */
const MADE_BY_FILE_SYSTEM = 'lost+found';

/** Throws a `StorageError` if the directory is not empty. */
export function refuseNonEmpty(dataDir: string, what: string): void {
  if (!existsSync(dataDir)) return;
  if (readdirSync(dataDir).every((name) => name === MADE_BY_FILE_SYSTEM)) return;
  refuseUnfinished(dataDir);
  throw new StorageError(`${dataDir} is not empty: ${what}. Name another with --data-dir`);
}

/** Removes what `makeNewCluster` wrote before it failed. The mark goes last. */
export function emptyAgain(dataDir: string): void {
  const names = readdirSync(dataDir).filter((name) => name !== MADE_BY_FILE_SYSTEM);
  for (const name of [...names.filter((one) => one !== UNFINISHED), UNFINISHED]) {
    rmSync(join(dataDir, name), { recursive: true, force: true });
  }
}

/** If this is interrupted, no replica starts on the directory (directory-marks.ts). */
export async function makeNewCluster(
  source: StateSource,
  { address, clusterId, dataDir, epoch, nowMs, replicaId }: NewClusterOptions,
): Promise<NewCluster> {
  const directory = await openDataDirectory(dataDir, { replicaId, isUnfinished: true });
  try {
    const { incarnation, state } = directory;
    for await (const entries of source.records) {
      const writes = entries.filter(([key]) => isCurrentItem(key)).map(writeOf);
      if (writes.length > 0) await write(state, writes);
    }
    const membership: Membership = {
      clusterId,
      epoch,
      members: [{ id: replicaId, incarnation, role: 'voter', ...address }],
      quorums: majorities(1),
      ...levelPart(NEWEST_LEVEL),
    };
    const { meta } = source;
    const { appliedUpTo } = meta;
    const { isClockBehind, revision } = firstRevision(meta.revision, nowMs);
    const skipped = skipNumbers(state, meta, revision);
    const compacted = compactAll(state, skipped.meta);
    const made = {
      ...compacted.meta,
      membership,
      ballot: ZERO_BALLOT,
      base: appliedUpTo,
    };
    const history = { oldestRevision: revision, historyBytes: 0 };
    const identity = { clusterId, replicaId, incarnation };
    await write(state, [
      skipped.write,
      compacted.write,
      writeMeta(identity, { ...made, ...history, epochFrom: appliedUpTo + 1 }),
    ]);
    const stored = directory.storeGenesis(membership);
    if (stored.type === 'refused') throw new StorageError(stored.reason);
    markFinished(directory.path);
    return { membership, revision, isClockBehind };
  } finally {
    await directory.close();
  }
}

function write(database: Database, writes: readonly DatabaseWrite[]): Promise<void> {
  return new Promise((resolve, reject) => {
    database.write(writes, { sync: true }, (error) => {
      if (error === undefined) resolve();
      else reject(error);
    });
  });
}

function writeOf([key, value]: Entry): DatabaseWrite {
  return { key, value };
}
