/**
 * A witness in memory, for simulations and tests. A crash may lose what it was told, like any write
 * that was not synced.
 */
import type { Witness } from './witness.ts';

/** Maximum number of recent sequence numbers that a crash may lose. */
const MAX_UNSYNCED = 16;

export class MemoryWitness implements Witness {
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

  /**
   * Simulates a power failure and a restart. `survives` is called for each number that may be lost,
   * the latest first, until it keeps one. By default none survives.
   */
  crash(survives: (sequence: number) => boolean = () => false): void {
    this.#durable = this.#unsynced.toReversed().find(survives) ?? this.#durable;
    this.#unsynced = [];
    this.#found = this.#durable;
    this.#highest = this.#durable ?? 0;
  }
}
