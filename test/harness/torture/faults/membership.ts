/** Replicas are added, removed and replaced, under load and together with other faults. */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { KILL } from './kill.ts';
import {
  joining,
  knownMembership,
  leaving,
  replacing,
  replacingItself,
  startEmpty,
  executeStep,
  wipe,
} from './membership-change.ts';
import { addressOf, sendOrder, isNamed, isVoter, membershipOf } from './membership-requests.ts';
import { PARTITION } from './partition.ts';
import { PAUSE } from './pause.ts';
import { idsOf } from './targets.ts';
import { stakingVotes } from './votes.ts';
import { becomeHealthy, drawPeriodMs } from './recovery.ts';

const SPARES = 2;
const DISTURBED_CHANCE = 0.5;
const CONFLICT = 409;
const MIN_SERVER_ERROR = 500;

const STORIES = [
  'addAndRemove',
  'removeAndAdd',
  'removeLeader',
  'replaceBySpare',
  'replaceInPlace',
  'addNobody',
  'addAndKill',
  'addTwo',
] as const;
type Story = (typeof STORIES)[number];

export const MEMBERSHIP: Fault = {
  name: 'membership',
  id: 'N24',
  title: 'Replicas are added, removed and replaced, also with kills, pauses and partitions',
  needs: { spares: SPARES },
  episode: changeMembership,
  heal: restoreFounders,
};

async function changeMembership(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const story = random.pick(STORIES);
  const isDisturbed = random.chance(DISTURBED_CHANCE);
  const disturbance = isDisturbed ? random.pick([KILL, PAUSE, PARTITION]) : undefined;
  const also = disturbance === undefined ? '' : `, with ${disturbance.name}`;
  const end = context.begin(wordsOf(story) + also, idsOf(cluster.members()));
  // The majority may change during the disturbance, so skip the checks that rely on it.
  const disturbed = { ...context, isAlone: false };
  await Promise.all([tell(context, story), disturbance?.episode(disturbed)]);
  await restoreFounders(context);
  end();
  await becomeHealthy(context);
}

async function tell(context: FaultContext, story: Story): Promise<void> {
  const { cluster, random } = context;
  const [spare, otherSpare] = random.shuffle(sparesOf(context));
  if (spare === undefined || otherSpare === undefined) throw new Error('no spare replicas');
  const some = random.pick(cluster.members());
  switch (story) {
    case 'addAndRemove':
      return add(context, spare);
    case 'addTwo':
      await add(context, spare);
      return add(context, otherSpare);
    case 'removeAndAdd':
      return remove(context, some);
    case 'removeLeader':
      return remove(context, (await cluster.leader()) ?? some);
    case 'replaceBySpare':
      return replaceBy(context, some, spare);
    case 'replaceInPlace':
      return replaceInPlace(context);
    case 'addNobody':
      return addNobody(context, spare);
    case 'addAndKill':
      return addAndKill(context, spare);
    default:
      return unreachable(story);
  }
}

async function add(context: FaultContext, spare: TortureReplica): Promise<void> {
  startEmpty(spare);
  spare.isMember = await executeStep(context, joining(spare));
  await stay(context);
}

async function remove(context: FaultContext, replica: TortureReplica): Promise<void> {
  if (await executeStep(context, leaving(replica))) await wipe(replica);
  await stay(context);
}

async function replaceBy(
  context: FaultContext,
  old: TortureReplica,
  spare: TortureReplica,
): Promise<void> {
  startEmpty(spare);
  if (await executeStep(context, replacing(old, spare))) {
    spare.isMember = true;
    await wipe(old);
  }
  await stay(context);
}

/**
 * As after the loss of a disk: the votes of this replica are gone, so the others must have enough.
 */
const replaceInPlace = stakingVotes(async (context) => {
  const replica = context.random.pick(context.cluster.members());
  await wipe(replica);
  startEmpty(replica);
  replica.isMember = await executeStep(context, replacingItself(replica));
});

/** No replica runs at this address. */
async function addNobody(context: FaultContext, spare: TortureReplica): Promise<void> {
  const order = { method: 'POST', path: 'members', body: addressOf(spare) } as const;
  const { status, text } = await sendOrder(context, order);
  const isRefused = status === 0 || status === CONFLICT || status >= MIN_SERVER_ERROR;
  const finding = isRefused ? undefined : `${status} ${text}`;
  context.expect('a replica that does not answer is not added', finding);
  const membership = await membershipOf(context);
  const isThere = membership !== undefined && isNamed(membership, spare.id);
  context.expect('a refused replica is not a member', isThere ? `replica ${spare.id}` : undefined);
}

/** The new replica is killed before it has caught up, for good or for a while. */
async function addAndKill(context: FaultContext, spare: TortureReplica): Promise<void> {
  startEmpty(spare);
  const isThere = await executeStep(context, {
    ...joining(spare),
    isDone: (now) => isNamed(now, spare.id),
  });
  await spare.kill();
  await stay(context);
  if (!isThere || context.isOver() || context.random.chance(0.5)) return;
  spare.start();
  spare.isMember = await executeStep(context, joining(spare));
}

async function stay(context: FaultContext): Promise<void> {
  await context.lasts(drawPeriodMs(context.random) / 2);
}

/** Restores the original members, and removes all others with their data. */
async function restoreFounders(context: FaultContext): Promise<void> {
  const { founders } = context.cluster;
  for (const founder of founders) {
    const now = await knownMembership(context);
    if (now === undefined || (isVoter(now, founder.id) && founder.isMember)) continue;
    if (!isNamed(now, founder.id)) {
      await wipe(founder);
      startEmpty(founder);
    }
    // A founder that is a voter but was wiped must replace itself, since its old votes are gone.
    const step = isVoter(now, founder.id) ? replacingItself(founder) : joining(founder);
    founder.isMember = await executeStep(context, step);
  }
  for (const spare of sparesOf(context)) {
    if (await executeStep(context, leaving(spare))) await wipe(spare);
  }
}

function sparesOf({ cluster }: FaultContext): readonly TortureReplica[] {
  return cluster.replicas.filter((replica) => !cluster.founders.includes(replica));
}

/** `addTwo` is `add two`. */
function wordsOf(story: Story): string {
  return story.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}
