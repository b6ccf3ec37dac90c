/** The two ways to run `synod backup` as a service, each with the checks of its promises. */
import { keepWriting } from '../../../../src/backup/archive-loop.ts';
import { REPORT_MS } from '../../../../src/backup/archive-writer.ts';
import { BackupError } from '../../../../src/backup/backup-error.ts';
import { keepTakingBackups } from '../../../../src/backup/backup-schedule.ts';
import { encryptionTo } from '../../../../src/backup/encryption.ts';
import type { Reporter } from '../../../../src/backup/reporter.ts';
import { chooseSource } from '../../../../src/backup/source-choice.ts';
import { StoreError } from '../../../../src/backup/stores/object-store.ts';
import { checkWhileStoring } from '../../../../src/recovery/backup-streams.ts';
import { check } from '../ghost/invariant.ts';
import type { Random } from '../random.ts';
import { ArchiveLedger, headOf, isBase } from './archive-ledger.ts';
import type { AsyncTime } from './async-time.ts';
import type { BackedUpCluster } from './backed-up-cluster.ts';
import { type BackupProcess, SPEED } from './backup-process.ts';
import { Destination } from './destination.ts';
import { readRestored, type Restored, tryRestore } from './restores.ts';

export interface ServiceWorld {
  readonly time: AsyncTime;
  readonly random: Random;
  readonly cluster: BackedUpCluster;
  readonly reporter: Reporter;
}

export interface Service {
  readonly destination: Destination;
  /** The time up to which the last good backup has the acknowledged writes. */
  readonly goodUntilMs: number;
  /** How long it may take until retention has nothing left to do. */
  readonly retainMs: number;
  readonly isPruned: boolean;
  /** How often it reports a good backup, by the clock of its process. */
  readonly everyMs: number;
  /** `destination` is the name under which the cluster watches it. */
  run(process: BackupProcess, reporter: Reporter, destination?: string): Promise<void>;
  /** Truncates or deletes a file. */
  harm(): void;
  restore(kind: 'latest' | 'revision' | 'time'): Promise<Restored | undefined>;
}

/** `synod backup --follow`. */
export class ArchiveService implements Service {
  readonly destination: Destination;
  readonly retainMs: number;
  readonly everyMs = REPORT_MS;
  goodUntilMs = 0;
  readonly #world: ServiceWorld;
  readonly #ledger: ArchiveLedger;
  readonly #baseEveryMs: number;

  constructor(world: ServiceWorld) {
    this.#world = world;
    this.#ledger = new ArchiveLedger(world.cluster);
    this.destination = new Destination(world.random.chance(0.5));
    this.retainMs = world.random.pick([500, 2_500, Infinity]);
    this.#baseEveryMs = world.random.pick([700, 2_500, 86_400_000]);
  }

  /** One base with a receipt is left. A crash may have left later ones without. */
  get isPruned(): boolean {
    const { objects } = this.destination;
    const receipts = [...objects.keys()].filter((name) => name.endsWith('.receipt'));
    const hasReceipt = (name: string): boolean =>
      receipts.some((one) => one.includes(name.replace(/.*-(.*Z).*/, '$1')));
    return (
      this.#ledger.intact().filter((file) => isBase(file) && hasReceipt(file.name)).length === 1
    );
  }

