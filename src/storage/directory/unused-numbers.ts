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

/** Revisions to skip after data loss, to avoid reuse. Covers 200,000 s at 5,000 writes a second. */
export const REVISION_GAP = 1_000_000_000;

/** Zero point of clock-based revisions. They fit 15 digits until 2051, and 2^53 until 2305. */
const ORIGIN_MS = Date.UTC(2020, 0, 1);
const REVISIONS_PER_MS = 1_000;

export interface FirstRevision {
  readonly revision: number;
  /**
   * Whether the clock is behind the known revisions: it is wrong now, or was at an earlier restore.
   * Reusing a revision is then unlikely, but possible.
   */
  readonly isClockBehind: boolean;
}

/**
 * Picks a new cluster's first revision: the current time in microseconds. No cluster creates a
 * revision per microsecond, so this exceeds all revisions of earlier clusters. A fixed gap is not
 * enough, because a backup can be restored twice, or an older one after a newer one.
 */
export function firstRevision(known: number, nowMs: number): FirstRevision {
  const byClock = (nowMs - ORIGIN_MS) * REVISIONS_PER_MS;
  if (byClock > known) return { revision: byClock, isClockBehind: false };
  const scatter = (nowMs * REVISIONS_PER_MS) % REVISION_GAP;
  return { revision: known + REVISION_GAP + scatter, isClockBehind: true };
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
