/**
 * What the checks of workloads may expect, given the faults, the settings and the logs of a run.
 */
import type { Circumstances } from '../checkers/watch/watch.ts';
import { CLOCK_RATE_ERROR, CLOCKS } from './faults/clocks.ts';
import { STAGES } from './faults/snapshot.ts';
import type { TortureReplica } from './replica.ts';
import type { RunPlan } from './run-context.ts';
import { UNDISTURBED } from './workload.ts';

/** Faults that do not damage disks, change the membership, or write more than the history holds. */
const KEEP_HISTORY: ReadonlySet<string> = new Set(
  [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 23, 29, 32].map((number) => `N${number}`),
);

export function circumstancesOf(
  { faults, needs }: Pick<RunPlan, 'faults' | 'needs'>,
  replicas: readonly Pick<TortureReplica, 'wholeLog'>[],
): Circumstances {
  const areClocksWrong = faults.some(({ id }) => id === CLOCKS.id);
  return {
    // A leader with a clock that is 20 % too fast ends a lease 20 % too early.
    driftPerMille: areClocksWrong ? 1_000 * CLOCK_RATE_ERROR : UNDISTURBED.driftPerMille,
    keepsHistory:
      needs.settings === undefined &&
      faults.every(({ id }) => KEEP_HISTORY.has(id)) &&
      !replicas.some((replica) => replica.wholeLog().includes(STAGES.installed)),
  };
}
