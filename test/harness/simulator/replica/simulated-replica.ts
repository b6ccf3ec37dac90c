/**
 * One replica of a simulated world: the product's host, replica, core and storage code on a
 * simulated disk, network and clock. It can crash, be stopped for a while, and lose its disk.
 */
import type { InitialMember } from '../../../../src/host/bootstrap.ts';
import type { HostOptions, StorageOpened } from '../../../../src/host/host-options.ts';
import { Host } from '../../../../src/host/host.ts';
import type { Notice } from '../../../../src/notices/notice.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { Membership } from '../../../../src/paxos/membership.ts';
import { firstVersionOf } from '../../../../src/levels/level-versions.ts';
import type { OpenedStorage } from '../../../../src/storage/opened-storage.ts';
import { DiskFullError } from '../../../../src/storage/database/storage-error.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import { PeerDirectory } from '../../../../src/transport/peer-directory.ts';
import type { Choices } from '../choices.ts';
import { DiskDamage } from '../disk/disk-damage.ts';
import { SimulatedDiskSpace } from '../disk/disk-space.ts';
import { hasState, openWatched } from '../disk/open-storage.ts';
import { SimulatedDirectory } from '../disk/simulated-directory.ts';
import {
  type AgedDisk,
  type CrashKind,
  DiskError,
  type DiskErrorCode,
  SimulatedDisk,
} from '../disk/simulated-disk.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { check, violate } from '../ghost/invariant.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import type { Plan } from '../plan/plan.ts';
import { DEFAULT_REPLICA_LIMITS, type SnapshotLimits } from '../../../../src/replica/limits.ts';
import type { ScrubLimits } from '../../../../src/repair/scrub.ts';
import { UNBOUNDED } from '../plan/replica-limits.ts';
import { leaseMsOf, limitsOf } from '../plan/special-worlds.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { Random, RandomStreams } from '../random.ts';
import { ProcessEnded, Processor } from '../time/processor.ts';
import { ReplicaClock } from '../time/replica-clock.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { ReplicaFact } from '../trace/trace-event.ts';
import type { Trace } from '../trace/trace.ts';
import { CLOSE_MS, Launcher } from './launcher.ts';
import { readerOf } from './released-reader.ts';

const UPGRADE_PROBES: { readonly [Code in Notice['code']]?: ProbeName } = {
  conversion_needs_disk: 'conversionLackedRoom',
  upgrade_waits: 'upgradeAwaitedQuorum',
  converting: 'conversionBegun',
};

export class SimulatedReplica {
  readonly id: ReplicaId;
  readonly clock: ReplicaClock;
  readonly diskSpace: SimulatedDiskSpace;
  #options: SimulatedReplicaOptions;
  readonly #random: Random;
  readonly disk: SimulatedDisk;
  readonly directory: SimulatedDirectory;
  #processor: Processor | undefined;
  #boots = 0;
  readonly #launcher: Launcher;
  #isClosing = false;
  readonly #damage = new DiskDamage();
  /** Shared with the running process, so that `keepSnapshotsFor` needs no restart. */
  readonly #snapshotLimits: SnapshotLimits & { idleMs: number };
  #scrubLimits: ScrubLimits;
  /** Keeps the replica down: it is broken for good, or must not vote with this disk. */
  staysDown = false;
  /** Keeps the replica down: its machine has not got the new version yet (`old-epoch/`). */
  awaitsUpgrade = false;
  host: Host | undefined;
  /** Called when it has fetched a whole snapshot, and begins to install it. */
  onInstalled: (() => void) | undefined;

  constructor(options: SimulatedReplicaOptions) {
    const { id, streams, time } = options;
    this.#options = options;
    this.id = id;
    this.#snapshotLimits = { ...options.plan.limits.snapshots };
    this.#scrubLimits = limitsOf(options.plan, id).scrub;
    this.#random = streams.of(`replica ${id}`);
    this.directory = new SimulatedDirectory({
      replicaId: id,
      drawIncarnation: () => this.#random.integer(32).toString(16).padStart(32, '0'),
      onSuspicion: (reason) => this.#suspected(reason),
      setStateAside: (done) => {
        options.ghost.damaged(id, 'state');
        options.ghost.lostState(id);
        this.disk.staging.setAside(done);
      },
    });
    this.clock = new ReplicaClock(time, (what) => {
      this.#record('clock', what);
      this.#processor?.clockChanged();
    });
    this.#launcher = new Launcher(time, options.plan.launcherMs, () => this.start());
    this.disk = new SimulatedDisk({
      ...options,
      deliver: (complete) => this.#processor?.take(complete),
      onDamage: (what) => {
        this.#damage.damaged(what);
        options.ghost.damaged(id, what);
      },
    });
    const onFull = (): void => this.#record('disk', 'is nearly full');
    this.diskSpace = new SimulatedDiskSpace(time, this.disk, onFull);
  }

