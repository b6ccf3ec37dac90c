/**
 * Full disks, or nearly full ones. A replica that cannot write must wait, and come back when
 * there is room. The others must continue. If no disk can be mounted here, writes fail as if the
 * disk were full.
 */
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { shimMissing } from '../../../../src/dev/shim/build.ts';
import { canMount, type SmallDisk } from '../small-disk.ts';
import { underRule } from './disk-episode.ts';
import { lastsWhileServed } from './majority.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeVoters } from './votes.ts';
import { drawPeriodMs } from './recovery.ts';

const MIB = 1024 * 1024;
/** More than a run of an hour with all faults needs. */
const DISK_BYTES = 2048 * MIB;
/** Small enough that a replica is not short of room before the fault. */
const SETTINGS = {
  limits: { diskSoftBytes: 48 * MIB, diskHardBytes: 32 * MIB, diskReserveBytes: 4 * MIB },
};
/** Nothing, less than a page of LevelDB, a few records, and an amount below the hard watermark. */
const FREE_BYTES = [0, 0, 4096, 65_536, MIB, 24 * MIB] as const;
const FILL_LIMIT_MS = 5_000;

export const FULL_DISK: Fault = {
  name: 'full-disk',
  id: 'N14',
  title: 'Full or nearly full disks; then there is room again',
  needs: { shim: true, diskBytes: DISK_BYTES, settings: SETTINGS },
  missing: async () => {
    const missing = await shimMissing();
    return missing === undefined || canMount() ? missing : `${missing}; nor can a disk be mounted`;
  },
  episode: fillDisks,
  heal: ({ cluster }) => {
    for (const { disk } of cluster.replicas) disk?.resize(DISK_BYTES);
    return Promise.resolve();
  },
};

async function fillDisks(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context);
  const disks = affected.flatMap(({ disk }) => disk ?? []);
  const isMounted = disks.length === affected.length && context.random.chance(0.8);
  await (isMounted ? fill(context, affected, disks) : refuse(context, affected));
  await becomeVoters(context, affected);
}

async function fill(
  context: FaultContext,
  affected: readonly TortureReplica[],
  disks: readonly SmallDisk[],
): Promise<void> {
  const free = context.random.pick(FREE_BYTES);
  const ids = idsOf(affected);
  const end = context.begin(`${free} bytes free on the disk of ${namesOf(ids)}`, ids);
  try {
    await Promise.all(disks.map((disk) => disk.leave(free, FILL_LIMIT_MS)));
    await lastsWhileServed(context, drawPeriodMs(context.random), othersThan(context, ids));
  } finally {
    for (const disk of disks) disk.resize(DISK_BYTES);
  }
  end();
}

async function refuse(context: FaultContext, affected: readonly TortureReplica[]): Promise<void> {
  const skip = context.random.between(0, 50);
  const ids = idsOf(affected);
  const end = context.begin(`no room for writes of ${namesOf(ids)}, after ${skip}`, ids);
  const action = { type: 'error', code: 'ENOSPC' } as const;
  const calls = await underRule(affected, { on: ['write'], skip, action }, () =>
    lastsWhileServed(context, drawPeriodMs(context.random), othersThan(context, ids)),
  );
  end(undefined, calls === 0);
}

function othersThan({ cluster }: FaultContext, affected: readonly number[]): readonly number[] {
  return idsOf(cluster.members()).filter((id) => !affected.includes(id));
}
