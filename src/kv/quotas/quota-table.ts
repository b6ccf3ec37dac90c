/** An in-memory copy of the quota records, which finds the quotas of a key without a disk read. */
import type { Write } from '../apply-context.ts';
import type { Key } from '../key.ts';
import { decodeQuota, prefixOfQuotaKey } from './quota-records.ts';
import type { Quota, QuotaLookup, Quotas } from './quota.ts';

export class QuotaTable implements QuotaLookup {
  readonly #current: Map<Key, Quota>;
  readonly #published: Map<Key, Quota>;
  readonly #unpublished = new Set<Key>();
  /** The distinct lengths of all prefixes, ascending. A key needs one lookup for each. */
  #lengths: readonly number[] = [];
  /** How many prefixes have each length. */
  readonly #counts = new Map<number, number>();

  constructor(stored: Quotas) {
    this.#current = new Map(stored);
    this.#published = new Map(stored);
    for (const { length } of stored.keys()) this.#count(length, 1);
  }

  get current(): Quotas {
    return this.#current;
  }

  /** The quotas as of the last call to `publish`. */
  get published(): Quotas {
    return this.#published;
  }

  covering(key: Key): readonly Quota[] {
    const quotas: Quota[] = [];
    for (const length of this.#lengths) {
      if (length > key.length) break;
      const quota = this.#current.get(key.slice(0, length));
      if (quota !== undefined) quotas.push(quota);
    }
    return quotas;
  }

  /** Follows a write to the store. Ignores all but quota records. */
  update({ item, key }: Write): void {
    const prefix = prefixOfQuotaKey(key);
    if (prefix === undefined) return;
    const { size } = this.#current;
    if (item === undefined) this.#current.delete(prefix);
    else this.#current.set(prefix, decodeQuota(prefix, item));
    if (size !== this.#current.size) this.#count(prefix.length, this.#current.size - size);
    this.#unpublished.add(prefix);
  }

  /** Call this when a slot's writes have become visible. */
  publish(): void {
    for (const prefix of this.#unpublished) {
      const quota = this.#current.get(prefix);
      if (quota === undefined) this.#published.delete(prefix);
      else this.#published.set(prefix, quota);
      this.#unpublished.delete(prefix);
    }
  }

  #count(length: number, change: number): void {
    const count = (this.#counts.get(length) ?? 0) + change;
    if (count === 0) this.#counts.delete(length);
    else this.#counts.set(length, count);
    if (this.#counts.size !== this.#lengths.length)
      this.#lengths = [...this.#counts.keys()].toSorted((a, b) => a - b);
  }
}
