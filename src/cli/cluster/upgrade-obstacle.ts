/** Whether this version can replace running replicas one after the other. The chart asks too. */
import type { ClusterStatus, Member } from '../../client/routes/cluster.ts';
import { newestLevelOf } from '../../levels/level-versions.ts';
import { levelOf, NEWEST_LEVEL, OLDEST_SERVED_LEVEL } from '../../paxos/cluster-level.ts';

export interface UpgradeView extends Pick<
  ClusterStatus,
  'level' | 'quorums' | 'ready' | 'replica'
> {
  /** Empty while the replica starts. It does not know the level then. */
  readonly members: readonly Pick<Member, 'id' | 'reachable' | 'role' | 'version'>[];
}

/** Why a replica would wait for the others after its restart, judged by what each says of itself. */
export function upgradeObstacle(views: readonly UpgradeView[]): string | undefined {
  // A replica that was down during the upgrade catches up with the others.
  if (views.some(hasUpgradedQuorum)) return undefined;
  for (const view of views) {
    const { members, replica } = view;
    const own = members.find(({ id }) => id === replica);
    if (own === undefined || isUpgraded(own)) continue;
    if (levelOf(view) < OLDEST_SERVED_LEVEL)
      return `replica ${replica} runs at level ${levelOf(view)}, and a rolling upgrade needs level ${OLDEST_SERVED_LEVEL}`;
  }
  return undefined;
}

function hasUpgradedQuorum({ members, quorums, ready }: UpgradeView): boolean {
  const voters = members.filter((one) => one.role === 'voter' && one.reachable && isUpgraded(one));
  return ready && voters.length >= Math.max(quorums?.phase1 ?? Infinity, quorums?.phase2 ?? 0);
}

function isUpgraded({ version }: Pick<Member, 'version'>): boolean {
  return newestLevelOf(version) >= NEWEST_LEVEL;
}
