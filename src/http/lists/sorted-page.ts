/**
 * Builds one page of a list with a custom sort order. The store is indexed only by key, so each
 * page scans the whole range and keeps the first entries that sort after the previous page.
 */
import { ENTRY_BYTES } from '../../api/admission/memory-budget.ts';
import type { Steps } from '../../api/admission/turns.ts';
import {
  compareInOrder,
  type ListOrder,
  passes,
  type RevisionFilter,
  type Selected,
  sortInSteps,
} from '../../kv/list-selection.ts';

interface SortedPageOptions {
  readonly order: ListOrder;
  readonly filter: RevisionFilter | undefined;
  readonly limit: number;
  /** Page size limit, which the last entry may exceed. Sorting needs about twice this memory. */
  readonly maxBytes: number;
  /** The last entry of the previous page. */
  readonly after: Selected | undefined;
}

export class SortedPage {
  readonly #options: SortedPageOptions;
  #entries: Selected[] = [];
  #bytes = 0;
  /** The first entry, in sort order, that is known not to fit on the page. */
  #cutAt: Selected | undefined;

  constructor(options: SortedPageOptions) {
    this.#options = options;
  }

  get memoryBytes(): number {
    return this.#bytes + ENTRY_BYTES * this.#entries.length;
  }

  add(entry: Selected): void {
    const { after, filter, order } = this.#options;
    if (filter !== undefined && !passes(entry.item, filter)) return;
    if (after !== undefined && compareInOrder(order, entry, after) <= 0) return;
    if (this.#cutAt !== undefined && compareInOrder(order, entry, this.#cutAt) > 0) return;
    this.#push(entry);
  }

  /** Drops entries that cannot fit on the page. Call it periodically while adding keys. */
  *trim(): Steps<void> {
    const { limit, maxBytes } = this.#options;
    if (this.#entries.length >= 2 * limit || this.#bytes > 2 * maxBytes) yield* this.#cut();
  }

  /** Returns the sorted page. Call it after adding every key of the range. */
  *finish(): Steps<{ readonly entries: readonly Selected[]; readonly more: boolean }> {
    yield* this.#cut();
    return { entries: this.#entries, more: this.#cutAt !== undefined };
  }

  *#cut(): Steps<void> {
    const { limit, maxBytes, order } = this.#options;
    const sorted = yield* sortInSteps(this.#entries, order);
    this.#entries = [];
    this.#bytes = 0;
    for (const entry of sorted) {
      if (this.#entries.length === limit || this.#bytes >= maxBytes) {
        this.#cutAt = entry;
        return;
      }
      this.#push(entry);
    }
  }

  #push(entry: Selected): void {
    this.#entries.push(entry);
    this.#bytes += entry.key.length + entry.item.value.length;
  }
}
