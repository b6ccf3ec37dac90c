/** The shapes of partitions, and which directed links each of them cuts. */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';

export type Link = readonly [from: ReplicaId, to: ReplicaId];

export const CUT_SHAPES = [
  /** The first replica neither sends nor receives. */
  'isolated',
  /** The first replica can send, but receives nothing. */
  'sendOnly',
  /** The first replica receives, but nothing that it sends arrives. */
  'receiveOnly',
  /** Two halves that cannot reach each other. The second is the larger one. */
  'halves',
  /** The second half hears the first, but not the other way round. */
  'oneWayHalves',
  /** The others are in two halves, which can both reach only the first replica. */
  'bridge',
  /** Each replica hears a majority that includes itself, and no two hear the same one. */
  'majoritiesRing',
  /** Only the first replica reaches a quorum, since the others are linked to it alone. */
  'quorumLoss',
  /**
   * Like `quorumLoss`, with the second replica, perhaps the leader, cut off: only the first can be
   * elected.
   */
  'constrainedElection',
  /** Each replica is only linked to its neighbours in the order. */
  'chain',
] as const;

export type CutShape = (typeof CUT_SHAPES)[number];

/** A directed link between two positions in the order. */
interface PositionLink {
  readonly from: number;
  readonly to: number;
}

/** The links that the shape cuts, for replicas in this order. */
export function cutsOf(shape: CutShape, order: readonly ReplicaId[]): Link[] {
  const isCut = cutRule(shape, order.length);
  const cuts: Link[] = [];
  for (const [from, sender] of order.entries()) {
    for (const [to, receiver] of order.entries()) {
      if (from !== to && isCut({ from, to })) cuts.push([sender, receiver]);
    }
  }
  return cuts;
}

export function linksOf(ids: readonly ReplicaId[]): Link[] {
  return ids.flatMap((from) => ids.filter((to) => to !== from).map((to): Link => [from, to]));
}

function cutRule(shape: CutShape, size: number): (place: PositionLink) => boolean {
  const half = Math.floor(size / 2);
  const bridgeHalf = 1 + Math.floor((size - 1) / 2);
  switch (shape) {
    case 'isolated':
      return ({ from, to }) => from === 0 || to === 0;
    case 'sendOnly':
      return ({ to }) => to === 0;
    case 'receiveOnly':
      return ({ from }) => from === 0;
    case 'halves':
      return ({ from, to }) => from < half !== to < half;
    case 'oneWayHalves':
      return ({ from, to }) => from >= half && to < half;
    case 'bridge':
      return ({ from, to }) => from > 0 && to > 0 && from < bridgeHalf !== to < bridgeHalf;
    case 'majoritiesRing':
      return ({ from, to }) => !isInMajority(from, to, size);
    case 'quorumLoss':
      return ({ from, to }) => from > 0 && to > 0;
    case 'constrainedElection':
      return ({ from, to }) => (from > 0 && to > 0) || from === 1 || to === 1;
    case 'chain':
      return ({ from, to }) => Math.abs(from - to) > 1;
    default:
      return unreachable(shape);
  }
}

/** The majority around `to` on the ring: half of the others before it, the rest after it. */
function isInMajority(from: number, to: number, size: number): boolean {
  const others = Math.floor(size / 2);
  const before = Math.floor(others / 2);
  const steps = (from - to + before + size) % size;
  return steps <= others;
}
