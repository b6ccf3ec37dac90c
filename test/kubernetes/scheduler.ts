/** Interleaves programs at the points where they wait, in an order that a seed decides. */
import { setImmediate as settle } from 'node:timers/promises';

export class Scheduler {
  #state: number;
  #waiting: { readonly owner: object; readonly resume: () => void }[] = [];

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1);
  }

  below(limit: number): number {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * limit);
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  turnOf(owner: object): Promise<void> {
    return new Promise((resume) => this.#waiting.push({ owner, resume }));
  }

  /** The program never continues, as after a SIGKILL. */
  kill(owner: object): void {
    this.#waiting = this.#waiting.filter((one) => one.owner !== owner);
  }

  async step(): Promise<void> {
    // A program that has just started must be waiting, or a kill would miss it.
    await settle();
    this.#waiting.splice(this.below(this.#waiting.length), 1)[0]?.resume();
    await settle();
  }
}
