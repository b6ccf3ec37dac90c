/**
 * Signatures are verified on the small thread pool that the log uses too, so only one at a time.
 * Anybody can ask for one, so addresses take turns, and a full queue drops from its longest line.
 */

interface Waiter {
  readonly work: () => Promise<void>;
  readonly done: () => void;
}

export const MAX_WAITING_SIGNATURES = 1024;

export class SignatureQueue {
  /** By client address, in round-robin order. No line is empty. */
  readonly #lines = new Map<string, Waiter[]>();
  #waiting = 0;
  #isBusy = false;

  /** Calls `done` after `work`, or without it if the waiter is dropped. */
  add(address: string, waiter: Waiter): void {
    const line = this.#lines.get(address) ?? [];
    this.#lines.set(address, line);
    line.push(waiter);
    this.#waiting += 1;
    if (this.#waiting > MAX_WAITING_SIGNATURES) this.#dropOne();
    if (!this.#isBusy) void this.#serve();
  }

  #dropOne(): void {
    const [address, line] = [...this.#lines].reduce((a, b) => (b[1].length > a[1].length ? b : a));
    if (line.length === 1) this.#lines.delete(address);
    this.#waiting -= 1;
    line.pop()?.done();
  }

  async #serve(): Promise<void> {
    this.#isBusy = true;
    // Map iteration also visits entries that are re-added meanwhile, which gives round-robin order.
    for (const [address, line] of this.#lines) {
      const waiter = line.shift();
      this.#waiting -= 1;
      this.#lines.delete(address);
      if (line.length > 0) this.#lines.set(address, line);
      await waiter?.work();
      waiter?.done();
    }
    this.#isBusy = false;
  }
}
