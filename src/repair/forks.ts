/**
 * Keeps replicas with different timelines apart: it remembers what each peer has said about its
 * own, and applies fork-rules.ts to every message, catch-up response and snapshot.
 * docs/internals/protocol.md, "When the log forks", has the argument.
 */
import { because, type Notice, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { rulesAt } from '../levels/applying-table.ts';
import { type Level, levelOf } from '../paxos/cluster-level.ts';
import type { Command, EpochProposal, Slot } from '../paxos/command.ts';
import type { CoreState } from '../paxos/core-state.ts';
import { type Epoch, FIRST_EPOCH, memberOf, votersOf } from '../paxos/membership.ts';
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
import {
  forkSlotOf,
  holdsMajority,
  isReused,
  mustCompareFirst,
  mustGiveWay,
  voteAgainst,
} from './fork-rules.ts';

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

  /** The lineage of all chosen slots; `undefined` until an epoch has the rule `lineage`. */
  get lineage(): StoredLineage | undefined {
    return this.#lineage;
  }

  /** Call it for each chosen slot, in order. */
  chosen(slot: Slot, command: Command): void {
    if (command.type === 'stop') this.#level = levelOf(command.membership);
    if (rulesAt(this.#level).lineage) this.#lineage = lineageAfter(this.#lineage, slot, command);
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

  /** The slots of a catch-up response that may be learned. */
  learnable(proposals: readonly EpochProposal[], lineage?: Lineage): readonly EpochProposal[] {
    if (this.contradicts(lineage)) return [];
    if (lineage === undefined) return proposals;
    const core = this.#options.core();
    for (const [at, proposal] of proposals.entries()) {
      const vote = voteAgainst(core, proposal);
      if (vote === undefined) continue;
      if (proposal.slot !== core.learner.chosenUpTo + 1) return proposals.slice(0, at);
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
    // After a restart, the log is replayed up to that stop. A shorter lineage would look forked.
    if (this.#lineage.slot < epochFrom - 1) return undefined;
    return { lineage: lineageFor(this.#lineage, 0), hasMajority: this.#hasMajority(epochFrom - 1) };
  }

  /** Judges the timeline that came with a peer's membership. Without one, nothing contradicts. */
  judgeEpoch(from: ReplicaId, epoch: Epoch, report: TimelineReport | undefined): EpochVerdict {
    const { learner, membership } = this.#options.core();
    const own = {
      lineage: this.#compared,
      epoch: membership.epoch,
      chosenUpTo: learner.chosenUpTo,
    };
    const slot = report && forkSlotOf(own, epoch, report.lineage);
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
      return this.#mayVote(from, message, report.lineage);
    }
    const { slot } = comparison;
    if (before === undefined) this.#raiseAlarm(from, slot);
    const claimedAtMs = report.hasMajority ? Math.min(before?.claimedAtMs ?? atMs, atMs) : Infinity;
    this.#rivals.set(from, { slot, claimedAtMs });
    if (
      message.type === 'status' &&
      mustGiveWay(atMs - claimedAtMs, validMs(), this.#hasMajority(slot))
    ) {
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

  #mayVote(from: ReplicaId, proposal: EpochProposal, sender: Lineage): boolean {
    const core = this.#options.core();
    if (!isReused(core, proposal)) return !mustCompareFirst(core, proposal, sender.slot);
    this.#raiseAlarm(from, proposal.slot);
    return false;
  }

  #raiseAlarm(from: ReplicaId, slot: Slot): void {
    this.#options.observe({ type: 'alarm', from, ...because(notice('other_history', { slot })) });
  }

  #giveWay(difference: Notice, slot: Slot, epoch: Epoch): void {
    if (this.#hasLost) return;
    this.#hasLost = true;
    this.#options.onLost(difference, { slot, epoch });
  }

  #hasMajority(slot: Slot): boolean {
    const { core, self } = this.#options;
    const voters = votersOf(core().membership).map(({ id }) =>
      id === self ? this.#compared : this.#recent(id)?.lineage,
    );
    return holdsMajority(this.#compared, voters, slot);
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
