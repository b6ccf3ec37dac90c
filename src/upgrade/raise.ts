/**
 * How a replica leaves an epoch whose level is too old to serve. Phase 1 settles its logs as after
 * any crash, and the leader then ends it with a stop that only raises the level. That stop needs a
 * quorum, not every member, so a dead machine does not block it.
 */
import { newestLevelOf } from '../levels/level-versions.ts';
import { levelOf, NEWEST_LEVEL, OLDEST_SERVED_LEVEL } from '../paxos/cluster-level.ts';
import type { Membership } from '../paxos/membership.ts';

/** In such an epoch, a replica serves no client and proposes no write. */
export function isOldEpoch(membership: Membership): boolean {
  return levelOf(membership) < OLDEST_SERVED_LEVEL;
}

/**
 * Whether a peer of this version takes part in ending an old epoch. The others speak that epoch's
 * protocol and would go on serving it, so their messages count as lost.
 */
export function endsOldEpochs(version: string): boolean {
  return newestLevelOf(version) >= NEWEST_LEVEL;
}

/** The membership that follows an old epoch. */
export function raised(membership: Membership): Membership {
  return { ...membership, epoch: membership.epoch + 1, level: NEWEST_LEVEL };
}
