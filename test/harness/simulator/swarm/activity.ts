/**
 * Finds the pairs of features that were active together. That a seed drew a feature says little: the
 * cluster's level may be too low for it, or its moment may be over before the other one's begins.
 */
import { levelOf, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import { majorities, memberOf, votersOf } from '../../../../src/paxos/membership.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import { isOld } from '../faults/upgrades.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { ProbeName } from '../probes/probes.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type Feature, FEATURES, has, type Pair, pairsOf } from './features.ts';

/** Two features count as together if both show within one interval of this length. */
export const INTERVAL_MS = 500;

/** A state of any running replica, or probes of which one must have been reached in the interval. */
type Evidence = ((replica: Replica, machine: SimulatedReplica) => boolean) | readonly ProbeName[];

const EVIDENCE: Readonly<Record<Feature, Evidence>> = {
  nonVoters: ({ core }) => memberOf(core.membership, core.self)?.role === 'nonVoting',
  priorities: ({ core }) => new Set(votersOf(core.membership).map((one) => one.priority)).size > 1,
  memberLeases: ({ core }, { clock }) => core.memberLease.untilMs > clock.nowMs(),
  leaderLease: ({ core: { role } }) => role.name === 'leader' && role.leaderLease !== undefined,
  flexibleQuorums: ({ core: { membership } }) =>
    Object.values(membership.quorums).some(
      (size) => size !== majorities(votersOf(membership).length).phase1,
    ),
  followerQuorums: ['readCollected', 'voteBeforeProposal'],
  transfers: ['transferOrdered'],
  memberChanges: [
    'memberChangeInRest',
    'orderedMove',
    'orderedPromote',
    'orderedRemove',
    'orderedReplace',
  ],
  rejoins: ['rejoinUnderWay'],
  upgrade: ({ core }, machine) => !isOld(machine) && levelOf(core.membership) < NEWEST_LEVEL,
  forks: ['forkUnderWay'],
  backups: ['backupTaken'],
  snapshots: ['snapshotInstalled'],
  tokens: (_, { host }) => host?.access().isOn === true && host.access().tokens.size > 0,
  quotas: ({ quotas }) => quotas.size > 0,
  locks: ['lockHeld', 'lockQueued', 'lockAwaited', 'lockBusy'],
  watches: ['watchTold'],
  etcdOperations: ['compacted', 'innerAfterWrite', 'rangeGuardFailed', 'keptValue', 'leaseNamed'],
  rests: ({ isResting }) => isResting,
};

/** Returns a set that grows while the world runs. */
export function watchPairs({ plan, probes, replicas, time }: HealedWorld): ReadonlySet<Pair> {
  const pairs = new Set<Pair>();
  const drawn = FEATURES.filter((feature) => has(plan, feature));
  let wasResting = false;
  const look = (): void => {
    const recent = probes.takeRecent();
    const active = drawn.filter((feature) => {
      const evidence = EVIDENCE[feature];
      if (typeof evidence !== 'function') return evidence.some((probe) => recent.has(probe));
      return replicas.some((one) => one.host?.replica && evidence(one.host.replica, one));
    });
    // Much of what meets a rest ends it, so a rest at the start of the interval counts too.
    const met = drawn.filter((one) => active.includes(one) || (one === 'rests' && wasResting));
    wasResting = active.includes('rests');
    for (const pair of pairsOf(met)) pairs.add(pair);
    time.after(INTERVAL_MS, look);
  };
  look();
  return pairs;
}
