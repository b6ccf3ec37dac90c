/** Warns the operator that the `members` setting is ignored once the cluster exists. */
import { type Notice, notice } from '../../notices/notice.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import type { Replica } from '../replica.ts';
import type { Peer } from '../../transport/peer-directory.ts';

/**
 * Warns if the configured members differ from the stored ones, but only after a long time without a
 * leader, because a difference is normal after any membership change. If a fork or a removal explains
 * the missing leader, the advice to recover at new addresses would be wrong.
 */
export function ignoredMembersWarning(
  configured: readonly Peer[],
  replica: Replica | undefined,
): Notice | undefined {
  if (replica?.isLongLeaderless !== true || leaderOf(replica.core) !== undefined) return undefined;
  if (replica.repair.forks.rivals.length > 0 || !replica.core.isNamed) return undefined;
  const { members } = replica.core.membership;
  const stored = addressesOf(members);
  if (stored === addressesOf(configured)) return undefined;
  return notice(
    'members_ignored',
    { replicas: members.map(({ id }) => id), peerUrls: members.map(({ peerUrl }) => peerUrl) },
    '`members` in the configuration is ignored: it only founds a cluster, and differs from the ' +
      `stored members (${stored}). If their addresses have changed, see "All addresses have ` +
      'changed" in docs/guide/backup.md',
  );
}

function addressesOf(members: readonly Peer[]): string {
  const sorted = members.toSorted((a, b) => a.id - b.id);
  return sorted.map(({ id, peerUrl }) => `${id} at ${peerUrl}`).join(', ');
}
