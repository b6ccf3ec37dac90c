/** Computes whether the cluster is available, and how many more failures it can tolerate. */
import { hungVoters, reliableSpare, type Unready } from '../../client/member-readiness.ts';
import type { ClusterStatus, Quorums } from '../../client/routes/cluster.ts';

export interface Health {
  readonly members: number;
  readonly answering: number;
  /** Ids of the members that are unreachable. */
  readonly silent: readonly number[];
  /** Ids of the members that are reachable but do not vote, because they may have lost data. */
  readonly mute: readonly number[];
  /** Ids of the other reachable members that cannot serve, although there is a leader. */
  readonly unready: readonly number[];
  readonly leader: number | null;
  /** How many more voters may fail before writes or elections stop. Negative for a shortfall. */
  readonly spare: number;
  /** `worse` means degraded: a member is down or cannot serve. `bad` means writes fail. */
  readonly state: 'good' | 'worse' | 'bad';
}

/** Derives cluster health from the members' status. `quorums` defaults to majorities. */
export function healthOf(
  { leader, members }: Pick<ClusterStatus, 'leader' | 'members'>,
  quorums?: Quorums | null,
  reasons: Unready = new Map(),
): Health {
  const silent = members.filter(({ reachable }) => !reachable).map(({ id }) => id);
  const mute = members
    .filter(({ reachable, role }) => reachable && role === 'suspect')
    .map(({ id }) => id);
  const voters = members.filter(({ role }) => role === 'voter' || role === 'suspect');
  const voting = voters.filter(({ reachable, role }) => reachable && role === 'voter').length;
  const majority = Math.floor(voters.length / 2) + 1;
  const { phase1, phase2 } = quorums ?? { phase1: majority, phase2: majority };
  const unready = leader === null ? [] : [...reasons.keys()].filter((id) => !mute.includes(id));
  const isWhole = silent.length === 0 && mute.length === 0 && unready.length === 0;
  const isServing = leader !== null && voting - hungVoters({ members }, reasons) >= phase2;
  return {
    members: members.length,
    answering: members.length - silent.length,
    silent,
    mute,
    unready,
    leader,
    spare: reliableSpare(voting - Math.max(phase1, phase2), { members }, reasons),
    state: isServing ? (isWhole ? 'good' : 'worse') : 'bad',
  };
}
