/**
 * Previews and performs the undo of one revision. The plan may not fit in memory, so each of them
 * streams it. A key that has changed since the preview is skipped, so the plan can only shrink.
 */
import { atomicLimits } from '../../client/atomic-limits.ts';
import type { Authorship } from '../../client/authorship.ts';
import { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import {
  batchesOf,
  isSkip,
  type Result,
  type Step,
  reversalNote,
  undoNote,
  undoSteps,
  writeBatch,
} from '../../client/undo.ts';
import { send } from '../kit/connection.ts';
import { byteString, keyOfItem, keyText } from './key-name.ts';
import { previewOf } from './value-text.ts';

export interface Undo {
  readonly revision: number;
  /** The folder that the user is looking at. */
  readonly folder: Key;
  /** Leaves out the revision's keys outside the folder. */
  readonly isNarrowed: boolean;
}

export interface Line {
  readonly name: string;
  readonly result: Exclude<Result, 'same'>;
  /** The start of the value that comes back. */
  readonly preview: string | undefined;
}

const SHOWN_KEYS = 20;

/** What an undo would do, or has done: numbers of keys, and the first few of them. */
export class Tally {
  restored = 0;
  deleted = 0;
  same = 0;
  skipped = 0;
  /** Keys outside the folder that are set back. */
  outside = 0;
  transactions = 0;
  /** Who made the revision, and its note. */
  origin: Authorship = {};
  /** The error that stopped the undo. */
  failure: unknown;
  readonly writes: Line[] = [];
  readonly skips: Line[] = [];
  readonly undo: Undo;

  constructor(undo: Undo) {
    this.undo = undo;
  }

  get written(): number {
    return this.restored + this.deleted;
  }

  readonly count = (step: Step, result: Result): void => {
    this[isSkip(result) ? 'skipped' : result] += 1;
    if (result === 'same') return;
    const key = keyOfItem(step);
    if (!isSkip(result) && !byteString(key).startsWith(byteString(this.undo.folder)))
      this.outside += 1;
    const lines = isSkip(result) ? this.skips : this.writes;
    if (lines.length === SHOWN_KEYS) return;
    const preview = step.before && previewOf(new Item({ ...step.before }).bytes);
    lines.push({ name: keyText(key), result, preview });
  };
}

export async function previewUndo(undo: Undo, signal: AbortSignal): Promise<Tally> {
  const tally = new Tally(undo);
  for await (const batch of batchesFor(tally, signal)) {
    for (const step of batch) tally.count(step, step.before === undefined ? 'deleted' : 'restored');
    tally.transactions += 1;
  }
  return tally;
}

/** Returns `undefined`, and writes nothing, if it finds more keys to skip than were confirmed. */
export async function runUndo(
  confirmed: Tally,
  reason: string | undefined,
  onProgress: (keys: number) => void,
): Promise<Tally | undefined> {
  const tally = new Tally(confirmed.undo);
  const what = undoNote(tally.undo.revision, { prefix: prefixOf(tally.undo) });
  const note = reversalNote(what, confirmed.skipped, reason);
  try {
    for await (const batch of batchesFor(tally)) {
      if (tally.transactions === 0 && tally.skipped > confirmed.skipped) return undefined;
      tally.transactions += (await writeBatch(send, batch, tally.count, note)).length;
      onProgress(tally.written);
    }
  } catch (error) {
    tally.failure = error;
  }
  return tally;
}

async function* batchesFor(tally: Tally, signal?: AbortSignal): AsyncIterable<readonly Step[]> {
  const options = { prefix: prefixOf(tally.undo), signal };
  const steps = undoSteps(send, tally.undo.revision, options, (origin) => (tally.origin = origin));
  const limits = await atomicLimits((call) => send({ ...call, signal }));
  yield* batchesOf(steps, limits, tally.count);
}

function prefixOf({ folder, isNarrowed }: Undo): Key | undefined {
  return isNarrowed ? folder : undefined;
}
