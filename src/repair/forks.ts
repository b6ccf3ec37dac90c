/**
 * Keeps replicas with different timelines apart, and decides which timeline continues. Paxos cannot
 * fork, unless a voter is reset to an old copy and forms a quorum with peers that missed the same
 * writes. docs/internals/protocol.md, "When the log forks", has the argument.
 *
 * - Every message, catch-up response and snapshot carries its sender's lineage. If that contradicts
 *   ours, the rest is ignored, so no vote or slot crosses from one timeline to the other.
 * - A vote that contradicts a peer's chosen slot is evidence too, and then joins the lineage.
 *   Until its older votes are compared, a replica votes for no change of the members.
 * - A replica that sees a majority of the voters on its side of the fork says so to the other side.
 *   A suspect counts: it has forgotten votes, but it still holds a timeline.
 * - A replica without such a majority serves no clients, and gives way to a peer that has one.
 */
import { because, type Notice, notice } from '../notices/notice.ts';
import { isAtLeast, isSame, type ReplicaId } from '../paxos/ballot.ts';
import { HISTORY_HASHES } from '../levels/gates.ts';
import { type Level, levelOf } from '../paxos/cluster-level.ts';
import { type Command, type EpochProposal, isSameCommand, type Slot } from '../paxos/command.ts';
import type { CoreState } from '../paxos/core-state.ts';
import { type Epoch, FIRST_EPOCH, majorities, memberOf, votersOf } from '../paxos/membership.ts';
import type { DivergenceMark } from '../storage/directory/directory-files.ts';
import {
  compareLineages,
  isCutAbove,
  type Lineage,
  lineageAfter,
  lineageFor,
  type StoredLineage,
} from '../storage/state/lineage.ts';
import type { PeerMessage } from '../transport/messages/messages.ts';
import type { TimelineReport } from '../transport/network.ts';
import type { Clock } from '../runtime/clock.ts';
import type { RepairEvent } from './ports.ts';

export interface ForksOptions {
  readonly self: ReplicaId;
  /** The lineage and the cluster level of the state at startup. */
  readonly start: { readonly lineage: StoredLineage | undefined; readonly level: Level };
  readonly core: () => CoreState;
  readonly clock: Clock;
  /** How long a peer's report counts. A silent peer may have been reset since. */
  readonly validMs: () => number;
  readonly observe: (event: RepairEvent) => void;
  /** Called once, when a majority holds another timeline. */
  readonly onLost: (reason: Notice, mark: DivergenceMark) => void;
}

interface Heard {
  /** `undefined` if the peer has no state. */
  readonly lineage: Lineage | undefined;
  readonly atMs: number;
}

/** A peer with another timeline. */
interface Rival {
  /** A slot at which the two timelines differ. */
  readonly slot: Slot;
  /** Since when the peer has claimed a majority without a break; infinite if it does not. */
  readonly claimedAtMs: number;
}

export type EpochVerdict =
  | { readonly type: 'compatible' | 'ignored' }
  /** Another timeline, and only that one has a majority. */
  | { readonly type: 'prevails'; readonly giveWay: () => void };

export class Forks {
  readonly #options: ForksOptions;
  readonly #heard = new Map<ReplicaId, Heard>();
  readonly #rivals = new Map<ReplicaId, Rival>();
  /** The peers whose membership has raised an alarm. */
  readonly #shownRivals = new Set<ReplicaId>();
  #lineage: StoredLineage | undefined;
  /** What is compared: `#lineage`, plus the vote in the next slot if a peer contradicts that. */
  #compared: Lineage | undefined;
  #level: Level;
  #hasLost = false;

  constructor(options: ForksOptions) {
    this.#options = options;
    this.#lineage = options.start.lineage;
    this.#compared = this.#lineage;
    this.#level = options.start.level;
  }

  /** The lineage of all chosen slots; `undefined` before the first one of cluster level 6. */
  get lineage(): StoredLineage | undefined {
    return this.#lineage;
  }

