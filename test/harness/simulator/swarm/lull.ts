/**
 * The quiet time of a swarm world, before its clients start. Storms and local reads keep
 * a cluster awake, so without it the operator's work would hardly ever meet a rest.
 */
import { STEADY_MS } from '../../../../src/replica/membership/preferred-leader.ts';
import { without } from '../directed/director.ts';
import { LivenessBounds } from '../liveness/bounds.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Random } from '../random.ts';
import { idsOf, leadsRest } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { INTERVAL_MS } from './activity.ts';
import type { Operator } from './operator.ts';
import type { Weather } from './weather.ts';

/** Besides a wait for a preferred leader, a quiet cluster rests within this many election timeouts. */
const REST_TIMEOUTS = 10;
const POLL_MS = 20;

function within({ runWhile, time }: HealedWorld, ms: number, isDone: () => boolean): boolean {
  for (const endMs = time.nowMs() + ms; !isDone() && time.nowMs() < endMs;) {
    let isDue = false;
    time.after(POLL_MS, () => (isDue = true));
    runWhile(() => !isDue);
  }
  return isDone();
}

function patienceMs({ plan }: HealedWorld): number {
  return STEADY_MS + REST_TIMEOUTS * new LivenessBounds(plan).timeoutMs;
}

/** Waits for a random moment of a rest under one of these replicas. Returns whether it came. */
export function awaitRest(
  world: HealedWorld,
  replicas: readonly SimulatedReplica[],
  random: Random,
): boolean {
  const isResting = (): boolean => replicas.some(leadsRest);
  if (!within(world, patienceMs(world), isResting)) return false;
  within(world, INTERVAL_MS + random.between(0, world.plan.limits.restMs), () => false);
  return within(world, patienceMs(world), isResting);
}

export class Lull {
  readonly #world: HealedWorld;
  readonly #weather: Weather;
  readonly #operator: Operator;
  readonly #random: Random;

  constructor(world: HealedWorld, weather: Weather, operator: Operator) {
    this.#world = world;
    this.#weather = weather;
    this.#operator = operator;
    this.#random = world.streams.of('lull');
  }

  /** Returns whether the settled cluster rests now. */
  begin(): boolean {
    this.#operator.settle();
    const isResting = awaitRest(this.#world, this.#operator.members, this.#random);
    this.#operator.settle();
    return isResting;
  }

  /** Sometimes a follower misses the change, and rests on in the old epoch. */
  changeMembers(): void {
    const { partitions, replicas, time } = this.#world;
    const absent = this.#followerIf(this.#operator.spare > 0);
    if (absent !== undefined && this.#random.chance(0.5)) {
      this.#weather.noteFault();
      partitions.cut('isolated', idsOf([absent, ...without(replicas, absent)]));
      time.after(this.#random.between(1, this.#world.plan.limits.restMs), () => {
        this.#weather.noteFault();
        partitions.mend();
      });
    }
    this.#operator.changeMembers();
  }

  /**
   * A follower stays away until the others have trimmed their logs. Its return wakes them, so its
   * disk holds up the snapshot until they rest again.
   */
  installSnapshot(): void {
    const [world, weather] = [this.#world, this.#weather];
    const { quorums, voters } = this.#operator;
    const absent = this.#followerIf(quorums.phase2 < voters.length);
    if (absent === undefined) return;
    const others = without(this.#operator.members, absent);
    const slot = world.ghost.chosen.size;
    weather.noteFault();
    absent.retire();
    const isTrimmed = ({ host }: SimulatedReplica): boolean =>
      (host?.replica?.log.floor ?? 0) > slot + 1;
    const isNeeded = within(world, patienceMs(world), () => others.every(isTrimmed));
    absent.staysDown = false;
    absent.start();
    if (isNeeded) this.#holdUpSnapshot(absent, others);
    weather.heal();
  }

  #holdUpSnapshot(receiver: SimulatedReplica, others: readonly SimulatedReplica[]): void {
    const world = this.#world;
    const { probes, runWhile, time } = world;
    const runUntil = (probe: 'snapshotBegun' | 'snapshotInstalled'): boolean => {
      const [before, endMs] = [probes.countOf(probe), time.nowMs() + patienceMs(world)];
      runWhile(() => probes.countOf(probe) === before && time.nowMs() < endMs);
      return probes.countOf(probe) > before;
    };
    if (!runUntil('snapshotBegun')) return;
    this.#weather.noteFault();
    receiver.hangDisk(Infinity);
    within(world, this.#weather.bounds.timeoutMs, () => false);
    awaitRest(world, others, this.#random);
    receiver.heal();
    if (runUntil('snapshotInstalled') && others.some(leadsRest)) probes.reached('snapshotInRest');
  }

  /** Any follower if a voter can be spared, and otherwise one without a vote. */
  #followerIf(isVoterSpare: boolean): SimulatedReplica | undefined {
    const { members, voters } = this.#operator;
    const needed = isVoterSpare ? [this.#operator.settle()] : voters;
    return this.#random.shuffle(without(members, ...needed))[0];
  }
}