  /** The software version of the next process. */
  version = NEW_VERSION;

  get isAtRisk(): boolean {
    return this.#damage.isAtRisk;
  }
  get isDamaged(): boolean {
    return this.#damage.isDamaged;
  }
  get isUp(): boolean {
    return this.host !== undefined;
  }
  get isFounded(): boolean {
    return this.directory.genesis !== undefined;
  }

  /** Call it while the replica is down. */
  observeWith(ghost: Ghost): void {
    this.#options = { ...this.#options, ghost };
  }

  start(): void {
    if (this.staysDown || this.awaitsUpgrade || this.isUp) return;
    const { ghost, id, network, time } = this.#options;
    if (this.directory.beginRejoined()) this.#startOver();
    this.#boots += 1;
    const processor = new Processor(time, this.clock);
    const self = { replicaId: id, incarnation: this.directory.incarnation };
    const directory = new PeerDirectory(
      self,
      (peer, type) => host.peers.knownWritesFor(peer, type),
      () => host.peers.isLost(),
    );
    const host = new Host(this.#hostOptions(processor, directory));
    this.#processor = processor;
    this.host = host;
    ghost.booted(id, this.#boots);
    this.#record('boot', `life ${this.#boots}`);
    directory.setPeers(this.#options.members);
    const released = readerOf(this.version);
    network.attach(id, { ...self, directory, handlers: host.peers, process: processor, released });
    processor.take(() => host.start());
  }

  /** Starts over with an empty disk, in a new incarnation that has promised nothing. */
  #startOver(): void {
    this.disk.lose();
    this.#options.ghost.startsOver(this.id);
    this.#damage.clear();
    this.#record('disk', 'is emptied, since the replica rejoined');
  }

  /** From now on, waits at least this long for a peer to ask for the next chunk of a snapshot. */
  keepSnapshotsFor(ms: number): void {
    this.#snapshotLimits.idleMs = Math.max(this.#snapshotLimits.idleMs, ms);
  }

  /** Starts a new process, which is not ready before it has verified its whole state. */
  restartAndVerify(): void {
    this.#scrubLimits = { ...DEFAULT_REPLICA_LIMITS.scrub, waitMs: UNBOUNDED };
    this.crash('kill');
    this.start();
  }

  /** Unsynced data may be lost. */
  crash(kind: CrashKind = 'power'): void {
    if (!this.isUp) return;
    this.#record('crash', kind === 'kill' ? 'the process is killed' : 'the power fails');
    this.#end(kind);
  }

  /**
   * Asks the process to shut down (SIGTERM). It transfers its leadership and answers open requests
   * first.
   */
  close(withinMs: number, done: () => void): void {
    const { host } = this;
    if (host === undefined || this.#isClosing) return;
    this.#record('close', 'asked to shut down');
    this.#isClosing = true;
    host.close(withinMs, () => {
      if (this.host !== host) return;
      check(
        this.#processor?.timers === 0,
        'I25: no timer runs after the shutdown',
        `replica ${this.id}`,
      );
      this.#record('closed', 'has shut down');
      this.#end('kill');
      done();
    });
  }

  /** As under SIGSTOP. Infinite: until the replica is healed. */
  pause(forMs: number): void {
    this.#record('pause', `for ${Math.round(forMs)} ms`);
    this.#processor?.stop(forMs);
  }

  wake(): void {
    if (this.#processor?.isStopped === true) this.#processor.resume();
  }

  /** Like a suspended virtual machine: no time passes for the whole machine. */
  standStill(forMs: number): void {
    this.clock.standStill(forMs);
    this.#processor?.stop(forMs);
  }

  /** The disk completes nothing for this long. Infinite: until it is healed. */
  hangDisk(forMs: number): void {
    this.#record('disk', `hangs for ${Math.round(forMs)} ms`);
    this.disk.hang(forMs);
  }

  failDisk(operations: number, code: DiskErrorCode): void {
    this.#record('disk', `${code} at the next ${operations} operations`);
    if (code === 'EIO') this.#damage.markAtRisk();
    this.disk.failNext(operations, code);
  }

  /**
   * Flips one bit of the stored data. A replica that notices damage in its state fetches a new one.
   */
  flipBit(only?: 'log' | 'state'): void {
    const what = this.disk.flipBit(only);
    if (what !== undefined) this.#record('disk', `a bit of its ${what} is flipped`);
  }

  /**
   * Overwrites a record of its log with one of its own or the other replica's. The process dies.
   */
  misplaceRecord(other: SimulatedReplica, random: Random): boolean {
    this.crash();
    const isDone = this.disk.misplaceRecord(other.disk, random);
    if (isDone) this.#record('disk', 'writes a record to the wrong place');
    return isDone;
  }

  /** Returns false if its state has no files. */
  damageFile(other: SimulatedReplica, random: Random): boolean {
    const damage = this.disk.damageFile(other.disk, random);
    if (damage !== undefined) this.#record('disk', `damages ${damage.name}: ${damage.kind}`);
    return damage !== undefined;
  }

  /**
   * Runs `use` within the process, if that is running and has a state. A paused process is skipped:
   * these calls bypass every limit, so thousands could pile up and then block its disk.
   */
  withState(use: (store: State) => void): void {
    if (this.#processor?.isStopped === true) return;
    this.#processor?.take(() => {
      const store = this.host?.replica?.store;
      if (store !== undefined) use(store);
    });
  }

  /** Replaces the disk by an empty one. The process dies. */
  loseDisk(): void {
    this.crash();
    this.disk.lose();
    this.directory.renew();
    this.#options.ghost.forget(this.id);
    this.#damage.markDamaged();
    this.#record('disk', 'is lost and replaced by an empty one');
  }

  /** Swaps the disk for an empty one. The returned function restarts the replica on the old one. */
  detachVolume(): () => void {
    const sequence = this.host?.replica?.log.durableSequence;
    this.crash();
    const [copy, restoreIdentity] = [this.disk.copy(), this.directory.save()];
    this.disk.lose();
    this.directory.renew();
    this.#record('disk', 'is swapped for an empty one');
    return () => {
      this.crash();
      if (this.isFounded) this.#options.ghost.forget(this.id);
      this.disk.rollBack(copy, sequence);
      restoreIdentity();
      this.#record('disk', 'is swapped for the old one');
      this.start();
    };
  }

  /** Loses the state, and with it slots that are not in the log any more. The process dies. */
  loseState(): void {
    this.crash();
    this.disk.loseState();
    this.#options.ghost.lostState(this.id);
    this.#damage.losesState();
    this.#record('disk', 'loses its state');
  }

  /**
   * Keeps the replica down for now. One without a genesis stays up, since it cannot vote anyway.
   */
  retire(): void {
    if (!this.isFounded) return;
    this.staysDown = true;
    this.crash();
  }

  /** The present content of the disk. Undefined if the log is not open. */
  copyDisk(): AgedDisk | undefined {
    const sequence = this.host?.replica?.log.durableSequence;
    return sequence === undefined ? undefined : { ...this.disk.copy(), sequence };
  }

  /** Copies the whole volume. The returned function puts the copy back, and the process dies. */
  snapshotVolume(): () => void {
    const copy = this.copyDisk() ?? violate('a running replica has a log', `replica ${this.id}`);
    const restoreFiles = this.directory.save();
    return () => {
      this.rollBackDisk(copy, true);
      restoreFiles();
    };
  }

  /** Replaces the content of the disk by an older copy. The process dies. */
  rollBackDisk(copy: AgedDisk, withWitness: boolean): void {
    this.crash('kill');
    this.disk.rollBack(copy, withWitness ? copy.sequence : undefined);
    this.#damage.markDamaged();
    this.#options.ghost.forget(this.id);
    this.#record('disk', `is rolled back to write ${copy.sequence}`);
  }

  /**
   * Repairs the disk and resumes the process. One that was asked to shut down is ended and
   * restarted.
   */
  heal(): void {
    if (this.#isClosing) this.#end('kill');
    this.disk.heal();
    this.diskSpace.clear();
    this.clock.resume();
    this.#processor?.resume();
    this.#launcher.worked();
    this.start();
  }

  #hostOptions(processor: Processor, directory: PeerDirectory): HostOptions {
    const { ghost, id, members, network, plan, trace } = this.#options;
    return {
      self: id,
      members,
      quorums: plan.quorums,
      autoRejoin: plan.autoRejoin === true,
      directory: this.directory,
      staging: this.disk.staging,
      stagedEngine: plan.engine,
      upgrade: {
        database: () => this.disk.state,
        room: () => ({ diskBytes: this.diskSpace.spareBytes, memoryBytes: UNBOUNDED }),
        onStep: ({ code, text }) => {
          const probe = UPGRADE_PROBES[code];
          if (probe !== undefined) this.#options.probes.reached(probe);
          this.#record('disk', text);
        },
      },
      openStorage: (membership, done) => this.#openStorage(membership, done),
      onMembership: (membership) => {
        ghost.membership(membership);
        directory.setMembership(membership);
      },
      network: network.portOf(id, directory),
      hasAdminToken: plan.tokensEveryMs > 0 && id > plan.withoutAdminToken,
      clock: this.clock,
      scheduler: processor,
      diskSpace: this.diskSpace,
      limits: { ...limitsOf(plan, id), snapshots: this.#snapshotLimits, scrub: this.#scrubLimits },
      drawInteger: (bits) => this.#random.integer(bits),
      version: this.version,
      wallMs: () => (plan.backups || leaseMsOf(plan) > 0 ? this.clock.wallMs() : 0),
      observe: (event) => {
        trace.note(id * 256 + event.type.length);
        ghost.event(id, event);
        if (event.type === 'genesis' && plan.autoRejoin) {
          ghost.startsOver(id);
          this.#damage.clear();
        }
        if (event.type === 'snapshot' && event.fact === 'installed') this.onInstalled?.();
      },
      watcher: ghost.watcherOf(id, () => this.host?.replica, this.clock),
      restartServer: () => this.close(CLOSE_MS, () => this.start()),
      onFatal: (error) => this.#fail(error),
    };
  }

  /** Ends the process immediately, like `process.exit`. Nothing of it is seen afterwards. */
  #fail(error: Error): never {
    const isPassing = error instanceof DiskError || error instanceof DiskFullError;
    if (!isPassing) throw error;
    this.#options.ghost.processEnds(error);
    this.#record('crash', `exits by itself: ${error.message}`);
    this.#end('kill');
    this.#launcher.failed();
    throw new ProcessEnded();
  }

  #end(kind: CrashKind): void {
    const { host } = this;
    this.#processor?.end();
    this.#processor = undefined;
    this.#isClosing = false;
    this.host = undefined;
    this.#options.network.detach(this.id);
    host?.replica?.close();
    this.disk.crash(kind);
  }

  #suspected(reason: string): void {
    check(
      this.isAtRisk,
      'I9: a replica is suspect only if its disk was damaged',
      `replica ${this.id}: ${reason}`,
    );
    this.#options.ghost.silence(this.id);
    this.#damage.markDamaged();
  }

  #openStorage(membership: Membership, done: StorageOpened): void {
    const { ghost, id, plan } = this.#options;
    const identity = this.directory.identityIn(membership);
    const isCutUp = plan.limits.applyKeys === 1;
    const kept = { ...plan.history, ...plan.engine, recentSpans: 1 };
    const history = isCutUp ? { ...kept, joinedWrites: 1 } : kept;
    const options = { identity, history, ...plan.limits.logMargins };
    const onFailed = (error: Error): never => this.#fail(error);
    const watch = ghost.watchStorage.bind(ghost, id, () => this.disk.durablyApplied);
    openWatched(this.disk, { ...options, onFailed, watch }, (error, storage, state) => {
      if (storage !== undefined) this.#launcher.worked();
      if (storage !== undefined) ghost.watchFiles(id, storage.store, this.disk.state);
      this.#readReleased(storage);
      if (hasState(storage)) this.#damage.hasState(this.directory.suspicion !== undefined);
      done(error, storage, state);
    });
  }

