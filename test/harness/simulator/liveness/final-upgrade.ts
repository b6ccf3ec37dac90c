/**
 * L2 for upgrades. When the cluster is healthy, its replicas of the old version are upgraded one
 * after the other, and then an order raises the level. All members must continue at the new level.
 */
import { NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { MembershipOutcome } from '../../../../src/transport/membership-request.ts';
import { check } from '../ghost/invariant.ts';
import { isChanging } from './final-checks.ts';
import { NEW_VERSION, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { isLeading, isReady } from '../replica/replica-status.ts';
import { isOld } from '../faults/upgrades.ts';
import type { HealedWorld } from './healed-world.ts';

const AGAIN_TICKS = 10;

/** `withinMs`: for each step. */
export function upgradeAll(world: HealedWorld, withinMs: number): void {
  const { ghost, plan, probes, replicas, record } = world;
  // An earlier order may still change the members.
  const members = (): readonly SimulatedReplica[] =>
    replicas.filter(({ id }) => ghost.epochs.isMember(id));
  const areWell = (): boolean => members().every(isReady) && members().some(isLeading);
  if (plan.oldShare === 0 || !areWell() || isChanging(ghost, members())) return;
  record('phase', 'all replicas are upgraded, then the level is raised');
  for (const replica of replicas.filter(isOld)) {
    replica.crash('kill');
    replica.version = NEW_VERSION;
    replica.start();
    runUntil(world, areWell, withinMs);
    if (isReady(replica) && members().some(isOld)) orderTooEarly(world, replica, withinMs);
  }
  raiseLevel(world, members, withinMs);
  const levels = (): readonly (number | undefined)[] =>
    members().map(({ host }) => host?.status().level);
  const areRaised = (): boolean => levels().every((level) => level === NEWEST_LEVEL) && areWell();
  runUntil(world, areRaised, withinMs);
  check(areRaised(), 'L2: all members continue at the new level', levels().join(', '));
  probes.reached('upgradeFinished');
}

/** Sends the order to an upgraded replica while a member still runs the old version. */
function orderTooEarly(world: HealedWorld, at: SimulatedReplica, withinMs: number): void {
  let outcome: MembershipOutcome | undefined;
  at.host?.changeMembership({ type: 'level', level: NEWEST_LEVEL }, false, (answer) => {
    outcome = answer;
  });
  runUntil(world, () => outcome !== undefined, withinMs);
  const why = JSON.stringify(outcome ?? 'no answer');
  const isKnown = !world.replicas.some((one) => isOld(one) && world.ghost.epochs.isMember(one.id));
  check(
    isKnown || outcome?.type !== 'changed',
    'I27: a level begins only if all members know it',
    why,
  );
}

/** Retries, since the order is refused until each member has reported its version. */
function raiseLevel(
  world: HealedWorld,
  members: () => readonly SimulatedReplica[],
  withinMs: number,
): void {
  const { plan, time } = world;
  let outcome: MembershipOutcome | undefined;
  let isAsked = false;
  const ask = (): void => {
    const host = members().find(isReady)?.host;
    if (isAsked || host === undefined) return;
    isAsked = true;
    host.changeMembership({ type: 'level', level: NEWEST_LEVEL }, false, (answer) => {
      outcome = answer;
      time.after(AGAIN_TICKS * plan.limits.tickMs, () => {
        isAsked = false;
      });
    });
  };
  runUntil(
    world,
    () => {
      if (outcome?.type !== 'changed') ask();
      return outcome?.type === 'changed';
    },
    withinMs,
  );
  const why = JSON.stringify(outcome ?? 'no answer');
  check(outcome?.type === 'changed', 'L2: an upgrade can be completed', why);
}

function runUntil({ runWhile, time }: HealedWorld, isDone: () => boolean, withinMs: number): void {
  const untilMs = time.nowMs() + withinMs;
  runWhile(() => !isDone() && time.nowMs() < untilMs);
}
