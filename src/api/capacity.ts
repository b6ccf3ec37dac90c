/** What the responses of both ports compete for: the event loop, memory, and the disk. */
import type { Clock } from './deadline.ts';
import { MemoryBudget } from './memory-budget.ts';
import { Turns } from './turns.ts';

/** Concurrent page reads. Pages are unbudgeted until read, and the log shares the I/O threads. */
const MAX_PAGES = 8;
const MIN_PAGES = 2;
/** One concurrent page read is allowed for this many bytes of the memory budget. */
const BUDGET_BYTES_PER_PAGE = 8 * 1024 * 1024;

export class Capacity {
  readonly turns = new Turns();
  readonly memory: MemoryBudget;
  /** How many backups are being read. */
  backups = 0;
  readonly #waiting = new Set<() => void>();
  readonly #pagesAtOnce: number;
  #pages = 0;

  constructor(limits: { readonly unsentBytes: number }, clock: Clock) {
    this.memory = new MemoryBudget(limits.unsentBytes, clock, this.turns);
    const pages = Math.floor(limits.unsentBytes / BUDGET_BYTES_PER_PAGE);
    this.#pagesAtOnce = Math.max(MIN_PAGES, Math.min(MAX_PAGES, pages));
  }

  /** Calls `read` when it may read a page of the store. It must call `endPage` afterwards. */
  beginPage(read: () => void): void {
    if (this.#pages === this.#pagesAtOnce) return void this.#waiting.add(read);
    this.#pages += 1;
    read();
  }

  endPage(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#pages -= 1;
    else {
      this.#waiting.delete(next);
      // Deferred to avoid recursion: a scan that has stopped calls `endPage` synchronously.
      queueMicrotask(next);
    }
  }
}
