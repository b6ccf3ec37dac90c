/**
 * Point-in-time recovery: loads a base of an archive into a temporary engine, and applies the log
 * after it with the replicas' own applier. It reaches the target exactly, or fails.
 */
import { rm } from 'node:fs/promises';
import type { Level } from '../paxos/cluster-level.ts';
import type { Slot } from '../paxos/command.ts';
import { CommandError, EXIT } from '../process/exit-status.ts';
import { Replay } from '../recovery/replay.ts';
import { wallMsOf } from '../replica/applier.ts';
import { openLevelDatabase } from '../storage/database/level-database.ts';
import { fillState, flushState } from '../storage/directory/new-state.ts';
import type { Engine } from '../storage/engine/engine.ts';
import type { LogFile, LogHead } from '../storage/log/log-file.ts';
import { backupOf, type ByteStream } from '../storage/state/backup-streams.ts';
import type { Database } from '../storage/database/database.ts';
import { missingText, unknownEndText } from './archive-check.ts';
import { type Archive, momentText, type Piece, type Position } from './archive.ts';
import { metered, type Reporter } from './reporter.ts';

/** The revision or time to restore. If neither is set, the latest state is restored. */
export interface Target {
  readonly revision?: number | undefined;
  readonly timeMs?: number | undefined;
}

export interface Replayed {
  /** When the restored revision was written, or the base backup's time if it had that revision. */
  readonly wallMs: number;
  /** Streams the state as a backup. */
  readonly open: () => ByteStream;
}

interface Job {
  readonly archive: Archive;
  readonly target: Target;
  readonly reporter: Reporter;
}

/** Replay keeps no key history, so that memory and disk use do not grow with the log's length. */
const REPLAY_STATE = { historyRevisions: 1, cacheBytes: 16 * 1024 * 1024 };

/** Rebuilds the target state in `directory` and passes it to `use`. Skips damaged base backups. */
export async function withReplay<Result>(
  job: Job,
  directory: string,
  use: (replayed: Replayed) => Promise<Result>,
): Promise<Result> {
  const { archive, reporter } = job;
  archive.requireIdentity();
  const bases = await basesBefore(job);
  for (const base of bases.toReversed()) {
    const database = await openLevelDatabase(directory);
    try {
      const loaded = await loadBase(job, base, database);
      if (typeof loaded === 'string') {
        reporter.note(`Warning: ${loaded}`);
        continue;
      }
      const { engine, head, level } = loaded;
      const goal = await goalOf(job, base, bases.at(-1) ?? base);
      const wallMs = await new LogReplay(job, goal, { engine, level, base }).run();
      await flushState(engine);
      return await use({ wallMs, open: () => backupOf(engine, head) });
    } finally {
      await database.close();
      await rm(directory, { recursive: true, force: true });
    }
  }
  throw failure('no base from before that moment is intact');
}

async function basesBefore({ archive, target }: Job): Promise<readonly Piece[]> {
  const all = await archive.bases();
  const [oldest] = all;
  if (oldest === undefined) throw failure('the archive has no complete base');
  const bases = all.filter((base) => isAtOrBefore(base, target));
  if (bases.length === 0) throw failure(`the archive begins later, at ${momentText(oldest)}`);
  return bases;
}

