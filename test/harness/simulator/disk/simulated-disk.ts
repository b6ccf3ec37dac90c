/**
 * The disk of one simulated replica: the acceptor's log and the state, each a database in memory,
 * behind one queue. It may be slow, hang, fail, lose unsynced data in a crash, flip bits, or be
 * lost altogether.
 */
import type { StagingArea } from '../../../../src/host/snapshots/snapshot-receiver.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type {
  DatabaseWrite,
  WriteDone,
  WriteOptions,
} from '../../../../src/storage/database/database.ts';
import {
  MemoryDatabase,
  type MemoryDatabaseOptions,
} from '../../memory-storage/memory-database.ts';
import type { FileContents, FileOperation, Operation } from '../../memory-storage/memory-files.ts';
import type { SortedByteMap } from '../../memory-storage/sorted-byte-map.ts';
import {
  DamagedStateError,
  DiskFullError,
} from '../../../../src/storage/database/storage-error.ts';
import { MAX_EPOCH, slotKey, slotOfKey } from '../../../../src/storage/log/log-records.ts';
import { MemoryWitness } from '../../memory-storage/memory-witness.ts';
import type { Choices } from '../choices.ts';
import { check } from '../ghost/invariant.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import type { Random, RandomStreams } from '../random.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import { damageFile, type FileDamage } from './file-damage.ts';
import { misplaceRecord } from './misplaced-record.ts';
import { StateTraffic } from './state-traffic.ts';
import { appliedIn, conversionIn, engineIn } from './stored-state.ts';

/** The duration of an operation on a healed disk. */
const CALM_MS = 0.5;
const MIN_MS = 0.05;
/** The chance that the system still completes a write in progress after its process was killed. */
const KEPT_UNDER_WAY = 0.5;
/** The share of bit flips that hit one of the last values, which a restart needs. */
const LATE_FLIPS = 0.5;
const LATE_VALUES = 8;
/** Scales `flippedStaging` to the chance that a single write of a transfer is damaged. */
const DAMAGED_WRITES = 0.2;
/** The share of this damage after which the database cannot be opened. */
const UNREADABLE = 0.25;
/** The share of this damage that hits the files of an engine, and not its head or its marks. */
const IN_FILES = 0.7;
const LAST_SPACE = 'I25: a replica never uses up the last space of its disk';

export interface SimulatedDiskOptions {
  readonly time: VirtualTime;
  readonly plan: Plan;
  readonly id: ReplicaId;
  readonly streams: RandomStreams;
  readonly choices: Choices;
  readonly probes: Probes;
  /** Delivers the completion of an operation to the process. */
  readonly deliver: (complete: () => void) => void;
  /** Called when a bit flips in the log or state that the replica uses or is about to use. */
  readonly onDamage: (what: 'log' | 'state') => void;
}

/** `kill`: only the process died, so data that it had written is still there. */
export type CrashKind = 'kill' | 'power';

interface Completion {
  readonly readyAtMs: number;
  readonly complete: () => void;
}

export class SimulatedDisk {
  readonly log: MemoryDatabase;
  /** A peer's snapshot in transfer. A single rename turns it into the state. */
  readonly staging: StagingArea;
  readonly traffic: StateTraffic;
  #state: MemoryDatabase;
  #staged: StagedDatabase | undefined;
  /** Whether a bit of it flipped. That does no harm unless it becomes the state. */
  #isStagedDamaged = false;
  #isUnreadable = false;
  #hasSetAside = false;
  #witness = new MemoryWitness();
  readonly #options: SimulatedDiskOptions;
  readonly #random: Random;
  /** Only for damage during a transfer, so that other draws stay the same. */
  readonly #stagedRandom: Random;
  /** Only for files. */
  readonly #filesRandom: Random;
  /** Scales the plan's duration and slowness. */
  readonly #share: number;
  #queue: Completion[] = [];
  #busyUntilMs = 0;
  #hungUntilMs = 0;
  #failure: { readonly code: DiskErrorCode; left: number } | undefined;
  /** Space for the files of the state and of a snapshot in transfer. LevelDB's are not modelled. */
  capacityBytes = Number.POSITIVE_INFINITY;
  /** How many writes have begun. */
  writes = 0;
  isCalm = false;
  calmMs = CALM_MS;

