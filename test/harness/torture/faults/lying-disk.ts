/**
 * Power cuts. Either the disks of a minority have ignored syncs. Or all disks work correctly,
 * and the power fails for any number of replicas at once. No acknowledged write may be lost.
 */
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { type CutOptions, cutPowerOf } from '../../processes/power-cut.ts';
import { shimOf, underRule, UNDER_SHIM, whileStopped } from './disk-episode.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeVoters, drawMinority, stakingVotes } from './votes.ts';
import { becomeHealthy, drawPeriodMs, revive } from './recovery.ts';

const MODES = ['all', 'random', 'torn'] as const;

export const LYING_DISK: Fault = {
  name: 'lying-disk',
  id: 'N16',
  title: 'Power cuts: of any number of replicas, or of a minority whose disks ignored syncs',
  ...UNDER_SHIM,
  episode: (context) => (context.random.chance(0.5) ? stakingVotes(lie) : cutHonest)(context),
};

/** For a negative control: a server that syncs survives this, and one that does not must fail. */
export const POWER_CUT_OF_ALL: Fault = {
  name: 'power-cut-of-all',
  id: 'N16',
  title: 'Power cuts of all replicas, with correct disks',
  ...UNDER_SHIM,
  episode: (context) => cutHonest(context, context.cluster.members()),
};

/** For a negative control: acknowledged writes must be lost here, and the checks must notice. */
export const LYING_DISKS: Fault = {
  name: 'lying-disks',
  id: 'N16',
  title: 'Power cuts of all replicas, whose disks ignored syncs',
  ...UNDER_SHIM,
  episode: lieEverywhere,
};

async function lie(context: FaultContext): Promise<void> {
  const affected = await drawMinority(context);
  const ids = idsOf(affected);
  const end = context.begin(`syncs of ${namesOf(ids)} do nothing`, ids);
  await underRule(affected, { on: ['sync'], action: { type: 'lie' } }, async () => {
    await context.lasts(drawPeriodMs(context.random));
    await cut(context, affected);
  });
  end();
  await becomeVoters(context, affected);
}

/** The disks lie from a start on, so that no replica remembers what another one has lost. */
async function lieEverywhere(context: FaultContext): Promise<void> {
  const all = context.cluster.members();
  const ids = idsOf(all);
  const end = context.begin(`syncs of ${namesOf(ids)} do nothing`, ids);
  const { random } = context;
  await Promise.all(all.map((replica) => replica.kill()));
  await underRule(all, { on: ['sync'], action: { type: 'lie' } }, async () => {
    revive(all);
    await becomeHealthy(context, all);
    await context.lasts(drawPeriodMs(random));
    await whileStopped(all, (replica) => cutPower(context, replica, 'all'));
  });
  end();
  await becomeHealthy(context, all);
}

async function cutHonest(context: FaultContext, meant?: readonly TortureReplica[]): Promise<void> {
  const affected = meant ?? (await drawTarget(context));
  await context.lasts(drawPeriodMs(context.random));
  await cut(context, affected);
  await becomeVoters(context, affected);
}

function cut(context: FaultContext, affected: readonly TortureReplica[]): Promise<void> {
  return whileStopped(affected, (replica) => cutPower(context, replica));
}

/** The replica must have been killed before. */
export function cutPower(
  context: FaultContext,
  replica: TortureReplica,
  mode: CutOptions['mode'] = context.random.pick(MODES),
): void {
  const { random } = context;
  const lost = cutPowerOf(shimOf(replica), { mode, random: () => random.next() });
  context.once(`power cut of replica ${replica.id} (${mode}): ${lost}`, [replica.id]);
}
