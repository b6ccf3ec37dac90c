/**
 * Caches the items used last, up to a total size. Also remembers keys that do not exist. When half
 * of the size has been filled, whatever was not used meanwhile is dropped.
 */
import type { Key } from '../../kv/key.ts';
import { asBuffer } from '../database/bytes.ts';
import type { Digest } from '../state/content-sum.ts';
import { type Held, heldOf } from './state-layer.ts';

interface Cached {
  /** A byte string, because a short buffer may keep a much larger one alive. */
  readonly text: string | undefined;
  readonly digest: Digest | undefined;
}

/** The entry of a map, its objects, and the headers of its strings. */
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
