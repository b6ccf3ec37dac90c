/**
 * Compares state hashes, which replicas send in their `status`, slot by slot. This replica is wrong
 * only if a majority reports the same other hash: several that differ may each be wrong in their own
 * way. Until then it keeps voting, because the cluster may need it to admit the member that decides.
 */
import { type Notice, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { type Membership, memberOf, votersOf } from '../paxos/membership.ts';
import { missing } from '../runtime/assert.ts';
import type { Forks } from './forks.ts';
import { type Agreement, isMajority, isStateInDoubt } from './fork-rules.ts';

/** How many of the last applied slots keep their hashes. */
const KEPT_SLOTS = 4096;
/**
 * How many hashes of a differing peer are kept. Under load, two peers rarely report the same slot.
 */
const KEPT_REPORTS = 64;

export interface HashedSlot {
  readonly slot: Slot;
  /** The hash of the state after this slot. Its length identifies the storage format. */
  readonly hash: string;
}

/** Few slots are ever compared, so a hash is computed only when it is needed. */
interface KeptSlot {
  readonly slot: Slot;
  readonly hashOf: () => string;
}

export interface DivergenceOptions {
  readonly self: ReplicaId;
  readonly membership: Membership;
  readonly forks: Pick<Forks, 'isInDoubt' | 'warning'>;
  /** The state's slot and hash at startup. */
  readonly start: HashedSlot;
  /** Called once, when a majority of the voters agrees on a state that differs from ours. */
  readonly onDiverged: (reason: Notice, slot: Slot) => void;
}

export class Divergence {
  readonly #options: DivergenceOptions;
  /** A ring buffer: the hash of a slot is at index slot modulo `KEPT_SLOTS`. */
  readonly #kept: KeptSlot[] = [];
  /** State hashes that peers reported for slots not yet applied here. */
  readonly #ahead = new Map<ReplicaId, HashedSlot>();
  /** The mismatching state hashes of each peer that failed the last comparison, oldest first. */
  readonly #differing = new Map<ReplicaId, Map<Slot, string>>();
  /** Peers whose state hash matched ours at the last comparison. */
  readonly #agreeing = new Set<ReplicaId>();
  #reportedUpTo: Slot = 0;
  #membership: Membership;
  #latest: KeptSlot;
  #isDiverged = false;

  constructor(options: DivergenceOptions) {
    this.#options = options;
    this.#membership = options.membership;
    this.#latest = { slot: options.start.slot, hashOf: () => options.start.hash };
    this.#keep(this.#latest);
  }

  /** The hash of the current state. */
  get latest(): HashedSlot {
    return { slot: this.#latest.slot, hash: this.#latest.hashOf() };
  }

  /**
   * Picks the state hash to report. Hashes are compared per slot, and busy replicas are rarely at
   * the same slot. So after a mismatch they align their reports: of the slots applied since its
   * last report, each replica picks the one divisible by the highest power of two.
   */
  nextReport(): HashedSlot {
    const since = this.#reportedUpTo;
    let report = this.#latest;
    this.#reportedUpTo = report.slot;
    for (let step = 2; step < KEPT_SLOTS && this.#differing.size > 0; step *= 2) {
      const slot = report.slot - (report.slot % step);
      const kept = this.#kept[slot % KEPT_SLOTS];
      if (slot <= since || kept?.slot !== slot) break;
      report = kept;
    }
    return { slot: report.slot, hash: report.hashOf() };
  }

  /** Whether this replica's timeline or its state is in doubt. */
  isInDoubt(leader: ReplicaId | undefined): boolean {
    if (this.#options.forks.isInDoubt) return true;
    if (this.#differing.size === 0) return false;
    const agreementOf = ({ id }: { readonly id: ReplicaId }): Agreement => {
      if (this.#differing.has(id)) return 'differs';
      return id === this.#options.self || this.#agreeing.has(id) ? 'agrees' : 'unknown';
    };
    const ofLeader = leader === undefined ? 'unknown' : agreementOf({ id: leader });
    return isStateInDoubt(votersOf(this.#membership).map(agreementOf), ofLeader);
  }

  /** The operator's warning about divergence; `undefined` if no peer's state is known to differ. */
  get warning(): Notice | undefined {
    return this.#differing.size === 0 ? this.#options.forks.warning : this.#difference();
  }

  #difference(): Notice {
    const replicas = [...this.#differing.keys()];
    const slots = [...this.#differing.values()].map(
      (reports) => [...reports.keys()].at(-1) ?? missing('the report of a differing peer'),
    );
    const names = replicas.map((id, at) => `replica ${id} at slot ${slots[at]}`).join(', ');
    return notice('state_differs', { replicas, slots }, `its state differs from that of ${names}`);
  }

  applied(slot: Slot, hashOf: () => string): void {
    this.#latest = { slot, hashOf };
    this.#keep(this.#latest);
    if (this.#ahead.size === 0) return;
    for (const [from, reported] of this.#ahead) {
      if (reported.slot > slot) continue;
      this.#ahead.delete(from);
      this.#compare(from, reported);
    }
  }

  /** Switches to a new membership, and forgets the reports of removed or replaced replicas. */
  setMembership(membership: Membership): void {
    for (const id of [...this.#differing.keys(), ...this.#agreeing, ...this.#ahead.keys()]) {
      const member = memberOf(membership, id);
      if (member && member.incarnation === memberOf(this.#membership, id)?.incarnation) continue;
      for (const known of [this.#differing, this.#agreeing, this.#ahead]) known.delete(id);
    }
    this.#membership = membership;
  }

  /** Handles a state hash reported by a peer. */
  hear(from: ReplicaId, reported: HashedSlot): void {
    if (reported.slot <= this.#latest.slot) this.#compare(from, reported);
    else if (!this.#ahead.has(from)) this.#ahead.set(from, reported);
  }

  #keep(hashed: KeptSlot): void {
    this.#kept[hashed.slot % KEPT_SLOTS] = hashed;
  }

  /** Compares a peer's hash with ours. Skips slots we no longer have: newer reports will follow. */
  #compare(from: ReplicaId, { slot, hash }: HashedSlot): void {
    const kept = this.#kept[slot % KEPT_SLOTS];
    if (kept?.slot !== slot) return;
    const own = kept.hashOf();
    if (own === hash) {
      this.#differing.delete(from);
      this.#agreeing.add(from);
      return;
    }
    this.#agreeing.delete(from);
    this.#note(from, { slot, hash });
    this.#judge({ slot, hash });
  }

  #note(from: ReplicaId, { slot, hash }: HashedSlot): void {
    const reports = this.#differing.get(from) ?? new Map<Slot, string>();
    this.#differing.set(from, reports);
    reports.delete(slot);
    reports.set(slot, hash);
    const [oldest] = reports.keys();
    if (reports.size > KEPT_REPORTS && oldest !== undefined) reports.delete(oldest);
  }

  /** Calls `onDiverged` if a majority reports this hash, which differs from this replica's. */
  #judge({ slot, hash }: HashedSlot): void {
    const { onDiverged, self } = this.#options;
    const isOutvoted = isMajority(votersOf(this.#membership), ({ id }) => {
      return id !== self && this.#differing.get(id)?.get(slot) === hash;
    });
    if (this.#isDiverged || !isOutvoted) return;
    this.#isDiverged = true;
    onDiverged(this.#difference(), slot);
  }
}
