/**
 * Follows the operations of one disk on the files and the head of its state. It lets some of them
 * be passed by later ones, as libuv's threads do, and finds the moment for a crash in the middle of one.
 */
import type { FileOperation } from '../../memory-storage/memory-files.ts';
import type { Choices } from '../choices.ts';
import type { Plan } from '../plan/plan.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

export interface StateTrafficOptions {
  readonly plan: Plan;
  readonly random: Random;
  readonly time: VirtualTime;
  readonly choices: Choices;
  readonly probes: Probes;
  /** Puts an operation into the disk's queue. */
  readonly enqueue: (complete: () => void) => void;
}

/** By the type of an operation and the ending of its file: when it is done, and at a crash. */
const PROBES: ReadonlyMap<string, readonly [done: ProbeName, cut: ProbeName]> = new Map([
  ['write segment', ['segmentWritten', 'crashMidAppend']],
  ['sync segment', ['segmentWritten', 'crashBeforeSegmentSync']],
  ['truncate segment', ['tornEndCut', 'crashMidTornEnd']],
  ['remove segment', ['segmentRemoved', 'crashMidSegmentRemoval']],
  ['write checkpoint', ['checkpointWritten', 'crashMidCheckpoint']],
  ['sync checkpoint', ['checkpointWritten', 'crashMidCheckpoint']],
  ['remove checkpoint', ['checkpointRemoved', 'crashMidCheckpointRemoval']],
]);

export class StateTraffic {
  readonly #options: StateTrafficOptions;
  readonly #underWay = new Set<FileOperation>();
  /** Each puts a late operation into the queue. */
  readonly #late = new Set<() => void>();
  #cut: { left: number; readonly strike: () => void } | undefined;
  #isCalm = false;

  constructor(options: StateTrafficOptions) {
    this.#options = options;
  }

  /** `strike` runs while the write with this number, counted from now, is in progress. */
  cutAt(writes: number, strike: () => void): void {
    this.#cut = { left: writes, strike };
  }

  /** Call when a write, sync or removal of the state begins. */
  writes(): void {
    const cut = this.#cut;
    if (cut === undefined) return;
    cut.left -= 1;
    if (cut.left > 0) return;
    this.#cut = undefined;
    this.#options.time.after(0, cut.strike);
  }

  schedule(operation: FileOperation, complete: () => void): void {
    const { choices, enqueue, plan, probes, random, time } = this.#options;
    this.#underWay.add(operation);
    const finish = (): void => {
      this.#underWay.delete(operation);
      const [done] = probesOf(operation) ?? [];
      if (done !== undefined) probes.reached(done);
      complete();
    };
    const lateMs = random.next() * random.pick([1, 4]) * plan.thinkMs;
    const isLate = !this.#isCalm && random.chance(plan.lateFiles) && choices.makes('lateFile');
    if (!isLate) return enqueue(finish);
    const release = (): void => {
      if (this.#late.delete(release)) enqueue(finish);
    };
    this.#late.add(release);
    time.after(lateMs, release);
  }

  crash(): void {
    for (const operation of this.#underWay) {
      const [, cut] = probesOf(operation) ?? [];
      if (cut !== undefined) this.#options.probes.reached(cut);
    }
    this.#underWay.clear();
    this.#late.clear();
  }

  heal(): void {
    this.#isCalm = true;
    for (const release of this.#late) release();
  }
}

function probesOf({ name = '', type }: FileOperation): ReturnType<typeof PROBES.get> {
  return PROBES.get(`${type} ${name.split('.').at(-1)}`);
}
