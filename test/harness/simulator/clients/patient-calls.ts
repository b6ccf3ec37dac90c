/**
 * I30: a request whose replica reaches a majority within its deadline gets its real
 * result. Some requests have a deadline that outlasts the world. Whatever happens to leaders and
 * messages, each of them must have its result soon after its replica has healed.
 */
import type { ReadGrant, WriteOutcome } from '../../../../src/replica/outcomes.ts';
import { MAX_REMAINING_MS } from '../../../../src/transport/limits.ts';
import { violate } from '../ghost/invariant.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';

export const PATIENT_MS = MAX_REMAINING_MS / 2;

const GIVES_UP: ReadonlySet<string> = new Set(['noLeader', 'deadline']);

export function hasReplica({ host }: SimulatedReplica): boolean {
  return host?.replica !== undefined;
}

export class PatientCalls {
  readonly #open = new Set<{ readonly at: SimulatedReplica }>();

  /** Call it for every request, and the returned function with its outcome. */
  begin(at: SimulatedReplica, deadlineMs: number): (outcome: WriteOutcome | ReadGrant) => void {
    const isPromised = hasReplica(at);
    const call = { at };
    if (deadlineMs === PATIENT_MS) this.#open.add(call);
    return (outcome) => {
      const isPatient = this.#open.delete(call);
      if (!isPromised || !('reason' in outcome)) return;
      const { reason, type } = outcome;
      if (isPatient && GIVES_UP.has(reason)) {
        violate('I30: a request outlives its leader', `${type}: ${reason} at replica ${at.id}`);
      }
    };
  }

  get size(): number {
    return this.#open.size;
  }

  /** Those of the replicas that still owe a result. */
  owing(replicas: readonly SimulatedReplica[]): readonly SimulatedReplica[] {
    const owing = new Set(Array.from(this.#open, ({ at }) => at));
    return replicas.filter((replica) => owing.has(replica));
  }
}
