/** Detects processes that ended by themselves. */
import type { TortureReplica } from '../replica.ts';
import { idsOf } from './targets.ts';

export type EndCounts = ReadonlyMap<number, number>;

/** How often the process of each replica has ended so far. */
export function countEnds(replicas: readonly TortureReplica[]): EndCounts {
  return new Map(replicas.map(({ ends, id }) => [id, ends.length]));
}

/** The replicas that have ended by themselves since then; `undefined` if there are none. */
export function endedByItselfSince(
  replicas: readonly TortureReplica[],
  endCounts: EndCounts,
): string | undefined {
  const ended = replicas.filter(({ ends, id }) =>
    ends.slice(endCounts.get(id) ?? 0).some(({ isRequested }) => !isRequested),
  );
  return ended.length === 0 ? undefined : `ended by itself: replica ${idsOf(ended).join(', ')}`;
}
