/**
 * What a replica does before it opens a data directory from an old epoch, or with a legacy store:
 *
 * 1. It checks that there is room for the conversion. Until there is, it answers no probe.
 * 2. It waits until a quorum of voters answers with this version. Whoever restarts one machine after
 *    the other learns here, with the rest still serving, that the next one will pause the service.
 *    Nothing has changed so far, so the old version still starts on the directory. A replica that
 *    has missed a change of members would ask the wrong ones, until a peer shows it the later ones.
 * 3. It raises the directory's format, and converts a legacy store (conversion.ts).
 *
 * The replica then starts as usual, and leaves the old epoch (raise.ts).
 */
import { firstVersionOf } from '../levels/level-versions.ts';
import { type Notice, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { type Level, levelOf, NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import { type Incarnation, memberOf, type Membership, votersOf } from '../paxos/membership.ts';
import type { Database, WriteDone } from '../storage/database/database.ts';
import { caught, StorageError } from '../storage/database/storage-error.ts';
import type { EngineOptions } from '../storage/engine/open-engine.ts';
import { errorOf, resultOf, run, type Task } from '../storage/engine/task.ts';
import type { Network } from '../transport/network.ts';
import { clearRemains, convert, holdsLegacyStore } from './conversion.ts';
import { type Needs, needsOf, type Room } from './legacy-store/needs.ts';
import { endsOldEpochs, isOldEpoch } from './raise.ts';

export interface UpgradeSurroundings {
  /** The database of the current state. */
  readonly database: () => Database;
  /** The disk space to spare, which may be negative, and the memory for keys. */
  readonly room: () => Room;
  /** Tells the operator's log what the replica waits for, and how far it has got. */
  readonly onStep: (step: Notice) => void;
}

export interface OldDirectoryOptions {
  readonly self: ReplicaId;
  readonly upgrade: UpgradeSurroundings;
  readonly directory: {
    readonly incarnation: Incarnation;
    /** The level that the directory's format stands for. */
    readonly level: Level;
    noteLevel(level: Level): void;
  };
  readonly network: Pick<Network, 'probe'>;
  readonly staging: { open(fresh: boolean, done: WriteDone): void };
  readonly stagedEngine?: EngineOptions | undefined;
}

const NO_NEEDS: Needs = { records: 0, diskBytes: 0, memoryBytes: 0 };
const MIB = 1024 * 1024;
/** The log gets a line each time the conversion has advanced by this much. */
const LOGGED_PERCENT = 10;

export class OldDirectory {
  readonly #options: OldDirectoryOptions;
  #step: 'none' | 'measuring' | 'waiting' | 'converting' | 'closed' = 'none';
  #waitsFor: Notice | undefined;
  #logged = '';
  /** The membership whose quorum it waits for, while it does. */
  #awaited: Membership | undefined;
  #resume: WriteDone | undefined;

  constructor(options: OldDirectoryOptions) {
    this.#options = options;
  }

  /** While this is set, nothing else may use the data directory. */
  get waitsFor(): Notice | undefined {
    return this.#waitsFor;
  }

  /** A peer that has missed this replica's removal must not count it towards a quorum. */
  get answersProbes(): boolean {
    const isRemoved = this.#awaited && memberOf(this.#awaited, this.#options.self) === undefined;
    return this.#step !== 'measuring' && isRemoved !== true;
  }

  /** Calls `done` once the state can be opened as an engine. `latest` is the last known membership. */
  prepare(latest: Membership, done: WriteDone): void {
    const database = this.#options.upgrade.database();
    run(database, this.#prepare(database, latest), (outcome) => {
      this.#waitsFor = undefined;
      if (this.#step === 'closed') return;
      this.#step = 'none';
      done(errorOf(outcome));
    });
  }

  get awaitsQuorum(): boolean {
    return this.#awaited !== undefined;
  }

  /** Notes a membership that a running peer has sent (repair/missed-epochs.ts). */
  hear(shown: Membership): void {
    const { directory, self } = this.#options;
    if (shown.clusterId !== this.#awaited?.clusterId || shown.epoch <= this.#awaited.epoch) return;
    if (memberOf(shown, self)?.incarnation === directory.incarnation) this.#awaited = shown;
  }

  tick(): void {
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.(undefined);
  }

  close(): void {
    this.#step = 'closed';
  }

  *#prepare(database: Database, latest: Membership): Task<void> {
    const { directory, self, stagedEngine, staging, upgrade } = this.#options;
    // If the state cannot be read, the step that uses it fails, and the replica repairs it.
    const isLegacy = caught(() => holdsLegacyStore(database)) === true;
    const isOld = isOldEpoch(latest);
    const needs = isLegacy ? yield* this.#awaitRoom(database) : NO_NEEDS;
    if (isOld && directory.level < NEWEST_LEVEL) yield* this.#awaitQuorum(latest);
    if (this.#awaited !== undefined)
      upgrade.onStep(notice('raising_level', { level: levelOf(latest) }));
    this.#awaited = undefined;
    if (isOld) directory.noteLevel(NEWEST_LEVEL);
    if (isLegacy) {
      let copied = 0;
      const advance = (records: number): void => {
        copied += records;
        const percent = Math.floor((100 * copied) / Math.max(1, copied, needs.records));
        const logged = `${Math.floor(percent / LOGGED_PERCENT)}`;
        this.#enter('converting', notice('converting', { percent }), logged);
      };
      advance(0);
      // A half-received snapshot has the legacy store's format too.
      yield (done) => staging.open(true, done);
      const { clusterId } = latest;
      const identity = { clusterId, replicaId: self, incarnation: directory.incarnation };
      yield* convert(database, identity, stagedEngine, advance);
    }
    yield* clearRemains(database);
  }

  *#awaitRoom(database: Database): Task<Needs> {
    this.#enter('measuring', notice('checking_state'));
    const needs = yield* resultOf<Needs>((done) =>
      run(database, needsOf(database), (outcome) =>
        done(undefined, 'result' in outcome ? outcome.result : NO_NEEDS),
      ),
    );
    // The files of an unfinished copy will be deleted first.
    const files = yield* resultOf<ReadonlyMap<string, number>>((done) => database.files.list(done));
    const copiedBytes = [...files.values()].reduce((sum, bytes) => sum + bytes, 0);
    for (;;) {
      const room = this.#options.upgrade.room();
      const step = lackOf(needs, { ...room, diskBytes: room.diskBytes + copiedBytes });
      if (step === undefined) return needs;
      this.#enter('measuring', step, step.code);
      yield (done) => (this.#resume = done);
    }
  }

  /** Asks one voter at each tick. An answer counts until that voter's next one, or its failure. */
  *#awaitQuorum(membership: Membership): Task<void> {
    const { network, self } = this.#options;
    const { clusterId, quorums } = membership;
    const needed = Math.max(quorums.phase1, quorums.phase2);
    const voters = votersOf(membership);
    const toAsk = voters.filter(({ id }) => id !== self);
    const ready = new Set([self]);
    this.#awaited = membership;
    while (this.#awaited === membership) {
      const replicas = voters.map(({ id }) => id).filter((id) => !ready.has(id));
      const missing = needed - (voters.length - replicas.length);
      if (missing <= 0) return;
      const version = firstVersionOf(NEWEST_LEVEL);
      this.#enter('waiting', notice('upgrade_waits', { missing, replicas, version }));
      const voter = toAsk.shift();
      if (voter !== undefined) {
        network.probe(voter, (probed) => {
          if (probed?.clusterId === clusterId && endsOldEpochs(probed.version)) ready.add(voter.id);
          else ready.delete(voter.id);
          toAsk.push(voter);
        });
      }
      yield (done) => (this.#resume = done);
    }
    yield* this.#awaitQuorum(this.#awaited);
  }

  /** Ends the task, by throwing, if the host has closed. The log skips a repeated `logged`. */
  #enter(
    step: 'measuring' | 'waiting' | 'converting',
    waitsFor: Notice,
    logged = waitsFor.text,
  ): void {
    if (this.#step === 'closed') throw new StorageError('the replica is shutting down');
    this.#step = step;
    this.#waitsFor = waitsFor;
    if (logged !== this.#logged) this.#options.upgrade.onStep(waitsFor);
    this.#logged = logged;
  }
}

function lackOf(needs: Room, room: Room): Notice | undefined {
  if (needs.diskBytes > room.diskBytes) {
    const diskMiB = Math.ceil(needs.diskBytes / MIB);
    const moreMiB = Math.ceil((needs.diskBytes - room.diskBytes) / MIB);
    return notice('conversion_needs_disk', { diskMiB, moreMiB });
  }
  if (needs.memoryBytes <= room.memoryBytes) return undefined;
  return notice('conversion_needs_memory', {
    memoryMiB: Math.ceil(needs.memoryBytes / MIB),
    keyMemoryMiB: Math.floor(room.memoryBytes / MIB),
  });
}
