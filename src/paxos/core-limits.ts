/** Timeouts and limits of the core. */

/** The core's limits. Durations are in ticks, whose length the driver chooses. */
export interface CoreLimits {
  readonly heartbeatTicks: number;
  /**
   * A follower campaigns after hearing nothing from its leader for one to one and a half times this
   * long. A leader that reaches no quorum for this long steps down. Both wait longer while things
   * are slow (leadership/timeouts.ts).
   */
  readonly leaderTimeoutTicks: number;
  /** An `accept`, `prepare` or `confirmLeader` is sent again after this long without an answer. */
  readonly retransmitTicks: number;
  /** How many slots a leader may propose beyond `chosenUpTo`. */
  readonly proposalWindow: number;
  /** Slots further than this above `appliedUpTo` are neither accepted nor proposed, because open
   * slots are held in memory. */
  readonly openSlots: number;
  /** Memory limit for unapplied commands. Above it, only the next slot to apply is accepted. */
  readonly openBytes: number;
  /** Maximum size of the commands in one part of a promise. A part holds at least one proposal. */
  readonly promisePartBytes: number;
  /**
   * The length of the leader's lease: how long after a heartbeat an acceptor refuses to promise to
   * any replica but its leader. 0 turns it off.
   */
  readonly leaseGrantMs: number;
  /**
   * Clock drift that read leases tolerate, in parts per thousand; at most 200
   * (reads/clock-drift.ts).
   */
  readonly leaseDriftPerMille: number;
  /** Whether a new leader sends heartbeats as soon as its `NOOP` is chosen. It only saves time. */
  readonly announcesNoop: boolean;
}

export const DEFAULT_CORE_LIMITS: CoreLimits = {
  heartbeatTicks: 5,
  leaderTimeoutTicks: 30,
  retransmitTicks: 10,
  proposalWindow: 8,
  openSlots: 1024,
  openBytes: 64 * 1024 * 1024,
  promisePartBytes: 1024 * 1024,
  leaseGrantMs: 0,
  leaseDriftPerMille: 50,
  announcesNoop: true,
};
