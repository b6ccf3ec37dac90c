/** Groups of replicas that cannot reach each other. */
import { type Link, linksOf } from '../../simulator/faults/partition-shapes.ts';
import type { Fault, FaultContext } from '../fault.ts';
import { cut, recut } from './cut-links.ts';
import { lastsWhileServed } from './majority.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs } from './recovery.ts';

const SWIZZLE_CHANCE = 0.25;

export const PARTITION: Fault = {
  name: 'partition',
  id: 'N5',
  title: 'Complete partitions: one replica, a minority or a majority apart; or one after the other',
  episode: (context) =>
    context.random.chance(SWIZZLE_CHANCE) ? swizzle(context) : separate(context),
};

/** The links between `group` and all others, in both directions. */
export function cutsAround(group: readonly number[], ids: readonly number[]): readonly Link[] {
  const inside = new Set(group);
  return linksOf(ids).filter(([from, to]) => inside.has(from) !== inside.has(to));
}

/** All links of each replica in `alone`. */
export function cutsOfEach(alone: readonly number[], ids: readonly number[]): readonly Link[] {
  return linksOf(ids).filter(([from, to]) => alone.includes(from) || alone.includes(to));
}

async function separate(context: FaultContext): Promise<void> {
  const { cluster, links, random } = context;
  const ids = idsOf(cluster.members());
  const affected = await drawTarget(context, [
    'one',
    'leader',
    'leaderAndOne',
    'minority',
    'majority',
  ]);
  const group = idsOf(affected);
  const end = context.begin(`${namesOf(group)} isolated from the others`, group);
  const mend = cut(links, cutsAround(group, ids));
  const others = ids.filter((id) => !group.includes(id));
  const larger = group.length > others.length ? group : others;
  await lastsWhileServed(context, drawPeriodMs(random), larger);
  mend();
  end();
  await becomeHealthy(context);
}

/** Isolates one replica after the other, and heals them in another order. */
async function swizzle(context: FaultContext): Promise<void> {
  const { cluster, links, random } = context;
  const ids = idsOf(cluster.members());
  const leaving = random.shuffle(ids).slice(0, random.between(1, ids.length));
  const coming = random.shuffle(leaving);
  const stepMs = drawPeriodMs(random) / (2 * leaving.length);
  const order = `${leaving.join(', ')}; back: ${coming.join(', ')}`;
  const end = context.begin(`isolated one by one: ${order}`, leaving);
  const steps = [
    ...leaving.map((_, at) => leaving.slice(0, at + 1)),
    ...coming.map((_, at) => coming.slice(at + 1)),
  ];
  let before: readonly Link[] = [];
  for (const alone of steps) {
    const after = cutsOfEach(alone, ids);
    recut(links, before, after);
    before = after;
    const together = ids.filter((id) => !alone.includes(id));
    if (alone.length > 0) await lastsWhileServed(context, stepMs, together);
  }
  end();
  await becomeHealthy(context);
}