  constructor(options: SimulatedDiskOptions) {
    this.#options = options;
    this.#random = options.streams.of(`disk ${options.id}`);
    this.#stagedRandom = options.streams.of(`staged ${options.id}`);
    this.#share = options.plan.unevenDisks ? this.#random.pick([0.1, 0.3, 1, 5]) : 1;
    this.#filesRandom = options.streams.of(`files ${options.id}`);
    const enqueue = (complete: () => void): void => this.#schedule(complete);
    this.log = new MemoryDatabase({ schedule: enqueue, fail: (type) => this.#fail(type) });
    this.traffic = new StateTraffic({ ...options, random: this.#filesRandom, enqueue });
    const schedule = (complete: () => void, file?: FileOperation): void => {
      if (file === undefined) enqueue(complete);
      else this.traffic.schedule(file, complete);
    };
    const fail = (operation: Operation): Error | undefined => {
      if (operation === 'write') this.traffic.writes();
      if (operation === 'write') check(this.freeBytes > 0, LAST_SPACE, `replica ${options.id}`);
      return this.#fail(operation);
    };
    this.#state = new MemoryDatabase({ schedule, fail });
    // Once it has become the state, it is still written to, but is no longer a transfer.
    const onWritten = (written: StagedDatabase): void => {
      if (written === this.#staged) this.#damageWritten(written);
    };
    const makeStaged = (): StagedDatabase => new StagedDatabase({ schedule, fail }, onWritten);
    this.staging = {
      open: (fresh, done) => {
        this.#schedule(() => {
          if (fresh) this.#dropStaged();
          else this.#damageStaged();
          this.#staged ??= makeStaged();
          if (this.#isUnreadable) done(new DamagedStateError('a table', 'its index is damaged'));
          else done(undefined, this.#staged);
        });
      },
      adopt: () => {
        this.#state = this.#staged ?? this.#state;
        if (this.#isStagedDamaged) options.onDamage('state');
        this.#dropStaged();
      },
      setAside: (done) => {
        this.#schedule(() => {
          this.#hasSetAside = true;
          this.#state = new MemoryDatabase({ schedule, fail });
          done(undefined);
        });
      },
      hasSetAside: () => this.#hasSetAside,
      discardSetAside: () => void (this.#hasSetAside = false),
    };
  }

  get state(): MemoryDatabase {
    return this.#state;
  }

  get freeBytes(): number {
    if (this.capacityBytes === Number.POSITIVE_INFINITY) return this.capacityBytes;
    const sizes = [...this.#state.files.sizes, ...(this.#staged?.files.sizes ?? [])];
    return sizes.reduce((free, [, bytes]) => free - bytes, this.capacityBytes);
  }

  /** The slot of the state that a crash would leave; 0 if its meta record is missing or damaged. */
  get durablyApplied(): Slot {
    return appliedIn(this.#state.durableCopy());
  }

  /** The witness file beside the log. */
  get witness(): MemoryWitness {
    return this.#witness;
  }

  /** The disk completes nothing for this long. Infinite: until it is healed. */
  hang(forMs: number): void {
    const { time } = this.#options;
    this.#hungUntilMs = Math.max(this.#hungUntilMs, time.nowMs() + forMs);
    if (Number.isFinite(forMs)) time.after(forMs, () => this.#complete());
  }

  /** The next `count` writes and scans fail. Infinite: all of them until the disk is healed. */
  failNext(count: number, code: DiskErrorCode): void {
    this.#failure = { code, left: count };
  }

  /** Also completes all pending operations now. */
  heal(): void {
    const nowMs = this.#options.time.nowMs();
    this.isCalm = true;
    this.#failure = undefined;
    this.#hungUntilMs = 0;
    this.#busyUntilMs = nowMs;
    this.#queue = this.#queue.map(({ complete }) => ({ readyAtMs: nowMs, complete }));
    this.#options.time.after(0, () => this.#complete());
    this.traffic.heal();
  }

  /** The process is gone, and with `power`, unsynced data too. */
  crash(kind: CrashKind): void {
    const { choices, plan, probes } = this.#options;
    const random = this.#random;
    this.traffic.crash();
    const conversion = conversionIn(this.#state);
    if (conversion === 'copying') probes.reached('crashMidConversion');
    if (conversion === 'copied') probes.reached('crashAfterConversion');
    this.#queue = [];
    this.#busyUntilMs = 0;
    const survives = ({ state }: { readonly state: string }): boolean => {
      const keeps = random.chance(KEPT_UNDER_WAY);
      if (kind === 'kill' && state === 'done') return true;
      return plan.tornCrashes && keeps && choices.makes('tornWrite');
    };
    this.log.crash({ survives });
    const choose = (below: number): number => this.#filesRandom.between(0, below - 1);
    const files = { choose: plan.tornCrashes ? choose : undefined, keepsPower: kind === 'kill' };
    this.#state.crash({ survives, ...files });
    this.#staged?.crash({ survives, ...files });
    this.#witness.crash(() => survives({ state: 'done' }));
    if (kind === 'power') this.#hungUntilMs = 0;
  }

  /**
   * Damages what an earlier life left of a transfer, sometimes so that LevelDB could not open it.
   */
  #damageStaged(): void {
    const share = this.#flipStaged(this.#random, this.#options.plan.flippedStaging);
    if (share !== undefined && share < UNREADABLE) this.#isUnreadable = true;
  }

  /**
   * Damages a part of a transfer that has just been written, before the next chunk is requested or
   * the whole is read.
   */
  #damageWritten(staged: StagedDatabase): void {
    if (this.isCalm || engineIn(staged) !== undefined) return;
    this.#flipStaged(this.#stagedRandom, DAMAGED_WRITES * this.#options.plan.flippedStaging);
  }

  /**
   * A transfer is not a state yet, so this does not count as damage to a disk. Returns where the
   * bit is, from 0 to 1, or undefined if none flipped.
   */
  #flipStaged(random: Random, chance: number): number | undefined {
    if (this.#staged === undefined || chance === 0) return undefined;
    const isDamaged = random.chance(chance);
    const share = random.next();
    if (!isDamaged || !this.#options.choices.makes('flippedStaging')) return undefined;
    const isInFile = this.#staged.files.sizes.size > 0 && this.#filesRandom.chance(IN_FILES);
    if (isInFile) damageFile(this.#staged.files, this.#state.files, this.#filesRandom);
    else this.#staged.flipBit((below) => Math.floor(share * below));
    return share;
  }

  /**
   * Flips one bit of a stored value, and returns what it belonged to. Undefined if nothing was
   * stored.
   */
  flipBit(only?: 'log' | 'state'): 'log' | 'state' | 'staged' | undefined {
    const random = this.#random;
    const state = this.#staged ?? this.#state;
    const drawn = random.chance(0.5) ? 'log' : 'state';
    const database = (only ?? drawn) === 'log' ? this.log : state;
    const isLate = random.chance(LATE_FLIPS);
    let values = 0;
    const key = database.flipBit((below) => {
      values += 1;
      const least = isLate && values === 1 ? Math.max(0, below - LATE_VALUES) : 0;
      return random.between(least, below - 1);
    });
    if (key === undefined) return undefined;
    const what = database === this.log ? 'log' : this.#staged === undefined ? 'state' : 'staged';
    if (what === 'staged') this.#isStagedDamaged = true;
    else this.#options.onDamage(what);
    return what;
  }

  /** Damages a file of the state, if it has any. Misplaced bytes may come from the other disk. */
  damageFile(other: SimulatedDisk, random: Random): FileDamage | undefined {
    const damage = damageFile(this.#state.files, other.state.files, random);
    if (damage !== undefined) this.#options.onDamage('state');
    return damage;
  }

  /**
   * Removes these slots from the log, with the chain records between them, as when LevelDB skips a
   * damaged part of its journal. The process must have ended.
   */
  loseSlots(from: Slot, upTo: Slot): void {
    const content = this.log.durableCopy();
    const [gte, lt] = [slotKey(0, 0), slotKey(MAX_EPOCH, 0)];
    const gone = [...content.range(gte, lt, false)]
      .filter(([key]) => slotOfKey(key) >= from && slotOfKey(key) <= upTo)
      .map(([key]) => ({ key }));
    if (gone.length === 0) return;
    content.apply(gone);
    this.log.replace(content);
    this.#options.onDamage('log');
  }

  /**
   * Overwrites a record of this log with another record of this or the other log. The process must
   * have ended.
   */
  misplaceRecord(other: SimulatedDisk, random: Random): boolean {
    const content = this.log.durableCopy();
    if (!misplaceRecord(content, other.log.durableCopy(), random)) return false;
    this.log.replace(content);
    this.#options.onDamage('log');
    return true;
  }

  #dropStaged(): void {
    this.#staged = undefined;
    this.#isStagedDamaged = false;
    this.#isUnreadable = false;
  }

  /** Replaces the disk by an empty one. The process must have ended. */
  lose(): void {
    this.log.replace();
    this.loseState();
    this.#witness = new MemoryWitness();
  }

  /** Loses the state directory and any transfer. The process must have ended. */
  loseState(): void {
    this.#state.replace();
    this.#dropStaged();
  }

  copy(): DiskCopy {
    const files = this.#state.files.durableCopy();
    return { log: this.log.durableCopy(), state: this.#state.durableCopy(), files };
  }

  /**
   * Restores an older copy. If `witnessed` is given, the witness goes back too, to the time when
   * the log ended with this batch. The process must have ended.
   */
  rollBack(copy: DiskCopy, witnessed: number | undefined): void {
    this.log.replace(copy.log);
    this.#state.replace(copy.state, copy.files);
    this.#dropStaged();
    if (witnessed === undefined) return;
    this.#witness = new MemoryWitness();
    this.#witness.note(witnessed);
    this.#witness.crash(() => true);
  }

  #fail(operation: Operation): Error | undefined {
    if (operation === 'write') this.writes += 1;
    const failure = this.#failure;
    if (failure === undefined || operation === 'get') return undefined;
    failure.left -= 1;
    if (failure.left <= 0) this.#failure = undefined;
    return failure.code === 'EIO' ? new DiskError() : new DiskFullError('the disk is full');
  }

  /** How many operations are in progress. */
  get queued(): number {
    return this.#queue.length;
  }

  /** Operations complete in the order of their calls, as on a single disk. */
  #schedule(complete: () => void): void {
    const { time } = this.#options;
    const nowMs = time.nowMs();
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + this.#workMs();
    this.#queue.push({ readyAtMs: this.#busyUntilMs, complete });
    time.after(this.#busyUntilMs - nowMs, () => this.#complete());
  }

  #workMs(): number {
    const { choices, plan } = this.#options;
    const random = this.#random;
    if (this.isCalm) return this.calmMs;
    const workMs = MIN_MS + random.next() * plan.diskMs * Math.min(1, this.#share);
    if (!random.chance(plan.diskSlowness * this.#share)) return workMs;
    const extraMs = random.next() * plan.slowDiskMs;
    return choices.makes('diskDelay') ? workMs + extraMs : workMs;
  }

  #complete(): void {
    const nowMs = this.#options.time.nowMs();
    if (nowMs < this.#hungUntilMs) return;
    while ((this.#queue[0]?.readyAtMs ?? Number.POSITIVE_INFINITY) <= nowMs) {
      const completion = this.#queue.shift();
      if (completion !== undefined) this.#options.deliver(completion.complete);
    }
  }
}

/** The content of a disk at some moment. */
export interface DiskCopy {
  readonly log: SortedByteMap;
  readonly state: SortedByteMap;
  readonly files: FileContents;
}

/** Also has the number of the last durable batch of the log. */
export interface AgedDisk extends DiskCopy {
  readonly sequence: number;
}

/**
 * The error of a failing simulated disk. A full one reports the same error as LevelDB on a full
 * disk.
 */
export type DiskErrorCode = 'EIO' | 'ENOSPC';

export class DiskError extends Error {
  override readonly name = 'DiskError';

  constructor() {
    super('EIO: the disk failed');
  }
}

/** The database of a snapshot in transfer. Each write can be damaged when it is complete. */

export class StagedDatabase extends MemoryDatabase {
  readonly #onWritten: (database: StagedDatabase) => void;

  /** `onWritten` is called before the writer learns that the write is complete. */
  constructor(options: MemoryDatabaseOptions, onWritten: (database: StagedDatabase) => void) {
    super(options);
    this.#onWritten = onWritten;
  }

  override write(writes: Iterable<DatabaseWrite>, options: WriteOptions, done: WriteDone): void {
    super.write(writes, options, (error) => {
      this.#onWritten(this);
      done(error);
    });
  }
}
