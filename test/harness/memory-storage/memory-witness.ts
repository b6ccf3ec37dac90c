/** An in-memory log witness for simulations and tests. A crash may lose its latest updates. */
import type { ChosenMark, Witness } from '../../../src/storage/log/witness.ts';

/** Maximum number of recent sequence numbers that a crash may lose. */
const MAX_UNSYNCED = 16;

export class MemoryWitness implements Witness {
  foundChosen: readonly ChosenMark[] = [];
  #mark: ChosenMark | undefined;
  #found: number | undefined;
  #highest = 0;
  #durable: number | undefined;
  /** The sequence numbers that a crash may lose, oldest first. */
  #unsynced: number[] = [];

  get found(): number | undefined {
    return this.#found;
  }

  note(sequence: number): void {
    if (sequence <= this.#highest) return;
    this.#highest = sequence;
    this.#unsynced.push(sequence);
    if (this.#unsynced.length > MAX_UNSYNCED) this.#durable = this.#unsynced.shift();
  }

  noteChosen(mark: ChosenMark): void {
    this.#mark = mark;
  }

  /**
   * Simulates a power failure and a restart. The witness keeps the newest unsynced sequence number
   * for which `survives` returns true. By default all unsynced numbers are lost.
   */
  crash(survives: (sequence: number) => boolean = () => false): void {
    this.#durable = this.#unsynced.toReversed().find(survives) ?? this.#durable;
    this.#unsynced = [];
    if (this.#mark !== undefined && survives(this.#highest)) this.foundChosen = [this.#mark];
    this.#mark = undefined;
    this.#found = this.#durable;
    this.#highest = this.#durable ?? 0;
  }
}
