/** Puts the plan of a world together, from its seed and what its options ask for. */
import { directedPlan } from './directed/directed-worlds.ts';
import { drawPlan } from './plan/draw-plan.ts';
import type { Plan } from './plan/plan.ts';
import {
  OLD_EPOCH,
  withExtended,
  withFollowerReads,
  withLeases,
  withMisplaced,
  withOldEpoch,
  withQuotas,
  withRests,
  withTeams,
  withTokens,
  withTurnover,
  withTypes,
  withVersions,
} from './plan/special-worlds.ts';
import { withState } from './plan/state-worlds.ts';
import type { RandomStreams } from './random.ts';
import { swarmPlan } from './swarm/swarm-plan.ts';

/** One world in this many is large. */
const LARGE_EVERY = 10;
/** One world in this many loses volumes, unless the options ask for a certain plan or size. */
const CHURN_EVERY = 100;

export function planOf(
  streams: RandomStreams,
  options: { readonly seed: number; readonly replicas?: number; readonly plan?: Partial<Plan> },
): Plan {
  const { plan, replicas, seed } = options;
  if (plan?.features !== undefined)
    return { ...withTeams(streams.of('teams'), swarmPlan(streams, plan, replicas)), ...plan };
  const usual = drawPlan(streams.of('plan'), { replicas, isLarge: seed % LARGE_EVERY === 0 });
  const isPlain = plan === undefined && replicas === undefined;
  const asked: Partial<Plan> | undefined =
    isPlain && (seed + 2) % CHURN_EVERY === 0
      ? { directed: 'volumeChurn', replicas: streams.of('churn').pick([3, 5]) }
      : plan;
  if (asked?.directed !== undefined) return { ...directedPlan(asked.directed, usual), ...asked };
  const leased = withLeases(streams.of('leases'), withRests(streams.of('rests'), usual));
  const reading = withFollowerReads(streams.of('follower reads'), leased);
  const turning = withTurnover(streams.of('turnover'), reading);
  const misplacing = withMisplaced(streams.of('misplaced'), turning);
  const upgrading = withVersions(streams.of('versions'), misplacing);
  const guarded = withTokens(streams.of('tokens'), upgrading);
  const extended = withExtended(streams.of('extended'), guarded);
  const drawn = withState(streams.of('state'), extended);
  if (!isPlain)
    return { ...drawn, hasExpiringTokens: false, ...(asked?.oldLevel ? OLD_EPOCH : {}), ...asked };
  const shared = withTeams(streams.of('teams'), withQuotas(streams.of('quotas'), drawn));
  return withOldEpoch(streams.of('old level'), withTypes(streams.of('types'), shared));
}
