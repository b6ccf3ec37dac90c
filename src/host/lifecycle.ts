/**
 * Starts the replica on the log and the state of its cluster, and restarts it within the same
 * process when its state is replaced: by a peer's newer one, or because its own is damaged or
 * wrong. Each run begins like a new process, so nothing in memory outlives the data that it was
 * read from.
 */
import { readAccess } from '../kv/access/access-records.ts';
import { readQuotas } from '../kv/quotas/quota-records.ts';
import type { Key } from '../kv/key.ts';
import { because, type Notice, notice } from '../notices/notice.ts';
import { assert } from '../runtime/assert.ts';
import type { Slot } from '../paxos/command.ts';
import { levelOf } from '../paxos/cluster-level.ts';
import { FIRST_EPOCH, isSameMembership, memberOf, type Membership } from '../paxos/membership.ts';
import { assertReplaceable } from '../replica/invariants.ts';
import { suspectIfLogIsShort } from '../repair/lost-writes.ts';
import { findEpoch, firstGap, type OpenedStorage } from '../storage/opened-storage.ts';
import { Replica } from '../replica/replica.ts';
import type { StepWatchers } from '../replica/traces/step-watchers.ts';
import { caught, StorageError } from '../storage/database/storage-error.ts';
import { compareLineages, type Lineage } from '../storage/state/lineage.ts';
import type { StateMeta } from '../storage/state/state-meta.ts';
import { DamagedStorage } from '../repair/damaged-storage.ts';
import { drawHex, type HostOptions, type StorageOpened } from './host-options.ts';
import { runOrFail } from '../runtime/errors.ts';
import { missingState } from '../repair/missing-state.ts';
import { OldDirectory } from '../upgrade/old-directory.ts';
import { ReplicaRun } from './replica-run.ts';
import { startScrub } from '../repair/scrub.ts';
import { Snapshots, type SnapshotsOptions } from './snapshots/snapshots.ts';

export interface LifecycleOptions extends HostOptions {
  readonly stepWatchers: StepWatchers;
  readonly hasWatchers: () => boolean;
  readonly onSending: SnapshotsOptions['onSending'];
}

export class Lifecycle {
  readonly snapshots: Snapshots;
  readonly oldDirectory: OldDirectory;
  readonly #options: LifecycleOptions;
  readonly #onApplied: (system: readonly Key[] | undefined) => void;
  readonly #run: ReplicaRun;
  readonly #damage: DamagedStorage;
  /** The later epoch for which the replica has stopped, and the timeline that it had then. */
  #leftBehind: { readonly later: Membership; readonly lineage: Lineage | undefined } | undefined;
  /** A later epoch whose snapshot had another timeline. The replica does not stop for it again. */
  #contradicted: Membership | undefined;

