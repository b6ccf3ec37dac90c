/**
 * A planted bug: a small mistake in a copy of the source, and the invariants that should reveal it.
 */
import type { Plan } from '../simulator/plan/plan.ts';

/** Replaces one string, which must occur exactly once in the file. */
export interface Mutation {
  /** Relative to `src/`, for example `paxos/acceptor.ts`. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** Decides how many seeds may be needed; see `SEED_LIMITS`. */
export type Priority = 'P0' | 'P1';

export interface Mutant {
  /**
   * The name by which `--only` selects the bug: `M` or `O` (see catalogue.ts), a number, and a
   * letter for each variant.
   */
  readonly id: string;
  readonly priority: Priority;
  /** The mistake, in one line, as a statement about the code. */
  readonly title: string;
  /**
   * What should reveal the bug: labels of invariants, such as `I14`, or words from a message
   * without a label. If anything else fails first, that is reported but does not count.
   */
  readonly expected: readonly string[];
  readonly mutations: readonly Mutation[];
  /** Replaces what the seeds draw, for a bug whose situation is too rare in the usual worlds. */
  readonly plan?: Partial<Plan>;
  /** For the same purpose: all seeds get the plan of this one, and decide only what happens in it. */
  readonly like?: number;
  /**
   * Seeds that find the bug. They go stale when the simulator or the code that it runs behaves
   * differently; `--quick` then searches on, and prints the new ones.
   */
  readonly hints: readonly number[];
}

/** Bugs that are not planted, and the reason. */
export interface Omission {
  readonly ids: string;
  readonly reason: string;
}

export const SEED_LIMITS: Readonly<Record<Priority, number>> = { P0: 2_000, P1: 20_000 };
