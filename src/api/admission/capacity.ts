/** What requests on both ports share: the replica, event loop time, memory and disk reads. */
import type { Clock } from '../../runtime/clock.ts';
import { TransactionReads } from '../transaction-reads.ts';
import { MemoryBudget } from './memory-budget.ts';
import { RequestQueues } from './request-queues.ts';
import { Turns } from './turns.ts';

/**
 * Maximum concurrent page reads. It is low because a page counts toward the memory budget only
 * after it is read, and because log writes use the same I/O threads.
 */
const MAX_PAGES = 8;
const MIN_PAGES = 2;
/** One concurrent page read is allowed for this many bytes of the memory budget. */
const BUDGET_BYTES_PER_PAGE = 8 * 1024 * 1024;

export class Capacity {
  readonly turns = new Turns();
  readonly memory: MemoryBudget;
  readonly queues: RequestQueues;
  readonly transactions: TransactionReads;
  /** How many backups are being read. */
  backups = 0;
  readonly #waiting = new Set<() => void>();
  readonly #pagesAtOnce: number;
  #pages = 0;

  constructor(limits: { readonly unsentBytes: number }, clock: Clock) {
    this.memory = new MemoryBudget(limits.unsentBytes, clock, this.turns);
    this.queues = new RequestQueues(clock);
    this.transactions = new TransactionReads(clock, this.turns);
    const pages = Math.floor(limits.unsentBytes / BUDGET_BYTES_PER_PAGE);
    this.#pagesAtOnce = Math.max(MIN_PAGES, Math.min(MAX_PAGES, pages));
  }

  /** Calls `read` once the limit on concurrent page reads allows. Call `endPage` afterwards. */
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
