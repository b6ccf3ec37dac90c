/**
 * Downloads a peer's snapshot into a staging database, in chunks that the transport prefetches.
 * Progress is stored with the chunks, so a transfer can resume after a lost connection or a
 * restart. Invalid data is discarded, and the transfer starts again.
 */
import type { DiskSpace, ReceiverFact } from '../../replica/ports.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Database } from '../../storage/database/database.ts';
import type { StagingOptions } from '../../storage/engine/staged-engine.ts';
import { type Added, Staging } from '../../storage/state/snapshot-staging.ts';
import type { StateMeta } from '../../storage/state/state-meta.ts';
import { DamagedStateError, DiskFullError } from '../../storage/database/storage-error.ts';
import { unreachable } from '../../runtime/assert.ts';
import type { Fetched, Network, SnapshotResponse, SnapshotPart } from '../../transport/network.ts';
import type { SnapshotTransfer } from '../api.ts';
import type { SnapshotLimits } from '../../replica/limits.ts';

/** The idle timeout of a chunk request, if the link to the peer has dropped since it was sent. */
const SILENT_MS = 2_000;
/** Backoff after a transfer runs out of disk space, as a multiple of that transfer's duration. */
const NO_SPACE_BACKOFF = 5;

/** Stores a snapshot while it downloads, then installs it as the replica's state. */
export interface StagingArea {
  /** Opens the staging database left by an earlier transfer, or an empty one if `fresh`. */
  open(fresh: boolean, done: (error: Error | undefined, database?: Database) => void): void;
  /**
   * Installs the most recently opened staging database as the replica's state, atomically and
   * durably. The old state must no longer be in use. Throws if the disk fails.
   */
  adopt(): void;
  /**
   * Moves a damaged state aside, since it may be the only copy, and puts an empty one in its place.
   * Durable when `done` is called.
   */
  setAside(done: (error: Error | undefined) => void): void;
  /** Whether a damaged state was moved aside and still exists. */
  hasSetAside(): boolean;
  /** Deletes a damaged state, and a former incarnation's data. Throws if the disk fails. */
  discardSetAside(): void;
}

