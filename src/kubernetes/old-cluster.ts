/** A cluster that is too old for a rolling upgrade stops only if the value `pauseFor` allows it. */
import { upgradeObstacle } from '../cli/cluster/upgrade-obstacle.ts';
import { firstVersionOf } from '../levels/level-versions.ts';
import { NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import { UsageError } from '../process/exit-status.ts';
import type { Plan } from './release.ts';
import type { View } from './replicas.ts';

/** Whether all replicas must stop at once. Throws if they must, but may not. */
export function mustPause(plan: Plan, views: readonly View[]): boolean {
  const obstacle = upgradeObstacle(views);
  if (obstacle === undefined) return false;
  // It names a version, so that a value which is left over allows no later pause.
  const version = firstVersionOf(NEWEST_LEVEL);
  if (plan.pauseFor === version) return true;
  const synod = `kubectl --namespace ${plan.namespace} exec ${plan.name}-1 -- synod`;
  throw new UsageError(
    `no replica was stopped, because ${obstacle}`,
    `with a pause, and no way back but a backup: repeat this upgrade with --set pauseFor=${version}`,
    `without a pause: upgrade by way of the chart and image of each release up to 0.9.0, run "${synod} upgrade finish --yes" after each, and then repeat this upgrade`,
  );
}
