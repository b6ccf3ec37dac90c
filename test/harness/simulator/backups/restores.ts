/** Restores from an archive with the product's replay, and checks promise 1 of the backup guide. */
import { isDeepStrictEqual } from 'node:util';
import { openArchive } from '../../../../src/backup/archive-manifest.ts';
import { withReplay } from '../../../../src/backup/archive-replay.ts';
import { BackupError } from '../../../../src/backup/backup-error.ts';
import type { Reporter } from '../../../../src/backup/reporter.ts';
import { goalOf, type Target } from '../../../../src/backup/restore-goal.ts';
import { collect } from '../../../../src/backup/stores/object-store.ts';
import { tokenKey } from '../../../../src/kv/access/access-records.ts';
import { withBackup } from '../../../../src/recovery/backup-streams.ts';
import { check } from '../ghost/invariant.ts';
import type { Random } from '../random.ts';
import { type ArchiveLedger, isBase } from './archive-ledger.ts';
import { type BackedUpCluster, EPOCH_MS } from './backed-up-cluster.ts';
import { bytesOf, type Destination, streamOf } from './destination.ts';
import type { History, Put } from './history.ts';
import { checkRights, withDatabase } from './restored-rights.ts';

export interface Restored {
  readonly backup: Buffer;
  readonly revision: number;
  readonly items: ReadonlyMap<string, string>;
}

export interface RestoreWorld {
  readonly cluster: BackedUpCluster;
  readonly destination: Destination;
  readonly ledger: ArchiveLedger;
  readonly random: Random;
  readonly reporter: Reporter;
}

export async function readRestored(backup: Buffer): Promise<Restored> {
  return withBackup(streamOf(backup), async ({ content, head: { revision } }) => {
    const items = new Map<string, string>();
    for (const { item, key } of (await collect(content.items)).flat()) {
      const name = key.slice(tokenKey('').length);
      if (key.startsWith('k')) items.set(key, Buffer.from(item.value).toString());
      else if (key === tokenKey(name)) items.set(name, `+${name}`);
    }
    return { backup, revision, items };
  });
}

/** Restores the latest state, a revision or a time, and returns the result unless it was refused. */
export async function tryRestore(
  world: RestoreWorld,
  kind: 'latest' | 'revision' | 'time',
): Promise<Restored | undefined> {
  const { destination, ledger, random, reporter } = world;
  const archive = await openArchive(destination.open());
  const oldest = Math.min(...ledger.intact().map(({ slot }) => slot));
  const newest = ledger
    .intact()
    .toSorted((a, b) => a.slot - b.slot)
    .at(-1);
  const history = newest?.histories[0];
  const puts =
    history?.puts.filter(({ slot }) => slot >= oldest && slot <= (newest?.slot ?? 0) + 8) ?? [];
  if (archive === undefined || history === undefined || puts.length === 0) return undefined;
  const put = random.pick(random.chance(0.3) ? puts.slice(-3) : puts);
  const timeMs =
    put.leaderMs + random.pick([-1, 0, random.between(0, 100), random.between(0, 1_000)]);
  const target = { latest: {}, revision: { revision: put.revision }, time: { timeMs } }[kind];
  const what = JSON.stringify(target);
  try {
    const job = { archive, goal: await goalOf(archive, target), reporter, withDatabase };
    const { backup, clock } = await withReplay(job, async (replayed) => ({
      backup: await bytesOf(replayed.open()),
      clock: replayed.clock,
    }));
    const restored = await readRestored(backup);
    reporter.note(`restored ${what}: revision ${restored.revision}`);
    const matching = ledger.histories.filter((one) =>
      isDeepStrictEqual(one.itemsAt(restored.revision), restored.items),
    );
    check(matching.length > 0, 'B1: a restore gives a state that the cluster had', what);
    const isExact = matching.some((one) => isAt(world, one, restored.revision, target));
    check(
      isExact,
      `B1: a restore gives the ${kind === 'latest' ? 'latest state' : `${kind} that was asked for`}`,
      what,
    );
    const hasTokens = [...restored.items.values()].some((value) => value.startsWith('+'));
    if (hasTokens && !ledger.isMixed) await checkRights(world, history, { clock, ...restored });
    return restored;
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    reporter.note(`not restored ${what}: ${error.message}`);
    const isDue = !ledger.isMixed && isPromised(world, history, target, put);
    check(!isDue, 'B1: what an archive has can be restored', `${what}: ${error.message}`);
    return undefined;
  }
}

function isAt(
  { cluster, ledger }: RestoreWorld,
  { puts }: History,
  restored: number,
  { revision, timeMs }: Target,
): boolean {
  if (revision !== undefined) return restored === revision;
  const logged = ledger.logged();
  const oldest = Math.min(
    ...ledger
      .intact()
      .filter(isBase)
      .map(({ slot }) => slot),
  );
  return puts.every((put) => {
    const [isIn, isSeen] = [put.revision <= restored, put.slot > oldest && logged.has(put.slot)];
    if (timeMs === undefined) return isIn || !isSeen;
    if (!cluster.areLeadersRight) return !isSeen || isIn === put.leaderMs <= timeMs;
    const { ackedMs = 0, beganMs = 0 } = cluster.calls.get(put.value) ?? {};
    return isIn ? EPOCH_MS + Math.floor(beganMs) <= timeMs : EPOCH_MS + ackedMs >= timeMs;
  });
}

/** Whether an intact base from before the target, and an intact log, lead past it. */
function isPromised(
  { cluster, ledger }: RestoreWorld,
  { puts }: History,
  { revision, timeMs }: Target,
  put: Put,
): boolean {
  const bases = ledger.intact().filter(isBase);
  if (revision !== undefined)
    return ledger
      .restorable(
        Infinity,
        bases.filter(({ slot }) => slot < put.slot),
      )
      .has(put.slot);
  if (timeMs === undefined || !cluster.areLeadersRight) return false;
  const next = puts.find(({ leaderMs }) => leaderMs > timeMs);
  const earlier = bases.filter(({ storedMs }) => EPOCH_MS + storedMs <= timeMs);
  return next !== undefined && ledger.restorable(Infinity, earlier).has(next.slot);
}
