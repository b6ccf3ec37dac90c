/** What happens when two replicas of the model hear each other: catching up, giving way, rejoining. */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { memberOf, votersOf } from '../../../../src/paxos/membership.ts';
import { judgeMembership } from '../../../../src/repair/rejoin-rules.ts';
import { compareLineages } from '../../../../src/storage/state/lineage.ts';
import { Violation } from '../system.ts';
import { type Disk, type Disks, incarnationOf, lastSlotOf } from './disks.ts';
import type { RepairRules } from './rules.ts';

const MAX_ROUNDS = 10;

/** The disk of replica `id` is at index `id - 1`. */
export type Cluster = readonly Disk[];

export function diskOf(cluster: Cluster, id: ReplicaId): Disk {
  const disk = cluster[id - 1];
  if (disk === undefined) throw new Error(`there is no replica ${id}`);
  return disk;
}

/** Whether this disk's membership has that replica, with the data directory that it has now. */
export function names({ log }: Disk, cluster: Cluster, id: ReplicaId): boolean {
  const { rejoins } = diskOf(cluster, id);
  return memberOf(log.membership, id)?.incarnation === incarnationOf(id, rejoins);
}

/** The truth: whether a majority of this disk's voters has chosen the same commands. */
export function hasTrueMajority(disk: Disk, cluster: Cluster): boolean {
  const voters = votersOf(disk.log.membership);
  const holders = voters.filter(
    ({ id }) => names(disk, cluster, id) && diskOf(cluster, id).log.timeline === disk.log.timeline,
  );
  return 2 * holders.length > voters.length;
}

/** Only a member that has left with a majority of its own, as a second cluster, may still differ. */
function hasWon(disk: Disk, cluster: Cluster): boolean {
  const follows = (one: Disk, at: number): boolean =>
    !names(disk, cluster, at + 1) ||
    one.log.timeline === disk.log.timeline ||
    hasTrueMajority(one, cluster);
  return hasTrueMajority(disk, cluster) && cluster.every(follows);
}

export class Meetings {
  readonly #disks: Disks;
  readonly #rules: RepairRules;

  constructor(disks: Disks, rules: RepairRules) {
    this.#disks = disks;
    this.#rules = rules;
  }

  /** The disk of `self` after it has heard `peer`, and has acted on that. */
  meet(cluster: Cluster, self: ReplicaId, peer: ReplicaId): Disk | Violation {
    const [own, other] = [diskOf(cluster, self), diskOf(cluster, peer)];
    const comparison = compareLineages(own.lineage, other.lineage);
    if (!names(own, cluster, peer) && !memberOf(other.log.membership, self)) return own;
    if (comparison.type !== 'forked')
      return this.#rejoin(own, other, self) ?? this.#fetch(own, other);
    const holds = (disk: Disk): boolean => {
      const voters = votersOf(disk.log.membership).map(({ id }) =>
        names(disk, cluster, id) ? diskOf(cluster, id).lineage : undefined,
      );
      return this.#rules.holdsMajority(disk.lineage, voters, comparison.slot);
    };
    if (!this.#rules.mustGiveWay(holds(other) ? Infinity : -Infinity, 0, holds(own))) return own;
    if (hasTrueMajority(own, cluster) && !own.isContradicted) {
      return new Violation('the timeline of a majority continues', `replica ${self} gives way`);
    }
    // The loser waits for a state with the disputed slot, which a majority's open vote will become.
    const vote =
      other.isContradicted && other.openVotes.find(({ slot }) => slot === lastSlotOf(other) + 1);
    const { log } = vote ? this.#disks.learn(other, vote) : other;
    return this.#disks.of({ ...own, log, openVotes: [], isContradicted: false });
  }

  /** Whether a timeline has won once all have met for as long as that changes anything. */
  settles(start: Cluster): boolean {
    const cluster = [...start];
    for (let rounds = 0; rounds < MAX_ROUNDS; rounds += 1) {
      const before = [...cluster];
      for (let self = 1; self <= cluster.length; self += 1) {
        for (let peer = 1; peer <= cluster.length; peer += 1) {
          const disk = peer === self ? undefined : this.meet(cluster, self, peer);
          // The search takes this step too, and reports it with its path.
          if (disk instanceof Violation) return true;
          if (disk !== undefined) cluster[self - 1] = disk;
        }
      }
      if (cluster.every((disk, at) => disk === before[at]))
        return cluster.some((disk) => hasWon(disk, cluster));
    }
    return false;
  }

  #rejoin(own: Disk, other: Disk, self: ReplicaId): Disk | undefined {
    const standing = {
      self,
      incarnation: incarnationOf(self, own.rejoins),
      isSuspect: own.health === 'suspect',
      autoRejoin: false,
      known: own.log.membership,
    };
    const rejoins = own.rejoins + 1;
    const next = () => incarnationOf(self, rejoins);
    if (judgeMembership(standing, other.log.membership, next) !== 'readmitted') return undefined;
    const empty = { openVotes: [], promisedRound: 0, isContradicted: false };
    return this.#disks.of({ ...empty, log: other.log, health: 'sound', rejoins });
  }

  #fetch(own: Disk, other: Disk): Disk | Violation {
    let disk = own;
    for (const proposal of other.log.proposals.slice(lastSlotOf(own))) {
      if (this.#rules.voteAgainst(disk, proposal) !== undefined) {
        return this.#disks.of({ ...disk, isContradicted: true });
      }
      disk = this.#disks.learn(disk, proposal);
      if (!other.log.timeline.startsWith(disk.log.timeline)) {
        return new Violation('no log mixes two timelines', `at slot ${proposal.slot}`);
      }
    }
    return disk;
  }
}
