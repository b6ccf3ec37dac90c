/**
 * Rotates the objects that a workload works on, for instance its keys. Each one is replaced after
 * some calls, so that its history stays short enough to be checked.
 */
import type { Random } from '../../simulator/random.ts';
import { drawPlace, type Pace } from './pace.ts';

export interface Used {
  calls: number;
  /** How many of these calls have an unknown outcome. To a checker they never end. */
  unknown: number;
}

export interface RotationOptions<T extends Used> {
  readonly atOnce: number;
  readonly callsEach: number;
  readonly unknownEach: number;
  /** Creates the object with this number, from 0. */
  readonly make: (number: number) => T;
}

export class Rotation<T extends Used> {
  readonly #options: RotationOptions<T>;
  readonly #current: T[];
  #made = 0;

  constructor(options: RotationOptions<T>) {
    this.#options = options;
    this.#current = Array.from({ length: options.atOnce }, () => this.#make());
  }

  /** Draws an object for the next call. */
  draw(random: Random, pace: Pace): T {
    const { atOnce, callsEach, unknownEach } = this.#options;
    const place = drawPlace(random, atOnce, pace);
    let drawn = this.#current[place];
    if (drawn === undefined || drawn.calls >= callsEach || drawn.unknown >= unknownEach) {
      drawn = this.#make();
      this.#current[place] = drawn;
    }
    drawn.calls += 1;
    return drawn;
  }

  #make(): T {
    return this.#options.make(this.#made++);
  }
}
