/**
 * Splits expired keys and leases into `Expire` commands. Each command is one revision, which an
 * etcd watch receives in one response, possibly with the previous values. gRPC clients abort a
 * watch on a response above 4 MiB, so unrelated keys that expire together must stay below that.
 */
import { MAX_CHANGED_KEYS, MAX_SUPERSEDED_BYTES } from '../../kv/apply-context.ts';
import type { ExpiredKey, ExpiredLease } from '../../kv/leases/lease-operations.ts';

/** Maximum key and value bytes that one command expires, unless it has a single key or lease. */
const BATCH_BYTES = 1024 * 1024;

interface Batch {
  readonly leases: ExpiredLease[];
  readonly keys: ExpiredKey[];
}

export class ExpiryBatches {
  readonly all: Batch[] = [];
  /** The open batch for keys with their own TTL and for leases without keys. */
  #shared: Batch | undefined;
  #sharedBytes = 0;
  #bytes = 0;
  #leasedKeys = 0;

  /** Whether the expiry batches are full. Limits apply to their total, as they may share a slot. */
  get isFull(): boolean {
    return this.#leasedKeys >= MAX_CHANGED_KEYS || this.#bytes >= MAX_SUPERSEDED_BYTES;
  }

  addKey(expired: ExpiredKey, valueBytes: number): void {
    this.#batchFor(expired.key.length + valueBytes).keys.push(expired);
  }

  /** A lease with keys expires in its own revision, as in etcd, whatever the size of its keys. */
  addLease(expired: ExpiredLease, keys: number): void {
    this.#leasedKeys += keys;
    (keys === 0 ? this.#batchFor(0) : this.#newBatch()).leases.push(expired);
  }

  #batchFor(bytes: number): Batch {
    this.#bytes += bytes;
    this.#sharedBytes += bytes;
    if (this.#shared === undefined || this.#sharedBytes > BATCH_BYTES) {
      this.#shared = this.#newBatch();
      this.#sharedBytes = bytes;
    }
    return this.#shared;
  }

  #newBatch(): Batch {
    const batch = { leases: [], keys: [] };
    this.all.push(batch);
    return batch;
  }
}
