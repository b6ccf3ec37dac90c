/**
 * A backup that contains every write that was acknowledged before it was requested. The replica
 * asks the leader for the slot of the last such write, and waits until its own state on the disk
 * includes that slot. Then it reads a snapshot of the state piece by piece, and keeps working
 * meanwhile.
 */
import type { Slot } from '../../paxos/command.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import { type BackupHead, BackupWriter } from '../../storage/state/backup-file.ts';
import { META_KEY } from '../../storage/state/state-meta.ts';
import { DamagedStateError } from '../../storage/database/storage-error.ts';
import type { StateView } from '../../storage/state/state-view.ts';
import type { WatchScan } from '../../storage/database/scans.ts';
import type { Clock, Scheduler } from '../../runtime/clock.ts';
import type { Replica } from '../replica.ts';
import type { NotDoneReason } from '../outcomes.ts';

/** A backup: the state at one slot, in a checksummed format (storage/state/backup-file.ts). */
export interface Backup {
  readonly clusterId: string;
  readonly slot: Slot;
  /**
   * Reads the backup's next chunk; `undefined` after the last one. Call it again only when `done`
   * has been called, and never after an error.
   */
  next(done: (error: Error | undefined, piece: Uint8Array | undefined) => void): void;
  /** Releases the backup. Must not be called while a chunk is being read. */
  close(): void;
}

export type BackupOutcome =
  | { readonly type: 'backup'; readonly backup: Backup }
  | { readonly type: 'notDone'; readonly reason: NotDoneReason };

const PIECE_BYTES = 256 * 1024;

export interface BackupOptions {
  readonly replica: Replica;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly scheduler: Scheduler;
  readonly tickMs: number;
  /** Maximum wait before the backup's first byte. */
  readonly deadlineMs: number;
  /** Has a function for each backup that waits for a flush. A shutdown calls them last. */
  readonly waiting: Set<() => void>;
}

export function openBackup(options: BackupOptions, done: (outcome: BackupOutcome) => void): void {
  const { deadlineMs, replica } = options;
  replica.read({ consistency: 'linearizable', deadlineMs }, (grant) => {
    if (grant.type === 'granted') waitForDisk(options, grant.readIndex, done);
    else done({ type: 'notDone', reason: grant.reason });
  });
}

/** Polls until a flush has made the state durable up to `upTo`, then opens the backup. */
function waitForDisk(
  options: BackupOptions,
  upTo: Slot,
  done: (outcome: BackupOutcome) => void,
): void {
  const { clock, deadlineMs, replica, scheduler, tickMs, waiting } = options;
  const untilMs = clock.nowMs() + deadlineMs;
  replica.flusher.expedite(upTo);
  const look = (): BackupOutcome | undefined => {
    if (replica.isStopped || isInDoubt(replica)) return { type: 'notDone', reason: 'notReady' };
    if (replica.store.durablyApplied >= upTo) return begin(options);
    return clock.nowMs() >= untilMs ? { type: 'notDone', reason: 'deadline' } : undefined;
  };
  const outcome = look();
  if (outcome !== undefined) return done(outcome);
  const lookAgain = (): void => {
    const later = look();
    if (later === undefined) return;
    stop();
    waiting.delete(lookAgain);
    done(later);
  };
  const stop = scheduler.every(tickMs, lookAgain);
  waiting.add(lookAgain);
}

/** Peers compare their hashes after a delay, so a doubt may concern a state that is being read. */
function isInDoubt({ core, repair }: Replica): boolean {
  return repair.divergence.isInDoubt(leaderOf(core));
}

function begin({ clock, replica, wallMs }: BackupOptions): BackupOutcome {
  const view = viewOf(replica, () => replica.diskWaits.begin(clock.nowMs()));
  if (view === undefined) return { type: 'notDone', reason: 'notReady' };
  const { membership } = replica.core;
  const { clusterId } = membership;
  const { epoch, revision, slot } = view;
  // A follower that has just started knows the time only from the leader's heartbeats.
  const clusterMs = Math.max(replica.clusterTimeMs(), replica.core.stampMs);
  const head = { clusterId, epoch, slot, revision, clock: { wallMs: wallMs(), clusterMs } };
  const backup = new OpenBackup(replica, view, head, levelOf(membership));
  return { type: 'backup', backup };
}

function viewOf({ store }: Replica, watchScan: WatchScan): StateView | undefined {
  try {
    return store.openView(watchScan, 'items');
  } catch (error) {
    if (!(error instanceof DamagedStateError)) throw error;
    store.onDamage(error);
    return undefined;
  }
}

class OpenBackup implements Backup {
  readonly slot: Slot;
  readonly clusterId: string;
  readonly #head: BackupHead;
  readonly #level: Level;
  readonly #replica: Replica;
  readonly #view: StateView;
  readonly #writer = new BackupWriter();
  #after: Uint8Array | undefined;
  #stage: 'head' | 'records' | 'end' = 'head';

  constructor(replica: Replica, view: StateView, head: BackupHead, level: Level) {
    this.#replica = replica;
    this.#view = view;
    this.slot = view.slot;
    this.clusterId = head.clusterId;
    this.#head = head;
    this.#level = level;
  }

  next(done: (error: Error | undefined, piece: Uint8Array | undefined) => void): void {
    switch (this.#stage) {
      case 'head':
        this.#stage = 'records';
        return done(undefined, this.#writer.head(this.#head, this.#level));
      case 'records':
        return this.#readRecords(done);
      case 'end':
        return done(undefined, undefined);
    }
  }

  close(): void {
    this.#view.close();
  }

  #readRecords(done: (error: Error | undefined, piece: Uint8Array | undefined) => void): void {
    this.#view.read(this.#after, PIECE_BYTES, (error, { entries, more, records }) => {
      if (error instanceof DamagedStateError) this.#replica.store.onDamage(error);
      if (error !== undefined) return done(error, undefined);
      if (isInDoubt(this.#replica))
        return done(
          new Error('the state of this replica is in doubt: back up from another one'),
          undefined,
        );
      const [key] = entries.at(-1) ?? [];
      this.#after = key ?? this.#after;
      if (more) return done(undefined, this.#writer.frame(entries, records));
      this.#stage = 'end';
      const isWhole = key !== undefined && META_KEY.equals(key);
      if (!isWhole) return done(new Error('the state has no meta record'), undefined);
      done(undefined, this.#writer.lastFrame(entries));
    });
  }
}
