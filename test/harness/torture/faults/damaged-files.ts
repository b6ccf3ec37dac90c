/**
 * Damaged, truncated or deleted files in the data directory of a replica, while it
 * runs or while it is stopped. The replica must notice and repair itself, or say why it cannot. It
 * must never serve wrong data.
 */
import { cpSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { damage, LIVE_DAMAGES, type DamageOptions } from '../../../../src/dev/damage/damage.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { whileStopped } from './disk-episode.ts';
import { drawTarget } from './targets.ts';
import { becomeVoters, drawMinority, stakingVotes } from './votes.ts';
import { becomeHealthy, drawPeriodMs } from './recovery.ts';

const MAX_DAMAGES = 3;

export const DAMAGED_FILES: Fault = {
  name: 'damaged-files',
  id: 'N17',
  title: 'Flipped bits, zeroed blocks and old or misplaced chunks in files of a minority',
  episode: stakingVotes((context) =>
    context.random.pick([damageLive, damageStopped, putBack])(context),
  ),
};

export const SHORT_FILES: Fault = {
  name: 'short-files',
  id: 'N18',
  title: 'Truncated or deleted files of a minority',
  episode: stakingVotes(shorten),
};

type Damaging = Omit<DamageOptions, 'random'>;

function damageFiles(context: FaultContext, replica: TortureReplica, options: Damaging): void {
  const { random } = context;
  const said = damage(replica.plan.directory, { ...options, random: () => random.next() });
  context.once(`replica ${replica.id}: ${said}`, [replica.id]);
}

/** Damages files of a stopped replica. The shim must forget what it knew about them. */
export function damageFilesOfStopped(
  context: FaultContext,
  replica: TortureReplica,
  options: Damaging,
): void {
  damageFiles(context, replica, options);
  replica.shim?.forget();
}

/**
 * A running replica may not read the damaged part until it restarts. So it is restarted here.
 * Otherwise a second replica could be damaged before the first one has noticed, and data could be
 * lost.
 */
async function damageLive(context: FaultContext): Promise<void> {
  const affected = await drawMinority(context);
  for (const replica of affected) {
    replica.markDamaged();
    damageFiles(context, replica, { what: context.random.pick(LIVE_DAMAGES) });
  }
  await context.lasts(drawPeriodMs(context.random));
  await whileStopped(affected, () => undefined);
  await becomeVoters(context, affected);
}

async function damageStopped(context: FaultContext): Promise<void> {
  const affected = await drawMinority(context);
  await whileStopped(affected, (replica) => {
    const times = context.random.between(1, MAX_DAMAGES);
    for (let time = 0; time < times; time += 1) {
      damageFilesOfStopped(context, replica, { what: context.random.pick(LIVE_DAMAGES) });
    }
  });
  await becomeVoters(context, affected);
}

/** Restores an old chunk of a file that is written in place. All other files only grow. */
async function putBack(context: FaultContext): Promise<void> {
  const [replica] = await drawTarget(context, ['one', 'leader', 'nonLeader']);
  if (replica === undefined) return;
  const { directory } = replica.plan;
  const olderCopy = join(dirname(directory), 'older-chunks');
  await whileStopped([replica], () => cpSync(directory, olderCopy, { recursive: true }));
  await becomeHealthy(context, [replica]);
  await context.lasts(drawPeriodMs(context.random));
  await whileStopped([replica], () => {
    damageFilesOfStopped(context, replica, {
      what: 'old',
      olderCopy,
      files: ['witness', 'current'],
    });
  });
  rmSync(olderCopy, { recursive: true, force: true });
  await becomeVoters(context, [replica]);
}

async function shorten(context: FaultContext): Promise<void> {
  const affected = await drawMinority(context);
  const { random } = context;
  await whileStopped(affected, (replica) => {
    const options: Damaging = random.chance(0.5)
      ? { what: 'truncate', files: ['journal', 'table', 'segment', 'checkpoint'] }
      : {
          what: 'delete',
          files: ['current', 'manifest', 'table', 'segment', 'checkpoint', 'witness'],
        };
    damageFilesOfStopped(context, replica, options);
  });
  await becomeVoters(context, affected);
}
