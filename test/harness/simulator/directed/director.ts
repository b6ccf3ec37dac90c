/** The steps from which the course of a directed world is put together. */
import type { Slot } from '../../../../src/paxos/command.ts';
import type { RequestedChange } from '../../../../src/transport/membership-request.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import { check, violate } from '../ghost/invariant.ts';
import { isChanging } from '../liveness/final-checks.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Plan } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import { haveAppliedTheSame, idsOf, isLeading, isReady } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';

export interface DirectedWorld {
  /** What differs from three replicas with the default settings. */
  readonly plan: Partial<Plan>;
  /** Begins when all founders are ready. The world heals afterwards. */
  readonly run: (director: Director) => void;
}

/** Has no label: a world that misses its situation has not found a planted bug. */
const ON_COURSE = 'a directed world takes its course';
/** Far more than any step needs. */
const STEP_MS = 30_000;
const TRIM_WRITES = 4;

export class Director {
  readonly world: HealedWorld;
  readonly random: Random;

  constructor(world: HealedWorld) {
    this.world = world;
    this.random = world.streams.of('director');
  }

  get founders(): readonly SimulatedReplica[] {
    return this.world.replicas.slice(0, this.world.plan.replicas);
  }

  /** Runs the world until `isDone`. `what` names that in the failure, if it does not happen. */
  until(what: string, isDone: () => boolean): void {
    const { runWhile, time } = this.world;
    const untilMs = time.nowMs() + STEP_MS;
    runWhile(() => !isDone() && time.nowMs() < untilMs);
    check(isDone(), ON_COURSE, `waited in vain until ${what}`);
  }

  wait(ms: number): void {
    const { runWhile, time } = this.world;
    const untilMs = time.nowMs() + ms;
    runWhile(() => time.nowMs() < untilMs);
  }

  /** Waits until these replicas vote and have applied the same, and returns the one that leads. */
  settle(replicas: readonly SimulatedReplica[]): SimulatedReplica {
    this.until(
      `replicas ${idsOf(replicas).join(' ')} are well`,
      () =>
        replicas.some(isLeading) &&
        haveAppliedTheSame(replicas) &&
        !isChanging(this.world.ghost, replicas) &&
        replicas.every(isReady),
    );
    return replicas.find(isLeading) ?? violate(ON_COURSE, 'no replica leads');
  }

  /** Cuts all links of this replica, and restores all others. */
  isolate(replica: SimulatedReplica): void {
    const { partitions, replicas } = this.world;
    partitions.cut('isolated', idsOf([replica, ...without(replicas, replica)]));
  }

  /** From now on all links lose the messages of this type, and of no other. */
  mute(type: PeerMessage['type'] | undefined): void {
    const { network, replicas } = this.world;
    for (const from of replicas) {
      for (const to of without(replicas, from)) network.link(from.id, to.id).mutedType = type;
    }
  }

  /** Returns the first of these replicas that leads. Its NOOP need not be chosen yet. */
  elect(replicas: readonly SimulatedReplica[]): SimulatedReplica {
    this.until('a replica leads', () => replicas.some(isLeading));
    return replicas.find(isLeading) ?? violate(ON_COURSE, 'no replica leads');
  }

  /** Returns when this replica leads the others. */
  handOver(replicas: readonly SimulatedReplica[], to: SimulatedReplica): void {
    this.settle(replicas).host?.transferLeadership(to.id, () => undefined);
    this.until(`replica ${to.id} leads`, () => isLeading(to));
    this.settle(replicas);
  }

  /** Returns when the write is applied. */
  write(at: SimulatedReplica, bytes?: number): void {
    let outcome = '';
    this.world.clients.write(at, ({ type }) => (outcome = type), bytes);
    this.until(`replica ${at.id} has applied a write`, () => outcome === 'applied');
  }

  /** Writes slowly until these logs are trimmed above the slot: a floor waits for the next write. */
  trim(replicas: readonly SimulatedReplica[], above: Slot): void {
    const { flushMs, trimMs } = this.world.plan.limits;
    const untrimmed = (): SimulatedReplica | undefined =>
      replicas.find(({ host }) => (host?.replica?.log.floor ?? 0) <= above);
    for (let at = untrimmed(), writes = 0; at !== undefined; at = untrimmed(), writes += 1) {
      check(writes < TRIM_WRITES, ON_COURSE, `replica ${at.id} does not trim its log`);
      this.wait(2 * (flushMs + trimMs));
      this.write(at);
    }
  }

  /** Ends the process, and takes its last vote off its disk. Returns how many writes are left. */
  loseVote(replica: SimulatedReplica, leader: SimulatedReplica): number {
    const copy = replica.copyDisk();
    if (copy === undefined) throw new Error(`replica ${replica.id} is not running`);
    this.write(leader);
    this.until(
      'it has voted',
      () => (replica.host?.replica?.log.durableSequence ?? 0) > copy.sequence,
    );
    replica.rollBackDisk(copy, false);
    return copy.sequence;
  }

  /** Call it before the world heals: the checks after that expect no handover. */
  clearPriorities(): void {
    for (const { id } of this.founders)
      this.order(this.settle(this.founders), { type: 'priority', id, priority: 0 });
    this.settle(this.founders);
  }

  /** Returns when the order is carried out. One that an earlier order overtakes is given again. */
  order(at: SimulatedReplica, order: RequestedChange): void {
    let outcome = '';
    at.host?.changeMembership(order, false, (result) => {
      const isOvertaken =
        result.type === 'refused' && result.reasonCode?.code === 'change_overtaken';
      outcome = isOvertaken ? 'overtaken' : result.type;
    });
    const isOver = (): boolean => outcome === 'changed' || outcome === 'overtaken';
    this.until(`the order to ${order.type} is carried out`, isOver);
    if (outcome === 'overtaken') this.order(this.settle(this.founders), order);
  }
}

export function without(
  replicas: readonly SimulatedReplica[],
  ...absent: readonly SimulatedReplica[]
): readonly SimulatedReplica[] {
  return replicas.filter((replica) => !absent.includes(replica));
}
