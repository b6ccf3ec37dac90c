/** Shared steps of the faults of disks and clocks. */
import type { TortureReplica } from '../replica.ts';
import { shimMissing } from '../../../../src/dev/shim/build.ts';
import type { DiskRule } from '../../../../src/dev/shim/rule.ts';
import type { SetRule, Shim } from '../../../../src/dev/shim/shim.ts';
import { revive } from './recovery.ts';

/** For a fault that needs the shim. */
export const UNDER_SHIM = { needs: { shim: true }, missing: shimMissing } as const;

type UnderShim = Pick<TortureReplica, 'id' | 'shim'>;

export function shimOf(replica: UnderShim): Shim {
  if (replica.shim === undefined) throw new Error(`replica ${replica.id} runs without the shim`);
  return replica.shim;
}

/**
 * Applies a rule to each replica during `meanwhile`, and removes it in any case. Returns to how
 * many calls the rules were applied. If there were none, the fault had no effect.
 */
export async function underRule(
  replicas: readonly UnderShim[],
  rule: DiskRule,
  meanwhile: (rules: readonly SetRule[]) => Promise<void>,
): Promise<number> {
  const rules = replicas.map((replica) => shimOf(replica).add(rule));
  try {
    await meanwhile(rules);
    return rules.reduce((sum, each) => sum + each.applied(), 0);
  } finally {
    for (const each of rules) each.remove();
  }
}

/**
 * Kills the replicas, calls `meanwhile` for each, and starts those that are still members. Skips a
 * replica that another fault has already started again.
 */
export function whileStopped(
  replicas: readonly TortureReplica[],
  meanwhile: (replica: TortureReplica) => void,
): Promise<void> {
  return whileAllStopped(replicas, () => {
    for (const replica of replicas) if (!replica.isRunning()) meanwhile(replica);
  });
}

/** The same with a single call for all of them. */
export async function whileAllStopped(
  replicas: readonly TortureReplica[],
  meanwhile: () => void | Promise<void>,
): Promise<void> {
  await Promise.all(replicas.map((replica) => replica.kill()));
  try {
    await meanwhile();
  } finally {
    revive(replicas);
  }
}
