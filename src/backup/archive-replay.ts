/**
 * Point-in-time recovery: loads a base of an archive into a temporary engine, and applies the log
 * after it with the replicas' own applier. It reaches the target exactly, or fails.
 */
import type { Flaw } from '../kv/soundness/repair-draft.ts';
import { assert } from '../runtime/assert.ts';
import type { Level } from '../paxos/cluster-level.ts';
import type { Slot } from '../paxos/command.ts';
import { Replay } from '../recovery/replay.ts';
import type { StateClock } from '../recovery/token-ageing.ts';
import { commandsToApply, wallMsOf } from '../applier/applier.ts';
import { fillState, flushState } from '../storage/directory/new-state.ts';
import { flawsOf, repairState } from '../storage/directory/state-repair.ts';
import type { Engine } from '../storage/engine/engine.ts';
import type { LogFile, LogHead } from '../storage/log/log-file.ts';
import { backupOf, type ByteStream } from '../recovery/backup-streams.ts';
import type { Database } from '../storage/database/database.ts';
import { areOtherRuns, runAt } from '../storage/state/lineage.ts';
import { missingText, otherHistoryText, unknownEndText } from './archive-check.ts';
import { momentText, type Piece, type Position } from './archive-names.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { metered, type Reporter } from './reporter.ts';
import { ambiguous, type Goal } from './restore-goal.ts';

export interface Replayed {
  /** When the restored revision was written, or the base backup's time if it had that revision. */
  readonly wallMs: number;
  readonly clock: StateClock;
  /** Streams the state as a backup. */
  readonly open: () => ByteStream;
  /** What had to be repaired before the log could be applied. */
  readonly repairs: readonly Flaw[];
  /** Checks the whole state. */
  readonly flaws: () => readonly Flaw[];
}

/** Lends an empty database, and deletes it afterwards. */
export type WithDatabase = <Result>(
  use: (database: Database) => Promise<Result>,
) => Promise<Result>;

interface Job {
  readonly archive: Archive;
  readonly goal: Goal;
  readonly withDatabase: WithDatabase;
  readonly reporter: Reporter;
  /** Makes the replay end wherever the log ends. Called if slots up to the goal's end are missing. */
  readonly onObstacle?: (why: string) => void;
}

/** Replay keeps no key history, so that memory and disk use do not grow with the log's length. */
const REPLAY_STATE = { historyRevisions: 1, cacheBytes: 16 * 1024 * 1024 };

/** Rebuilds the goal's state and passes it to `use`. Skips damaged base backups. */
export async function withReplay<Result>(
  job: Job,
  use: (replayed: Replayed) => Promise<Result>,
): Promise<Result> {
  for (const base of job.goal.bases.toReversed()) {
    const outcome = await job.withDatabase(async (database) => {
      const loaded = await loadBase(job, base, database);
      if (typeof loaded === 'string') return loaded;
      const { engine, head, level } = loaded;
      const replay = new LogReplay(job, { engine, level, base });
      const wallMs = await replay.run().catch(async (error: unknown) => {
        if (error instanceof BackupError) await job.archive.refuseIfPruned(base);
        throw error;
      });
      await flushState(engine);
      const { clusterId, epoch } = head;
      const state = {
        open: () => backupOf(engine, { clusterId, epoch }, level),
        flaws: () => flawsOf(engine),
      };
      const clock = replay.clock ?? head.clock ?? base;
      return { result: await use({ wallMs, clock, repairs: replay.repairs, ...state }) };
    });
    if (typeof outcome === 'object') return outcome.result;
    await job.archive.refuseIfPruned(base);
    job.reporter.note(`Warning: ${outcome}`);
  }
  throw new BackupError('not-restorable', 'no base from before that moment is intact');
}

/** Loads a base backup into `database`. Returns an error message if the backup is damaged. */
async function loadBase({ archive, reporter }: Job, base: Piece, database: Database) {
  // Only read errors mean a damaged backup. Engine errors, such as a full disk, are rethrown.
  let isReading = true;
  try {
    return await archive.withBase(base, async ({ content, head, level }) => {
      async function* items() {
        isReading = true;
        for await (const batch of metered(
          content.items,
          reporter.meter('keys'),
          ({ length }) => length,
        )) {
          isReading = false;
          yield batch;
          isReading = true;
        }
      }
      isReading = false;
      const source = {
        items: items(),
        get meta() {
          return content.meta;
        },
      };
      const owner = { clusterId: head.clusterId, replicaId: 0, incarnation: '' };
      return { head, level, engine: await fillState(database, owner, source, REPLAY_STATE) };
    });
  } catch (error) {
    if (!isReading) throw error;
    return archive.damageOf(base, error);
  }
}

class LogReplay {
  repairs: readonly Flaw[] = [];
  readonly #job: Job;
  readonly #goal: Goal;
  readonly #engine: Engine;
  readonly #replay: Replay;
  /** What is wrong with each log file that could not be used, by its name. */
  readonly #damaged = new Map<string, string>();
  #wallMs: number;
  /** Whether the next slot was written after the goal's time. */
  #isAtTime = false;
  /** Identifies the history that has been replayed so far. */
  #run: number | undefined;
  /** The last point at which the replayed state matched the state that a replica reported. */
  #confirmed: Omit<Position, 'slot'>;
  #differs = false;

