/**
 * Counts the leaders and the ballots during a fault. It asks the replicas at their client ports,
 * which are not affected by faults of the links.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterStatus } from '../../../../src/client/routes/cluster.ts';
import type { TortureCluster } from '../cluster.ts';

export interface BallotReport {
  readonly lastedMs: number;
  /** How long before the end a leader was last seen; `undefined` if there was none. */
  readonly leaderlessMs: number | undefined;
  /** How many different ballots had a leader. */
  readonly leaderships: number;
  /** By how many rounds the highest promise has risen. */
  readonly rounds: number;
}

const SAMPLE_MS = 100;

export class BallotCount {
  readonly #leaderships = new Set<string>();
  #lastLeaderMs: number | undefined;
  #first: number | undefined;
  #highest = 0;

  add(statuses: readonly ClusterStatus[], atMs: number): void {
    if (statuses.length === 0) return;
    const highest = Math.max(...statuses.map(({ ballot }) => ballot.round));
    this.#first ??= highest;
    this.#highest = Math.max(this.#highest, highest);
    for (const { ballot, replica, role } of statuses) {
      if (role !== 'leader') continue;
      this.#leaderships.add(`${ballot.round}.${replica}`);
      this.#lastLeaderMs = atMs;
    }
  }

  report(lastedMs: number): BallotReport {
    const last = this.#lastLeaderMs;
    return {
      lastedMs,
      leaderlessMs: last === undefined ? undefined : lastedMs - last,
      leaderships: this.#leaderships.size,
      rounds: this.#highest - (this.#first ?? this.#highest),
    };
  }
}

/** Watches until `isOver` returns true. */
export async function watchBallots(
  cluster: TortureCluster,
  isOver: () => boolean,
): Promise<BallotReport> {
  const started = performance.now();
  const count = new BallotCount();
  while (!isOver()) {
    count.add([...(await cluster.statuses()).values()], performance.now() - started);
    await pause(SAMPLE_MS);
  }
  return count.report(performance.now() - started);
}
