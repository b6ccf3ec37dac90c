/**
 * Where keys were found lately. A slot looks each of its keys up to decide what it does, and again
 * to write it, so this saves every second search.
 */
import type { Key } from '../../../kv/key.ts';
import type { Page } from './page.ts';

/** More than most slots have keys. */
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

  /** Call it whenever a cell may have got another index or page. */
  clear(): void {
    if (this.#lookups.size > 0) this.#lookups = new Map();
  }
}