  constructor(job: Job, { base, engine, level }: { base: Piece; engine: Engine; level: Level }) {
    this.#job = job;
    this.#goal = job.goal;
    this.#engine = engine;
    this.#replay = new Replay(engine, level, job.goal.revision);
    this.#replay.repair = () => void (this.repairs = repairState(engine));
    this.#wallMs = base.wallMs;
    this.#run = base.run;
    this.#confirmed = base;
  }

  /** Replays the log up to the target, and resolves with the time of the restored revision. */
  async run(): Promise<number> {
    const from = this.#engine.appliedUpTo;
    const meter = this.#job.reporter.meter('slots', this.#goal.slot - from);
    try {
      // After a damaged file, look again: another writer's files may have the same slots.
      while (await this.#followChain((slot) => meter.at(slot - from)));
    } finally {
      meter.end();
    }
    const { onObstacle } = this.#job;
    if (onObstacle !== undefined) {
      if (this.#engine.appliedUpTo < this.#goal.end.slot) onObstacle(await this.#obstacle());
      return this.#wallMs;
    }
    if (this.#differs)
      throw stoppedAt(
        this.#confirmed,
        'the replayed log does not lead to the state that the cluster had',
      );
    if (!this.#hasArrived) throw stoppedAt(this.#moment, await this.#obstacle());
    for (const damage of this.#damaged.values()) this.#job.reporter.note(`Warning: ${damage}`);
    return this.#wallMs;
  }

  get clock(): StateClock | undefined {
    return this.#replay.clock;
  }

  get #moment(): Omit<Position, 'slot'> {
    return { revision: this.#engine.revision, wallMs: this.#wallMs };
  }

  get #hasArrived(): boolean {
    const { latest, revision, slot, timeMs } = this.#goal;
    if (revision !== undefined) return this.#engine.revision === revision;
    if (this.#isAtTime) return true;
    if (latest === undefined || this.#engine.appliedUpTo < Math.max(slot, latest.slot))
      return false;
    return timeMs === undefined || latest.wallMs >= timeMs;
  }

  /** Applies consecutive log files up to the target. Returns true if it hit a damaged file. */
  async #followChain(onProgress: (slot: Slot) => void): Promise<boolean> {
    const { archive } = this.#job;
    const chain = archive.chainAfter(
      this.#engine.appliedUpTo,
      ({ name }) => !this.#damaged.has(name),
    );
    for await (const [piece, read] of archive.readLogs(chain)) {
      if (this.#hasArrived) break;
      const file = await read.catch((error: unknown) => archive.damageOf(piece, error));
      const damage = typeof file === 'string' ? file : await this.#apply(piece, file);
      if (damage !== undefined) {
        this.#damaged.set(piece.name, damage);
        return true;
      }
      onProgress(piece.slot);
    }
    return false;
  }

  /** Returns why the file cannot be used, if so. */
  async #apply(piece: Piece, { commands, head }: LogFile): Promise<string | undefined> {
    const engine = this.#engine;
    const { revision, slot, timeMs = Infinity } = this.#goal;
    assert(head.first <= engine.appliedUpTo + 1, 'a replay skips no slot');
    if (areOtherRuns(this.#run, runAt(head.runs, engine.appliedUpTo)))
      return otherHistoryText(this.#job.archive, piece);
    for (const command of commands.slice(engine.appliedUpTo + 1 - head.first)) {
      // A batch without a wall clock gets that of the log file.
      const wallMs = wallMsOf(command) || head.wallMs;
      if (wallMs > timeMs && commandsToApply(command, engine.ballot).length > 0) {
        if (engine.appliedUpTo < slot) throw ambiguous(timeMs, [this.#moment]);
        this.#isAtTime = true;
        return undefined;
      }
      const before = engine.revision;
      await this.#replay.apply(engine.appliedUpTo + 1, command);
      assert(engine.revision <= (revision ?? Infinity), 'a replay stops at its revision');
      if (engine.revision > before) this.#wallMs = wallMs;
      if (engine.revision === revision) return undefined;
    }
    this.#run = piece.run;
    this.#compare(head);
    return undefined;
  }

  /**
   * Compares the replayed state with the revision and hash in a log file's header. Only the last
   * comparison counts, because an earlier hash may come from a diverged replica.
   */
  #compare({ state }: LogHead): void {
    if (state === undefined) return;
    const { hash, revision } = this.#engine;
    // Skip hashes from the legacy storage format, which are longer and not comparable.
    this.#differs =
      state.revision !== revision || (state.hash.length === hash.length && state.hash !== hash);
    if (!this.#differs) this.#confirmed = this.#moment;
  }

  async #obstacle(): Promise<string> {
    const { archive } = this.#job;
    const { end, latest } = this.#goal;
    const { appliedUpTo } = this.#engine;
    if (appliedUpTo >= end.slot)
      return latest !== undefined
        ? `the archive ends earlier, at ${new Date(end.wallMs).toISOString()}`
        : unknownEndText(archive);
    let last = end.slot;
    for await (const { first, name } of archive.logAfter(appliedUpTo)) {
      if (this.#damaged.has(name)) continue;
      last = first - 1;
      break;
    }
    return [...this.#damaged.values(), missingText(appliedUpTo + 1, last)].join('; ');
  }
}

function stoppedAt(moment: Omit<Position, 'slot'>, why: string): BackupError {
  const text = `the last moment before that is ${momentText(moment)}`;
  return new BackupError('not-restorable', why, { instead: [{ revision: moment.revision, text }] });
}
