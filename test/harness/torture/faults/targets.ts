/** Chooses the replicas that a fault affects. */
import type { Random } from '../../simulator/random.ts';
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';

export const TARGETS = [
  'one',
  /** As many as the cluster can lose. */
  'minority',
  /** The smallest number whose loss stops the cluster. */
  'majority',
  'all',
  'leader',
  'leaderAndOne',
  'nonLeader',
] as const;

export type Target = (typeof TARGETS)[number];

export interface Crowd {
  readonly ids: readonly number[];
  /** `undefined` if there is no leader now. Any replica takes its place then. */
  readonly leader: number | undefined;
}

/** In ascending order, and at least one. */
export function pickTarget(target: Target, crowd: Crowd, random: Random): readonly number[] {
  const { ids } = crowd;
  const leader = crowd.leader ?? random.pick(ids);
  const others = random.shuffle(ids.filter((id) => id !== leader));
  return ascending(chosenOf(target, { ids: random.shuffle(ids), leader, others }));
}

interface Shuffled {
  readonly ids: readonly number[];
  readonly leader: number;
  readonly others: readonly number[];
}

function chosenOf(target: Target, { ids, leader, others }: Shuffled): readonly number[] {
  const minority = Math.floor((ids.length - 1) / 2);
  switch (target) {
    case 'one':
      return ids.slice(0, 1);
    case 'minority':
      return ids.slice(0, Math.max(1, minority));
    case 'majority':
      return ids.slice(0, ids.length - minority);
    case 'all':
      return ids;
    case 'leader':
      return [leader];
    case 'leaderAndOne':
      return [leader, ...others.slice(0, 1)];
    case 'nonLeader':
      return others.length === 0 ? [leader] : others.slice(0, 1);
    default:
      return unreachable(target);
  }
}

function ascending(ids: readonly number[]): readonly number[] {
  return ids.toSorted((a, b) => a - b);
}

/** Chooses among the current members, after asking them for the leader. */
export async function drawTarget(
  context: FaultContext,
  targets: readonly Target[] = TARGETS,
): Promise<readonly TortureReplica[]> {
  const { cluster, random } = context;
  const target = random.pick(targets);
  const leader = (await cluster.leader())?.id;
  const ids = cluster.members().map(({ id }) => id);
  return pickTarget(target, { ids, leader }, random).map((id) => cluster.replica(id));
}

export function idsOf(replicas: readonly TortureReplica[]): readonly number[] {
  return replicas.map(({ id }) => id);
}

/** A description for people, such as `replicas 1, 3`. */
export function namesOf(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'replica' : 'replicas'} ${ids.join(', ')}`;
}