function isAtOrBefore(
  position: Position,
  { revision = Infinity, timeMs = Infinity }: Target,
): boolean {
  return position.revision <= revision && position.wallMs <= timeMs;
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
          reporter.meter('keys of the base'),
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

/** How far to replay the log, as determined from the archive's file names and latest.json. */
interface Goal {
  /** The last slot of the newest archive file that is not past the restore target. */
  readonly slot: Slot;
  /** The latest position that the archive has recorded, even if its log file is now missing. */
  readonly end: Position;
  readonly isEndKnown: boolean;
}

async function goalOf({ archive, target }: Job, base: Piece, newest: Piece): Promise<Goal> {
  const latest = await archive.latest();
  let end: Position = latest !== undefined && latest.slot >= newest.slot ? latest : newest;
  let { slot } = newest;
  for await (const piece of archive.logAfter(base.slot)) {
    if (isAtOrBefore(piece, target)) slot = Math.max(slot, piece.slot);
    if (piece.slot > end.slot) end = piece;
  }
  return { slot, end, isEndKnown: latest !== undefined };
}

class LogReplay {
  readonly #job: Job;
  readonly #goal: Goal;
  readonly #engine: Engine;
  readonly #replay: Replay;
  /** What is wrong with each log file that could not be used, by its name. */
  readonly #damaged = new Map<string, string>();
  #wallMs: number;
  /** The replayed state is known to reflect all of the cluster's writes up to this time. */
  #currentUntilMs: number;
  /** The last point at which the replayed state matched the state that a replica reported. */
  #confirmed: Omit<Position, 'slot'>;
  #differs = false;

  constructor(
    job: Job,
    goal: Goal,
    { base, engine, level }: { base: Piece; engine: Engine; level: Level },
  ) {
    this.#job = job;
    this.#goal = goal;
    this.#engine = engine;
    this.#replay = new Replay(engine, level, job.target.revision);
    this.#wallMs = base.wallMs;
    this.#currentUntilMs = base.wallMs;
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
    if (this.#differs)
      throw stoppedAt(
        this.#confirmed,
        'the replayed log does not lead to the state that the cluster had',
      );
    if (!this.#hasArrived) throw stoppedAt(this.#moment, await this.#obstacle());
    for (const damage of this.#damaged.values()) this.#job.reporter.note(`Warning: ${damage}`);
    return this.#wallMs;
  }

  get #moment(): Omit<Position, 'slot'> {
    return { revision: this.#engine.revision, wallMs: this.#wallMs };
  }

  get #hasArrived(): boolean {
    const { revision, timeMs } = this.#job.target;
    const { end, isEndKnown, slot } = this.#goal;
    const { appliedUpTo } = this.#engine;
    if (revision !== undefined) return this.#engine.revision === revision;
    if (timeMs === undefined) return isEndKnown && appliedUpTo >= end.slot;
    const untilMs = Math.max(this.#currentUntilMs, appliedUpTo === end.slot ? end.wallMs : 0);
    return appliedUpTo >= slot && untilMs >= timeMs;
  }

  /** Applies consecutive log files up to the target. Returns true if it hit a damaged file. */
  async #followChain(onProgress: (slot: Slot) => void): Promise<boolean> {
    const { archive } = this.#job;
    const chain = archive.chainAfter(this.#engine.appliedUpTo, new Set(this.#damaged.keys()));
    for await (const [piece, read] of archive.readLogs(chain)) {
      if (this.#hasArrived) break;
      const file = await read.catch((error: unknown) => archive.damageOf(piece, error));
      if (typeof file === 'string') {
        this.#damaged.set(piece.name, file);
        return true;
      }
      await this.#apply(file);
      onProgress(piece.slot);
    }
    return false;
  }

  async #apply({ commands, head }: LogFile): Promise<void> {
    const engine = this.#engine;
    const { revision, timeMs = Infinity } = this.#job.target;
    for (const command of commands.slice(engine.appliedUpTo + 1 - head.first)) {
      // Below cluster level 5, batches have no timestamp, so use the log file's.
      const wallMs = command.type === 'batch' ? wallMsOf(command) || head.wallMs : 0;
      // Stop at the first batch after the target time. Before `goal.slot`, such a timestamp can
      // only come from a leader whose clock was wrong, so keep going.
      if (wallMs > timeMs && engine.appliedUpTo >= this.#goal.slot) {
        this.#currentUntilMs = wallMs;
        return;
      }
      const before = engine.revision;
      await this.#replay.apply(engine.appliedUpTo + 1, command);
      if (engine.revision > before) this.#wallMs = wallMs;
      if (engine.revision === revision) return;
    }
    this.#currentUntilMs = head.wallMs;
    this.#compare(head);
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
    const { end, isEndKnown } = this.#goal;
    const { appliedUpTo } = this.#engine;
    if (appliedUpTo >= end.slot)
      return isEndKnown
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

function stoppedAt(moment: Omit<Position, 'slot'>, why: string): CommandError {
  return failure(
    why,
    `the last moment before that is ${momentText(moment)}:  --to ${moment.revision}`,
  );
}

function failure(message: string, ...hints: readonly string[]): CommandError {
  return new CommandError(EXIT.failed, message, [
    ...hints,
    '"synod backup verify" shows the periods that can be restored',
  ]);
}
