/**
 * Single steps that make a world smaller or calmer, to see whether a failure needs what the seed
 * drew. Each step returns its next change to a plan, or undefined if there is nothing left to
 * simplify, so a step that helped can be repeated.
 */
import { majorities } from '../../../../src/paxos/membership.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { Plan } from '../plan/plan.ts';
import { type Feature, FEATURES } from '../swarm/features.ts';

export type Simplification = (plan: Plan) => Partial<Plan> | undefined;

const LIMIT_NAMES = [
  'tickMs',
  'slotBytes',
  'pendingRequests',
  'diskTimeoutMs',
  'noLeaderMs',
  'requestSweepMs',
  'statusMs',
  'readRetryMs',
  'flushBytes',
  'flushMs',
  'applyCommands',
  'applyKeys',
  'changedKeys',
  'catchUpBytes',
  'trimMs',
  'logMargins',
  'snapshots',
  'scrub',
] as const;

const CORE_LIMIT_NAMES = [
  'heartbeatTicks',
  'leaderTimeoutTicks',
  'retransmitTicks',
  'proposalWindow',
  'openSlots',
  'openBytes',
  'promisePartBytes',
] as const;

const MEAN_TIMES = [
  'crashEveryMs',
  'cutEveryMs',
  'flapEveryMs',
  'pauseEveryMs',
  'hungDiskEveryMs',
  'noRoomEveryMs',
  'diskErrorEveryMs',
  'clockJumpEveryMs',
  'standstillEveryMs',
  'wallStepEveryMs',
  'closedLinksEveryMs',
  'lateHandOverEveryMs',
  'holdersEveryMs',
  'closeEveryMs',
  'transferEveryMs',
  'flippedBitEveryMs',
  'lostDiskEveryMs',
  'rolledBackDiskEveryMs',
  'lostStateEveryMs',
  'misplacedRecordEveryMs',
  'turnoverEveryMs',
  'stopEveryMs',
  'orderEveryMs',
  'upgradeEveryMs',
  'tokensEveryMs',
  'stateCutEveryMs',
  'damagedFileEveryMs',
] as const;

type MeanTime = (typeof MEAN_TIMES)[number];

/** Faults do not strike more often than this, since a replica needs time to do something wrong. */
const MIN_MEAN_MS = 20;

const MAX_STATUS_MS = 10_000;

/** The largest steps come first. */
export const SIMPLIFICATIONS: readonly Simplification[] = [
  ...FEATURES.map(withoutFeature),
  fewerReplicas,
  ({ clients }) => (clients > 1 ? { clients: 1 } : undefined),
  ({ clients }) => (clients > 1 ? { clients: clients - 1 } : undefined),
  ({ extendedClients: count }) => (count > 0 ? { extendedClients: count - 1 } : undefined),
  ({ keys }) => (keys > 1 ? { keys: 1 } : undefined),
  ({ events }) => (events > 0 ? { events: Math.floor(events / 2) } : undefined),
  ({ events }) => (events > 0 ? { events: Math.floor((events * 7) / 8) } : undefined),
  (plan) => sooner(plan, MEAN_TIMES),
  usualQuorums,
  ({ frozen }) => (frozen > 0 ? { frozen: frozen - 1 } : undefined),
  ({ strangers }) => (strangers > 0 ? { strangers: strangers - 1 } : undefined),
  ({ endsInChain }) => (endsInChain ? { endsInChain: false } : undefined),
  ({ networkMs }) => (networkMs > 0 ? { networkMs: 0 } : undefined),
  ({ unevenLinks }) => (unevenLinks ? { unevenLinks: false } : undefined),
  ({ lostType }) => (lostType === '' ? undefined : { lostType: '' }),
  ({ pullRefusal }) => (pullRefusal > 0 ? { pullRefusal: 0 } : undefined),
  ({ unevenDisks }) => (unevenDisks ? { unevenDisks: false } : undefined),
  ({ flippedStaging }) => (flippedStaging > 0 ? { flippedStaging: 0 } : undefined),
  ({ damagedChunk }) => (damagedChunk > 0 ? { damagedChunk: 0 } : undefined),
  ({ queryEveryMs }) => (queryEveryMs > 0 ? { queryEveryMs: 0 } : undefined),
  ({ diskMs }) => (diskMs > 0 ? { diskMs: 0 } : undefined),
  ({ tornCrashes }) => (tornCrashes ? { tornCrashes: false } : undefined),
  ...MEAN_TIMES.map(
    (name): Simplification =>
      (plan) =>
        sooner(plan, [name]),
  ),
  rarerGossip,
  ({ limits }) => (limits === DEFAULT_REPLICA_LIMITS ? undefined : usualLimits()),
  ...LIMIT_NAMES.map((name) => usualLimit(name)),
  ...CORE_LIMIT_NAMES.map((name) => usualCoreLimit(name)),
];

function withoutFeature(feature: Feature): Simplification {
  return ({ features }) =>
    features?.includes(feature)
      ? { features: features.filter((one) => one !== feature) }
      : undefined;
}

/** Quorums and broken replicas that were drawn for more replicas make no sense with fewer. */
function fewerReplicas({ replicas }: Plan): Partial<Plan> | undefined {
  if (replicas <= 1) return undefined;
  const quorums = majorities(replicas - 1);
  return { replicas: replicas - 1, quorums, frozen: 0, endsInChain: false };
}

function usualQuorums({ quorums, replicas }: Plan): Partial<Plan> | undefined {
  const usual = majorities(replicas);
  const { phase1, phase2 } = quorums ?? usual;
  if (phase1 === usual.phase1 && phase2 === usual.phase2) return undefined;
  return { quorums: usual };
}

/** Lets the same faults strike after half the time, so that less happens before the failure. */
function sooner(plan: Plan, names: readonly MeanTime[]): Partial<Plan> | undefined {
  const times: { [Name in MeanTime]?: number } = {};
  for (const name of names) {
    const half = plan[name] / 2;
    if (half >= MIN_MEAN_MS) times[name] = half;
  }
  return Object.keys(times).length === 0 ? undefined : times;
}

function rarerGossip({ limits }: Plan): Partial<Plan> | undefined {
  const statusMs = limits.statusMs * 4;
  return statusMs > MAX_STATUS_MS ? undefined : { limits: { ...limits, statusMs } };
}

function usualLimits(): Partial<Plan> {
  return { limits: DEFAULT_REPLICA_LIMITS };
}

function usualLimit(name: (typeof LIMIT_NAMES)[number]): Simplification {
  return ({ limits }) => {
    const usual = DEFAULT_REPLICA_LIMITS[name];
    return limits[name] === usual ? undefined : { limits: { ...limits, [name]: usual } };
  };
}

function usualCoreLimit(name: (typeof CORE_LIMIT_NAMES)[number]): Simplification {
  return ({ limits }) => {
    const usual = DEFAULT_REPLICA_LIMITS.core[name];
    if (limits.core[name] === usual) return undefined;
    return { limits: { ...limits, core: { ...limits.core, [name]: usual } } };
  };
}
