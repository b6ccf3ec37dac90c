/**
 * What each replica considers chosen, announces and serves: in order, without gaps, once in each
 * life, and only what a quorum has (I1, I11). A leader counts a slot as chosen only with a quorum
 * of votes that have reached it, and gives a read index only with a quorum of confirmations (I9).
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import { violate } from './invariant.ts';
import type { Proposals } from './proposals.ts';
import { type Mask, rankOf, type Voters } from './ranks.ts';

interface ReadProbe {
  readonly nonce: number;
  /** Identifies the reads for which it asked, unless that round ended in the same step. */
  readonly reads: unknown;
  confirmed: Mask;
}

export class Learners {
  readonly #log: WholeLog;
  /** The last chosen slot that each replica has learnt in its present life. */
  readonly #chosenUpTo = new Map<ReplicaId, Slot>();
  /** The last read confirmation that each leader has asked for, and who has confirmed it. */
  readonly #probes = new Map<ReplicaId, ReadProbe>();
  /** The nonces of each replica's questions, over all its lives. */
  readonly #askedLeaders = new Nonces('asks its leader');
  readonly #lastAsked = new Map<ReplicaId, number>();
  readonly #askedPeers = new Nonces('asks who confirms it');

  constructor(log: WholeLog) {
    this.#log = log;
  }

  started(id: ReplicaId, appliedUpTo: Slot): void {
    this.#chosenUpTo.set(id, appliedUpTo);
    this.#probes.delete(id);
    this.#lastAsked.delete(id);
    this.#askedLeaders.begins(id);
    this.#askedPeers.begins(id);
  }

  /** I1, I11: a replica's core declares a slot chosen. */
  chosen(id: ReplicaId, slot: Slot, command: Command): void {
    const before = this.#chosenUpTo.get(id) ?? 0;
    if (slot !== before + 1) {
      violate(
        'I11: a replica learns chosen slots in order, each once',
        `slot ${slot} at replica ${id}`,
      );
    }
    this.#chosenUpTo.set(id, slot);
    if (this.#log.isChosen(slot, command)) return;
    const text = `slot ${slot} at replica ${id}`;
    if (this.#log.chosen.has(slot))
      violate('I1, I11: a replica takes another command for the chosen one', text);
    violate('I11: a replica takes a command for chosen that no quorum has', text);
  }

  /** I9: a leader counts a slot as chosen with a quorum of votes. */
  counted(
    id: ReplicaId,
    { slot, ballot }: { readonly slot: Slot; readonly ballot: Ballot },
    epoch: { readonly proposals: Proposals; readonly voters: Voters },
  ): void {
    const { proposals, voters } = epoch;
    const votes = proposals.find(slot, rankOf(ballot))?.counted ?? 0;
    if (voters.isPhase2(votes)) return;
    violate(
      'I9: a leader counts a slot as chosen with a phase 2 quorum',
      `slot ${slot}, leader ${id}`,
    );
  }

  /** I11: only chosen slots are announced. */
  announced(from: ReplicaId, chosenUpTo: Slot): void {
    if (chosenUpTo <= this.#log.chosenUpTo) return;
    violate('I11: only chosen slots are announced', `slot ${chosenUpTo} by replica ${from}`);
  }

  /** I11: a peer only receives chosen slots, never a proposal that lost. */
  served(from: ReplicaId, proposals: readonly EpochProposal[]): void {
    for (const proposal of proposals) {
      const { slot, command } = proposal;
      if (!this.#log.isChosen(slot, command)) {
        violate('I11: only chosen slots are served', `slot ${slot} by replica ${from}`);
      }
      this.#log.found(from, proposal);
    }
  }

  /**
   * I15: a leader asks for confirmation with a nonce that it has never used for other
   * reads, not even in an earlier life. Otherwise an answer to an old question would count.
   */
  probed(id: ReplicaId, nonce: number, reads: unknown): void {
    const last = this.#probes.get(id);
    if (last?.nonce === nonce && last.reads === (reads ?? last.reads)) return;
    this.#askedPeers.used(id, nonce);
    this.#probes.set(id, { nonce, reads, confirmed: 0 });
  }

  /** I15: the same for the questions that a replica sends to its leader. It may repeat the last. */
  asksLeader(id: ReplicaId, nonce: number): void {
    if (this.#lastAsked.get(id) !== nonce) this.#askedLeaders.used(id, nonce);
    this.#lastAsked.set(id, nonce);
  }

  confirmed(id: ReplicaId, nonce: number, bit: Mask): void {
    const probe = this.#probes.get(id);
    if (probe?.nonce === nonce) probe.confirmed |= bit;
  }

  /** I15, I9: a leader gives a read index, confirmed by its last round unless `by` is given. */
  readIndexed(id: ReplicaId, voters: Voters, by?: Mask): void {
    const confirmed = by ?? this.#probes.get(id)?.confirmed ?? 0;
    if (voters.isPhase2(confirmed | voters.bitOf(id))) return;
    violate('I15: a read index needs a phase 2 quorum', `replica ${id}`);
  }
}

/** The chosen log over all epochs. */
export interface WholeLog {
  readonly chosen: ReadonlyMap<Slot, Command>;
  /** Every slot up to here is chosen. */
  readonly chosenUpTo: Slot;
  isChosen(slot: Slot, command: Command): boolean;
  /** I21: what is read from a disk was once proposed. */
  found(id: ReplicaId, proposal: EpochProposal): void;
}

/**
 * Checks the nonces of questions. An answer may arrive after the asker has restarted, so reusing a
 * nonce from any life would let an old answer count for a new question. Nonces increase within a
 * life, so the first and last one of each life are enough to remember.
 */

interface Life {
  readonly first: number;
  last: number;
}

export class Nonces {
  readonly #question: string;
  /**
   * For each replica, the nonces of each life in which it asked. The last one is the present life.
   */
  readonly #lives = new Map<ReplicaId, Life[]>();
  /** Replicas that have not asked anything in their present life. */
  readonly #fresh = new Set<ReplicaId>();

  constructor(question: string) {
    this.#question = question;
  }

  /** The replica has restarted. */
  begins(id: ReplicaId): void {
    this.#fresh.add(id);
  }

  /** I15: the replica asks a question with this nonce. */
  used(id: ReplicaId, nonce: number): void {
    const lives = this.#lives.get(id) ?? [];
    for (const { first, last } of lives) {
      if (nonce >= first && nonce <= last) this.#violate(id, nonce);
    }
    const present = this.#fresh.delete(id) ? undefined : lives.at(-1);
    if (present === undefined) {
      this.#lives.set(id, [...lives, { first: nonce, last: nonce }]);
      return;
    }
    if (nonce < present.last) this.#violate(id, nonce);
    present.last = nonce;
  }

  #violate(id: ReplicaId, nonce: number): never {
    violate('I15: a nonce is used once', `${nonce} as replica ${id} ${this.#question}`);
  }
}
