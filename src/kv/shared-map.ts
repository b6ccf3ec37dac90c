/**
 * An immutable map by name, for a few thousand entries. Its versions share all parts but those that
 * differ, so a change copies one small part, and two versions are compared by their changed parts.
 */
import { missing } from '../runtime/assert.ts';

export type Part<Value> = ReadonlyMap<string, Value>;

/** A name whose value differs between two versions. `undefined` stands for no entry. */
export interface Change<Value> {
  readonly name: string;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
}

const PARTS = 64;
const EMPTY: Part<never> = new Map<string, never>();

export class SharedMap<Value> {
  readonly parts: readonly Part<Value>[];
  readonly size: number;

  constructor(parts: readonly Part<Value>[] = Array.from({ length: PARTS }, () => EMPTY)) {
    this.parts = parts;
    this.size = parts.reduce((sum, { size }) => sum + size, 0);
  }

  get(name: string): Value | undefined {
    return this.#part(hashOfName(name) % PARTS).get(name);
  }

  #part(at: number): Part<Value> {
    return this.parts[at] ?? missing('a part of a map');
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /** A version with these entries. An `undefined` value removes the name. */
  with(entries: Iterable<readonly [string, Value | undefined]>): SharedMap<Value> {
    const copies = new Map<number, Map<string, Value>>();
    for (const [name, value] of entries) {
      const at = hashOfName(name) % PARTS;
      const copy = copies.get(at) ?? new Map(this.#part(at));
      if (value === undefined) copy.delete(name);
      else copy.set(name, value);
      copies.set(at, copy);
    }
    if (copies.size === 0) return this;
    return new SharedMap(this.parts.map((part, at) => copies.get(at) ?? part));
  }

  /** Values are compared with `===`. */
  *changesSince(earlier: SharedMap<Value>): Iterable<Change<Value>> {
    for (const [at, part] of this.parts.entries()) {
      const old = earlier.#part(at);
      if (old === part) continue;
      for (const [name, before] of old)
        if (!part.has(name)) yield { name, before, after: undefined };
      for (const [name, after] of part)
        if (old.get(name) !== after) yield { name, before: old.get(name), after };
    }
  }

  /** In no particular order, like `keys` and `values`. */
  *[Symbol.iterator](): Iterator<[string, Value]> {
    for (const part of this.parts) yield* part;
  }

  *keys(): Iterable<string> {
    for (const part of this.parts) yield* part.keys();
  }

  *values(): Iterable<Value> {
    for (const part of this.parts) yield* part.values();
  }
}

/** 32-bit FNV-1a, folded. Part of the data format (name-lists.ts). */
export function hashOfName(name: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < name.length; at += 1)
    hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
  return (hash ^ (hash >>> 16)) >>> 0;
}
