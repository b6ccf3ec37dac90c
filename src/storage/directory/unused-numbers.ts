/**
 * Picks safe revisions and lease ids after part of a cluster's history is lost. Clients still hold
 * numbers from the lost part, so those must never be reused. Fencing tokens, positions in a lock's
 * queue and the numbers of access tokens are all revisions.
 */
import { ByteWriter, countLength } from '../../kv/bytes.ts';
import {
  decodeLeaseCounters,
  encodeLeaseCounters,
  LEASE_COUNTERS,
} from '../../kv/leases/lease-records.ts';
import { COMPACTION_KEY } from '../../kv/revisions.ts';
import type { Engine } from '../engine/engine.ts';
import { metaAt } from '../state/state-meta.ts';
import { replaceItem } from './new-state.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import { SHORT_REVISIONS } from '../../levels/applying-table.ts';
import { StorageError } from '../database/storage-error.ts';

/** Revisions to skip after data loss, to avoid reuse. Covers 200,000 s at 5,000 writes a second. */
export const REVISION_GAP = 1_000_000_000;

/** Zero point of clock-based revisions. */
const ORIGIN_MS = Date.UTC(2020, 0, 1);
/** Short revisions have 14 digits until 2051, and long ones 15. Those fit 2^53 until 2305. */
const REVISIONS_PER_MS = { short: 100, long: 1_000 } as const;
/** Lua rounds a number to 14 digits when it makes text of it. */
export const MAX_SHORT_REVISION = 99_999_999_999_999;

export interface RevisionSource {
  /** The highest revision in the data. */
  readonly revision: number;
  /** The lowest level of the data, and of the other moments that its source can restore. */
  readonly level: Level;
  /** The operator's word that no restore has given out long revisions that clients remember. */
  readonly shortRevisions?: boolean | undefined;
}

export interface FirstRevision {
  readonly revision: number;
  /**
   * Whether the clock is behind the known revisions: it is wrong now, or was at an earlier restore.
   * Reusing a revision is then unlikely, but possible.
   */
  readonly isClockBehind: boolean;
}

/**
 * Picks a new cluster's first revision from the clock, which runs faster than any cluster creates
 * revisions. So this exceeds all revisions of earlier clusters. A fixed gap is not enough, because a
 * backup can be restored twice, or an older one after a newer one.
 *
 * Old versions always use long revisions. If one may have restored this data, so must we.
 */
export function firstRevision(source: RevisionSource, nowMs: number): FirstRevision {
  checkShortRevisions(source);
  const { level, revision: known, shortRevisions = false } = source;
  const isShort = known <= MAX_SHORT_REVISION && (shortRevisions || level >= SHORT_REVISIONS);
  const perMs = REVISIONS_PER_MS[isShort ? 'short' : 'long'];
  const byClock = (nowMs - ORIGIN_MS) * perMs;
  if (byClock > known) return { revision: byClock, isClockBehind: false };
  const scatter = (nowMs * perMs) % REVISION_GAP;
  return { revision: known + REVISION_GAP + scatter, isClockBehind: true };
}

/** Throws a `StorageError` if short revisions were asked for, and the data has longer ones. */
export function checkShortRevisions({
  revision,
  shortRevisions,
}: Omit<RevisionSource, 'level'>): void {
  if (shortRevisions !== true || revision <= MAX_SHORT_REVISION) return;
  throw new StorageError(
    `--short-revisions: this data has reached revision ${revision}, and revisions never go back. For short ones, export its keys, and import them into a new cluster`,
  );
}

/**
 * Makes revisions and lease ids continue above `revision`. Each lease consumes a revision, so no
 * generated lease id exceeds its store's revision.
 */
export function skipNumbers(engine: Engine, revision: number): void {
  replaceItem(engine, metaAt(engine.meta, revision), LEASE_COUNTERS, (before) => {
    const leases = before === undefined ? 0 : decodeLeaseCounters(before).leases;
    return encodeLeaseCounters({ leases, last: revision });
  });
}

/**
 * Compacts all earlier revisions, which forces old watches to restart. A resumed watch could see
 * its key as unchanged even though the client holds a value that was lost.
 */
export function compactAll(engine: Engine): void {
  const { meta } = engine;
  // Compacting at revision N implies that N's change is still readable. It is not, so use N - 1.
  const revision = meta.revision - 1;
  const writer = new ByteWriter(countLength(revision));
  writer.writeCount(revision);
  replaceItem(engine, meta, COMPACTION_KEY, () => writer.finish());
}

/** The level of the cluster that has written a state, given an earlier level of that cluster. */
export function lastLevelOf({ epoch }: Engine, earlier: Level): Level {
  return Math.max(earlier, levelOf(epoch.membership ?? {}));
}
