/** What the responses of both ports compete for: the event loop, memory, and the disk. */
import type { Clock } from './deadline.ts';
import { MemoryBudget } from './memory-budget.ts';
import { Turns } from './turns.ts';

/** A page is not in the budget until it has been read, and the log needs the same few threads. */
const PAGES_AT_ONCE = 8;

export class Capacity {
  readonly turns = new Turns();
  readonly memory: MemoryBudget;
  /** How many backups are being read. */
  backups = 0;
  readonly #waiting = new Set<() => void>();
  #pages = 0;

  constructor(limits: { readonly unsentBytes: number }, clock: Clock) {
    this.memory = new MemoryBudget(limits.unsentBytes, clock, this.turns);
  }

  /** Calls `read` when it may read a page of the store. It must call `endPage` afterwards. */
  beginPage(read: () => void): void {
    if (this.#pages === PAGES_AT_ONCE) return void this.#waiting.add(read);
    this.#pages += 1;
    read();
  }

  endPage(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#pages -= 1;
    else {
      this.#waiting.delete(next);
      // Not at once: a read that is over ends its page before it returns.
      queueMicrotask(next);
    }
  }
}