  async run(process: BackupProcess, reporter: Reporter, destination?: string): Promise<void> {
    const [{ time }, ledger, { retainMs }] = [this.#world, this.#ledger, this];
    const startMs = time.nowMs();
    let reportedMs = startMs;
    const store = this.destination.open(process.carry, {
      stored: (name, content) => {
        if (/\.(log|gz)$/.test(name)) reporter.note(`stores ${name}`);
        time.guard(() => ledger.stored(name, content, time.nowMs()));
      },
      removes: (name) => {
        if (ledger.files.has(name)) reporter.note(`deletes ${name}`);
        time.guard(() => ledger.removes(name, time.nowMs() - retainMs, startMs));
      },
    });
    const feed = process.feed(({ ageMs }) => {
      reporter.note('reports a good backup');
      this.goodUntilMs = time.nowMs() - (ageMs + 1) / SPEED;
      time.guard(() => ledger.reported(this.goodUntilMs, reportedMs));
      reportedMs = this.goodUntilMs;
    });
    const options = {
      feed,
      store,
      reporter,
      retainMs,
      machine: process.machine,
      baseEveryMs: this.#baseEveryMs,
      ...(destination !== undefined && { destination }),
    };
    await keepWriting(
      { ...options, encryption: await encryptionTo() },
      new AbortController().signal,
    );
  }

  harm(): void {
    const { random, time } = this.#world;
    const isOfBase = random.chance(0.5);
    const files = this.#ledger.intact().filter((file) => isBase(file) === isOfBase);
    if (files.length === 0) return;
    const file = random.pick(files.slice(-3));
    file.harmedMs = time.nowMs();
    harm(this.#world, this.destination, file.name);
  }

  restore(kind: 'latest' | 'revision' | 'time'): Promise<Restored | undefined> {
    return tryRestore(
      { ...this.#world, destination: this.destination, ledger: this.#ledger },
      kind,
    );
  }
}

/** `synod backup --every --keep`. */
export class ScheduleService implements Service {
  readonly destination = new Destination(false);
  readonly retainMs = 0;
  readonly everyMs = 500 * SPEED;
  goodUntilMs = 0;
  readonly #world: ServiceWorld;
  readonly #keep: number;
  readonly #files = new Map<
    string,
    ReturnType<typeof headOf> & { beganMs: number; storedMs: number }
  >();

  constructor(world: ServiceWorld) {
    this.#world = world;
    this.#keep = world.random.pick([1, 1, 3]);
  }

  get isPruned(): boolean {
    const own = [...this.#files.values()].filter(
      ({ clusterId }) => clusterId === this.#world.cluster.history.clusterId,
    );
    const lowest = Math.min(...own.slice(-2).map(({ revision }) => revision));
    return own.filter(({ revision }) => revision <= lowest).length <= this.#keep;
  }

  async run(process: BackupProcess, reporter: Reporter, destination?: string): Promise<void> {
    const { time } = this.#world;
    let beganMs = time.nowMs();
    const store = this.destination.open(process.carry, {
      stored: (name, content) => {
        reporter.note(`stores ${name}`);
        this.#files.set(name, { ...headOf(content), beganMs, storedMs: time.nowMs() });
        this.goodUntilMs = beganMs;
        beganMs = time.nowMs();
      },
      removes: (name) => {
        reporter.note(`deletes ${name}`);
        time.guard(() => this.#removes(name));
      },
    });
    await keepTakingBackups({
      store,
      reporter,
      machine: process.machine,
      suffix: '',
      everyMs: this.everyMs,
      keep: this.#keep,
      snapshot: () => process.snapshot(),
      save: async (name, bytes, startMs) => {
        await checkWhileStoring(bytes, (checked) => store.write(name, checked));
        const ageMs = process.machine.nowMs() - startMs;
        if (destination) await process.recordGood({ ageMs, destination, everyMs: this.everyMs });
      },
      onFailure: async (error) => {
        if (!(error instanceof StoreError || error instanceof BackupError)) throw error;
        reporter.note(error.message);
      },
    });
  }

  #removes(name: string): void {
    const file = this.#files.get(name);
    this.#files.delete(name);
    if (file === undefined) return;
    const own = [...this.#files.values()].filter(({ clusterId }) => clusterId === file.clusterId);
    check(
      own.some(({ revision }) => revision >= file.revision),
      'B2: the last good backup of a cluster stays',
      name,
    );
    const newer = own.filter(({ storedMs }) => storedMs > file.beganMs);
    check(newer.length >= this.#keep, 'B2: the newest backups stay', name);
  }

  /** Damage to a single backup shows only in its content, which is not what a schedule checks. */
  harm(): void {}

  async restore(): Promise<Restored | undefined> {
    const options = { target: {}, identity: undefined, reporter: this.#world.reporter };
    const name = await chooseSource(this.destination.open(), options).catch((error: unknown) => {
      if (!(error instanceof BackupError)) throw error;
    });
    const clusters = new Set(Array.from(this.#files.values(), ({ clusterId }) => clusterId));
    const backup = typeof name === 'string' ? this.destination.objects.get(name) : undefined;
    check(
      (backup !== undefined) === (clusters.size === 1),
      'B1: a folder stands for a backup only if it has one cluster',
      '',
    );
    return backup && readRestored(backup);
  }
}

function harm({ random, reporter }: ServiceWorld, { objects }: Destination, name: string): void {
  const content = random.chance(0.7) ? objects.get(name)?.subarray(0, -5) : undefined;
  reporter.note(`${name} is ${content ? 'truncated' : 'lost'}`);
  if (content) objects.set(name, content);
  else objects.delete(name);
}