  /** Checks the disk of a replica of the old version, which a newer version may have written. */
  #readReleased(storage: OpenedStorage | undefined): void {
    const reader = readerOf(this.version);
    if (reader === undefined) return;
    const { genesis, latest } = this.directory;
    for (const membership of [genesis, latest]) reader.knows('membership', membership);
    if (storage !== undefined) reader.disk(storage.recovered);
  }

  #record(what: ReplicaFact, text: string): void {
    const { ghost, id, trace } = this.#options;
    trace.note(id * 256 + what.charCodeAt(0));
    ghost.note(`replica ${id}: ${what}: ${text}`);
    if (trace.isRecording) trace.record({ type: 'replica', replica: id, what, text });
  }
}

/** What a simulated replica needs. */
export interface SimulatedReplicaOptions {
  readonly id: ReplicaId;
  readonly members: readonly InitialMember[];
  readonly plan: Plan;
  readonly streams: RandomStreams;
  readonly choices: Choices;
  readonly trace: Trace;
  readonly time: VirtualTime;
  readonly network: SimulatedNetwork;
  readonly ghost: Ghost;
  readonly probes: Probes;
}

/** The address of a simulated replica. */

export function addressOf(id: ReplicaId): Omit<InitialMember, 'id'> {
  const host = `http://replica-${id}`;
  return { peerUrl: `${host}:7601`, clientUrl: `${host}:7600` };
}

export function memberOf(id: ReplicaId): InitialMember {
  return { id, ...addressOf(id) };
}

/** The version that simulated replicas report, unless they run a released one. */
export const NEW_VERSION: string = firstVersionOf(NEWEST_LEVEL);
