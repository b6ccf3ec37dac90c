/**
 * One run of the replica, from start to stop: first a scrub (integrity check) of the state on disk,
 * then normal operation. A process has several runs if it restarts its replica (lifecycle.ts).
 */
import { type Notice, notice } from '../notices/notice.ts';
import type { Slot } from '../paxos/command.ts';
import { DamagedStateError } from '../storage/database/storage-error.ts';
import type { OpenedStorage } from '../storage/opened-storage.ts';
import type { Replica } from '../replica/replica.ts';
import type { HostOptions } from './host-options.ts';
import { runOrFail } from '../runtime/errors.ts';
import type { Scrub } from '../repair/scrub.ts';
import type { Snapshots } from './snapshots/snapshots.ts';

/** No-op disk timer, used while no replica is running. */
const NOTHING_WATCHED = (): void => undefined;

export class ReplicaRun {
  storage: OpenedStorage | undefined;
  replica: Replica | undefined;
  scrub: Scrub | undefined;
  /** Why the replica is not running, as a message for the operator. */
  waitsFor: Notice = notice('opening');
  /** The highest slot applied before the replica last restarted within this process. */
  appliedBefore: Slot = 0;
  readonly #options: HostOptions;
  readonly #snapshots: Snapshots;
  /** Changes whenever the replica starts or stops, which cancels deferred callbacks. */
  #number = 0;
  #isClosed = false;

  constructor(options: HostOptions, snapshots: Snapshots) {
    this.#options = options;
    this.#snapshots = snapshots;
  }

  /** Whether the host is closing, so that the replica will not be restarted. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Stops the scrub and snapshots. The replica must be closed separately. */
  close(): void {
    this.#isClosed = true;
    this.#snapshots.stop();
    this.scrub?.close();
  }

  /** Times a state read to detect a hung disk. Call the returned function when it completes. */
  watchDisk(): () => void {
    return this.replica?.diskWaits.begin(this.#options.clock.nowMs()) ?? NOTHING_WATCHED;
  }

  /** Cancels callbacks that were deferred earlier. */
  cancelDeferred(): void {
    this.#number += 1;
  }

  /**
   * Defers a callback, and drops it if the replica restarts or stops first. Use it for steps that
   * stop the replica, which must not run inside one of the replica's own callbacks.
   */
  defer(run: () => void): void {
    const number = this.#number;
    this.#options.scheduler.defer(() => {
      if (this.#number === number) runOrFail(this.#options, run);
    });
  }

  /** Stops the running replica. Calls `ended` once all disk writes have finished. */
  end(ended?: () => void): void {
    this.cancelDeferred();
    const { replica } = this;
    replica?.close('notReady');
    this.appliedBefore = Math.max(this.appliedBefore, replica?.store.appliedUpTo ?? 0);
    this.replica = undefined;
    this.scrub?.close();
    this.#snapshots.stop();
    if (ended === undefined) return;
    const resume = (error?: Error): void => {
      // A damaged state is not fatal here: it is about to be replaced, or reopened and rechecked.
      if (error !== undefined && !(error instanceof DamagedStateError))
        this.#options.onFatal(error);
      else if (!this.#isClosed) runOrFail(this.#options, ended);
    };
    if (replica === undefined) resume();
    else replica.flusher.whenIdle(resume);
  }
}
