/**
 * Caches the items used last, up to a total size. Also remembers keys that do not exist.
 *
 * A command reads a key and then writes it. So the few items that were read last are also kept in
 * the form in which they are used.
 */
import type { Key } from '../../kv/key.ts';
import { PackedItems } from './packed-items.ts';
import type { Held } from './state-layer.ts';

/** The part of the memory for items that were read last. */
const RECENT_PART = 1 / 64;
/** Objects, the headers of buffers, and the decoded item. */
const RECENT_OVERHEAD_BYTES = 400;

export class ItemCache {
  readonly #packed: PackedItems;
  readonly #maxRecentBytes: number;
  readonly #recent = new Map<Key, Held>();
  #recentBytes = 0;

  constructor(maxBytes: number) {
    this.#maxRecentBytes = Math.floor(maxBytes * RECENT_PART);
    this.#packed = new PackedItems(maxBytes - this.#maxRecentBytes);
  }

  /** Approximate memory use. Never above the limit, unless that is too small for any item. */
  get bytes(): number {
    return this.#packed.bytes + this.#recentBytes;
  }

  get(key: Key): Held | undefined {
    const recent = this.#recent.get(key);
    if (recent !== undefined) return recent;
    const held = this.#packed.get(key);
    if (held !== undefined) this.#remember(key, held);
    return held;
  }

  put(key: Key, held: Held): void {
    const recent = this.#recent.get(key);
    if (recent !== undefined) {
      this.#recent.delete(key);
      this.#recentBytes -= sizeOf(key, recent);
    }
    this.#packed.put(key, held);
  }

  #remember(key: Key, held: Held): void {
    this.#recent.set(key, held);
    this.#recentBytes += sizeOf(key, held);
    if (this.#recentBytes <= this.#maxRecentBytes) return;
    this.#recent.clear();
    this.#recentBytes = 0;
  }
}

function sizeOf(key: Key, { stored }: Held): number {
  return key.length + (stored?.length ?? 0) + RECENT_OVERHEAD_BYTES;
}
