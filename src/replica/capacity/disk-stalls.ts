/**
 * Detects a hung disk, so that a leader can step down. A hung disk reports no error: reads and
 * writes just do not return. Housekeeping watches the duration of log writes, and of the reads that
 * are registered here.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { answersLeader } from '../../paxos/leadership/election.ts';
import {
  isHarderToElect,
  isPhase1Quorum,
  isPhase2Quorum,
  isVoter,
} from '../../paxos/membership.ts';

/** A disk counts as faster than another if its latency is below this fraction of the other's. */
const FASTER = 0.5;
/**
 * The latency at which a disk is reported to peers as slow, and how long the report lasts, both as
 * multiples of the disk timeout.
 */
const REPORTED_FROM = 0.25;
const REPORTED_FOR = 2;
/** A stall of this many disk timeouts makes the replica unready, even if all disks are slow. */
const HUNG_AFTER = 5;

/** Compares this replica's disk with its peers'. If all are slow, another leader is no better. */
export class DiskSpeed {
  readonly #timeoutMs: number;
  #busyMs = 0;
  #isOverdue = false;
  /** A sliding maximum: recent slow operations, from the oldest and slowest to the newest. */
  #peaks: { readonly tookMs: number; readonly atMs: number }[] = [];

  constructor({ diskTimeoutMs }: { readonly diskTimeoutMs: number }) {
    this.#timeoutMs = diskTimeoutMs;
  }

  /**
   * Updates the peak disk latency. `busyMs` is the age of the oldest pending disk operation, and
   * `extraMs` is what the adaptive timeout adds to its limit. An overdue disk stays overdue even
   * if `extraMs` grows: in an election, the pending write itself makes it grow.
   */
  tick(nowMs: number, busyMs: number, extraMs = 0): void {
    this.#busyMs = busyMs;
    this.#isOverdue = busyMs > this.#timeoutMs + (this.#isOverdue ? 0 : extraMs);
    const sinceMs = nowMs - REPORTED_FOR * this.#timeoutMs;
    this.#peaks = this.#peaks.filter(({ atMs, tookMs }) => atMs >= sinceMs && tookMs > busyMs);
    if (busyMs > REPORTED_FROM * this.#timeoutMs) this.#peaks.push({ tookMs: busyMs, atMs: nowMs });
  }

  /** The recent peak disk latency to report to peers; `undefined` if the disk is fast. */
  get slowMs(): number | undefined {
    const [slowest] = this.#peaks;
    return slowest === undefined ? undefined : Math.ceil(slowest.tookMs);
  }

  get isHung(): boolean {
    return this.isHungAfter(this.#busyMs);
  }

  /** Whether a disk, this one or a peer's, counts as hung if an operation takes so long. */
  isHungAfter(tookMs: number): boolean {
    return tookMs > HUNG_AFTER * this.#timeoutMs;
  }

  /** Whether a peer's disk with this latency is stalled, and not just as slow as this one. */
  isMuchSlower(peerMs: number): boolean {
    return peerMs > this.#timeoutMs && (this.slowMs ?? 0) < FASTER * peerMs;
  }

  /**
   * Whether this replica's disk is too slow for it to lead. `slowDiskMsOf` is `undefined` for an
   * unreachable peer, which may be part of a faster quorum but is not evidence of one.
   */
  isStalled(core: CoreState, peers: { slowDiskMsOf(id: ReplicaId): number | undefined }): boolean {
    if (!this.#isOverdue) return false;
    const { membership, self } = core;
    const notSlow = membership.members
      .map(({ id }) => id)
      .filter((id) => id !== self && isVoter(membership, id))
      .filter((id) => (peers.slowDiskMsOf(id) ?? 0) < FASTER * this.#busyMs);
    if (this.#isIrreplaceable(core, notSlow)) return false;
    const isAnyFaster = notSlow.some((id) => peers.slowDiskMsOf(id) !== undefined);
    return isAnyFaster && isPhase2Quorum(membership, new Set(notSlow));
  }

  /**
   * Whether this leader must sit out a stall, because the others could elect nobody. If its disk
   * stays hung and they cannot choose its proposals either, it has nothing left to protect.
   */
  #isIrreplaceable(core: CoreState, notSlow: readonly ReplicaId[]): boolean {
    const { membership, role } = core;
    if (role.name !== 'leader' || !isHarderToElect(membership)) return false;
    const others = new Set(notSlow.filter((id) => answersLeader(core, id)));
    if (isPhase1Quorum(membership, others)) return false;
    return !this.isHung || isPhase2Quorum(membership, others);
  }
}

/**
 * Disk operations in progress, apart from writes of the log: reads of the log, reads of the state
 * for a snapshot, and whatever applying commands waits for.
 */
export class DiskWaits {
  readonly #startedAtMs = new Map<number, number>();
  #count = 0;

  /** Starts timing a disk operation. Call the returned function when it has ended. */
  begin(nowMs: number): () => void {
    this.#count += 1;
    const wait = this.#count;
    this.#startedAtMs.set(wait, nowMs);
    return () => {
      this.#startedAtMs.delete(wait);
    };
  }

  /** How long the oldest operation in progress has taken, in ms; 0 if there is none. */
  busyMs(nowMs: number): number {
    for (const startedAtMs of this.#startedAtMs.values()) return nowMs - startedAtMs;
    return 0;
  }
}

export interface DiskProbeOptions {
  readonly loop: {
    readonly core: Pick<CoreState, 'role'> & { readonly learner: { readonly chosenUpTo: Slot } };
    readonly commit: { probe(): void };
  };
  /** Interval between disk probes while no new slot is chosen. */
  readonly afterMs: number;
}

/**
 * Tests the disk of a leader whose proposals are not chosen, by writing an empty batch to the log.
 * Suppose that the followers have fallen behind, and that the leader's hung disk does not return
 * the slots they ask for. No write of the log is in progress then, so nothing else would reveal the
 * hung disk, and the leader would keep its role for ever.
 */
export class DiskProbe {
  readonly #options: DiskProbeOptions;
  #chosenUpTo = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;

  constructor(options: DiskProbeOptions) {
    this.#options = options;
  }

  /** Probes the disk if proposals are stuck. Call it only within a turn of the replica loop. */
  tick(nowMs: number): void {
    const { afterMs, loop } = this.#options;
    const { learner, role } = loop.core;
    const isWaiting = role.name === 'leader' && role.inFlight.size > 0;
    if (!isWaiting || learner.chosenUpTo !== this.#chosenUpTo) {
      this.#chosenUpTo = learner.chosenUpTo;
      this.#sinceMs = nowMs;
    } else if (nowMs - this.#sinceMs >= afterMs) {
      this.#sinceMs = nowMs;
      loop.commit.probe();
    }
  }
}
