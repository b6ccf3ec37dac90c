/**
 * I24: cluster time never runs faster than the leader's clock, and a new leader does not start
 * above the last timestamp. So nothing expires before its time to live is over.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { CoreState } from '../../../../src/paxos/core-state.ts';
import { violate } from './invariant.ts';

interface Term {
  /** The leader's clock and the highest timestamp so far, when it became leader. */
  readonly sinceMs: number;
  readonly fromMs: number;
}

type Stamped = Pick<CoreState, 'self' | 'stampMs'> & {
  readonly role: { readonly name: string };
};

export class ClusterTimes {
  readonly #terms = new Map<ReplicaId, Term>();
  #highestMs = 0;

  becameLeader(id: ReplicaId, clockMs: number): void {
    this.#terms.set(id, { sinceMs: clockMs, fromMs: this.#highestMs });
  }

  check({ role, self, stampMs }: Stamped, clockMs: number): void {
    const term = role.name === 'leader' ? this.#terms.get(self) : undefined;
    const most = term === undefined ? stampMs : term.fromMs + (clockMs - term.sinceMs);
    if (stampMs > Math.max(most, this.#highestMs)) {
      violate(
        'I24: cluster time never runs faster than real time',
        `${stampMs} at replica ${self}, not ${most}`,
      );
    }
    this.#highestMs = Math.max(this.#highestMs, stampMs);
  }
}
