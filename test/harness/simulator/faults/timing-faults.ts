/**
 * Faults of clocks and connections, many of which test read leases. In worlds with read leases, the
 * monotonic clocks do not jump, since that would exceed the drift that leases tolerate. Instead,
 * machines freeze, which only their wall clocks reveal, or wall clocks are set and mislead the
 * replicas.
 */
import type { ChoiceKind } from '../choices.ts';
import type { Plan } from '../plan/plan.ts';
import { leaseMsOf } from '../plan/special-worlds.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { Partitions } from './partitions.ts';

const JUMPS_MS = [20, 300, 3_000] as const;

export type DrawFault = (random: Random, replica: SimulatedReplica) => () => void;

export function clockFaults(plan: Plan): readonly (readonly [ChoiceKind, number, DrawFault])[] {
  return [
    ['clockJump', plan.clockJumpEveryMs, drawJump],
    [
      'standstill',
      plan.standstillEveryMs,
      (random, replica) => drawStandstill(plan, random, replica),
    ],
    ['wallStep', plan.wallStepEveryMs, (random, replica) => drawWallStep(plan, random, replica)],
  ];
}

function drawJump(random: Random, replica: SimulatedReplica): () => void {
  const byMs = random.next() * random.pick(JUMPS_MS);
  return () => replica.clock.jump(byMs);
}

/** Some freezes are too short to notice, others last as long as a lease or much longer. */
function drawStandstill(plan: Plan, random: Random, replica: SimulatedReplica): () => void {
  const { leaseDriftPerMille } = plan.limits.core;
  const share = random.pick([leaseDriftPerMille / 1000, 1, 3, 20]);
  const forMs = random.next() * share * leaseMsOf(plan);
  return () => replica.standStill(forMs);
}

/** Forward or back, by up to many times the length of a lease. */
function drawWallStep(plan: Plan, random: Random, replica: SimulatedReplica): () => void {
  const maxMs = random.pick([1, 5, 50]) * leaseMsOf(plan);
  const byMs = (2 * random.next() - 1) * maxMs;
  return () => replica.clock.setWall(byMs);
}

export interface LeaseFaultsOptions {
  readonly plan: Plan;
  readonly partitions: Partitions;
  readonly replicas: readonly SimulatedReplica[];
}

/** The longest silence, as a multiple of a lease. */
const SILENT_LEASES = 3;
/** By then, a leader that transfers its leadership may already have called its successor. */
const DEAF_AFTER_MS = 20;

/**
 * Faults that test read leases besides wrong clocks: connections that close although both ends are
 * alive, and leadership transfers to a replica that is hard to hear, or by a leader that hears
 * nothing.
 */
export function leaseFaults(
  options: LeaseFaultsOptions,
): readonly (readonly [ChoiceKind, number, DrawFault])[] {
  const { partitions, plan } = options;
  const maxMs = SILENT_LEASES * leaseMsOf(plan);
  const drawClosed: DrawFault = (random, { id }) => partitions.drawSilence(random, id, maxMs, true);
  return [
    ['closedLinks', plan.closedLinksEveryMs, drawClosed],
    ['lateHandOver', plan.lateHandOverEveryMs, (random) => drawHandOver(options, random, maxMs)],
  ];
}

function drawHandOver(options: LeaseFaultsOptions, random: Random, maxMs: number): () => void {
  const { partitions, plan, replicas } = options;
  const picked = random.pick(replicas).id;
  // A replica with leases disabled holds none, whatever the leader that calls it believes.
  const id = random.chance(0.7) && plan.leaseless > 0 ? plan.replicas : picked;
  const silence = partitions.drawSilence(random, id, maxMs, false);
  const isDeaf = random.chance(0.7);
  const deafMs = random.next() * maxMs;
  const afterMs = random.next() * DEAF_AFTER_MS;
  return () => {
    const leader = replicas.find(({ host }) => host?.status().role === 'leader');
    if (leader === undefined || leader.id === id) return;
    if (isDeaf) partitions.deafen(leader.id, afterMs, afterMs + deafMs);
    else silence();
    leader.host?.transferLeadership(id, () => undefined);
  };
}
