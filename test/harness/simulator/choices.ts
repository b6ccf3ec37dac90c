/**
 * Everything that a world does to its replicas, as numbered choices: lose this message, crash this
 * replica, let this client ask this. A normal run makes all choices that its seed draws. To shrink
 * a failure, the same seed is run again with some of them left out. Leaving out a choice does not
 * change what is drawn for the other choices of its kind.
 */
export const CHOICE_KINDS = [
  'operation',
  'loss',
  'duplicate',
  'delay',
  'cut',
  'flap',
  'crash',
  'tornWrite',
  'lateStart',
  'close',
  'transfer',
  'pause',
  'clockRate',
  'clockJump',
  'standstill',
  'wallStep',
  'closedLinks',
  'lateHandOver',
  'diskDelay',
  'hungDisk',
  'diskError',
  'noRoom',
  'flippedBit',
  'flippedStaging',
  'damagedChunk',
  'lostDisk',
  'rolledBackDisk',
  'lostState',
  'misplacedRecord',
  'turnover',
  'helix',
  'farLinks',
  'slowDisks',
  'quietWrites',
  'stop',
  'order',
  'upgrade',
  'stateCut',
  'damagedFile',
  'lateFile',
  'holders',
] as const;

export type ChoiceKind = (typeof CHOICE_KINDS)[number];

/**
 * For each named kind, only the choices with these numbers (from 0) are made. All choices of the
 * other kinds are made.
 */
export type KeptChoices = { readonly [Kind in ChoiceKind]?: readonly number[] };

export class Choices {
  readonly #kept: ReadonlyMap<ChoiceKind, ReadonlySet<number>>;
  readonly #counts = new Map<ChoiceKind, number>();
  readonly #made = new Map<ChoiceKind, number[]>();

  constructor(kept: KeptChoices = {}) {
    const sets = new Map<ChoiceKind, ReadonlySet<number>>();
    for (const kind of CHOICE_KINDS) {
      const numbers = kept[kind];
      if (numbers !== undefined) sets.set(kind, new Set(numbers));
    }
    this.#kept = sets;
  }

  /** Whether to make the next drawn choice of this kind. Call exactly once for each choice. */
  makes(kind: ChoiceKind): boolean {
    const number = this.#counts.get(kind) ?? 0;
    this.#counts.set(kind, number + 1);
    if (this.#kept.get(kind)?.has(number) === false) return false;
    const made = this.#made.get(kind);
    if (made === undefined) this.#made.set(kind, [number]);
    else made.push(number);
    return true;
  }

  /** The numbers of the choices that were made, ascending. */
  made(kind: ChoiceKind): readonly number[] {
    return this.#made.get(kind) ?? [];
  }
}
