/** Restores a backup as a new cluster (new-cluster.ts). */
import { StorageError } from '../storage/database/storage-error.ts';
import { type ByteStream, type CheckedBackup, withBackup } from './backup-streams.ts';
import {
  makeNewCluster,
  type NewCluster,
  type NewClusterOptions,
} from '../storage/directory/new-cluster.ts';
import { fillState } from '../storage/directory/new-state.ts';
import { LAST_BACKUP_KEY, lastBackupIn } from '../kv/last-backup.ts';
import type { Flaw } from '../kv/soundness/repair-draft.ts';
import { recordsOf } from '../storage/directory/state-repair.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { type LaterRights, withdrawLaterRights } from './later-rights.ts';
import { ageOf, ageTokens, type StateClock } from './token-ageing.ts';

/** What is known about the time since the backup. */
export interface Hindsight {
  readonly clock?: StateClock | undefined;
  readonly later?: readonly LaterRights[];
  /** Whether tokens with a TTL stay valid if nothing shows how old the backup is. */
  readonly oldRights?: boolean | undefined;
}

export interface RestoreOptions
  extends Omit<NewClusterOptions, 'epoch' | 'nowMs' | 'sourceLevel' | 'withdraw'>, Hindsight {
  /** Opens the backup. Called once for each replica. */
  readonly open: () => ByteStream;
}

/** The backup is verified as it is read. On failure, what was written is removed. */
export function restoreBackup({
  open,
  ...options
}: RestoreOptions): Promise<NewCluster & CheckedBackup> {
  return withBackup(open(), async ({ content, head, level }) => {
    let filled = 0;
    // The clock is read once, because all replicas must get the same state.
    const nowMs = Date.now();
    const hindsight = { ...options, clock: head.clock ?? options.clock };
    const withdraw = (engine: Engine) => withdrawSince(engine, hindsight, nowMs);
    const place = { ...options, epoch: head.epoch + 1, nowMs, sourceLevel: level, withdraw };
    const made = await makeNewCluster(place, (database, identity) => {
      filled += 1;
      if (filled === 1) return fillState(database, identity, content);
      return withBackup(open(), (again) => {
        const isSame = again.head.slot === head.slot && again.head.clusterId === head.clusterId;
        if (!isSame) throw new StorageError('the backup was replaced while it was being read');
        return fillState(database, identity, again.content);
      });
    });
    return { ...made, head, keys: content.keys };
  });
}

/** Takes away the rights that have expired or were revoked since the state, and returns which. */
export function withdrawSince(
  engine: Engine,
  { clock = previousBackup(engine), later = [], oldRights = false }: Hindsight,
  nowMs: number,
): readonly Flaw[] {
  const unknownMs = oldRights ? 0 : Infinity;
  return [
    ...ageTokens(engine, clock === undefined ? unknownMs : ageOf(engine.timeMs, clock, nowMs)),
    ...later.flatMap((one) => withdrawLaterRights(engine, one, nowMs)),
  ];
}

/** A state is newer than the last backup that it knows of. */
function previousBackup(engine: Engine): StateClock | undefined {
  const item = recordsOf(engine).item(LAST_BACKUP_KEY);
  const wallMs = item === undefined ? 0 : lastBackupIn(item).wallMs;
  return wallMs > 0 ? { wallMs } : undefined;
}