  /** Call it for each chosen slot, in order. */
  chosen(slot: Slot, command: Command): void {
    if (command.type === 'stop') this.#level = levelOf(command.membership);
    if (this.#level >= HISTORY_HASHES) this.#lineage = lineageAfter(this.#lineage, slot, command);
    this.#compared = this.#lineage;
  }

  /** Whether a peer has another timeline, and no majority is known to share ours. */
  get isInDoubt(): boolean {
    if (this.#rivals.size === 0) return false;
    return this.#currentRivals().some(([, { slot }]) => !this.#hasMajority(slot));
  }

  get warning(): Notice | undefined {
    const { rivals } = this;
    if (rivals.length === 0) return undefined;
    return notice('log_forked', { replica: this.#options.self, replicas: rivals });
  }

  /** The peers that are heard, and have another timeline. They need not be members in ours. */
  get rivals(): ReplicaId[] {
    return this.#currentRivals().map(([id]) => id);
  }

  isRival(peer: ReplicaId): boolean {
    return this.#rivals.has(peer) && this.#recent(peer) !== undefined;
  }

  /** Whether slots or a snapshot with this lineage belong to another timeline. */
  contradicts(lineage: Lineage | undefined): boolean {
    return compareLineages(this.#lineage, lineage).type === 'forked';
  }

  /**
   * The slots of a catch-up response that may be learned. By P2 (PMS 2.2), a vote in the same or a
   * higher ballot has the chosen command, so one that has not belongs to another timeline.
   */
  learnable(proposals: readonly EpochProposal[], lineage?: Lineage): readonly EpochProposal[] {
    if (this.contradicts(lineage)) return [];
    if (lineage === undefined) return proposals;
    const { learner } = this.#options.core();
    for (const [at, proposal] of proposals.entries()) {
      const vote = this.#otherVote(proposal);
      if (vote === undefined || !isAtLeast(vote.ballot, proposal.ballot)) continue;
      if (proposal.slot !== learner.chosenUpTo + 1) return proposals.slice(0, at);
      this.#compared = lineageAfter(this.#lineage, proposal.slot, vote.command);
      return compareLineages(this.#compared, lineage).type === 'forked' ? [] : proposals;
    }
    return proposals;
  }

  /**
   * What a message to this peer says about our timeline. One that has named no slot may be at any.
   */
  reportFor(peer: ReplicaId): TimelineReport | undefined {
    if (this.#compared === undefined) return undefined;
    const upTo = this.#recent(peer)?.lineage?.slot ?? 0;
    const rival = this.#rivals.get(peer);
    const hasMajority = rival !== undefined && this.#hasMajority(rival.slot);
    return { lineage: lineageFor(this.#compared, upTo), hasMajority };
  }

  /**
   * What goes with our membership to a member that may not know us, and so tells us nothing. If it
   * has another timeline and an earlier epoch, the fork is at or before the stop that began ours.
   */
  epochReportFor(peer: ReplicaId): TimelineReport | undefined {
    const { epochFrom, membership } = this.#options.core();
    if (this.#lineage === undefined || membership.epoch === FIRST_EPOCH) return undefined;
    if (memberOf(membership, peer) === undefined) return undefined;
    return { lineage: lineageFor(this.#lineage, 0), hasMajority: this.#hasMajority(epochFrom - 1) };
  }

  /** Judges the timeline that came with a peer's membership. Without one, nothing contradicts. */
  judgeEpoch(from: ReplicaId, epoch: Epoch, report: TimelineReport | undefined): EpochVerdict {
    const slot = report && this.#forkSlot(epoch, report.lineage);
    if (report === undefined || slot === undefined) return { type: 'compatible' };
    if (!this.#shownRivals.has(from)) this.#raiseAlarm(from, slot);
    this.#shownRivals.add(from);
    if (!report.hasMajority || this.#hasMajority(slot)) return { type: 'ignored' };
    const difference = notice('log_differs_from_majority', { replica: from, slot });
    return {
      type: 'prevails',
      giveWay: () => this.#giveWay(difference, report.lineage.slot, epoch),
    };
  }

  #forkSlot(epoch: Epoch, lineage: Lineage): Slot | undefined {
    const comparison = compareLineages(this.#compared, lineage);
    if (comparison.type === 'forked') return comparison.slot;
    // In one timeline, a later epoch has a longer log. This finds forks older than the lineages.
    const { learner, membership } = this.#options.core();
    return epoch > membership.epoch && lineage.slot <= learner.chosenUpTo
      ? lineage.slot
      : undefined;
  }

  /** Compares timelines with a message's sender. Returns false if the message must be ignored. */
  admits(from: ReplicaId, report: TimelineReport | undefined, message: PeerMessage): boolean {
    const { clock, validMs } = this.#options;
    const before = this.isRival(from) ? this.#rivals.get(from) : undefined;
    const atMs = clock.nowMs();
    this.#heard.set(from, { lineage: report?.lineage, atMs });
    // The sender still takes this replica to be where it was before it lost a fork or restarted.
    if (report && this.#compared && isCutAbove(report.lineage, this.#compared.slot)) return false;
    const comparison = compareLineages(this.#compared, report?.lineage);
    if (report === undefined || comparison.type !== 'forked') {
      this.#rivals.delete(from);
      if (report === undefined || message.type !== 'accept') return true;
      return this.#mayVote(from, message) && !this.#mustCompareFirst(message, report.lineage);
    }
    const { slot } = comparison;
    if (before === undefined) this.#raiseAlarm(from, slot);
    const claimedAtMs = report.hasMajority ? Math.min(before?.claimedAtMs ?? atMs, atMs) : Infinity;
    this.#rivals.set(from, { slot, claimedAtMs });
    // A claim may rest on what a peer said before it was reset. Such a claim ends within `validMs`.
    if (message.type === 'status' && atMs - claimedAtMs > validMs() && !this.#hasMajority(slot)) {
      const difference = notice('log_differs_from_majority', { replica: from, slot });
      this.#giveWay(difference, report.lineage.slot, message.epoch);
    }
    return false;
  }

  /** The peer may come back with another disk, so what it has said no longer counts. */
  linkClosed(peer: ReplicaId): void {
    this.#heard.delete(peer);
    this.#rivals.delete(peer);
  }

  /** False if a reset leader reuses a ballot, or a chosen slot. Lineages differ once it succeeds. */
  #mayVote(from: ReplicaId, proposal: EpochProposal): boolean {
    const vote = this.#otherVote(proposal);
    if (vote === undefined || !isAtLeast(proposal.ballot, vote.ballot)) return true;
    const isOpen = proposal.slot > this.#options.core().learner.chosenUpTo;
    if (isOpen && !isSame(vote.ballot, proposal.ballot)) return true;
    this.#raiseAlarm(from, proposal.slot);
    return false;
  }

  /**
   * A stop can take a voter's disk out of the membership, and with it the majority that decides a
   * fork. So it gets no vote while an older vote here, which may show a fork, is not yet compared
   * with the sender's chosen slot. Catching up does that, and the leader repeats its proposal.
   */
  #mustCompareFirst({ ballot, command }: EpochProposal, sender: Lineage): boolean {
    if (command.type !== 'stop') return false;
    const { acceptor, learner } = this.#options.core();
    return [...acceptor.accepted].some(([slot, vote]) => {
      return slot > learner.chosenUpTo && slot <= sender.slot && !isSame(vote.ballot, ballot);
    });
  }

  /** This replica's vote in a proposal's slot, if it is for another command. */
  #otherVote({ command, epoch, slot }: EpochProposal): Omit<EpochProposal, 'slot'> | undefined {
    const vote = this.#options.core().acceptor.accepted.get(slot);
    return vote?.epoch === epoch && !isSameCommand(vote.command, command) ? vote : undefined;
  }

  #raiseAlarm(from: ReplicaId, slot: Slot): void {
    this.#options.observe({ type: 'alarm', from, ...because(notice('other_history', { slot })) });
  }

  #giveWay(difference: Notice, slot: Slot, epoch: Epoch): void {
    if (this.#hasLost) return;
    this.#hasLost = true;
    this.#options.onLost(difference, { slot, epoch });
  }

  /** Whether a majority of the voters has our timeline up to this slot. */
  #hasMajority(slot: Slot): boolean {
    const { core, self } = this.#options;
    const voters = votersOf(core().membership);
    const holders = voters.filter(({ id }) => {
      const lineage = id === self ? this.#compared : this.#recent(id)?.lineage;
      return (
        (lineage?.slot ?? 0) >= slot && compareLineages(this.#compared, lineage).type === 'same'
      );
    });
    return holders.length >= majorities(voters.length).phase1;
  }

  #currentRivals(): (readonly [ReplicaId, Rival])[] {
    return [...this.#rivals].filter(([id]) => this.isRival(id));
  }

  #recent(peer: ReplicaId): Heard | undefined {
    const { clock, validMs } = this.#options;
    const heard = this.#heard.get(peer);
    return heard !== undefined && clock.nowMs() - heard.atMs < validMs() ? heard : undefined;
  }
}
