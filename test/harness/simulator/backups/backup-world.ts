/**
 * A world in which one or two `synod backup` processes look after a simulated cluster. They run the
 * product's writer, schedule and retention, and restores run its replay. B1 to B4 are the promises
 * of docs/guide/backup.md. B5 is liveness: after the faults, backups are good again, and are pruned.
 * B6: a destination that fails raises its alarm, and one that works clears it.
 * B7: a restore leaves out the tokens that were removed later, keeps the others, and ages them.
 */
import { BackupError } from '../../../../src/backup/backup-error.ts';
import { whileWatched } from '../../../../src/backup/destination-watch.ts';
import type { Reporter } from '../../../../src/backup/reporter.ts';
import { check, violationOf } from '../ghost/invariant.ts';
import { type Random, RandomStreams } from '../random.ts';
import { VirtualTime } from '../time/virtual-time.ts';
import { Trace } from '../trace/trace.ts';
import { AsyncTime } from './async-time.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';
import { BackupProcess, destinationsAt, SPEED, Troubles } from './backup-process.ts';
import { ArchiveService, ScheduleService, type Service, type ServiceWorld } from './services.ts';

const DAY_MS = 86_400_000;
const SKEWS_MS = [0, 0, 300, -300, 20_000, -20_000, -2 * DAY_MS, 365 * DAY_MS];
const STEPS = 16;
/** Longer than the writer's longest backoff. */
const RECOVERY_MS = 30_000;
/** Two intervals of an archive and two minutes, plus a minute to announce the destination. */
const ALARM_MS = 240_000 / SPEED;
const WATCHED = 'watched';

interface Machine {
  readonly name: string;
  readonly troubles: Troubles;
  process?: BackupProcess;
}

export class BackupWorld {
  /** What happened, line by line. */
  readonly story: string[] = [];
  readonly #world: ServiceWorld;
  readonly #random: Random;
  readonly #machines: readonly Machine[];
  readonly #onlyFaults: readonly string[] | undefined;
  #service: Service;
  /** How many histories the cluster had had when the service was set up. */
  #serviceEra = 1;
  #isRefused = false;
  #isWatched = false;
  #rollBack: (() => void) | undefined;

