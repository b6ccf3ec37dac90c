/** Partial partitions: links that are cut in one direction, or between some replicas only. */
import { type CutShape, cutsOf } from '../../simulator/faults/partition-shapes.ts';
import type { Random } from '../../simulator/random.ts';
import type { Fault, FaultContext } from '../fault.ts';
import { cut } from './cut-links.ts';
import { canLead, expectLeadership, lastsUnderWatch } from './leadership.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy } from './recovery.ts';

/** Long enough to see whether a leader stays. */
const MIN_MS = 11_000;
const MAX_MS = 18_000;
/** A cluster of one has no links. That happens while a member is being replaced. */
const ALONE_MS = 1_000;

const SHAPES: readonly CutShape[] = [
  'sendOnly',
  'receiveOnly',
  'oneWayHalves',
  'bridge',
  'majoritiesRing',
  'quorumLoss',
  'constrainedElection',
  'chain',
];
/**
 * The smallest cluster in which each shape is different from the others. With two replicas there
 * are only two directions. With three, the later shapes are the same as the chain, or cut all
 * pairs.
 */
const MIN_FOR: ReadonlyMap<CutShape, number> = new Map([
  ['sendOnly', 2],
  ['receiveOnly', 2],
  ['bridge', 4],
  ['quorumLoss', 4],
  ['majoritiesRing', 5],
]);

/** The shapes that are possible with this many replicas. */
export function shapesFor(size: number): readonly CutShape[] {
  return SHAPES.filter((shape) => size >= (MIN_FOR.get(shape) ?? 3));
}

export const LOPSIDED: Fault = {
  name: 'lopsided',
  id: 'N6',
  title: 'One-way cuts, bridge, ring of majorities, lost quorums, constrained election, chain',
  episode: cutShape,
};

async function cutShape(context: FaultContext): Promise<void> {
  const { cluster, links, random } = context;
  const ids = idsOf(cluster.members());
  const shapes = shapesFor(ids.length);
  if (shapes.length === 0) return context.lasts(ALONE_MS);
  const shape = random.pick(shapes);
  const order = leaderAtPlace(
    random.shuffle(ids),
    (await cluster.leader())?.id,
    leaderPositionIn(shape, random),
  );
  const cuts = cutsOf(shape, order);
  const end = context.begin(`${wordsOf(shape)}, in the order ${order.join(', ')}`, order);
  const mend = cut(links, cuts);
  const report = await lastsUnderWatch(context, random.between(MIN_MS, MAX_MS));
  mend();
  end();
  expectLeadership(context, wordsOf(shape), report, canLead(ids, cuts));
  await becomeHealthy(context);
}

/** The place of the leader in the shape, which matters; `undefined`: any place. */
function leaderPositionIn(shape: CutShape, random: Random): number | undefined {
  // The isolated replica must be the leader. Only then must another one be elected.
  if (shape === 'constrainedElection') return 1;
  return random.chance(0.5) ? 0 : undefined;
}

export function leaderAtPlace(
  order: readonly number[],
  leader: number | undefined,
  place: number | undefined,
): readonly number[] {
  if (leader === undefined || place === undefined) return order;
  return order.filter((id) => id !== leader).toSpliced(place, 0, leader);
}

/** `quorumLoss` is `quorum loss`. */
function wordsOf(shape: CutShape): string {
  return shape.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}
