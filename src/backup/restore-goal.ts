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
    passes.add(piece);
    if (isWithin(piece)) slot = Math.max(slot, piece.slot);
    if (piece.slot > end.slot) end = piece;
  }
  if (passes.firstLaterSlot < slot)
    throw ambiguous(timeMs, passes.with(isWithin(end) ? end : newest));
  return { ...target, bases, slot, end, latest };
}

/** Follows the times of the log files, and notes each place where they pass a given time. */
class Passes {
  firstLaterSlot: Slot = Infinity;
  readonly #timeMs: number;
  readonly #before: Position[] = [];
  #last: Position;

  constructor(timeMs: number, start: Position) {
    this.#timeMs = timeMs;
    this.#last = start;
  }

  add(piece: Piece): void {
    if (piece.wallMs > this.#timeMs) {
      this.firstLaterSlot = Math.min(this.firstLaterSlot, piece.slot);
      if (this.#last.wallMs <= this.#timeMs) this.#before.push(this.#last);
    }
    this.#last = piece;
  }

  /** The last position before each pass, and `last` if it comes after them. */
  with(last: Position): readonly Position[] {
    return last.slot > (this.#before.at(-1)?.slot ?? 0) ? [...this.#before, last] : this.#before;
  }
}

export function ambiguous(timeMs: number, moments: readonly Omit<Position, 'slot'>[]): BackupError {
  return new BackupError(
    'ambiguous-time',
    `${new Date(timeMs).toISOString()} is ambiguous, because the leader's clock went back past it`,
    {
      instead: moments.map((moment) => ({
        revision: moment.revision,
        text: `the clock reached that time after ${momentText(moment)}`,
      })),
    },
  );
}
