/**
 * Caches the leaf and cell of recently found keys. Applying a slot looks up each key twice, to
 * evaluate the command and to write it, so this saves half of the searches.
 */
import type { Key } from '../../../kv/key.ts';
import type { Page } from './page.ts';

/** Capacity of the lookup cache. Most slots touch fewer keys. */
const MAX_KEPT = 1024;

interface Lookup {
  readonly leaf: Page;
  readonly cell: number;
}

export class KeptLookups {
  #lookups = new Map<Key, Lookup>();

  add(key: Key, leaf: Page, cell: number): void {
    if (this.#lookups.size >= MAX_KEPT) this.clear();
    this.#lookups.set(key, { leaf, cell });
  }

  get(key: Key): Lookup | undefined {
    return this.#lookups.size === 0 ? undefined : this.#lookups.get(key);
  }

  /** Invalidates the cache. Call it whenever a cell may have moved within or between pages. */
  clear(): void {
    if (this.#lookups.size > 0) this.#lookups = new Map();
  }
}
