/**
 * Keeps replicas with different histories apart, and decides which history continues. Paxos cannot
 * fork, unless a voter is reset to an old copy and forms a quorum with peers that missed the same
 * writes. docs/internals/protocol.md, "When histories fork", has the argument.
 *
 * - Every message, catch-up response and snapshot carries its sender's lineage. If that contradicts
 *   ours, the rest is ignored, so no vote or slot crosses from one history to the other.
 * - A replica that sees a majority of the voters on its side of the fork says so to the other side.
 *   A suspect counts: it has forgotten votes, but it still holds a history.
 * - A replica without such a majority serves no clients, and gives way to a peer that has one.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { HISTORY_HASHES, type Level, levelOf } from '../paxos/cluster-level.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { type Epoch, majorities, type Membership, votersOf } from '../paxos/membership.ts';
import type { DivergenceMark } from '../storage/directory/directory-files.ts';
import {
  compareLineages,
  type Lineage,
  lineageAfter,
  lineageFor,
  type StoredLineage,
} from '../storage/state/lineage.ts';
import type { PeerMessage } from '../transport/messages/messages.ts';
import type { HistoryReport } from '../transport/network.ts';
import type { Clock, ReplicaEvent } from './ports.ts';

export interface ForksOptions {
  readonly self: ReplicaId;
  /** The lineage and the cluster level of the state at startup. */
  readonly start: { readonly lineage: StoredLineage | undefined; readonly level: Level };
  readonly membership: () => Membership;
  readonly clock: Clock;
  /** How long a peer's report counts. A silent peer may have been reset since. */
  readonly validMs: () => number;
  readonly observe: (event: ReplicaEvent) => void;
  /** Called once, when a majority holds another history. */
  readonly onLost: (reason: string, mark: DivergenceMark) => void;
}

interface Heard {
  /** `undefined` if the peer has no state. */
  readonly lineage: Lineage | undefined;
  readonly atMs: number;
}

/** A peer with another history. */
interface Rival {
  /** A slot at which the two histories differ. */
  readonly slot: Slot;
  /** Since when the peer has claimed a majority without a break; infinite if it does not. */
  readonly claimedAtMs: number;
}

export class Forks {
  readonly #options: ForksOptions;
  readonly #heard = new Map<ReplicaId, Heard>();
  readonly #rivals = new Map<ReplicaId, Rival>();
  #lineage: StoredLineage | undefined;
  #level: Level;
  #hasLost = false;

  constructor(options: ForksOptions) {
    this.#options = options;
    this.#lineage = options.start.lineage;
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
  }

  /** Whether a peer has another history, and no majority is known to share ours. */
  get isInDoubt(): boolean {
    if (this.#rivals.size === 0) return false;
    return this.#currentRivals().some(([, { slot }]) => !this.#hasMajority(slot));
  }

  get warning(): string | undefined {
    const rivals = this.#currentRivals().map(([id, { slot }]) => differenceText(id, slot));
    return rivals.join('; ') || undefined;
  }

  isRival(peer: ReplicaId): boolean {
    return this.#rivals.has(peer) && this.#recent(peer) !== undefined;
  }

  /** Whether slots or a snapshot with this lineage belong to another history. */
  contradicts(lineage: Lineage | undefined): boolean {
    return compareLineages(this.#lineage, lineage).type === 'forked';
  }

  /** What a message to this peer says about our history. A silent peer may be at any slot. */
  reportFor(peer: ReplicaId): HistoryReport | undefined {
    if (this.#lineage === undefined) return undefined;
    const heard = this.#recent(peer);
    const upTo = heard === undefined ? 0 : (heard.lineage?.slot ?? Infinity);
    const rival = this.#rivals.get(peer);
    const hasMajority = rival !== undefined && this.#hasMajority(rival.slot);
    return { lineage: lineageFor(this.#lineage, upTo), hasMajority };
  }

  /** Compares histories with a message's sender. Returns false if the message must be ignored. */
  admits(from: ReplicaId, report: HistoryReport | undefined, message: PeerMessage): boolean {
    const { clock, observe, validMs } = this.#options;
    const before = this.isRival(from) ? this.#rivals.get(from) : undefined;
    const atMs = clock.nowMs();
    this.#heard.set(from, { lineage: report?.lineage, atMs });
    const comparison = compareLineages(this.#lineage, report?.lineage);
    if (report === undefined || comparison.type !== 'forked') {
      this.#rivals.delete(from);
      return true;
    }
    const { slot } = comparison;
    if (before === undefined) {
      const reason = `has another history at slot ${slot}; was a disk reset to an old copy?`;
      observe({ type: 'alarm', from, reason });
    }
    const claimedAtMs = report.hasMajority ? Math.min(before?.claimedAtMs ?? atMs, atMs) : Infinity;
    this.#rivals.set(from, { slot, claimedAtMs });
    // A claim may rest on what a peer said before it was reset. Such a claim ends within `validMs`.
    if (message.type === 'status' && atMs - claimedAtMs > validMs() && !this.#hasMajority(slot)) {
      this.#giveWay(differenceText(from, slot), report.lineage.slot, message.epoch);
    }
    return false;
  }

  /** The peer may come back with another disk, so what it has said no longer counts. */
  linkClosed(peer: ReplicaId): void {
    this.#heard.delete(peer);
    this.#rivals.delete(peer);
  }

  #giveWay(difference: string, slot: Slot, epoch: Epoch): void {
    if (this.#hasLost) return;
    this.#hasLost = true;
    this.#options.onLost(`${difference}, and a majority holds that history`, { slot, epoch });
  }

  /** Whether a majority of the voters has our history up to this slot. */
  #hasMajority(slot: Slot): boolean {
    const { membership, self } = this.#options;
    const voters = votersOf(membership());
    const holders = voters.filter(({ id }) => {
      const lineage = id === self ? this.#lineage : this.#recent(id)?.lineage;
      return (
        (lineage?.slot ?? 0) >= slot && compareLineages(this.#lineage, lineage).type === 'same'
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

function differenceText(peer: ReplicaId, slot: Slot): string {
  return `its log differs from that of replica ${peer} at slot ${slot}`;
}
