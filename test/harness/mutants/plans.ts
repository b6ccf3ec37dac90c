/**
 * Plans for bugs that the usual worlds rarely reveal. Each has only the faults that lead to one kind
 * of situation, so many seeds get there, also after the simulated code has changed.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../src/replica/limits.ts';
import { drawPlan } from '../simulator/plan/draw-plan.ts';
import type { Plan } from '../simulator/plan/plan.ts';
import { ALL_HISTORY } from '../simulator/plan/replica-limits.ts';
import { Random } from '../simulator/random.ts';

const usual = drawPlan(new Random(1));
const faults = Object.keys(usual).filter((name) => name.endsWith('EveryMs'));
const core = {
  ...DEFAULT_REPLICA_LIMITS.core,
  heartbeatTicks: 2,
  leaderTimeoutTicks: 10,
  retransmitTicks: 2,
};
const limits = { ...DEFAULT_REPLICA_LIMITS, core, maxTimeoutFactor: 1, quietFlushMs: 0 };

/** Three replicas with busy clients, short timeouts and no faults. */
export const CALM: Partial<Plan> = {
  ...usual,
  ...Object.fromEntries(faults.map((name) => [name, 0])),
  replicas: 3,
  strangers: 0,
  quorums: undefined,
  limits,
  history: ALL_HISTORY,
  clients: 4,
  keys: 3,
  watchers: 0,
  leaseClients: 0,
  thinkMs: 40,
  deadlineMs: 1_000,
  events: 3_000,
  loss: 0,
  lostType: '',
  duplication: 0,
  networkMs: 5,
  slowness: 0,
  pullRefusal: 0,
  damagedChunk: 0,
  unevenLinks: false,
  framed: false,
  diskMs: 1,
  diskSlowness: 0,
  unevenDisks: false,
  tornCrashes: false,
  flippedStaging: 0,
  awayMs: 100,
  launcherMs: 10,
  clockDrift: 0,
  frozen: 0,
  endsInChain: false,
};

/** A single replica executes the most commands in the fewest events. */
const ALONE = { ...CALM, replicas: 1 };

export const NESTED_TRANSACTIONS = { ...ALONE, clients: 1, extendedClients: 4, keys: 5 };

export const TIGHT_QUOTAS = {
  ...NESTED_TRANSACTIONS,
  leaseClients: 2,
  ttlsMs: [30, 100],
  quotasEveryMs: 60,
};

export const CONTENDED_LOCKS = { ...ALONE, clients: 1, leaseClients: 8, ttlsMs: [300, 1_000] };

/** On a slow disk, rights change while writes wait for their slots. */
export const CHANGING_RIGHTS = { ...ALONE, tokensEveryMs: 30, diskMs: 30, extendedClients: 3 };

/** The state is flushed so rarely that a restart needs the whole log. */
export const REPLAYED_LOGS = {
  ...CALM,
  limits: { ...limits, flushMs: 1_000 },
  crashEveryMs: 200,
  awayMs: 5,
};

/** Leaders with a read lease hand over while they or their successors hear nothing. */
export const LEASE_TRANSFERS = {
  ...CALM,
  limits: { ...limits, core: { ...core, leaseGrantMs: 100 } },
  leaseReads: 1,
  clients: 6,
  keys: 1,
  lateHandOverEveryMs: 150,
};

const UNEVEN = {
  ...CALM,
  limits: { ...limits, distantMs: 0 },
  slowness: 0.1,
  slowMs: 50,
  loss: 0.05,
};

/** Followers collect their own quorums, while messages and disks are sometimes slow. */
export const DISTANT_FIVE = {
  ...UNEVEN,
  replicas: 5,
  clients: 6,
  diskSlowness: 0.2,
  slowDiskMs: 80,
};

/** Most members hold a read lease that outlasts an election. */
export const HOLDERS = {
  ...UNEVEN,
  events: 6_000,
  leaseReads: 1,
  heldLeaseMs: 400,
  holdersEveryMs: 100,
};

const logMargins = { ...limits.logMargins, slots: 1, chainBytes: 0, heldBytes: 0 };
const snapshots = { ...limits.snapshots, idleMs: 500, retryMs: 10 };

/** A replica that was away for a moment needs a snapshot. */
export const SHORT_LOGS = {
  ...CALM,
  limits: { ...limits, logMargins, snapshots, trimMs: 10, flushMs: 10 },
  crashEveryMs: 150,
  awayMs: 200,
};

export const CHANGING_MEMBERS = {
  ...CALM,
  clients: 2,
  strangers: 2,
  orderEveryMs: 30,
  crashEveryMs: 400,
};

/** A replica that may have lost votes asks to rejoin while the others have no leader. */
export const SUSPECTS = { ...CALM, rolledBackDiskEveryMs: 150, cutEveryMs: 200 };

export const OVERLAPPING_READS = {
  ...CALM,
  clients: 8,
  keys: 1,
  networkMs: 20,
  duplication: 0.3,
  duplicateMs: 100,
};