  /**
   * `onApplied` is called after each state change with the system keys that were written, or with
   * `undefined` if the whole state was replaced.
   */
  constructor(options: LifecycleOptions, onApplied: (system: readonly Key[] | undefined) => void) {
    this.#options = options;
    this.#onApplied = onApplied;
    this.snapshots = new Snapshots({
      ...options,
      onFatal: (error) => this.#damage.sendingFailed(error),
      drawId: () => drawHex(options.drawInteger, 32),
      watchDisk: () => this.#run.watchDisk(),
      onSent: (to, slot) => this.#run.replica?.trimmer.hold(to, slot, options.clock.nowMs()),
      onComplete: (meta) => this.#install(meta),
    });
    this.oldDirectory = new OldDirectory(options);
    this.#run = new ReplicaRun(options, this.snapshots);
    this.#damage = new DamagedStorage({
      ...options,
      run: this.#run,
      snapshots: this.snapshots,
      restart: (genesis, change) => this.#restart(genesis, change),
      useLatestMembership: (genesis) => this.#useLatestMembership(genesis),
    });
  }

  get replica(): Replica | undefined {
    return this.#run.replica;
  }

  /** The highest slot that this process has applied, even to a state that was since replaced. */
  get highestApplied(): Slot {
    return Math.max(this.#run.appliedBefore, this.replica?.store.appliedUpTo ?? 0);
  }

  /** Whether the state is being rebuilt, and is still behind what this process had applied. */
  get isReplaying(): boolean {
    return this.replica !== undefined && this.replica.store.appliedUpTo < this.highestApplied;
  }

  /** The membership according to the log or the state; `undefined` if neither is open yet. */
  get membership(): Membership | undefined {
    return this.#run.replica?.core.membership ?? this.#damage.offeredIn;
  }

  /** The lineage of the state that peers may fetch although the log is damaged. */
  get offeredLineage(): Lineage | undefined {
    return this.#damage.offeredLineage;
  }

  /** Why the replica is not running, as a message for the operator. */
  get waitsFor(): Notice {
    return this.oldDirectory.waitsFor ?? this.#run.waitsFor;
  }

  /**
   * Prevents further restarts. The current replica keeps running, and must be closed separately.
   */
  close(): void {
    this.#run.close();
    this.#damage.close();
    this.oldDirectory.close();
  }

  /** Like `close`, but also stops the current replica, without writing anything more. */
  halt(): void {
    this.close();
    this.#run.end();
  }

  /** Opens the log and state, and starts a replica. `genesis` is the founding membership. */
  begin(genesis: Membership): void {
    const { directory, onFatal, openStorage } = this.#options;
    this.#run.cancelDeferred();
    this.#leftBehind = undefined;
    const opened: StorageOpened = (error, storage, state) => {
      // Ignore open errors during shutdown, which causes them. The next start detects real damage.
      if (this.#run.isClosed) return;
      if (error !== undefined) runOrFail(this.#options, () => this.#damage.repair(error, state));
      else if (storage === undefined) onFatal(new Error('the storage did not open'));
      else runOrFail(this.#options, () => this.#noteBase(genesis, storage));
    };
    this.oldDirectory.prepare(directory.latest ?? genesis, (error) => {
      if (error === undefined) openStorage(genesis, opened);
      else opened(error);
    });
  }

  /**
   * Records in the log that it depends on the installed snapshot, before the replica starts. This
   * must follow the install, or a crash in between would leave the log without its state.
   */
  #noteBase(genesis: Membership, storage: OpenedStorage): void {
    const { log, recovered, store } = storage;
    if (store.base <= recovered.base) return this.#opened(genesis, storage);
    log.noteBase(store.base, (error) => {
      if (this.#run.isClosed) return;
      if (error !== undefined) this.#options.onFatal(error);
      else runOrFail(this.#options, () => this.#opened(genesis, storage));
    });
  }

  #opened(genesis: Membership, storage: OpenedStorage): void {
    const options = this.#options;
    suspectIfLogIsShort(options.directory, storage.recovered);
    this.#run.storage = storage;
    const { marked } = options.directory.diverged;
    if (marked !== undefined) return this.#damage.abandonTimeline(marked);
    this.#damage.reportStateSetAside();
    this.snapshots.begin(genesis, storage.store);
    const missing = missingState(genesis, storage, options.staging.hasSetAside());
    if (missing !== undefined) {
      this.#run.waitsFor = missing.reason;
      options.observe({ type: 'rebuilds', above: missing.above, ...because(missing.reason) });
      this.#useLatestMembership(genesis);
      return this.snapshots.rebuild(missing.above, genesis);
    }
    this.#run.waitsFor = notice('checking_state');
    this.#run.scrub = startScrub(options, storage.store, {
      watchDisk: () => this.#run.watchDisk(),
      onServable: () => this.#startReplica(genesis, storage),
      onDamaged: (error) => this.#damage.replaceState(error),
      onFatal: options.onFatal,
    });
  }

  /**
   * Fetches a snapshot from a member of a later epoch. Used when this replica's epoch has ended and
   * none of that epoch's members is left to send it the missing log slots.
   */
  continueFrom(later: Membership): void {
    const { directory, observe } = this.#options;
    const { genesis } = directory;
    const { replica, storage } = this.#run;
    if (replica === undefined || storage === undefined || genesis === undefined) return;
    if (this.#contradicted !== undefined && isSameMembership(later, this.#contradicted)) return;
    this.#leftBehind = { later, lineage: replica.repair.forks.lineage };
    directory.noteMembership(later);
    const reason = notice('missed_epoch', { epoch: later.epoch });
    this.#run.waitsFor = reason;
    const former = replica.core.membership;
    this.#run.end(() => {
      const above = storage.store.appliedUpTo;
      observe({ type: 'rebuilds', above, ...because(reason) });
      this.snapshots.begin(genesis, storage.store);
      this.#useLatestMembership(genesis);
      // If no peer has a newer state, restart on our own, which may be the latest that survives.
      const workOn = (): void => this.#restart(genesis, (done) => done());
      this.snapshots.rebuild(above, former, () => this.#run.defer(workOn));
    });
  }

  /** Switches to the latest recorded membership, since all founding members may be gone. */
  #useLatestMembership(genesis: Membership): void {
    const { directory, onMembership, self } = this.#options;
    const { incarnation, latest = genesis } = directory;
    if (latest.epoch <= genesis.epoch || memberOf(latest, self)?.incarnation !== incarnation)
      return;
    this.snapshots.setMembership(latest);
    onMembership(latest);
  }

  #startReplica(genesis: Membership, storage: OpenedStorage): void {
    assert(this.replica === undefined, 'one replica at a time runs on a log and a state');
    const { drawInteger, ...options } = this.#options;
    const epoch = findEpoch(genesis, storage.store, storage.recovered);
    const gap = firstGap(epoch, storage);
    if (gap !== undefined) {
      const reason = notice('log_lacks_command', { slot: gap });
      return this.#run.defer(() => this.#damage.abandonLog(reason, storage.store));
    }
    const records = caught(() => ({
      access: readAccess(storage.store),
      quotas: readQuotas(storage.store),
    }));
    if (records instanceof StorageError) {
      return this.#run.defer(() => this.#damage.repair(records, storage.store));
    }
    // The state and the log are now complete, so delete any damaged state that was set aside. Keep
    // it if this replica is suspect, since its log may then have lost its last writes.
    if (options.directory.suspicion === undefined) this.#damage.deleteStateSetAside();
    const onMembership = (next: Membership): void => {
      options.directory.noteMembership(next);
      this.snapshots.setMembership(next);
      options.onMembership(next);
    };
    onMembership(epoch.membership);
    const replica: Replica = new Replica({
      ...options,
      ...storage,
      ...records,
      onMembership,
      epoch,
      seed: drawInteger(32),
      firstNonce: drawInteger(52),
      bootNonce: drawHex(drawInteger, 16),
      onFatal: (error) => this.#damage.replicaFailed(replica, error),
      onApplied: this.#onApplied,
      onWrongState: (reason, mark) => this.#damage.diverged(reason, mark),
      fetchSnapshot: (from, above, failed) => {
        if (this.#run.isClosed) failed();
        else this.snapshots.pull(from, above, failed);
      },
    });
    this.#run.replica = replica;
    this.#onApplied(undefined);
  }

  /**
   * Installs the fetched snapshot as the state. Pending requests fail as they do at shutdown. Log
   * writes in progress are not lost, because the next run reads the log after they finish.
   */
  #install(meta: StateMeta): boolean {
    const slot = meta.appliedUpTo;
    const { directory, staging } = this.#options;
    const { genesis } = directory;
    const { storage } = this.#run;
    if (storage === undefined || genesis === undefined || this.#run.isClosed) return false;
    const { base, floor } = storage.recovered;
    if (slot <= storage.store.appliedUpTo || slot < Math.max(base, floor)) return false;
    if (!this.#continuesTimeline(storage, meta)) return false;
    this.#run.waitsFor = notice('installing_snapshot');
    this.#restart(genesis, (done) => {
      assertReplaceable(storage.store, slot);
      directory.noteLevel(levelOf(meta.membership ?? {}));
      staging.adopt();
      done();
    });
    return true;
  }

  /**
   * Whether a snapshot may replace the state. If it has another timeline, a replica that can run
   * leaves the decision to the majority (repair/forks.ts). One whose state is too old for its own
   * log cannot, and gives way.
   */
  #continuesTimeline({ store }: OpenedStorage, meta: StateMeta): boolean {
    if (this.replica !== undefined) return !this.replica.repair.forks.contradicts(meta.lineage);
    const comparison = compareLineages(this.#leftBehind?.lineage ?? store.lineage, meta.lineage);
    if (comparison.type !== 'forked') return true;
    if (this.#leftBehind !== undefined) {
      this.#contradicted = this.#leftBehind.later;
      return false;
    }
    const mark = { slot: meta.appliedUpTo, epoch: meta.membership?.epoch ?? FIRST_EPOCH };
    this.#damage.diverged(notice('log_differs_from_snapshot', { slot: comparison.slot }), mark);
    return false;
  }

  /** Stops the replica, lets `change` replace the state on disk, and restarts the replica. */
  #restart(genesis: Membership, change: (done: (error?: Error) => void) => void): void {
    this.#run.end(() =>
      change((error) => {
        if (error !== undefined) this.#options.onFatal(error);
        else if (!this.#run.isClosed) this.begin(genesis);
      }),
    );
  }
}
