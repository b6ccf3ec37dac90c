/** Finds from an archive's file names where a restore can begin, and how far it must get. */
import type { Slot } from '../paxos/command.ts';
import { momentText, type Piece, type Position } from './archive-names.ts';
import type { Archive } from './archive.ts';
import { BackupError } from './backup-error.ts';

/** The revision or time to restore. If neither is set, the latest state is restored. */
export interface Target {
  readonly revision?: number | undefined;
  readonly timeMs?: number | undefined;
}

export interface Goal extends Target {
  /** The bases that are not past the target, oldest first. */
  readonly bases: readonly Piece[];
  /** The highest slot that is known not to be past the target. */
  readonly slot: Slot;
  /** The highest position that the archive has recorded, even if its log file is now missing. */
  readonly end: Position;
  /** The writer's own record of the end: all that was acknowledged until its time is up to its slot. */
  readonly latest: Position | undefined;
}

export async function goalOf(archive: Archive, target: Target): Promise<Goal> {
  const { revision = Infinity, timeMs = Infinity } = target;
  const isWithin = (one: Position): boolean => one.revision <= revision && one.wallMs <= timeMs;
  const [latest, all] = [await archive.latest(), await archive.bases()];
  const bases = all.filter(isWithin);
  const [oldest, newest] = [all[0], bases.at(-1)];
  if (oldest === undefined)
    throw new BackupError('not-restorable', 'the archive has no complete base');
  if (newest === undefined)
    throw new BackupError('not-restorable', `the archive begins later, at ${momentText(oldest)}`);
  let end: Position = latest !== undefined && latest.slot >= newest.slot ? latest : newest;
  let { slot } = newest;
  const passes = new Passes(timeMs, oldest);
  for await (const piece of archive.logAfter((timeMs === Infinity ? newest : oldest).slot)) {
    if (timeMs < Infinity) passes.add(piece);
    if (isWithin(piece)) slot = Math.max(slot, piece.slot);
    if (piece.slot > end.slot) end = piece;
  }
  if (passes.firstSlot < slot) throw ambiguous(timeMs, passes.with(isWithin(end) ? end : newest));
  return { ...target, bases, slot, end, latest };
}

/** Smaller steps back also occur with right clocks, between the batches of rival leaders. */
const MIN_STEP_BACK_MS = 1_000;
/** The writer's reports date the log at least this often. */
const MAX_UNDATED_MS = 30_000;

/** Follows the times of the log files, and notes each place where the clock may have passed a time. */
class Passes {
  readonly #timeMs: number;
  readonly #start: Position;
  /** The last position before each pass, and the highest slot that this pass can lead to. */
  #passes: { readonly before: Position; readonly slot: Slot; readonly isDoubtful: boolean }[] = [];
  #last: Position;

  constructor(timeMs: number, start: Position) {
    this.#timeMs = timeMs;
    this.#start = start;
    this.#last = start;
  }

  get firstSlot(): Slot {
    return this.#passes[0]?.slot ?? Infinity;
  }

  add(piece: Piece): void {
    const [before, timeMs] = [this.#last, this.#timeMs];
    // A base is dated later than its writes, so it shows no step back.
    const isFirst = before === this.#start;
    this.#last = piece;
    if (before.wallMs > timeMs && !isFirst) return;
    const backMs = isFirst ? 0 : before.wallMs - piece.wallMs;
    if (piece.wallMs > timeMs) {
      this.#passes.push({ before, slot: piece.slot, isDoubtful: false });
    } else if (backMs > MIN_STEP_BACK_MS) {
      // The clock may have run on unseen before it went back. A time well after that is in doubt
      // only until the clock has caught up.
      const isDoubtful = timeMs > before.wallMs + Math.min(backMs, MAX_UNDATED_MS);
      this.#passes.push({ before, slot: before.slot, isDoubtful });
    } else {
      this.#passes = this.#passes.filter(
        (one) => !one.isDoubtful || one.before.wallMs >= piece.wallMs,
      );
    }
  }

  /** The last position before each pass, and `last` if it comes after them. */
  with(last: Position): readonly Position[] {
    const all = this.#passes.map(({ before }) => before);
    return last.slot > (all.at(-1)?.slot ?? 0) ? [...all, last] : all;
  }
}

export function ambiguous(timeMs: number, moments: readonly Omit<Position, 'slot'>[]): BackupError {
  return new BackupError(
    'ambiguous-time',
    `${new Date(timeMs).toISOString()} is ambiguous, because the leader's clock went back past it`,
    {
      instead: moments.map((moment) => ({
        revision: moment.revision,
        text: `it can mean a moment shortly after ${momentText(moment)}`,
      })),
    },
  );
}
