/** What one replica knows in the model of repairs. Equal logs and disks are one object each. */
import { formatBallot, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import type { Incarnation, Membership } from '../../../../src/paxos/membership.ts';
import type { Votes } from '../../../../src/repair/fork-rules.ts';
import { lineageAfter, type StoredLineage } from '../../../../src/storage/state/lineage.ts';

/** The chosen slots. */
export interface Log {
  readonly number: number;
  readonly proposals: readonly EpochProposal[];
  /** The commands alone, which tell the truth about timelines without any rule of the product. */
  readonly timeline: string;
  readonly lineage: StoredLineage;
  readonly membership: Membership;
}

export interface DiskFields {
  readonly log: Log;
  readonly openVotes: readonly EpochProposal[];
  readonly promisedRound: number;
  /** Whether a peer has contradicted the vote in the next slot, which then joins the lineage. */
  readonly isContradicted: boolean;
  readonly health: 'sound' | 'reset' | 'suspect';
  readonly rejoins: number;
}

export interface Disk extends DiskFields, Votes {
  readonly number: number;
  /** What its messages say. */
  readonly lineage: StoredLineage;
}

export function incarnationOf(id: ReplicaId, rejoins: number): Incarnation {
  return `${id}${rejoins}`.padEnd(32, '0');
}

export function lastSlotOf({ log }: DiskFields): Slot {
  return log.lineage.slot;
}

/** Each command is named by its `timeMs` and, for a stop, by the members. */
function commandText({ command }: EpochProposal): string {
  const members = command.type === 'stop' ? command.membership.members : [];
  return `${command.timeMs}${members.map((one) => one.incarnation.slice(0, 2) + one.role).join()};`;
}

function proposalText(proposal: EpochProposal): string {
  return `${proposal.slot} ${formatBallot(proposal.ballot)} ${commandText(proposal)}`;
}

export class Disks {
  readonly all: Disk[] = [];
  readonly #disks = new Map<string, Disk>();
  readonly #logs = new Map<string, Log>();

  /** A new cluster, whose members all know its first slot. */
  first(membership: Membership): Disk {
    const ballot = { round: 0, leader: 0 };
    const command = { type: 'noop', timeMs: 0, ballot } as const;
    const lineage = lineageAfter(undefined, 1, command);
    const proposals = [{ epoch: 1, slot: 1, ballot, command }];
    const log = { number: 0, proposals, timeline: '', lineage, membership };
    const fresh = { openVotes: [], promisedRound: 0, isContradicted: false, rejoins: 0 };
    return this.of({ log, health: 'sound', ...fresh });
  }

  of(fields: DiskFields): Disk {
    const { health, isContradicted, log, openVotes, promisedRound, rejoins } = fields;
    const votes = openVotes.map(proposalText).toSorted().join();
    const key = `${log.number} ${votes} ${promisedRound} ${isContradicted} ${health} ${rejoins}`;
    const known = this.#disks.get(key);
    if (known !== undefined) return known;
    const accepted = new Map(openVotes.map((vote) => [vote.slot, vote]));
    const evidence = isContradicted ? accepted.get(log.lineage.slot + 1) : undefined;
    const disk = {
      ...fields,
      number: this.all.length,
      acceptor: { accepted },
      learner: { chosenUpTo: log.lineage.slot },
      lineage: evidence ? lineageAfter(log.lineage, evidence.slot, evidence.command) : log.lineage,
    };
    this.all.push(disk);
    this.#disks.set(key, disk);
    return disk;
  }

  /** The disk after it has learned that this proposal is chosen in its next slot. */
  learn(disk: Disk, proposal: EpochProposal): Disk {
    const { command, slot } = proposal;
    const key = `${disk.log.number} ${proposalText(proposal)}`;
    const log = this.#logs.get(key) ?? {
      number: this.#logs.size + 1,
      proposals: [...disk.log.proposals, proposal],
      timeline: disk.log.timeline + commandText(proposal),
      lineage: lineageAfter(disk.log.lineage, slot, command),
      membership: command.type === 'stop' ? command.membership : disk.log.membership,
    };
    this.#logs.set(key, log);
    const openVotes = disk.openVotes.filter((vote) => vote.slot > slot && command.type !== 'stop');
    const promisedRound = Math.max(disk.promisedRound, proposal.ballot.round);
    return this.of({ ...disk, log, openVotes, promisedRound, isContradicted: false });
  }
}
