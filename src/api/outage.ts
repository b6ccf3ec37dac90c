/**
 * Tells a replica that cannot serve from one that is unready for a moment, as in an election.
 * Nothing fails for a client that only waits for changes, so the ports have to send it away.
 */
import type { ReplicaApi } from '../host/api.ts';

/** Counts checks rather than time, so that a process that was paused gets a chance to recover. */
const FAILED_CHECKS = 3;

export class Outage {
  readonly #replica: Pick<ReplicaApi, 'status'>;
  #failedChecks = 0;

  constructor(replica: Pick<ReplicaApi, 'status'>) {
    this.#replica = replica;
  }

  /** Call it once a second. */
  check(): void {
    this.#failedChecks = this.#replica.status().ready ? 0 : this.#failedChecks + 1;
  }

  /** Whether the replica is not ready, and has not been for two seconds or more. */
  get isOn(): boolean {
    return this.#failedChecks >= FAILED_CHECKS && !this.#replica.status().ready;
  }
}
