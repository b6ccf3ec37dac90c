/**
 * Decides which genesis (initial cluster membership) a data directory accepts: the first one that
 * names this replica, and no other afterwards.
 */
import { type Membership, memberOf } from '../../paxos/membership.ts';
import { type DirectoryIdentity, genesisText } from './directory-files.ts';

export type GenesisStored =
  /** The offered genesis is durably stored, either just now or by an earlier identical offer. */
  | { readonly type: 'stored'; readonly genesis: Membership }
  | { readonly type: 'refused'; readonly genesis: Membership; readonly reason: string };

/** Accepts or refuses an offered genesis. The caller persists it if it is the first one. */
export function judgeGenesis(
  offered: Membership,
  stored: Membership | undefined,
  identity: DirectoryIdentity,
): GenesisStored {
  if (stored !== undefined) return compareGenesis(stored, offered);
  const problem = genesisProblem(offered, identity);
  if (problem !== undefined) return { type: 'refused', genesis: offered, reason: problem };
  return { type: 'stored', genesis: offered };
}

/** Explains why this genesis is invalid for this directory. Returns `undefined` if it is valid. */
export function genesisProblem(
  genesis: Membership,
  identity: DirectoryIdentity,
): string | undefined {
  const { replicaId, incarnation } = identity;
  const member = memberOf(genesis, replicaId);
  if (member === undefined) return `it does not name replica ${replicaId} as a member`;
  if (member.incarnation === incarnation) return undefined;
  return (
    `it names replica ${replicaId} in incarnation ${member.incarnation}, ` +
    `but this directory was created in incarnation ${incarnation}`
  );
}

function compareGenesis(stored: Membership, offered: Membership): GenesisStored {
  if (genesisText(stored) === genesisText(offered)) return { type: 'stored', genesis: stored };
  const reason =
    stored.clusterId === offered.clusterId
      ? `another first membership of cluster ${stored.clusterId} is stored`
      : `this replica belongs to cluster ${stored.clusterId}, not to ${offered.clusterId}`;
  return { type: 'refused', genesis: stored, reason };
}
