/**
 * Tells a replica that cannot serve from one that is unready for a moment, as in an election.
 * Nothing fails for a client that only waits for changes, so the ports have to send it away.
 */
import type { ReplicaApi } from '../host/api.ts';
import { hasCode } from '../notices/notice.ts';

/** Counts checks rather than time, so that a process that was paused gets a chance to recover. */
const FAILED_CHECKS = 3;

/** How long a watch that was opened at an unready replica waits for it. */
export const WATCH_HOLD_MS = 20_000;

export class Outage {
  readonly #replica: Pick<ReplicaApi, 'status'>;
  #failedChecks = 0;

  constructor(replica: Pick<ReplicaApi, 'status'>) {
    this.#replica = replica;
  }

  /** Call it once a second. */
  check(): void {
    this.#failedChecks = this.#seesChanges ? 0 : this.#failedChecks + 1;
  }

  /**
   * From when an outage ends a watch that is opened now. One that finds the replica unready is
   * probably a reconnect with nowhere else to go, so it waits before it is sent away again.
   */
  endsWatchFromMs(nowMs: number, holdMs = WATCH_HOLD_MS): number {
    return this.#seesChanges ? nowMs : nowMs + holdMs;
  }

  /** Whether the replica is not ready, and has not been for two seconds or more. */
  get isOn(): boolean {
    return this.#failedChecks >= FAILED_CHECKS && !this.#seesChanges;
  }

  /** A leader that is busy with a long command will have its changes as soon as any replica. */
  get #seesChanges(): boolean {
    const { ready, reasonCodes, role } = this.#replica.status();
    return (
      ready ||
      (role === 'leader' && reasonCodes.length === 1 && hasCode(reasonCodes, 'catching_up'))
    );
  }
}
