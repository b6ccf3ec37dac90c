/**
 * The epochs in their order. Each has its own members, quorums and ballots. The first one begins
 * with the genesis, every other one when a stop and everything below it is chosen (I20). The log
 * consists of each epoch's slots up to its stop.
 */
import { type ReplicaId, ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import {
  type Epoch,
  isSameMembership,
  type Membership,
  memberOf,
} from '../../../../src/paxos/membership.ts';
import type { RecoveredLog } from '../../../../src/storage/log/acceptor-log.ts';
import { Acceptors } from './acceptors.ts';
import { Campaigns, Lives } from './campaigns.ts';
import { check, violate } from './invariant.ts';
import { isSame, Proposals } from './proposals.ts';
import { Voters } from './ranks.ts';

export interface EpochGhost {
  readonly membership: Membership;
  /** Its first slot. */
  readonly from: Slot;
  readonly voters: Voters;
  readonly proposals: Proposals;
  readonly acceptors: Acceptors;
  readonly campaigns: Campaigns;
}

export class Epochs {
  /** All chosen commands by slot, without a gap. What is above a stop belongs to the next epoch. */
  readonly chosen = new Map<Slot, Command>();
  readonly #lives = new Lives();
  readonly #epochs: EpochGhost[] = [];

  /** The log is completely chosen up to this slot. */
  get chosenUpTo(): Slot {
    return this.chosen.size;
  }

  get latest(): Epoch {
    return this.#epochs.length;
  }

  /** The membership of this epoch, by default the latest. Undefined if it has not begun. */
  membershipOf(epoch: Epoch = this.latest): Membership | undefined {
    return this.#epochs[epoch - 1]?.membership;
  }

  /** Members that will vote once they have caught up. */
  joining(): readonly ReplicaId[] {
    const { members = [] } = this.membershipOf() ?? {};
    return members.filter(({ role }) => role === 'joining').map(({ id }) => id);
  }

  /** Whether the replica is a member in the latest epoch. True before the first epoch. */
  isMember(id: ReplicaId): boolean {
    const latest = this.membershipOf();
    return latest === undefined || memberOf(latest, id) !== undefined;
  }

  isChosen(slot: Slot, command: Command): boolean {
    const chosen = this.chosen.get(slot);
    return chosen !== undefined && isSame(chosen, command);
  }

  /** I21: this proposal was read from a disk, so it must have been proposed. */
  found(id: ReplicaId, proposal: EpochProposal): void {
    this.of(proposal.epoch).proposals.found(id, proposal);
  }

  /** Everything from the log's latest epoch must be there, and nothing from a later one. */
  recovered(id: ReplicaId, log: RecoveredLog, above: Slot): boolean {
    let hasMore = false;
    for (const { acceptors, membership } of this.#epochs) {
      const { epoch } = membership;
      if (epoch < log.epoch) continue;
      const proposals = log.proposals.filter((proposal) => proposal.epoch === epoch);
      const promised = epoch === log.epoch ? log.promised : ZERO_BALLOT;
      if (acceptors.recovered(id, { promised, proposals }, above)) hasMore = true;
    }
    return hasMore;
  }

  /** I22, I20: call for each membership that a replica uses. */
  membership(membership: Membership): void {
    const { clusterId, epoch } = membership;
    if (epoch === 1 && this.#epochs.length === 0) this.#begin(membership, 1);
    const known = this.of(epoch).membership;
    check(known.clusterId === clusterId, 'I22: all replicas belong to one cluster', clusterId);
    check(isSameMembership(known, membership), 'I20: an epoch has one membership', `${epoch}`);
  }

  booted(id: ReplicaId): void {
    this.#lives.booted(id);
  }

  /** I20: nobody sends, votes or writes in an epoch that has not begun. */
  of(epoch: Epoch): EpochGhost {
    const known = this.#epochs[epoch - 1];
    check(this.#epochs.length > 0, 'I22: no replica works before the genesis', '');
    if (known === undefined) violate('I20: an epoch begins with a chosen stop', `epoch ${epoch}`);
    return known;
  }

  *all(): Iterable<EpochGhost> {
    yield* this.#epochs;
  }

  /** Call when something was chosen. The log continues from epoch to epoch. */
  advance(): void {
    for (;;) {
      const slot = this.chosen.size + 1;
      const command = this.#epochs.at(-1)?.proposals.chosen.get(slot);
      if (command === undefined) return;
      this.chosen.set(slot, command);
      if (command.type === 'stop') this.#begin(command.membership, slot + 1);
    }
  }

  #begin(membership: Membership, from: Slot): void {
    const expected = this.#epochs.length + 1;
    const { epoch } = membership;
    check(
      epoch === expected,
      'I20: epochs are numbered without a gap',
      `${epoch}, not ${expected}`,
    );
    const proposals = new Proposals();
    const campaigns = new Campaigns(proposals, this.#lives, from);
    const voters = new Voters(membership);
    const acceptors = new Acceptors();
    this.#epochs.push({ membership, from, voters, proposals, acceptors, campaigns });
  }
}
