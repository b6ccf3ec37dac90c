/** Deletes the files that an archive no longer needs to reach back as far as it should. */
import type { LeaderClock } from '../replica/reads/leader-clock.ts';
import { assert } from '../runtime/assert.ts';
import { isComplete, type Piece } from './archive-names.ts';
import type { Archive } from './archive.ts';
import { readAhead } from './read-ahead.ts';

/** Deletes everything before the newest complete base that is at least `retainMs` old. */
export async function pruneArchive(
  archive: Archive,
  now: LeaderClock,
  retainMs: number,
  signal: AbortSignal,
): Promise<void> {
  const bases = await archive.bases();
  const kept = bases.findLast((base) => isComplete(base) && ageOf(base, now) >= retainMs);
  if (kept === undefined) return;
  const older = bases.slice(0, bases.indexOf(kept));
  // A base without a receipt may be one that another writer is just finishing.
  const superseded = older.filter(
    ({ clusterMs, slot }) => slot < kept.slot || clusterMs !== undefined,
  );
  const remove = ({ name, slot }: Piece): Promise<void> => {
    assert(slot <= kept.slot && name !== kept.name, 'retention keeps a base and the log after it');
    return archive.store.remove(name);
  };
  for (const base of superseded) await remove(base);
  for await (const [, removed] of readAhead(archive.filesBefore(kept), remove)) {
    await removed;
    if (signal.aborted) return;
  }
}

/**
 * The age of a base, at least. Cluster time does not jump when a wall clock is set, and the wall
 * clock does not jump with a monotonic one, so the lower age counts. A date in the future is ignored.
 */
function ageOf({ clusterMs = Infinity, wallMs }: Piece, now: LeaderClock): number {
  return Math.min(now.clusterMs - clusterMs, wallMs > now.wallMs ? Infinity : now.wallMs - wallMs);
}
