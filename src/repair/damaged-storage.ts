/**
 * Sets a damaged log, a damaged state or a diverged timeline aside, and restarts the replica without
 * it. README.md says what the replica may do meanwhile.
 */
import { because, type Notice, notice, type Reasoned, withNote } from '../notices/notice.ts';
import { Disagreement } from '../paxos/disagreement.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { latestOf, type Membership } from '../paxos/membership.ts';
import {
  DamagedItemError,
  DamagedStateError,
  isLogDamage,
} from '../storage/database/storage-error.ts';
import type { DivergenceMark } from '../storage/directory/directory-files.ts';
import type { Lineage } from '../storage/state/lineage.ts';
import type { State } from '../storage/state/state.ts';
import type { DivergenceStore, RepairEvent, SuspicionStore } from './ports.ts';
import { runOrFail } from '../runtime/errors.ts';
import { type Scrub, type ScrubSurroundings, startScrub } from './scrub.ts';
import type { CoreState } from '../paxos/core-state.ts';
import type { OpenedStorage } from '../storage/opened-storage.ts';
import type { StateDirectories } from '../storage/state/state-directories.ts';
import { keptPromise } from './fork-rules.ts';

/** The replica's current run (host/replica-run.ts). */
interface Run {
  readonly replica: { readonly core: CoreState } | undefined;
  readonly storage: OpenedStorage | undefined;
  readonly isClosed: boolean;
  waitsFor: Notice;
  defer(run: () => void): void;
  cancelDeferred(): void;
  end(ended?: () => void): void;
  watchDisk(): () => void;
}

export interface DamagedStorageOptions extends ScrubSurroundings {
  readonly self: ReplicaId;
  readonly directory: ScrubSurroundings['directory'] &
    SuspicionStore & {
      readonly genesis: Membership | undefined;
      readonly diverged: DivergenceStore;
    };
  readonly staging: Pick<StateDirectories, 'setAside' | 'hasSetAside' | 'discardSetAside'>;
  readonly run: Run;
  readonly snapshots: { begin(membership: Membership, store: State): void; stop(): void };
  readonly observe: (event: RepairEvent) => void;
  readonly onMembership: (membership: Membership) => void;
  readonly restartServer: () => void;
  /** Stops the replica, lets `change` replace the state on disk, and restarts the replica. */
  readonly restart: (genesis: Membership, change: (done: (error?: Error) => void) => void) => void;
  /** Passes the latest known membership to the network and to snapshot transfers. */
  readonly useLatestMembership: (genesis: Membership) => void;
}

export class DamagedStorage {
  readonly #options: DamagedStorageOptions;
  /** The state that peers may fetch although the log is damaged. */
  #offered: OfferedState | undefined;
  /** Whether the operator was told why the state was moved aside. */
  #isReported = false;

  constructor(options: DamagedStorageOptions) {
    this.#options = options;
  }

  /** The membership under which this replica serves snapshots despite a damaged log, if it does. */
  get offeredIn(): Membership | undefined {
    return this.#offered?.membership;
  }

  get offeredLineage(): Lineage | undefined {
    return this.#offered?.lineage;
  }

  close(): void {
    this.#offered?.close();
  }

  /** Recovers from log or state damage; other errors are fatal. `state` is the store, if open. */
  repair(error: Error, state: State | undefined): void {
    if (error instanceof DamagedStateError) this.replaceState(error);
    else if (isLogDamage(error))
      this.abandonLog(notice('log_damaged', { detail: error.message }), state);
    else this.#options.onFatal(error);
  }

