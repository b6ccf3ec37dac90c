/**
 * How long recovery may take. Every bound is computed from the limits that the seed drew. One
 * timeout is `leaderTimeoutTicks` on the slowest clock.
 *
 * T_bound, the time from healing until every healed replica has applied a newly chosen command:
 *
 *   24 timeouts   a follower waits for 8 (the longest back-off) and 1 (stickiness), asks for 1
 *                 whether it may campaign, and campaigns for 2. Twice, since the first campaign may
 *                 be a duel. (A campaign without answers lasts longer after earlier failures, but
 *                 here all replicas answer.)
 *   4 extras      the faults may have lengthened the timeouts up to their bound: for a leader to step
 *                 down, for a follower to give it up, for a check, and for a campaign
 *   1 rest        whose leader may have failed
 *   1 disk timeout, 1 request for chosen slots that was lost before, 3 status messages that show
 *                 which replicas are behind, 2 request deadlines, 1 back-off of the launcher,
 *                 2 rounds of the bootstrap
 *   a snapshot    5 times 20 ms for each slot, since records may come one by one, twice the time
 *                 after which an unused snapshot is dropped, and all attempts to ask a dead peer
 *   an old epoch  two rounds of probes, each with one that is never answered
 *   20 ms a slot  to read, transfer, write and apply it alone, on a healed network and disk
 */
import { ASK_MS } from '../../../../src/repair/readmission.ts';
import type { Plan } from '../plan/plan.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';

export const MAX_TIMEOUTS = 24;
const MAX_EXTRAS = 4;
/** A peer answers sooner than this, and one that is down is given up sooner. */
const FETCH_MS = 1_000;
const GOSSIPS = 3;
const BOOTSTRAP_MS = 400;
const LAUNCHES = 32;
const SLOT_MS = 20;
/** For a heartbeat to travel, be written and be answered. */
const CALM_ROUND_TRIP_MS = 10;

export class LivenessBounds {
  /** How long a follower waits for its leader, by the slowest clock. */
  readonly timeoutMs: number;
  readonly #plan: Plan;

  constructor(plan: Plan) {
    const { core, tickMs } = plan.limits;
    this.#plan = plan;
    this.timeoutMs = (core.leaderTimeoutTicks * tickMs) / (1 - plan.clockDrift);
  }

  /** T_bound. */
  recoveryMs(slots: number): number {
    const { deadlineMs, launcherMs, limits, oldLevel, replicas } = this.#plan;
    const { diskTimeoutMs, requestSweepMs, restMs, statusMs } = limits;
    const byClocks =
      restMs + diskTimeoutMs + GOSSIPS * statusMs + 2 * (deadlineMs + requestSweepMs);
    return (
      (MAX_TIMEOUTS + MAX_EXTRAS * (limits.maxTimeoutFactor - 1)) * this.timeoutMs +
      byClocks / (1 - this.#plan.clockDrift) +
      (FETCH_MS + BOOTSTRAP_MS + LAUNCHES * launcherMs) +
      this.#snapshotMs(slots) +
      (oldLevel > 0 ? 2 * (replicas * BOOTSTRAP_MS + FETCH_MS) : 0) +
      SLOT_MS * slots
    );
  }

  /**
   * The extra time until this many suspects have rejoined. Each asks one replica after the other if
   * none knows the leader, and has to ask all of them again after each other suspect that has
   * rejoined.
   */
  readmissionMs(suspects: number): number {
    const { clockDrift, replicas } = this.#plan;
    return (suspects * replicas * ASK_MS) / (1 - clockDrift);
  }

  /** 0 if logs are not trimmed. */
  #snapshotMs(slots: number): number {
    const { snapshots } = this.#plan.limits;
    if (!trimsLogs(this.#plan)) return 0;
    const { idleMs, retryMs, tries } = snapshots;
    return 5 * SLOT_MS * slots + 2 * (idleMs + tries * (retryMs + FETCH_MS));
  }

  /**
   * Whether a leader can keep its leadership at all. The timeout on the quickest clock must be
   * longer than a heartbeat interval plus two ticks on the slowest, or followers give up a healthy
   * leader.
   */
  get canSettle(): boolean {
    const { clockDrift, limits } = this.#plan;
    const { core, tickMs } = limits;
    const patienceMs = (core.leaderTimeoutTicks * tickMs) / (1 + clockDrift);
    const silenceMs = ((core.heartbeatTicks + 2) * tickMs) / (1 - clockDrift);
    return patienceMs >= silenceMs + CALM_ROUND_TRIP_MS;
  }
}

/** No world writes enough to reach the default margins. Compared by value, since plans are copied. */
export function trimsLogs({ limits }: Plan): boolean {
  return JSON.stringify(limits.logMargins) !== JSON.stringify(DEFAULT_LOG_MARGINS);
}
