/**
 * I24: cluster time never runs faster than the leader's clock, and a new leader does not start
 * above the last timestamp. Between the proposal of a command and any later slot, the time of the
 * store moves no further than real time. So nothing expires before its time to live is over.
 */
import { decodeBatch } from '../../../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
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

/** Stamps are whole milliseconds. */
const ROUNDING_MS = 2;

export class ClusterTimes {
  /** What the fastest possible clock would show. */
  readonly #fastestMs: () => number;
  /** When a batch was first proposed, by its slot and stamp. */
  readonly #proposedAtMs = new Map<string, number>();
  #appliedUpTo: Slot = 0;
  /** How far the store's time was behind the fastest clock when an applied batch was proposed. */
  #behindMs = Number.NEGATIVE_INFINITY;
  readonly #terms = new Map<ReplicaId, Term>();
  #highestMs = 0;

  constructor(fastestMs: () => number = () => 0) {
    this.#fastestMs = fastestMs;
  }

  proposed(slot: Slot, stampMs: number): void {
    const batch = `${slot}/${stampMs}`;
    if (!this.#proposedAtMs.has(batch)) this.#proposedAtMs.set(batch, this.#fastestMs());
  }

  /** `stampMs`: that of the slot's batch, if it may have begun a time to live. */
  applied(slot: Slot, timeMs: number, stampMs: number | undefined): void {
    if (slot <= this.#appliedUpTo) return;
    this.#appliedUpTo = slot;
    const aheadMs = timeMs - (this.#fastestMs() - this.#behindMs);
    if (aheadMs > ROUNDING_MS) {
      violate('I24: cluster time never jumps ahead', `by ${Math.round(aheadMs)} ms, slot ${slot}`);
    }
    const atMs = this.#proposedAtMs.get(`${slot}/${stampMs}`);
    if (atMs !== undefined) this.#behindMs = Math.max(this.#behindMs, atMs - timeMs);
  }

  stamped(timeMs: number): void {
    this.#highestMs = Math.max(this.#highestMs, timeMs);
  }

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
    this.stamped(stampMs);
  }
}

/**
 * A batch that is proposed before its leader's `NOOP` is chosen is held to the rule only if this is
 * true. It does not use the product's `isTimeless`, so that it can find a mistake there.
 */
export function mayBeginLifetime(batch: Uint8Array): boolean {
  return decodeBatch(batch)
    .map((bytes) => decodeCommand(bytes))
    .some(({ idempotency, operation }) => {
      const isOfKeys = /^(put|delete|deleteRange|increment|transaction)$/.test(operation.type);
      return idempotency !== undefined || !isOfKeys || namesTtl(operation);
    });
}

function namesTtl(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false;
  return 'ttlMs' in value || Object.values(value).some(namesTtl);
}
