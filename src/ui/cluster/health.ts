/** Whether the cluster serves, and what it could still lose. */
import type { ClusterStatus, Quorums } from '../../client/routes/cluster.ts';

export interface Health {
  readonly members: number;
  readonly answering: number;
  /** Members that do not answer. */
  readonly silent: readonly number[];
  /** Members that answer, but may have forgotten votes and so do not vote. */
  readonly mute: readonly number[];
  readonly leader: number | null;
  /** How many more voters may fail before writes or elections stop. Below 0, so many are missing. */
  readonly spare: number;
  /** `bad`: nothing can be written. `worse`: it can, but something is missing. */
  readonly state: 'good' | 'worse' | 'bad';
}

/** `quorums` are majorities unless they are known. */
export function healthOf(
  { leader, members }: Pick<ClusterStatus, 'leader' | 'members'>,
  quorums?: Quorums | null,
): Health {
  const silent = members.filter(({ reachable }) => !reachable).map(({ id }) => id);
  const mute = members
    .filter(({ reachable, role }) => reachable && role === 'suspect')
    .map(({ id }) => id);
  const voters = members.filter(({ role }) => role === 'voter' || role === 'suspect');
  const voting = voters.filter(({ reachable, role }) => reachable && role === 'voter').length;
  const majority = Math.floor(voters.length / 2) + 1;
  const { phase1, phase2 } = quorums ?? { phase1: majority, phase2: majority };
  const isWhole = silent.length === 0 && mute.length === 0;
  const isServing = leader !== null && voting >= phase2;
  return {
    members: members.length,
    answering: members.length - silent.length,
    silent,
    mute,
    leader,
    spare: voting - Math.max(phase1, phase2),
    state: isServing ? (isWhole ? 'good' : 'worse') : 'bad',
  };
}