  /** `onlyFaults` names the kinds of fault, which the seed chooses otherwise. */
  constructor(seed: number, onlyFaults?: readonly string[]) {
    this.#onlyFaults = onlyFaults;
    const streams = new RandomStreams(seed);
    const clock = new VirtualTime();
    const trace = new Trace({ isRecording: false, nowMs: () => clock.nowMs() });
    const cluster = new BackedUpCluster(streams, clock, trace);
    const random = streams.of('backups');
    this.#world = {
      time: new AsyncTime(clock),
      random,
      cluster,
      reporter: this.#reporter('world'),
    };
    this.#random = streams.of('faults');
    this.#service = new (random.chance(0.8) ? ArchiveService : ScheduleService)(this.#world);
    this.#machines = random
      .pick([['A'], ['A', 'B']])
      .map((name) => ({ name, troubles: new Troubles() }));
  }

  /** Rejects with the first violation. */
  async run(): Promise<void> {
    try {
      await this.#runFaults();
      await this.#recover();
      await this.#checkAlarm();
    } catch (error) {
      throw violationOf(error);
    }
  }

  async #runFaults(): Promise<void> {
    const [{ reporter, time }, random] = [this.#world, this.#random];
    // A few kinds of fault in each world reach deeper than all kinds in all.
    const all = random.shuffle(Object.entries(this.#faults));
    const named = this.#onlyFaults && all.filter(([name]) => this.#onlyFaults?.includes(name));
    const unknown = this.#onlyFaults?.find((name) => !(name in this.#faults));
    if (unknown !== undefined) throw new Error(`a backup world has no fault "${unknown}"`);
    const faults = named ?? all.slice(0, random.between(2, 6));
    for (const machine of this.#machines) this.#restart(machine);
    await time.runFor(random.between(0, 1_500));
    for (let step = 0; step < STEPS; step += 1) {
      const [name, strike] = random.pick(faults);
      const machine = random.pick(this.#machines);
      reporter.note(`${name} (${machine.name})`);
      await strike(machine);
      await time.runFor(random.between(1, 900));
      if (random.chance(0.4))
        await this.#service.restore(random.pick(['latest', 'revision', 'time', 'time']));
      if (this.#isRefused && random.chance(0.3)) this.#beginAnotherArchive();
    }
  }

  get #faults(): Readonly<Record<string, (machine: Machine) => unknown>> {
    const [{ cluster, time }, random] = [this.#world, this.#random];
    const replica = () => random.pick(cluster.replicas);
    const oneOrNone = () => (random.chance(0.5) ? replica().id : undefined);
    return {
      'writer crashes': (machine) => this.#restart(machine),
      'writer pauses': ({ process }) =>
        process && (process.pausedUntilMs = time.nowMs() + random.between(1, 3_000)),
      'writer reaches one replica, or all': ({ troubles }) => (troubles.only = oneOrNone()),
      'responses are short, or not': ({ troubles }) =>
        (troubles.logBytes = random.pick([1, 1_000, 1_000_000])),
      'replica is cut off, or back': () => cluster.cutOff(oneOrNone()),
      'replica crashes': () => {
        const one = replica();
        one.crash();
        one.start();
      },
      'clients rest, or write': () => (cluster.isIdle = !cluster.isIdle),
      'one wall clock is set': () => cluster.skewsMs.set(replica().id, random.pick(SKEWS_MS)),
      'all wall clocks are set': ({ troubles }) => {
        troubles.skewMs = random.pick(SKEWS_MS);
        for (const { id } of cluster.replicas) cluster.skewsMs.set(id, troubles.skewMs);
      },
      'monotonic clock jumps': () => cluster.areLeadersRight && replica().clock.jump(60_000),
      'destination is full, or not': () => (this.#service.destination.isFull = random.chance(0.5)),
      'destination is slow, or not': ({ troubles }) =>
        (troubles.storeMs = random.pick([4, 4, 100, 800])),
      'destination loses messages, or not': ({ troubles }) =>
        (troubles.storeLoss = random.pick([0, 0, 0.1, 1])),
      'file is harmed': async (machine) => {
        if (random.chance(0.5)) this.#service.harm();
        await time.runFor(1);
        if (random.chance(0.5)) this.#restart(machine);
      },
      'disks are copied, or rolled back': () => {
        if (this.#rollBack !== undefined && random.chance(0.4)) this.#rollBack();
        else this.#rollBack = cluster.copyDisks();
      },
      'disks are rolled back a little': async () => {
        const rollBack = random.chance(0.4) ? cluster.copyDisks() : undefined;
        await time.runFor(random.between(1, 300));
        rollBack?.();
      },
      'cluster may be lost': async () => {
        if (random.chance(0.7)) return;
        this.#rollBack = undefined;
        const restored = random.chance(0.5) ? await this.#service.restore('latest') : undefined;
        this.#world.reporter.note(`the cluster ${restored ? 'is restored' : 'comes back empty'}`);
        if (restored === undefined) cluster.comeBackEmpty();
        else await cluster.restore(restored.backup, restored.items);
      },
    };
  }

  async #recover(): Promise<void> {
    const { cluster, reporter, time } = this.#world;
    reporter.note('the faults end');
    cluster.cutOff(undefined);
    cluster.skewsMs.clear();
    cluster.isIdle = false;
    this.#service.destination.isFull = false;
    for (const { troubles } of this.#machines) Object.assign(troubles, new Troubles());
    const healedMs = Math.max(
      time.nowMs(),
      ...this.#machines.map(({ process }) => process?.pausedUntilMs ?? 0),
    );
    const isGood = (): boolean => this.#service.goodUntilMs > healedMs;
    await time.runFor(RECOVERY_MS, () => isGood() || this.#isRefused);
    for (const kind of ['latest', 'revision', 'time', 'time'] as const)
      await this.#service.restore(kind);
    if (this.#isRefused) this.#beginAnotherArchive();
    await time.runFor(RECOVERY_MS, isGood);
    check(isGood(), 'B5: after the faults, a good backup is taken', '');
    if (this.#service.retainMs === Infinity) return;
    reporter.note('the destination stays full');
    this.#service.destination.isFull = true;
    cluster.isIdle = true;
    let isPruned = false;
    for (let ms = 0; ms < RECOVERY_MS && !isPruned; ms += 250) {
      await time.runFor(250);
      isPruned = this.#service.isPruned || this.#isRefused;
    }
    check(isPruned, 'B5: a full destination is pruned', '');
  }

  /** A new destination fails, from the start or later, while the cluster may miss or forget it. */
  async #checkAlarm(): Promise<void> {
    const [{ cluster, reporter, time }, random] = [this.#world, this.#random];
    const all = (isOverdue: boolean) => (): boolean =>
      cluster.replicas.every(
        ({ host }) => host && destinationsAt(host, time)[0]?.overdue === isOverdue,
      );
    const isArchive = random.chance(0.5);
    reporter.note('a new destination is watched');
    this.#service = new (isArchive ? ArchiveService : ScheduleService)(this.#world);
    [this.#serviceEra, this.#isWatched, cluster.isIdle] = [cluster.histories.length, true, false];
    for (const machine of this.#machines) this.#restart(machine);
    if (random.chance(0.3)) await time.runFor(1_000);
    this.#service.destination.isFull = true;
    // An archive ends with its cluster.
    const faults = ['replica crashes', isArchive ? 'writer crashes' : 'cluster may be lost'];
    for (let step = 0; step < 4; step += 1) {
      await this.#faults[random.pick(faults)]?.(random.pick(this.#machines));
      await time.runFor(random.between(1, 900));
    }
    await time.runFor(ALARM_MS, all(true));
    check(all(true)(), 'B6: a destination that fails raises its alarm', '');
    reporter.note('the alarm is raised, and the destination works');
    this.#service.destination.isFull = false;
    await time.runFor(RECOVERY_MS, all(false));
    check(all(false)(), 'B6: a destination that works clears its alarm', '');
  }

  /** What the operator does when the writer has refused a new, restored or rolled-back cluster. */
  #beginAnotherArchive(): void {
    this.#world.reporter.note('the operator names another path');
    this.#service = new ArchiveService(this.#world);
    [this.#serviceEra, this.#isRefused] = [this.#world.cluster.histories.length, false];
    for (const machine of this.#machines) this.#restart(machine);
  }

  #restart(machine: Machine): void {
    const { cluster, time } = this.#world;
    const reporter = this.#reporter(machine.name);
    if (machine.process) machine.process.isAlive = false;
    machine.process = new BackupProcess({ ...this.#world, troubles: machine.troubles });
    this.#runService(machine.process, reporter).catch((error: unknown) => {
      time.guard(() => {
        if (!(error instanceof BackupError)) throw error;
        reporter.note(`ends: ${error.message}`);
        check(
          cluster.histories.length > this.#serviceEra,
          'B5: a writer ends only for another history',
          error.message,
        );
        this.#isRefused = true;
      });
    });
  }

  #runService(process: BackupProcess, reporter: Reporter): Promise<void> {
    const [service, { client, machine }] = [this.#service, process];
    if (!this.#isWatched) return service.run(process, reporter);
    const [isArchive, { everyMs }] = [service instanceof ArchiveService, service];
    return whileWatched({ client, machine, reporter, isArchive, everyMs, name: WATCHED }, () =>
      service.run(process, reporter, WATCHED),
    );
  }

  #reporter(who: string): Reporter {
    return {
      note: (text) =>
        void this.story.push(`${this.#world.time.nowMs().toFixed(0).padStart(6)} ${who}: ${text}`),
      meter: () => ({ at: () => undefined, end: () => undefined }),
    };
  }
}
