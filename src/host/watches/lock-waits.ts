/**
 * Tracks this replica's clients that are waiting for a lock. The state machine grants locks
 * (kv/leases/lock-and-lease-grants.ts). This class only detects a grant, by finding the id of the
 * client's acquire command in the lock's record.
 */
import type { CommandId } from '../../kv/command-id.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { decodeLease, decodeLock, leaseKey, lockKey } from '../../kv/leases/lease-records.ts';

/** A lock that the client holds. */
export interface HeldLock {
  readonly fence: number;
  readonly lease: number;
  readonly ttlMs: number;
  readonly revision: number;
}

interface LockWait {
  readonly waiter: CommandId;
  readonly done: (held: HeldLock) => void;
}

interface LockStore {
  readonly revision: number;
  item(key: Key): Item | undefined;
}

export class LockWaits {
  readonly #store: () => LockStore | undefined;
  /** Waiting clients, by the key of the lock's record. */
  readonly #waits = new Map<Key, Set<LockWait>>();

  constructor(store: () => LockStore | undefined) {
    this.#store = store;
  }

  get hasWaiters(): boolean {
    return this.#waits.size > 0;
  }

  get size(): number {
    let size = 0;
    for (const waits of this.#waits.values()) size += waits.size;
    return size;
  }

  /** Calls `done` once `waiter` holds the lock, perhaps at once. Returns a cancel function. */
  add(name: Key, waiter: CommandId, done: (held: HeldLock) => void): () => void {
    const key = lockKey(name);
    const wait = { waiter, done };
    const waits = this.#waits.get(key) ?? new Set();
    this.#waits.set(key, waits.add(wait));
    this.#look(key);
    return () => this.#end(key, wait);
  }

  /** Rechecks the locks among the written system keys; all of them if the state was replaced. */
  applied(keys: readonly Key[] | undefined): void {
    if (this.#waits.size === 0) return;
    for (const key of keys ?? [...this.#waits.keys()]) if (this.#waits.has(key)) this.#look(key);
  }

  #look(key: Key): void {
    const store = this.#store();
    const item = store?.item(key);
    if (store === undefined || item === undefined) return;
    const { fence, lease, owner } = decodeLock(item.value);
    const held = store.item(leaseKey(lease));
    if (held === undefined) return;
    const { ttlMs } = decodeLease(held.value);
    for (const wait of this.#waits.get(key) ?? []) {
      if (wait.waiter !== owner) continue;
      this.#end(key, wait);
      wait.done({ fence, lease, ttlMs, revision: store.revision });
    }
  }

  #end(key: Key, wait: LockWait): void {
    const waits = this.#waits.get(key);
    waits?.delete(wait);
    if (waits?.size === 0) this.#waits.delete(key);
  }
}
