/**
 * Runs code that uses promises in virtual time. After an event that settles a promise, all its
 * continuations run before the next event, so a seed still decides the whole order.
 */
import { setImmediate } from 'node:timers/promises';
import type { VirtualTime } from '../time/virtual-time.ts';

export class AsyncTime {
  readonly #time: VirtualTime;
  #hasSettled = true;
  #failure: { readonly error: unknown } | undefined;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  nowMs(): number {
    return this.#time.nowMs();
  }

  /** A promise that an event settles. */
  wait<Result>(start: (done: (result: Result) => void) => void): Promise<Result> {
    return new Promise((resolve) => {
      start((result) => {
        this.#hasSettled = true;
        resolve(result);
      });
    });
  }

  sleep(ms: number): Promise<void> {
    return this.wait((done) => this.#time.after(Math.max(0, ms), done));
  }

  /** Runs a check whose failure ends the world, even where the product would catch it. */
  guard(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#failure ??= { error };
    }
  }

  async runFor(ms: number, isDone = (): boolean => false): Promise<void> {
    const endMs = this.nowMs() + ms;
    this.#time.after(ms, () => undefined);
    for (this.#hasSettled = true; ; this.#time.step()) {
      if (this.#hasSettled) {
        await setImmediate();
        this.#hasSettled = false;
      }
      if (this.#failure !== undefined) throw this.#failure.error;
      if (this.nowMs() >= endMs || isDone()) return;
    }
  }
}
