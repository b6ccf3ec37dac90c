/** Faults that last, in a cluster that can still commit. It must not make them worse. */
import { memberOf, readLeaseMsOf } from '../../../../src/paxos/membership.ts';
import { STEADY_MS } from '../../../../src/replica/membership/preferred-leader.ts';
import { without } from '../directed/director.ts';
import { breakForEver, type LastingFault } from '../faults/lasting-faults.ts';
import { check } from '../ghost/invariant.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Random } from '../random.ts';
import { idsOf } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { Operator } from './operator.ts';
import type { Weather } from './weather.ts';

/** Not a full disk, which may make a cluster refuse writes on purpose. */
const FAULTS: readonly LastingFault[] = [
  'crashed',
  'paused',
  'hungDisk',
  'hungDisk',
  'isolated',
  'sendOnly',
  'receiveOnly',
];
/** For a write over healed links and disks. */
const WRITE_MS = 30;

export class Outages {
  readonly #world: HealedWorld;
  readonly #weather: Weather;
  readonly #operator: Operator;
  readonly #random: Random;

  constructor(world: HealedWorld, weather: Weather, operator: Operator) {
    this.#world = world;
    this.#weather = weather;
    this.#operator = operator;
    this.#random = world.streams.of('outages');
  }

  /** Breaks as many members as the leader can do without. That may be too many for an election. */
  breakFollowers(): void {
    const [operator, random, weather] = [this.#operator, this.#random, this.#weather];
    const { members, quorums, voters } = operator;
    operator.settle().host?.transferLeadership(random.pick(voters).id, () => undefined);
    weather.wait(weather.bounds.timeoutMs);
    const leader = operator.settle();
    const most = voters.length - quorums.phase2;
    const count = random.pick([most, most, random.between(0, most)]);
    const victims = [
      ...random.shuffle(without(voters, leader)).slice(0, count),
      ...without(members, ...voters).filter(() => random.chance(0.5)),
    ];
    if (victims.length === 0) return;
    if (count > operator.spare) this.#world.probes.reached('leaderWithoutPhase1');
    const rankOf = ({ id }: SimulatedReplica) => memberOf(operator.membership, id)?.priority ?? 0;
    const isOutranked = without(voters, ...victims).some((one) => rankOf(one) > rankOf(leader));
    this.#during(victims, () => {
      weather.wait(weather.noticeMs + 1_000);
      // A leader with a full disk looks for a successor too.
      if (random.chance(0.2)) leader.diskSpace.fill(1_000);
      weather.wait(isOutranked ? STEADY_MS - 1_000 : 2_000);
      weather.awaitCommit();
    });
  }

  /** L8: a holder of a read lease that fails holds up writes for at most the length of its lease. */
  breakHolder(): void {
    const { clients, partitions, plan, probes, replicas, time } = this.#world;
    const [operator, weather] = [this.#operator, this.#weather];
    const leader = operator.settle();
    const { members, membership, quorums, voters } = operator;
    const needed = quorums.phase2 < voters.length ? [leader] : voters;
    const holders = without(members, ...needed).filter(({ id }) => readLeaseMsOf(membership, id));
    if (holders.length === 0) return;
    const holder = this.#random.pick(holders);
    const leaseMs = readLeaseMsOf(membership, holder.id);
    const { core, tickMs } = plan.limits;
    const boundMs =
      (leaseMs + (core.heartbeatTicks + 2) * tickMs) / (1 - plan.clockDrift) + WRITE_MS;
    const role = leader.host?.replica?.core.role;
    const proposedUpTo = role?.name === 'leader' ? role.nextSlot - 1 : 0;
    weather.wait(leaseMs);
    // A slot whose messages an earlier fault has lost stalls writes too, until it is retransmitted.
    weather.until('L1: open slots are chosen', () => {
      const now = leader.host?.replica?.core;
      return now === undefined || now.role !== role || now.learner.chosenUpTo >= proposedUpTo;
    });
    this.#during([holder], () => {
      // The holder's lease must also outlast the leader that granted it (I17).
      if (this.#random.chance(0.5)) {
        partitions.cut('isolated', idsOf([holder, ...without(replicas, holder)]));
        leader.crash('kill');
        leader.start();
        return weather.wait(boundMs);
      }
      const faultMs = time.nowMs();
      // A new leader waits for the lease again, and an attempt to hand over holds up writes too.
      let isDisturbed = false;
      const isSameTerm = (): boolean => {
        const now = leader.host?.replica?.core.role;
        isDisturbed ||= now !== role || now?.name !== 'leader' || now.transfer !== undefined;
        return !isDisturbed;
      };
      while (isSameTerm() && time.nowMs() < faultMs + 2 * boundMs) {
        const dueMs = Math.max(faultMs + boundMs, time.nowMs() + WRITE_MS + 2 * tickMs);
        let isOver = false;
        clients.write(leader, () => (isOver = true));
        weather.until(
          'L2: every request is answered',
          () => isOver || !isSameTerm() || time.nowMs() > dueMs,
        );
        check(
          isOver || !isSameTerm(),
          'L8: a failed holder stalls writes for one lease',
          `replica ${holder.id} has ${leaseMs} ms, and failed ${Math.round(time.nowMs() - faultMs)} ms ago`,
        );
        weather.wait(leaseMs / 4);
      }
      if (isSameTerm()) probes.reached('holderFailed');
    });
  }

  #during(victims: readonly SimulatedReplica[], run: () => void): void {
    const { record, replicas } = this.#world;
    this.#weather.noteFault();
    for (const victim of victims) {
      const fault = this.#random.pick(FAULTS);
      record('fault', `until all heal: replica ${victim.id} has the fault ${fault}`);
      breakForEver(victim, fault, { ...this.#world, ids: idsOf(replicas) });
    }
    run();
    for (const victim of victims) victim.staysDown = false;
    this.#weather.heal();
  }
}
