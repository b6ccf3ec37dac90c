/**
 * A map and a set for requests in flight, whose entries come and go all the time.
 *
 * V8 rehashes a `Map` whenever deleted entries fill its hash table, and each old table points
 * to the next. Once one of them is in the old generation, the whole chain survives until the next
 * full garbage collection, and so does every request that was in flight at a rehash. That costs a
 * tenth of a leader's time. Here the `Map` is replaced periodically, which breaks the chain.
 */

/** The map is copied after this many deletions, or as many as it has entries if that is more. */
const RENEWAL_DELETIONS = 256;

export class ChurnMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    if (this.#deletions >= Math.max(RENEWAL_DELETIONS, this.#map.size)) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    this.#deletions += 1;
    return this.#map.delete(key);
  }

  /** Iterates oldest first. Skips entries deleted meanwhile, and may skip newly added ones. */
  *values(): Generator<Value, void, void> {
    const map = this.#map;
    for (const [key, value] of map) {
      if (map === this.#map || this.#map.get(key) === value) yield value;
    }
  }
}

export class ChurnSet<Value> extends ChurnMap<Value, Value> {
  add(value: Value): void {
    this.set(value, value);
  }

  [Symbol.iterator](): Iterator<Value> {
    return this.values();
  }
}
