/**
 * Detects that this replica's state differs from that of the others. Replicas that have applied the
 * same slots must hold the same state. So each one sends the hash of its state at a slot in its
 * `status` messages, and compares the hashes that it receives with its own for the same slot.
 *
 * If a majority of the voters reports one and the same other hash for a slot, this replica is wrong
 * and must stop serving its state. If two replicas differ and no majority shows which one is wrong,
 * both warn the operator. Several replicas that differ from this one prove nothing by themselves,
 * because each of them may be wrong in its own way.
 *
 * Only the state is in doubt. The acceptor's log has its own checksums, so the replica keeps
 * voting.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { majorities, type Membership, memberOf, votersOf } from '../paxos/membership.ts';

/** How many of the last applied slots keep their hashes. */
const KEPT_SLOTS = 4096;
/**
 * How many hashes of a differing peer are kept. Under load, two peers rarely report the same slot.
 */
const KEPT_REPORTS = 64;

export interface HashedSlot {
  readonly slot: Slot;
  /** The hash of the state after this slot. See `isOfEngine`. */
  readonly hash: string;
}

export interface DivergenceOptions {
  readonly self: ReplicaId;
  readonly membership: Membership;
  /** The state at start. */
  readonly start: HashedSlot;
  /** Called once, when a majority of the voters holds another state. */
  readonly onDiverged: (reason: string) => void;
}

export class Divergence {
  readonly #options: DivergenceOptions;
  /** A ring buffer: the hash of a slot is at index slot modulo `KEPT_SLOTS`. */
  readonly #kept: HashedSlot[] = [];
  /** What peers reported about slots that are not applied here yet. */
  readonly #ahead = new Map<ReplicaId, HashedSlot>();
  /** For each peer that differed at the last comparison: its differing hashes, the latest last. */
  readonly #differing = new Map<ReplicaId, Map<Slot, string>>();
  #membership: Membership;
  #latest: HashedSlot;
  #isDiverged = false;

  constructor(options: DivergenceOptions) {
    this.#options = options;
    this.#membership = options.membership;
    this.#latest = options.start;
    this.#keep(options.start);
  }

  /** The hash of the current state, which is reported to the peers. */
  get latest(): HashedSlot {
    return this.#latest;
  }

  /** For an operator; `undefined` if no other replica is known to hold another state. */
  get warning(): string | undefined {
    if (this.#differing.size === 0) return undefined;
    const names = [...this.#differing].map(([id, reports]) => {
      return `replica ${id} at slot ${[...reports.keys()].at(-1)}`;
    });
    return `its state differs from that of ${names.join(', ')}`;
  }

  applied(slot: Slot, hash: string): void {
    this.#latest = { slot, hash };
    this.#keep(this.#latest);
    if (this.#ahead.size === 0) return;
    for (const [from, reported] of this.#ahead) {
      if (reported.slot > slot) continue;
      this.#ahead.delete(from);
      this.#compare(from, reported);
    }
  }

  /** The state may have moved to the engine, whose hash is another. No slot need follow. */
  flushed(state: { readonly appliedUpTo: Slot; readonly hash: string }): void {
    if (state.appliedUpTo !== this.#latest.slot) return;
    this.#latest = { slot: state.appliedUpTo, hash: state.hash };
    this.#keep(this.#latest);
  }

  /** The state of a replica that is no longer a member does not count. */
  setMembership(membership: Membership): void {
    this.#membership = membership;
    for (const id of this.#differing.keys()) {
      if (memberOf(membership, id) === undefined) this.#differing.delete(id);
    }
  }

  /** A peer has reported the hash of its state. */
  hear(from: ReplicaId, reported: HashedSlot): void {
    if (reported.slot <= this.#latest.slot) this.#compare(from, reported);
    else if (!this.#ahead.has(from)) this.#ahead.set(from, reported);
  }

  #keep(hashed: HashedSlot): void {
    this.#kept[hashed.slot % KEPT_SLOTS] = hashed;
  }

  /** Ignores slots whose own hash is no longer kept: newer reports will follow. */
  #compare(from: ReplicaId, { slot, hash }: HashedSlot): void {
    const own = this.#kept[slot % KEPT_SLOTS];
    if (own?.slot !== slot) return;
    // One of the two states has moved to the engine and the other has not yet.
    if (isOfEngine(own.hash) !== isOfEngine(hash)) return;
    if (own.hash === hash) {
      this.#differing.delete(from);
      return;
    }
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

  /** Whether a majority reports this hash, which differs from the one of this replica. */
  #judge({ slot, hash }: HashedSlot): void {
    const { onDiverged, self } = this.#options;
    const voters = votersOf(this.#membership);
    const agreeing = voters.filter(({ id }) => {
      return id !== self && this.#differing.get(id)?.get(slot) === hash;
    });
    if (this.#isDiverged || agreeing.length < majorities(voters.length).phase1) return;
    this.#isDiverged = true;
    onDiverged(this.warning ?? '');
  }
}

/** The engine's hash has 16 hexadecimal digits and the old state's 32. They cannot be compared. */
function isOfEngine(hash: string): boolean {
  return hash.length === 16;
}
