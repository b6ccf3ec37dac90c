/**
 * Caches peer addresses by host name. A DNS server may be unresponsive for minutes. Connections
 * then quickly fall back to the last known address, from an earlier lookup or from a connection
 * that the peer opened to us.
 */
import type { LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { Timers } from './timers.ts';

export type Found = (addresses: readonly LookupAddress[]) => void;

/** Resolves a host name. Calls back exactly once, however late, with an empty list on failure. */
export type FindAddresses = (name: string, found: Found) => void;

export interface AddressBookOptions {
  readonly find: FindAddresses;
  readonly timers: Timers;
}

/** After this time a lookup counts as slow, and the last known address is used meanwhile. */
export const LOOKUP_WAIT_MS = 200;
/** How long the result of a lookup is cached. */
export const FRESH_MS = 3_000;
/** Maximum cached host names. It exceeds any cluster's size, and stops typos from piling up. */
const MAX_NAMES = 256;

interface Entry {
  /** The addresses from the last successful lookup. */
  found: readonly LookupAddress[];
  heard: readonly LookupAddress[];
  isFresh: boolean;
  /** The lookup in progress. */
  pending: { isSlow: boolean } | undefined;
  waiting: Found[];
  cancelTimer: () => void;
}

export class AddressBook {
  readonly #options: AddressBookOptions;
  readonly #entries = new Map<string, Entry>();
  #isClosed = false;

  constructor(options: AddressBookOptions) {
    this.#options = options;
  }

  /** The `lookup` option for `net.connect`. */
  readonly lookup: LookupFunction = (name, { all }, callback) => {
    this.#find(name, (addresses) => {
      const [first] = addresses;
      if (first === undefined) callback(notFound(name), '');
      else if (all === true) callback(null, [...addresses]);
      else callback(null, first.address, first.family);
    });
  };

  /** Records the address from which the peer with this host name has authenticated. */
  noteHeard(name: string, address: LookupAddress): void {
    const entry = this.#entry(name);
    entry.heard = [address];
    if (entry.pending?.isSlow === true) this.#answer(entry);
  }

  /** Cancels all timers. Pending lookups are never called back. */
  close(): void {
    this.#isClosed = true;
    for (const entry of this.#entries.values()) entry.cancelTimer();
    this.#entries.clear();
  }

  #find(name: string, found: Found): void {
    if (this.#isClosed) return;
    const entry = this.#entry(name);
    if (!entry.isFresh && entry.pending === undefined) this.#begin(name, entry);
    entry.waiting.push(found);
    if (entry.pending?.isSlow !== false) queueMicrotask(() => this.#answer(entry));
  }

  #entry(name: string): Entry {
    const known = this.#entries.get(name);
    if (known !== undefined) return known;
    if (this.#entries.size >= MAX_NAMES) this.#forgetOldest();
    const entry: Entry = {
      found: [],
      heard: [],
      isFresh: false,
      pending: undefined,
      waiting: [],
      cancelTimer: () => {},
    };
    this.#entries.set(name, entry);
    return entry;
  }

  #forgetOldest(): void {
    for (const [name, { cancelTimer, pending }] of this.#entries) {
      if (pending !== undefined) continue;
      cancelTimer();
      this.#entries.delete(name);
      return;
    }
  }

  #begin(name: string, entry: Entry): void {
    const pending = { isSlow: false };
    entry.pending = pending;
    entry.cancelTimer = this.#options.timers.after(LOOKUP_WAIT_MS, () => {
      pending.isSlow = true;
      this.#answer(entry);
    });
    this.#options.find(name, (addresses) => {
      if (!this.#isClosed) this.#end(entry, addresses);
    });
  }

  #end(entry: Entry, addresses: readonly LookupAddress[]): void {
    entry.cancelTimer();
    entry.pending = undefined;
    if (addresses.length > 0) {
      entry.found = addresses;
      entry.isFresh = true;
      entry.cancelTimer = this.#options.timers.after(FRESH_MS, () => {
        entry.isFresh = false;
      });
    }
    this.#answer(entry);
  }

  /** Calls back all waiters, unless a lookup is in progress and there is no fallback address. */
  #answer(entry: Entry): void {
    const { found: known, heard, isFresh, pending } = entry;
    const addresses = isFresh ? known : [...known, ...heard];
    if (addresses.length === 0 && pending !== undefined) return;
    for (const found of entry.waiting.splice(0)) found(addresses);
  }
}

function notFound(name: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`the name ${name} does not resolve`), { code: 'ENOTFOUND' });
}
