/** Collects the flaws of a state, and the changes that repair them. Reads see those changes. */
import type { Item } from '../item.ts';
import { type KeyRange, rangeOfPrefix } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { LeaseTimers } from '../leases/lease-timers.ts';
import { systemItem } from '../system-records.ts';

/** A whole state, including its deferred writes. */
export interface Records {
  readonly revision: number;
  readonly timeMs: number;
  readonly timers?: LeaseTimers | undefined;
  item(key: Key): Item | undefined;
  /** The keys of the range, in any order. */
  keys(range: KeyRange): Iterable<Key>;
}

export interface Flaw {
  /** What is wrong. */
  readonly problem: string;
  /** What the repair does about it, in the past tense. */
  readonly remedy: string;
}

export const REBUILT = 'rebuilt it';

export class RepairDraft {
  readonly stored: Records;
  /** The new item of each key. `undefined` drops the key. */
  readonly changes = new Map<Key, Item | undefined>();
  readonly #flaws = new Map<string, Flaw>();

  constructor(stored: Records) {
    this.stored = stored;
  }

  get flaws(): readonly Flaw[] {
    return [...this.#flaws.values()];
  }

  item(key: Key): Item | undefined {
    return this.changes.has(key) ? this.changes.get(key) : this.stored.item(key);
  }

  /** The stored records with this prefix, without the dropped ones. `''` gives the clients' keys. */
  *under(prefix: Key): Iterable<readonly [Key, Item]> {
    for (const key of this.stored.keys(rangeOfPrefix(prefix))) {
      const item = this.item(key);
      if (item !== undefined) yield [key, item];
    }
  }

  set(key: Key, value: Uint8Array, problem: string, remedy = REBUILT): void {
    this.changes.set(key, systemItem(undefined, value, this.stored.revision));
    this.note(problem, remedy);
  }

  drop(key: Key, problem: string, remedy = 'dropped it'): void {
    this.changes.set(key, undefined);
    this.note(problem, remedy);
  }

  /** A problem is listed once, however many records have it. */
  note(problem: string, remedy: string): void {
    this.#flaws.set(problem, { problem, remedy });
  }
}

/** A key or a name, for a message. */
export function quoted(name: Key): string {
  const bytes = Uint8Array.from(name, (character) => character.charCodeAt(0));
  return JSON.stringify(new TextDecoder().decode(bytes));
}
