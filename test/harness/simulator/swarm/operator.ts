/**
 * The operator of a swarm world. It remembers what it has ordered, and otherwise knows only what the
 * replicas say: it takes the next one away as soon as all are ready.
 */
import { levelOf, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import {
  majorities,
  type Member,
  memberOf,
  type Membership,
  type QuorumSizes,
} from '../../../../src/paxos/membership.ts';
import type { RequestedChange } from '../../../../src/transport/membership-request.ts';
import { isOld } from '../faults/upgrades.ts';
import { violate } from '../ghost/invariant.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import { neededOf } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import { CLOSE_MS } from '../replica/launcher.ts';
import { epochOf, isLeading, isReady, leadsRest } from '../replica/replica-status.ts';
import { addressOf, NEW_VERSION, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { has } from './features.ts';
import { drawQuorums } from './swarm-plan.ts';
import type { Weather } from './weather.ts';

const AGAIN_MS = 300;
/** An order to a replica that crashes gets no response. */
const GIVE_UP_MS = 10_000;
const MEMBER_CHANGES = new Set<RequestedChange['type']>(['add', 'promote', 'replace', 'remove']);

type Options = Pick<Member, 'role' | 'priority' | 'readLeaseMs'>;

export class Operator {
  readonly #world: HealedWorld;
  readonly #weather: Weather;
  readonly #random: Random;
  readonly #ordered = new Map<SimulatedReplica, Options>();
  /** The machines that have never run. */
  readonly unused: SimulatedReplica[];
  quorums: QuorumSizes;

  /** Create it before any replica starts. */
  constructor(world: HealedWorld, weather: Weather) {
    const { plan, replicas, streams } = world;
    this.#world = world;
    this.#weather = weather;
    this.#random = streams.of('operator');
    this.quorums = plan.quorums ?? majorities(plan.replicas);
    this.unused = replicas.slice(plan.replicas);
    for (const replica of this.unused) replica.staysDown = true;
    for (const one of replicas.slice(0, plan.replicas)) this.#ordered.set(one, { role: 'voter' });
  }

  get members(): readonly SimulatedReplica[] {
    return [...this.#ordered.keys()];
  }

  get voters(): readonly SimulatedReplica[] {
    return this.members.filter((one) => this.#ordered.get(one)?.role === 'voter');
  }

  /** How many voters the configured quorums can do without. */
  get spare(): number {
    return this.voters.length - neededOf(this.voters.length, this.quorums);
  }

  get membership(): Membership {
    return this.#world.ghost.epochs.membershipOf() ?? violate('the cluster is founded', '');
  }

  setUp(): void {
    this.#awaitReady();
    const readers = has(this.#world.plan, 'nonVoters') ? this.#random.pick([1, 1, 2]) : 0;
    for (let left = readers; left > 0; left -= 1) this.#add('nonVoting');
    this.#setOptions();
  }

  /** Waits until all members follow a leader in the same epoch, and returns the leader. */
  settle(): SimulatedReplica {
    this.#weather.until('a storm ends', () => !this.#weather.isStormy);
    const isSettled = (one: SimulatedReplica): boolean =>
      isReady(one) && epochOf(one) === this.membership.epoch;
    this.#weather.until(
      'L4: all members settle',
      () =>
        this.#world.ghost.epochs.joining().length === 0 &&
        this.members.filter(isLeading).length === 1 &&
        this.members.every(isSettled),
    );
    const found = textOf(this.membership.quorums, this.membership.members);
    const members = Array.from(this.#ordered, ([{ id }, options]) => ({ id, ...options }));
    const ordered = textOf(this.quorums, members);
    if (found !== ordered)
      violate('L7: the membership stays as the operator set it', `${found}, not ${ordered}`);
    return this.members.find(isLeading) ?? violate('a settled cluster has a leader', '');
  }

  /** Takes the volumes of some members away, one after the other. */
  replaceVolumes(): void {
    const { probes } = this.#world;
    const spared = this.spare > 0 ? [] : this.voters;
    const victims = this.#random.shuffle(this.members.filter((one) => !spared.includes(one)));
    for (const victim of victims.slice(0, this.#random.between(1, 2))) {
      this.#awaitReady();
      victim.loseDisk();
      victim.start();
      this.#weather.until('L4: a replica that lost its data rejoins', () => {
        probes.reached('rejoinUnderWay');
        return isReady(victim);
      });
    }
  }

  /** Restarts some members, one after the other. Those of the old version get the new one. */
  restart(): void {
    const some = this.#random.shuffle(this.members);
    for (const replica of some.slice(0, this.#random.between(1, 2))) this.#restart(replica);
  }

  finishUpgrade(): void {
    for (const replica of this.members.filter(isOld)) this.#restart(replica);
    this.#order({ type: 'level', level: NEWEST_LEVEL }, (now) => levelOf(now) === NEWEST_LEVEL);
  }

  /** Adds, promotes, removes or replaces a member, and then sets the quorums for the new number. */
  changeMembers(): void {
    const one = this.#random.pick(this.members);
    const kind = this.#random.pick(['grow', 'shrink', 'replace']);
    const before = this.voters.length;
    if (kind === 'replace') this.#replace(one);
    else if (kind === 'shrink' && before > 1) this.#remove(one);
    else if (this.voters.includes(one)) this.#add('joining');
    else this.#promote(one);
    const after = this.voters.length;
    if (after === before) return;
    const isFlexible = has(this.#world.plan, 'flexibleQuorums');
    this.quorums = isFlexible ? drawQuorums(this.#random, after) : majorities(after);
    const { quorums } = this;
    const isSet = (now: Membership): boolean => textOf(now.quorums, []) === textOf(quorums, []);
    if (isFlexible) this.#order({ type: 'quorums', quorums }, isSet);
  }

  /** Starts a machine that has never run. */
  takeMachine(): SimulatedReplica {
    const replica = this.unused.shift() ?? violate('a machine is left', '');
    replica.version = NEW_VERSION;
    replica.staysDown = false;
    replica.start();
    return replica;
  }

  #restart(replica: SimulatedReplica): void {
    this.#awaitReady();
    if (this.spare === 0) this.#weather.noteFault();
    const { host } = replica;
    replica.close(CLOSE_MS, () => undefined);
    this.#weather.until('L2: a replica shuts down', () => replica.host !== host);
    // The end of a storm may have started it again.
    replica.crash('kill');
    replica.version = NEW_VERSION;
    replica.start();
  }

  #add(role: 'joining' | 'nonVoting'): void {
    const replica = this.takeMachine();
    const { id } = replica;
    const last = role === 'joining' ? 'voter' : role;
    const order = { type: 'add', id, address: addressOf(id), role } as const;
    this.#order(order, (now) => memberOf(now, id)?.role === last);
    this.#ordered.set(replica, { role: last });
  }

  #promote(replica: SimulatedReplica): void {
    const { id } = replica;
    this.#order({ type: 'promote', id }, (now) => memberOf(now, id)?.role === 'voter');
    this.#ordered.set(replica, { ...this.#ordered.get(replica), role: 'voter' });
    this.#world.probes.reached('orderedPromote');
  }

  #remove(replica: SimulatedReplica): void {
    this.#order({ type: 'remove', id: replica.id }, (now) => !memberOf(now, replica.id));
    this.#world.probes.reached('orderedRemove');
    this.#retire(replica);
  }

  #replace(old: SimulatedReplica): void {
    const heir = this.takeMachine();
    const order = {
      type: 'replace',
      id: old.id,
      by: heir.id,
      address: addressOf(heir.id),
    } as const;
    this.#order(order, (now) => !memberOf(now, old.id));
    this.#ordered.set(heir, { role: 'voter', ...this.#ordered.get(old) });
    this.#world.probes.reached('orderedReplace');
    this.#retire(old);
  }

  /** Switches a machine off once the remaining members are ready, and no longer list it. */
  #retire(replica: SimulatedReplica): void {
    const { epoch } = this.membership;
    this.#ordered.delete(replica);
    this.#weather.until('L4: the remaining members become ready', () =>
      this.members.every((one) => isReady(one) && epochOf(one) >= epoch),
    );
    replica.retire();
  }

  #setOptions(): void {
    const { plan } = this.#world;
    for (const [replica, { role }] of this.#ordered) {
      const { id } = replica;
      const priority = this.#random.pick([0, 0, 1, 2]) * Number(has(plan, 'priorities'));
      const readLeaseMs = Math.ceil(
        this.#random.pick([0, 0, 0.2, 0.2, 0.4, 1, 1]) * plan.heldLeaseMs,
      );
      this.#order(
        { type: 'priority', id, priority },
        (now) => (memberOf(now, id)?.priority ?? 0) === priority,
      );
      this.#order(
        { type: 'readLease', id, readLeaseMs },
        (now) => (memberOf(now, id)?.readLeaseMs ?? 0) === readLeaseMs,
      );
      this.#ordered.set(replica, { role, priority, readLeaseMs });
    }
  }

  /** Repeats an order at any ready member until it has taken effect. */
  #order(order: RequestedChange, isDone: (now: Membership) => boolean): void {
    const { probes, record, time } = this.#world;
    if (isDone(this.membership)) return;
    record('phase', `the operator orders ${JSON.stringify(order)}`);
    let [againMs, last] = [0, 'no response'];
    const poll = (): boolean => {
      if (isDone(this.membership)) return true;
      const at = this.#random.pick(this.members);
      if (time.nowMs() < againMs || !isReady(at)) return false;
      againMs = time.nowMs() + GIVE_UP_MS;
      const isInRest = MEMBER_CHANGES.has(order.type) && this.members.some(leadsRest);
      at.host?.changeMembership(order, false, (outcome) => {
        if (isInRest && outcome.type === 'changed') probes.reached('memberChangeInRest');
        againMs = outcome.type === 'changed' ? Infinity : time.nowMs() + AGAIN_MS;
        last = JSON.stringify(outcome);
      });
      return false;
    };
    this.#weather.until('L2: an order can be carried out', poll, () => `${order.type}: ${last}`);
  }

  #awaitReady(): void {
    this.#weather.until('L4: all members become ready', () => this.members.every(isReady));
  }
}

function textOf(
  { phase1, phase2 }: QuorumSizes,
  members: readonly (Options & Pick<Member, 'id'>)[],
): string {
  const lines = members.map(
    ({ id, priority = 0, readLeaseMs = 0, role }) =>
      `${id} ${role} priority ${priority} lease ${readLeaseMs}`,
  );
  return [`quorums ${phase1} ${phase2}`, ...lines.toSorted()].join('; ');
}
