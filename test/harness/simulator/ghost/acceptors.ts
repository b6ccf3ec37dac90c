/**
 * What each replica has on its disk, what it has told others, and what it has decided to write.
 * Promises and votes only increase, even across restarts (I4, I5). Everything that a replica says
 * is on its disk (I6). A promise reports everything and is kept (I7).
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Command, Proposal, Slot } from '../../../../src/paxos/command.ts';
import type { LogRecord } from '../../../../src/paxos/effects.ts';
import type { LeaderConfirmed, PromiseMessage } from '../../../../src/paxos/messages.ts';
import type { RecoveredLog } from '../../../../src/storage/log/acceptor-log.ts';
import { violate } from './invariant.ts';
import { NO_RANK, type Rank, rankOf, rankText } from './ranks.ts';
import { isSame } from './proposals.ts';

interface Vote {
  readonly rank: Rank;
  readonly command: Command;
}

interface Acceptor {
  promised: Rank;
  /** The ballot accepted in each slot, on disk. */
  accepted: Rank[];
  /** The highest ballot that it has sent in a promise or vote. */
  sent: Rank;
  /** What its core has decided in this life, whether or not it is durable yet. */
  decidedPromise: Rank;
  readonly decided: Map<Slot, Vote>;
  highestDecided: Slot;
}

/** What a promise must report. */
export interface Report {
  readonly from: Slot;
  readonly chosenUpTo: Slot;
  readonly parts: readonly PromiseMessage[];
}

export class Acceptors {
  readonly #acceptors = new Map<ReplicaId, Acceptor>();
  /**
   * What was promised when a confirmation was made. It must be durable when the confirmation is
   * sent.
   */
  readonly #confirmedOn = new WeakMap<LeaderConfirmed, Rank>();

  /** Call for each atomic write of the log. */
  durable(id: ReplicaId, records: readonly LogRecord[]): void {
    const acceptor = this.#of(id);
    for (const record of records) {
      const rank = rankOf(record.ballot);
      if (record.type === 'promised') this.#promise(id, acceptor, rank);
      else this.#accept(id, acceptor, record.slot, rank);
    }
    for (const record of records) {
      const rank = rankOf(record.ballot);
      if (record.type !== 'accepted' || rank <= acceptor.promised) continue;
      const text = `replica ${id}, slot ${record.slot}, ${rankText(rank)}`;
      violate(
        'I4: a vote also promises its ballot',
        `${text}, disk ${rankText(acceptor.promised)}`,
      );
    }
  }