export interface SnapshotReceiverOptions extends StagingOptions {
  /**
   * The peer to fetch from. An interrupted transfer resumes from its original sender instead, if
   * `mayContinue` allows it.
   */
  readonly from: ReplicaId;
  /** Whether an earlier transfer from this peer may continue. */
  readonly mayContinue: (id: ReplicaId) => boolean;
  /** The snapshot must be at a slot above this one. */
  readonly above: Slot;
  readonly epoch: Epoch;
  readonly network: Network;
  readonly area: StagingArea;
  readonly diskSpace: Pick<DiskSpace, 'isExhausted'>;
  readonly clock: Clock;
  readonly limits: SnapshotLimits;
  readonly onFact: (fact: ReceiverFact, slot: Slot) => void;
  /** Called once the complete snapshot is durable in the staging database, before its install. */
  readonly onComplete: (meta: StateMeta) => void;
  /** Called if the snapshot could not be fetched from this peer. */
  readonly onFailed: () => void;
  readonly onFatal: (error: Error) => void;
}

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  #staging: Staging | undefined;
  #from: ReplicaId;
  /** Consecutive chunk requests that got no response. */
  #failures = 0;
  /** How many times the snapshot transfer has started from scratch. */
  #beginnings = 0;
  #askAgainAtMs: number | undefined;
  /** When the pending request was sent, or last made progress; `undefined` if none is pending. */
  #askedAtMs: number | undefined;
  /** Whether the link has dropped since the last request, which may therefore have been lost. */
  #wasLinkLost = false;
  /** Numbers the requests, so that late answers to earlier ones can be ignored. */
  #requests = 0;
  /** Whether the staging database started empty, with no data from an earlier transfer. */
  #isFresh = false;
  #expectedBytes: number | undefined;
  readonly #startedAtMs: number;
  /** Set while the receiver backs off for lack of disk space. */
  #backOffUntilMs: number | undefined;
  #isEnded = false;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
    this.#from = options.from;
    this.#startedAtMs = options.clock.nowMs();
  }

  /** The peer sending the snapshot. A resumed transfer can keep its original sender. */
  get from(): ReplicaId {
    return this.#from;
  }

  /** Progress of the snapshot download; all zeros before the first response. */
  get progress(): Omit<SnapshotTransfer, 'direction' | 'peer'> {
    const { slot = 0, records = 0, bytes = 0 } = this.#staging?.progress ?? {};
    const expectedBytes = this.#expectedBytes;
    return { slot, records, bytes, ...(expectedBytes === undefined ? {} : { expectedBytes }) };
  }

  start(): void {
    this.#open(false, (staging) => {
      const { above, mayContinue, onFact } = this.#options;
      const { from, slot } = staging.progress;
      const continues = slot > above && (from === this.#options.from || mayContinue(from));
      if (!continues) return this.#restart('begun');
      this.#from = from;
      onFact('resumed', slot);
      this.#ask(staging);
    });
  }

  tick(): void {
    const { clock, diskSpace, network } = this.#options;
    if (clock.nowMs() >= (this.#backOffUntilMs ?? Infinity) && !diskSpace.isExhausted)
      return this.#fail();
    this.#wasLinkLost ||= !network.isLinked(this.#from);
    const isOverdue = clock.nowMs() - (this.#askedAtMs ?? Infinity) >= SILENT_MS;
    if (isOverdue && this.#wasLinkLost) return this.#giveUp();
    if (this.#askAgainAtMs === undefined || clock.nowMs() < this.#askAgainAtMs) return;
    this.#askAgainAtMs = undefined;
    if (this.#staging !== undefined) this.#ask(this.#staging);
  }

  /** Stops the transfer. No more callbacks are called. */
  stop(): void {
    this.#isEnded = true;
    this.#askAgainAtMs = undefined;
  }

  #open(fresh: boolean, done: (staging: Staging) => void): void {
    const { area, lock } = this.#options;
    lock.whenFree(() => {
      if (this.#isEnded) return;
      area.open(fresh, (error, database) => {
        if (this.#isEnded) return;
        if (error !== undefined || database === undefined) {
          return this.#diskFailed(error ?? new Error('the staging database did not open'));
        }
        this.#staging = new Staging(database, this.#options);
        done(this.#staging);
      });
    });
  }

  #restart(fact: ReceiverFact): void {
    this.#beginnings += 1;
    if (this.#beginnings > this.#options.limits.tries) return this.#fail();
    this.#from = this.#options.from;
    this.#isFresh = true;
    this.#open(true, (staging) => {
      this.#options.onFact(fact, 0);
      this.#ask(staging);
    });
  }

  #ask(staging: Staging): void {
    const { above, clock, epoch, limits, network } = this.#options;
    const { after, chunks, id } = staging.progress;
    const number = (this.#requests += 1);
    this.#askedAtMs = clock.nowMs();
    this.#wasLinkLost = false;
    const request = { epoch, above, id, index: chunks, after, maxBytes: limits.chunkBytes };
    const isWanted = (): boolean => !this.#isEnded && number === this.#requests;
    const done: Fetched<SnapshotResponse> = (answer, hasNext = false) => {
      if (!isWanted()) return;
      this.#askedAtMs = undefined;
      this.#receive(staging, answer, hasNext);
    };
    network.fetchSnapshot(this.from, request, done, () => {
      if (!isWanted()) return false;
      this.#askedAtMs = clock.nowMs();
      this.#wasLinkLost = false;
      return true;
    });
  }

  #receive(staging: Staging, answer: SnapshotResponse | undefined, hasNext: boolean): void {
    if (answer === undefined) return this.#retryLater();
    this.#failures = 0;
    switch (answer.type) {
      case 'snapshotChunk':
        return this.#add(staging, answer, hasNext);
      case 'snapshotGone':
        return this.#restart('begunAnew');
      case 'snapshotBehind':
        return this.#fail();
      default:
        return unreachable(answer);
    }
  }

  #retryLater(): void {
    const { clock, limits } = this.#options;
    this.#failures += 1;
    if (this.#failures >= limits.tries) return this.#giveUp();
    this.#askAgainAtMs = clock.nowMs() + limits.retryMs;
  }

  /** Gives up on the sender. A transfer resumed from another peer restarts with `options.from`. */
  #giveUp(): void {
    this.#failures = 0;
    this.#requests += 1;
    this.#askedAtMs = undefined;
    this.#askAgainAtMs = undefined;
    if (this.#from === this.#options.from) this.#fail();
    else this.#restart('begunAnew');
  }

  #add(staging: Staging, answer: SnapshotPart, hasNext: boolean): void {
    const { above, diskSpace, onFact } = this.#options;
    if (diskSpace.isExhausted) return this.#backOff(answer.slot);
    const { id, slot } = staging.progress;
    const isFirst = id === '' && answer.slot > above;
    if (isFirst) staging.begin({ from: this.from, id: answer.id, slot: answer.slot });
    else if (id !== answer.id || slot !== answer.slot) return this.#restart('refusedChunk');
    this.#expectedBytes = answer.expectedBytes;
    const done = (error: Error | undefined, added: Added): void => {
      if (error !== undefined) return this.#diskFailed(error);
      if (this.#isEnded) return;
      if (added === 'refused') return this.#restart('refusedChunk');
      if (added === 'more') return this.#ask(staging);
      onFact('complete', answer.slot);
      this.#finish(staging);
    };
    staging.add(answer, done, hasNext);
  }

  /** Discards the partial snapshot and backs off. The replica needs the remaining disk space. */
  #backOff(slot: Slot): void {
    const { clock, onFact } = this.#options;
    onFact('noSpace', slot);
    this.#open(true, () => {
      this.#backOffUntilMs = clock.nowMs() + NO_SPACE_BACKOFF * (clock.nowMs() - this.#startedAtMs);
    });
  }

  #finish(staging: Staging): void {
    const { onComplete } = this.#options;
    staging.finish((error, isWhole) => {
      if (error !== undefined) return this.#diskFailed(error);
      if (this.#isEnded) return;
      if (!isWhole) return this.#restart('damagedStaging');
      this.stop();
      onComplete(staging.meta);
    });
  }

  /**
   * Handles a disk error in the staging database. It is not in use yet, so it is discarded if it is
   * damaged or the disk is full. If it was left by an earlier transfer, it is discarded after any
   * error, because it could otherwise make every start of the replica fail.
   */
  #diskFailed(error: Error): void {
    if (error instanceof DiskFullError) return this.#makeRoom(error);
    const isLost = error instanceof DamagedStateError || !this.#isFresh;
    if (!isLost) this.#options.onFatal(error);
    else if (!this.#isEnded) this.#restart('damagedStaging');
  }

  #makeRoom(error: DiskFullError): void {
    const { area, onFatal } = this.#options;
    area.open(true, () => onFatal(error));
  }

  #fail(): void {
    if (this.#isEnded) return;
    this.stop();
    this.#options.onFailed();
  }
}