  /** Handles the error that stopped a replica: repairs damage or divergence, otherwise exits. */
  replicaFailed(replica: Run['replica'], error: Error): void {
    const { onFatal, run, scheduler } = this.#options;
    if (error instanceof Disagreement) {
      const reason = notice('log_differs_from_leader', { slot: error.slot });
      return runOrFail(this.#options, () => this.diverged(reason, { slot: error.slot }));
    }
    if (!(error instanceof DamagedStateError) && !isLogDamage(error)) return onFatal(error);
    scheduler.defer(() => {
      if (run.replica !== replica) return;
      runOrFail(this.#options, () => this.repair(error, run.storage?.store));
    });
  }

  /** Handles a failure to read the state while sending it to a peer. */
  sendingFailed(error: Error): void {
    const { onFatal, run } = this.#options;
    if (run.replica !== undefined) return this.replicaFailed(run.replica, error);
    if (this.offeredIn !== undefined) return run.defer(() => this.#offered?.end(error));
    if (!(error instanceof DamagedStateError)) return onFatal(error);
    run.defer(() => this.replaceState(error));
  }

  /**
   * Durably marks the replica as diverged, and restarts the server, which then sets the data aside.
   * The restart ends all watches and drops all else that refers to revisions of this state.
   */
  diverged(cause: Notice, mark: DivergenceMark): void {
    const { directory, observe, restartServer, run } = this.#options;
    directory.diverged.mark(mark);
    observe({ type: 'diverged', ...because(notice('divergence_found', { cause })) });
    run.defer(() => {
      run.waitsFor = notice('diverged');
      run.end(restartServer);
    });
  }

  /** Sets diverged data aside, and records that a peer's state at `slot` or later is required. */
  abandonTimeline({ epoch, slot }: DivergenceMark): void {
    const { directory, observe, restart, run, self } = this.#options;
    const { diverged, genesis } = directory;
    const { storage } = run;
    if (genesis === undefined || storage === undefined || run.isClosed) return;
    const { log, recovered, store } = storage;
    run.waitsFor = notice('diverged');
    observe({ type: 'diverged', ...because(run.waitsFor) });
    this.#isReported = true;
    restart(genesis, (done) => {
      const finish = (error: Error | undefined): void => {
        if (run.isClosed) return;
        if (error === undefined) runOrFail(this.#options, () => diverged.unmark());
        done(error);
      };
      diverged.setAside((error) => {
        if (run.isClosed) return;
        if (error !== undefined) return done(error);
        if (epoch === undefined)
          return log.noteBase(Math.max(slot, recovered.base, store.base), finish);
        log.dropVotes(keptPromise(recovered, Math.max(epoch, genesis.epoch), self), slot, finish);
      });
    });
  }

  /** Stops serving the state, moves it aside, and fetches a new copy from a peer. */
  replaceState(damage: DamagedStateError): void {
    const { directory, restart, run, staging } = this.#options;
    const { genesis } = directory;
    this.#report(damageReport(damage));
    this.#isReported = true;
    if (genesis === undefined || run.isClosed) return;
    run.waitsFor = notice('replacing_state');
    restart(genesis, (done) => staging.setAside(done));
  }

  /** On opening storage, reports a damaged state that an earlier process moved aside. */
  reportStateSetAside(): void {
    if (this.#isReported || !this.#options.staging.hasSetAside()) return;
    this.#isReported = true;
    this.#report(because(notice('state_set_aside')));
  }

  /** Deletes the damaged state that was moved aside. Call it once a complete state exists again. */
  deleteStateSetAside(): void {
    this.#options.staging.discardSetAside();
    this.#isReported = false;
  }

  #report(why: Reasoned): void {
    this.#options.observe({ type: 'damagedState', ...why });
  }

  /** Permanently stops using a damaged log, which is kept until the replica is readmitted. */
  abandonLog(reason: Notice, state: State | undefined): void {
    const { directory, observe, run, useLatestMembership } = this.#options;
    directory.storeSuspicion(reason);
    observe({ type: 'suspect', ...because(reason) });
    run.waitsFor = notice('suspect', { cause: reason });
    const known = [directory.genesis, state?.epoch.membership, run.replica?.core.membership];
    if (run.replica === undefined && directory.genesis !== undefined) {
      useLatestMembership(directory.genesis);
    }
    run.end();
    const membership = latestOf(known);
    if (state?.durablyApplied === 0 && this.#options.staging.hasSetAside()) {
      const cause = notice('state_set_aside', {}, 'it was damaged, and was moved aside');
      run.waitsFor = withNote(run.waitsFor, notice('state_not_offered', { cause }));
    }
    if (state === undefined || state.durablyApplied === 0 || run.isClosed) return;
    if (directory.diverged.marked !== undefined) return;
    if (membership !== undefined) this.#offerState(state, membership);
  }

  #offerState(store: State, membership: Membership): void {
    const { run } = this.#options;
    this.#offered = new OfferedState({
      ...this.#options,
      store,
      membership,
      onEnded: (error) => {
        run.cancelDeferred();
        const cause = damageReport(error).reasonCode;
        run.waitsFor = withNote(run.waitsFor, notice('state_not_offered', { cause }));
      },
    });
  }
}

/** Reports damage to the state. Only `reason`, which is for the process log, may name the key. */
export function damageReport(damage: Error): Reasoned {
  const detail = damage instanceof DamagedItemError ? damage.withoutKey : damage.message;
  return { reason: damage.message, reasonCode: notice('state_unreadable', { detail }) };
}

export function divergedWarning(self: ReplicaId, { keptIn }: DivergenceStore): Notice | undefined {
  if (keptIn === undefined) return undefined;
  return notice('diverged_data_kept', { replica: self, folder: keptIn });
}

export interface OfferedStateOptions extends DamagedStorageOptions {
  readonly store: State;
  /** The latest membership that is known. */
  readonly membership: Membership;
  /** Called when the state is no longer offered to peers. */
  readonly onEnded: (error: Error) => void;
}

/**
 * The state of a replica whose log is damaged. The log may have lost votes, but everything in the
 * state was chosen, and may exist nowhere else. So peers that need a state may fetch this one once
 * it has been read completely without finding damage. If it cannot be read, the replica continues
 * without offering it.
 */
export class OfferedState {
  readonly #options: OfferedStateOptions;
  /** The integrity scan of the state. Still unset if its very first read finds damage. */
  #scrub: Scrub | undefined;
  #isOffered = false;

  constructor(options: OfferedStateOptions) {
    this.#options = options;
    const handlers = {
      watchDisk: () => options.run.watchDisk(),
      onServable: (): void => this.#begin(),
      onDamaged: (error: Error): void => this.end(error),
      onFatal: (error: Error): void => this.end(error),
    };
    const limits = { ...options.limits.scrub, waitMs: Number.POSITIVE_INFINITY };
    this.#scrub = startScrub(options, options.store, handlers, limits);
  }

  /** The membership of the offered state; `undefined` if peers cannot fetch it. */
  get membership(): Membership | undefined {
    return this.#isOffered ? this.#options.membership : undefined;
  }

  get lineage(): Lineage | undefined {
    return this.#isOffered ? this.#options.store.lineage : undefined;
  }

  #begin(): void {
    const { membership, onMembership, snapshots, store } = this.#options;
    this.#isOffered = true;
    onMembership(membership);
    snapshots.begin(membership, store);
  }

  /** Stops offering the state to peers, because it cannot be read. */
  end(error: Error): void {
    this.#isOffered = false;
    this.close();
    this.#options.snapshots.stop();
    this.#options.onEnded(error);
  }

  close(): void {
    this.#scrub?.close();
  }
}
