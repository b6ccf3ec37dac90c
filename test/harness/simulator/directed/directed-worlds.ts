/**
 * Directed worlds. Some situations need so many steps in the right order that random faults hardly
 * ever lead there. A directed world takes these steps one by one, under the eyes of the same ghost,
 * and then heals like any other. Its seed only decides the timing and which replica plays which
 * part. A plan asks for such a world by name. Seeds draw only `volumeChurn`, whose steps are random.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { DirectedName, Plan } from '../plan/plan.ts';
import { idsOf } from '../replica/replica-status.ts';
import { ONLY_ECHOES, OUTDATED_CANDIDATE } from './blocked-elections.ts';
import { DAMAGED_PAGES } from './damaged-state.ts';
import { type DirectedWorld, Director } from './director.ts';
import { FINITE_DISKS } from './finite-disks.ts';
import { PEERS_REJOINED, PEERS_REPLACED, STATE_LOST_PEERS_REPLACED } from './long-absences.ts';
import { NARROW_ACCEPTS, NARROW_SLOTS, NARROW_SNAPSHOT } from './narrow-links.ts';
import { FAILURES_IN_REST } from './rests.ts';
import { LEADER_RETURNS, SLOW_GO_BETWEEN } from './rival-leaders.ts';
import { LEADER_CRASHES } from './sample-run.ts';
import { STALE_COMMANDS, STALE_HEARTBEATS, WALL_CLOCK_SET_BACK } from './stale-clocks.ts';
import {
  HUNG_LEADER,
  INHERITED_GAP,
  LOST_TAKE_OVER,
  RIVAL_PROPOSALS,
  SHRINKING_PROMISE,
  SLEEPERS,
  UNANNOUNCED_WRITE,
  VOID_SLOTS,
} from './interrupted-leaders.ts';
import { INTERRUPTED_REJOINING } from './interrupted-rejoining.ts';
import {
  GRANTERS_RESTART,
  HOLDER_DISCONNECTS,
  HOLDER_SUSPENDED,
  LATE_GRANTS,
} from './lease-holders.ts';
import {
  EMPTY_BESIDE_LAGGARD,
  EMPTY_TWICE,
  MAJORITY_EMPTY,
  OLD_VOLUME,
  SCALED_BACK_UP,
  TWO_EMPTY,
  VOLUME_CHURN,
} from './lost-volumes.ts';
import { FAILING_FAVOURITE, PREFERRED_LEADER, SICK_FAVOURITE } from './priorities.ts';
import { STUCK_LOG } from './stuck-log.ts';
import { INTERRUPTED_INSTALL, LATE_SLOT } from './trimmed-logs.ts';
import { UNCHOSEN_LOG } from './unchosen-log.ts';

const DIRECTED_WORLDS: Readonly<Record<DirectedName, DirectedWorld>> = {
  leaderReturns: LEADER_RETURNS,
  failuresInRest: FAILURES_IN_REST,
  slowGoBetween: SLOW_GO_BETWEEN,
  narrowSlots: NARROW_SLOTS,
  narrowSnapshot: NARROW_SNAPSHOT,
  narrowAccepts: NARROW_ACCEPTS,
  peersRejoined: PEERS_REJOINED,
  peersReplaced: PEERS_REPLACED,
  stateLostPeersReplaced: STATE_LOST_PEERS_REPLACED,
  unchosenLog: UNCHOSEN_LOG,
  staleHeartbeats: STALE_HEARTBEATS,
  staleCommands: STALE_COMMANDS,
  damagedPages: DAMAGED_PAGES,
  finiteDisks: FINITE_DISKS,
  wallClockSetBack: WALL_CLOCK_SET_BACK,
  leaderCrashes: LEADER_CRASHES,
  onlyEchoes: ONLY_ECHOES,
  outdatedCandidate: OUTDATED_CANDIDATE,
  lostTakeOver: LOST_TAKE_OVER,
  hungLeader: HUNG_LEADER,
  voidSlots: VOID_SLOTS,
  inheritedGap: INHERITED_GAP,
  rivalProposals: RIVAL_PROPOSALS,
  shrinkingPromise: SHRINKING_PROMISE,
  sleepers: SLEEPERS,
  unannouncedWrite: UNANNOUNCED_WRITE,
  interruptedRejoining: INTERRUPTED_REJOINING,
  grantersRestart: GRANTERS_RESTART,
  holderDisconnects: HOLDER_DISCONNECTS,
  holderSuspended: HOLDER_SUSPENDED,
  lateGrants: LATE_GRANTS,
  stuckLog: STUCK_LOG,
  interruptedInstall: INTERRUPTED_INSTALL,
  lateSlot: LATE_SLOT,
  emptyTwice: EMPTY_TWICE,
  twoEmpty: TWO_EMPTY,
  majorityEmpty: MAJORITY_EMPTY,
  emptyBesideLaggard: EMPTY_BESIDE_LAGGARD,
  oldVolume: OLD_VOLUME,
  scaledBackUp: SCALED_BACK_UP,
  volumeChurn: VOLUME_CHURN,
  preferredLeader: PREFERRED_LEADER,
  sickFavourite: SICK_FAVOURITE,
  failingFavourite: FAILING_FAVOURITE,
};

/** The faulty phase ends before its first event, so no random fault strikes. */
export const UNEVENTFUL = {
  events: 0,
  replicas: 3,
  strangers: 0,
  quorums: undefined,
  // The scripts wait for a flush by `flushMs`.
  limits: { ...DEFAULT_REPLICA_LIMITS, quietFlushMs: 0 },
  thinkMs: 40,
  deadlineMs: 1_000,
  launcherMs: 100,
  clockDrift: 0,
  flippedStaging: 0,
  stopEveryMs: 0,
  orderEveryMs: 0,
  frozen: 0,
  endsInChain: false,
} as const satisfies Partial<Plan>;

export function directedPlan(name: DirectedName, usual: Plan): Plan {
  return { ...usual, ...UNEVENTFUL, ...DIRECTED_WORLDS[name].plan };
}

export function direct(name: DirectedName, world: HealedWorld): void {
  const director = new Director(world);
  world.record('phase', `the directed world ${name} begins`);
  world.network.calm(idsOf(world.replicas));
  for (const replica of world.replicas) replica.heal();
  director.settle(director.founders);
  DIRECTED_WORLDS[name].run(director);
}
