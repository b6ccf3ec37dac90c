/**
 * An approximate LRU cache of items and of missing keys, bounded in bytes. It has two generations:
 * when the young one fills half of the capacity, the old one is evicted.
 */
import type { Key } from '../../kv/key.ts';
import { asBuffer } from '../database/bytes.ts';
import type { Digest } from '../state/content-sum.ts';
import { type Held, heldOf } from './state-layer.ts';

interface Cached {
  /** The record as a byte string, because a small `Buffer` may keep a much larger one alive. */
  readonly text: string | undefined;
  readonly digest: Digest | undefined;
}

/** Estimated heap overhead per cached item: map entry, objects and string headers. */
const OVERHEAD_BYTES = 200;

export class ItemCache {
  readonly #halfBytes: number;
  #young = new Map<Key, Cached>();
  #old = new Map<Key, Cached>();
  #youngBytes = 0;

  constructor(maxBytes: number) {
    this.#halfBytes = maxBytes / 2;
  }

  get(key: Key): Held | undefined {
    const young = this.#young.get(key);
    const cached = young ?? this.#old.get(key);
    if (cached === undefined) return undefined;
    if (young === undefined) this.#keep(key, cached);
    const { digest, text } = cached;
    return heldOf(text === undefined ? undefined : Buffer.from(text, 'latin1'), digest);
  }

  put(key: Key, { digest, stored }: Held): void {
    this.#keep(key, { text: stored && asBuffer(stored).toString('latin1'), digest });
  }

  #keep(key: Key, cached: Cached): void {
    const before = this.#young.get(key);
    if (before !== undefined) this.#youngBytes -= sizeOf(key, before);
    this.#young.delete(key);
    this.#old.delete(key);
    const bytes = sizeOf(key, cached);
    if (bytes > this.#halfBytes) return;
    if (this.#youngBytes + bytes > this.#halfBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(key, cached);
    this.#youngBytes += bytes;
  }
}

function sizeOf(key: Key, { text = '' }: Cached): number {
  return key.length + text.length + OVERHEAD_BYTES;
}
