/**
 * A cluster that lives through a few days of an operator's work, with the features that its seed
 * drew. The tasks come in random order, half of them in a storm. Clients, backups, transfers and
 * changes of address go on beside them. A fork comes last, since it ends the usual invariants.
 */
import { checkBackup, takeBackup } from '../backups/taken-backup.ts';
import type { Faults } from '../faults/faults.ts';
import { drawMove } from '../faults/membership-changes.ts';
import { ForkWorld } from '../forks/fork-world.ts';
import { check } from '../ghost/invariant.ts';
import { checkExpired, checkWatches } from '../liveness/final-checks.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { Random } from '../random.ts';
import { haveAppliedTheSame } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type Feature, has, mayRest } from './features.ts';
import { Lull } from './lull.ts';
import { Operator } from './operator.ts';
import { Outages } from './outages.ts';
import { Unworkable, Weather } from './weather.ts';

/** The mean time between two chores of a kind, and the longest storm, in election timeouts. */
const CHORE_TIMEOUTS = 8;
const STORM_TIMEOUTS = 10;
const MIN_CHORE_MS = 3_000;
/** In a world that rests, the clients have this long before the first fault. */
const RESTFUL_MS = 5_000;

export class SwarmWorld {
  readonly #world: HealedWorld;
  readonly #random: Random;
  readonly #weather: Weather;
  readonly #operator: Operator;
  #hasChores = true;

  constructor(world: HealedWorld, faults: Faults) {
    this.#world = world;
    this.#random = world.streams.of('tasks');
    this.#weather = new Weather(world, faults);
    this.#operator = new Operator(world, this.#weather);
    faults.start();
  }

  /** Returns whether I16 was decided. */
  run(): boolean {
    const { clients, plan } = this.#world;
    try {
      this.#work();
      this.#checkEnd();
    } catch (error) {
      if (!(error instanceof Unworkable)) throw error;
    }
    const isDecided = clients.checkAll();
    if (has(plan, 'forks') && this.#weather.bounds.canSettle)
      new ForkWorld(this.#world, this.#operator).run();
    return isDecided;
  }

  #work(): void {
    const { clients, plan, record } = this.#world;
    const [operator, random, weather] = [this.#operator, this.#random, this.#weather];
    record('phase', `the features: ${plan.features?.join(' ')}`);
    weather.start();
    operator.setUp();
    if (mayRest(plan)) this.#lull();
    clients.start();
    this.#startChores();
    weather.wait(mayRest(plan) ? RESTFUL_MS : plan.thinkMs);
    const outages = new Outages(this.#world, weather, operator);
    const inAnyWeather = (task: () => void) => () => {
      if (random.chance(0.5)) this.#storm();
      task();
    };
    // Some upgrades stay unfinished.
    const finishes = has(plan, 'upgrade') && !random.chance(0.3);
    const tasks = [
      random.chance(0.5) ? () => this.#storm() : inAnyWeather(() => operator.restart()),
      random.chance(0.5) && (() => outages.breakFollowers()),
      has(plan, 'memberLeases') && (() => outages.breakHolder()),
      has(plan, 'rejoins') && inAnyWeather(() => operator.replaceVolumes()),
      has(plan, 'memberChanges') && inAnyWeather(() => operator.changeMembers()),
      finishes && inAnyWeather(() => operator.finishUpgrade()),
    ];
    for (const task of random.shuffle(tasks)) {
      if (task === false) continue;
      operator.settle();
      weather.awaitCommit();
      task();
    }
  }

  /** The clients start in the last rest. */
  #lull(): void {
    const { clients, plan } = this.#world;
    const [operator, random] = [this.#operator, this.#random];
    const lull = new Lull(this.#world, this.#weather, operator);
    const tasks: readonly (readonly [Feature, () => void])[] = [
      ['memberChanges', () => lull.changeMembers()],
      ['snapshots', () => lull.installSnapshot()],
      ['rejoins', () => operator.replaceVolumes()],
      ['transfers', () => this.#transfer(random.pick(operator.members), random)],
      ['followerQuorums', () => operator.members.forEach((at) => clients.read(at, 'linearizable'))],
      ['backups', () => this.#backUp(random.pick(operator.members), () => undefined)],
    ];
    for (const [feature, task] of random.shuffle(tasks))
      if (has(plan, feature) && lull.begin()) task();
    if (has(plan, 'upgrade') && lull.begin()) operator.restart();
    lull.begin();
  }

  #transfer({ host }: SimulatedReplica, random: Random): void {
    host?.transferLeadership(random.pick(this.#operator.members).id, ({ type }) => {
      if (type === 'transferred') this.#world.probes.reached('transferOrdered');
    });
  }

  #storm(): void {
    this.#weather.storm(this.#random.between(2, STORM_TIMEOUTS) * this.#weather.bounds.timeoutMs);
  }

  #startChores(): void {
    const { probes } = this.#world;
    this.#every('backups', (at) => this.#backUp(at, () => undefined));
    this.#every('transfers', (at, random) => this.#transfer(at, random));
    this.#every('memberChanges', ({ host, id }, random) => {
      host?.changeMembership(drawMove(random, id), false, ({ type }) => {
        if (type === 'changed') probes.reached('orderedMove');
      });
    });
  }

  #every(feature: Feature, chore: (at: SimulatedReplica, random: Random) => void): void {
    const { choices, plan, streams, time } = this.#world;
    const random = streams.of(`chore ${feature}`);
    const meanMs = Math.max(MIN_CHORE_MS, CHORE_TIMEOUTS * this.#weather.bounds.timeoutMs);
    const again = (): void => {
      time.after(2 * random.next() * meanMs, () => {
        if (!this.#hasChores) return;
        if (choices.makes('order')) chore(random.pick(this.#operator.members), random);
        again();
      });
    };
    if (has(plan, feature)) again();
  }

  #backUp(at: SimulatedReplica, done: (problem: string) => void): void {
    const { clients, ghost, probes } = this.#world;
    const { acknowledgedSlot } = clients;
    takeBackup(at, (backup) => {
      if (typeof backup === 'string') return done(backup);
      checkBackup(ghost, backup, acknowledgedSlot);
      probes.reached('backupTaken');
      done('');
    });
  }

  #checkEnd(): void {
    const { clients, ghost, plan } = this.#world;
    const [operator, weather] = [this.#operator, this.#weather];
    this.#hasChores = false;
    operator.settle();
    clients.stop();
    weather.awaitCommit();
    weather.stop();
    weather.until('L2: every request is answered', () => clients.open === 0);
    const isOwing = (): boolean => clients.patient.owing(operator.members).length > 0;
    weather.until('I30: a request gets its result once there is a majority', () => !isOwing());
    weather.until('L5: every replica catches up', () => haveAppliedTheSame(operator.members));
    if (!weather.bounds.canSettle) return;
    if (has(plan, 'backups')) this.#checkBackup();
    const boundMs = weather.bounds.recoveryMs(ghost.chosen.size);
    checkWatches(this.#world, boundMs);
    checkExpired(this.#world, boundMs);
    operator.settle();
  }

  #checkBackup(): void {
    const { ghost } = this.#world;
    this.#operator.settle();
    const { campaigns } = ghost;
    let problem: string | undefined;
    this.#backUp(this.#random.pick(this.#operator.members), (found) => (problem = found));
    this.#weather.until('L2: every request is answered', () => problem !== undefined);
    const isExcused = ghost.campaigns > campaigns;
    check(problem === '' || isExcused, 'B5: a settled cluster can be backed up', problem ?? '');
  }
}