  #promise(id: ReplicaId, acceptor: Acceptor, rank: Rank): void {
    if (rank < acceptor.promised) {
      const text = `replica ${id}: ${rankText(rank)}, disk ${rankText(acceptor.promised)}`;
      violate('I4: promises never decrease', text);
    }
    acceptor.promised = rank;
  }

  #accept(id: ReplicaId, acceptor: Acceptor, slot: Slot, rank: Rank): void {
    const before = acceptor.accepted[slot] ?? NO_RANK;
    if (rank < before) {
      const text = `replica ${id}, slot ${slot}: ${rankText(rank)}, disk ${rankText(before)}`;
      violate('I5: accepted ballots never decrease', text);
    }
    acceptor.accepted[slot] = rank;
  }

  /**
   * I4, I5 across restarts: what was durable or told to others must still be there. There may be
   * more, since a write in progress can reach the disk in spite of a crash. The state holds the
   * slots up to `above`. Returns whether there is more than was known to be durable.
   */
  recovered(
    id: ReplicaId,
    log: Pick<RecoveredLog, 'promised' | 'proposals'>,
    above: Slot,
  ): boolean {
    const acceptor = this.#of(id);
    const promised = rankOf(log.promised);
    const least = Math.max(acceptor.promised, acceptor.sent);
    if (promised < least) {
      const text = `replica ${id}: ${rankText(promised)}, was ${rankText(least)}`;
      violate('I4: a promise survives a crash', text);
    }
    let hasMore = promised > acceptor.promised;
    acceptor.promised = promised;
    acceptor.decidedPromise = promised;
    acceptor.decided.clear();
    acceptor.highestDecided = above;
    for (const { slot, ballot, command } of log.proposals) {
      this.#decide(acceptor, slot, { rank: rankOf(ballot), command });
    }
    for (let slot = above + 1; slot < acceptor.accepted.length; slot += 1) {
      const before = acceptor.accepted[slot] ?? NO_RANK;
      if ((acceptor.decided.get(slot)?.rank ?? NO_RANK) >= before) continue;
      const text = `replica ${id}, slot ${slot}, ${rankText(before)}`;
      violate('I5: an accepted proposal survives a crash', text);
    }
    for (const [slot, { rank }] of acceptor.decided) {
      hasMore ||= rank > (acceptor.accepted[slot] ?? NO_RANK);
      acceptor.accepted[slot] = rank;
      if (rank <= promised) continue;
      violate(
        'I4: a vote also promises its ballot',
        `replica ${id}, slot ${slot}, ${rankText(rank)}`,
      );
    }
    return hasMore;
  }

  /** The promise on its disk. */
  promisedBy(id: ReplicaId): Rank {
    return this.#of(id).promised;
  }

  /**
   * The world has replaced or damaged its disk, so what the replica says now is not the product's
   * fault.
   */
  forget(id: ReplicaId): void {
    this.#acceptors.delete(id);
  }

  /** Its core has decided to write this record. */
  decided(id: ReplicaId, record: LogRecord): void {
    const acceptor = this.#of(id);
    const rank = rankOf(record.ballot);
    if (record.type === 'promised') acceptor.decidedPromise = rank;
    else this.#decide(acceptor, record.slot, { rank, command: record.command });
  }

  #decide(acceptor: Acceptor, slot: Slot, vote: Vote): void {
    acceptor.decided.set(slot, vote);
    acceptor.highestDecided = Math.max(acceptor.highestDecided, slot);
  }

  /** I7: a promise reports for every open slot the proposal that was accepted last. */
  checkReport(id: ReplicaId, { from, chosenUpTo, parts }: Report): void {
    const acceptor = this.#of(id);
    const reported = reportOf(id, parts);
    let index = 0;
    for (let slot = Math.max(from, chosenUpTo + 1); slot <= acceptor.highestDecided; slot += 1) {
      const vote = acceptor.decided.get(slot);
      if (vote === undefined) continue;
      const report = reported[index];
      index += 1;
      if (report?.slot === slot && isReported(report, vote)) continue;
      const text = `replica ${id}, slot ${slot}, ${rankText(vote.rank)}`;
      violate('I7: a promise reports everything that was accepted', text);
    }
    if (index === reported.length) return;
    const text = `replica ${id}, slot ${reported[index]?.slot}`;
    violate('I7: a promise reports only what was accepted', text);
  }

  /** I6: everything that a promise reports is durable when it is sent. */
  sentPromise(from: ReplicaId, message: PromiseMessage): void {
    const acceptor = this.#of(from);
    this.sentInBallot(from, message.ballot);
    acceptor.sent = Math.max(acceptor.sent, rankOf(message.ballot));
    for (const { slot, ballot } of message.accepted) {
      if ((acceptor.accepted[slot] ?? NO_RANK) >= rankOf(ballot)) continue;
      violate('I6: a promise only reports what is durable', `replica ${from}, slot ${slot}`);
    }
  }

  /** I6, and I7: after a promise, nothing is accepted below it. */
  sentAccepted(from: ReplicaId, slot: Slot, ballot: Ballot): void {
    const acceptor = this.#of(from);
    const rank = rankOf(ballot);
    if (rank < acceptor.sent) {
      const text = `replica ${from}, slot ${slot}, ${rankText(rank)}`;
      violate(
        'I7: a replica never votes below its promise',
        `${text}, promised ${rankText(acceptor.sent)}`,
      );
    }
    if ((acceptor.accepted[slot] ?? NO_RANK) < rank) {
      const text = `replica ${from}, slot ${slot}, ${rankText(rank)}`;
      violate('I6: a vote is durable before it is sent', text);
    }
    acceptor.sent = rank;
  }

  /** I6: a leader's own vote must be durable too. By now, it may have promised a higher ballot. */
  checkOwnVote(id: ReplicaId, slot: Slot, ballot: Ballot): void {
    if ((this.#of(id).accepted[slot] ?? NO_RANK) >= rankOf(ballot)) return;
    const text = `replica ${id}, slot ${slot}, ${rankText(rankOf(ballot))}`;
    violate('I6: a vote is durable before it counts', text);
  }

  confirmed(id: ReplicaId, message: LeaderConfirmed): void {
    this.#confirmedOn.set(message, this.#of(id).decidedPromise);
  }

  /** I15: a replica confirms no leader below its promise, and only when that promise is durable. */
  sentConfirmation(from: ReplicaId, message: LeaderConfirmed): void {
    const acceptor = this.#of(from);
    const rank = rankOf(message.ballot);
    const text = `replica ${from}, ${rankText(rank)}`;
    if (rank < acceptor.sent) {
      const promised = rankText(acceptor.sent);
      violate(
        'I15: a replica never confirms a leader below its promise',
        `${text}, promised ${promised}`,
      );
    }
    if (acceptor.promised < (this.#confirmedOn.get(message) ?? NO_RANK)) {
      violate('I6: a promise is durable before a leader is confirmed', text);
    }
  }

  /** I6: a replica that sends anything in a ballot has durably promised it. */
  sentInBallot(from: ReplicaId, ballot: Ballot): void {
    const { promised } = this.#of(from);
    if (promised >= rankOf(ballot)) return;
    const text = `replica ${from}: ${rankText(rankOf(ballot))}, disk ${rankText(promised)}`;
    violate('I6: a promise is durable before it is sent', text);
  }

  #of(id: ReplicaId): Acceptor {
    const known = this.#acceptors.get(id);
    if (known !== undefined) return known;
    const acceptor: Acceptor = {
      promised: NO_RANK,
      accepted: [],
      sent: NO_RANK,
      decidedPromise: NO_RANK,
      decided: new Map(),
      highestDecided: 0,
    };
    this.#acceptors.set(id, acceptor);
    return acceptor;
  }
}

/** The reported proposals, in the order of the parts. */
function reportOf(id: ReplicaId, sent: readonly PromiseMessage[]): readonly Proposal[] {
  const parts = sent.length === 1 ? sent : sent.toSorted((a, b) => a.part - b.part);
  const isWhole = parts.every((part, index) => part.part === index && part.parts === parts.length);
  if (!isWhole) violate('I7: a promise is sent with all its parts', `replica ${id}`);
  const [only] = parts;
  return only !== undefined && parts.length === 1 ? only.accepted : parts.flatMap(acceptedIn);
}

function acceptedIn({ accepted }: PromiseMessage): readonly Proposal[] {
  return accepted;
}

function isReported({ ballot, command }: Proposal, vote: Vote): boolean {
  return rankOf(ballot) === vote.rank && isSame(command, vote.command);
}
