/**
 * L4 for damage that no replica has found yet. A replica that finds it stops leading and voting until
 * it has a new state. That is a fault, so it must come before a check that assumes a healthy cluster.
 */
import { check } from '../ghost/invariant.ts';
import { isReady } from '../replica/replica-status.ts';
import type { LivenessBounds } from './bounds.ts';
import { isChanging } from './final-checks.ts';
import type { HealedWorld } from './healed-world.ts';

export function repairHiddenDamage(world: HealedWorld, bounds: LivenessBounds): void {
  const { ghost, replicas, runWhile, time } = world;
  const isWell = (): boolean => replicas.every(isReady) && !isChanging(ghost, replicas);
  for (const replica of replicas.filter(({ id }) => ghost.hasDamagedState(id))) {
    replica.restartAndVerify();
    // A start may also find damage in the log, and then the replica rejoins.
    const untilMs = time.nowMs() + bounds.recoveryMs(ghost.chosen.size) + bounds.readmissionMs(1);
    runWhile(() => !isWell() && time.nowMs() < untilMs);
    check(isWell(), 'L4: a replica repairs its damaged state', `replica ${replica.id}`);
  }
}
