/** Warns an operator about missing voters: which ones are missing, and how many more may fail. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { type Membership, votersOf } from '../../paxos/membership.ts';

export interface MissingVoters {
  /** Voters that this replica has not heard from recently. */
  readonly silent: ReadonlySet<ReplicaId>;
  /** Voters that answer, but may have forgotten votes and so do not vote. */
  readonly suspect: ReadonlySet<ReplicaId>;
}

/** The operator's warning about missing voters; `undefined` if all are reachable and can vote. */
export function missingVotersWarning(
  membership: Membership,
  { silent, suspect }: MissingVoters,
): Notice | undefined {
  const voters = votersOf(membership).map(({ id }) => id);
  const away = voters.filter((id) => silent.has(id));
  const mute = voters.filter((id) => !silent.has(id) && suspect.has(id));
  if (away.length + mute.length === 0) return undefined;
  const missing = [
    away.length === 0 ? [] : [`${replicas(away)} ${away.length === 1 ? 'does' : 'do'} not answer`],
    mute.length === 0 ? [] : [`${replicas(mute)} cannot vote`],
  ].flat();
  const left = voters.length - away.length - mute.length;
  const { quorums } = membership;
  const spare = left - Math.max(quorums.phase1, quorums.phase2);
  const text = `${missing.join(', ')}; ${consequence(quorums, left)}`;
  return notice('voters_missing', { silent: away, suspect: mute, spare }, text);
}

/** Describes the cluster's remaining fault tolerance when only `left` voters can vote. */
function consequence({ phase1, phase2 }: Membership['quorums'], left: number): string {
  const spare = left - Math.max(phase1, phase2);
  if (spare === 0) {
    return left === phase2
      ? 'the cluster will stop if another voter fails'
      : 'no new leader can be elected if another voter fails';
  }
  if (spare > 0) return `${spare} more ${spare === 1 ? 'voter' : 'voters'} may fail`;
  const lost = left < phase2 ? 'nothing can be written' : 'no new leader can be elected';
  return `${lost} until ${more(-spare)} back`;
}

function more(count: number): string {
  return count === 1 ? 'one more voter is' : `${count} more voters are`;
}

/** Formats ids as `replica 3`, `replicas 2 and 3` or `replicas 2, 3 and 5`. */
function replicas(ids: readonly ReplicaId[]): string {
  const last = ids.at(-1);
  if (ids.length === 1) return `replica ${last}`;
  return `replicas ${ids.slice(0, -1).join(', ')} and ${last}`;
}
