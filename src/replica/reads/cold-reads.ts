/**
 * Reads that are ready to be granted, but whose items are not in memory. Reading those
 * synchronously would block the event loop, and with it the heartbeats, for as long as the disk
 * takes.
 *
 * Such a read is granted later, at the revision of that moment. It stays linearizable, because that
 * state is as new as its read index requires, and older than its response.
 */
import type { Key } from '../../kv/key.ts';
import { ChurnSet } from '../../runtime/churn-map.ts';
import type { State } from '../../storage/state/state.ts';

/**
 * Maximum reads in one batch loaded from disk. Batches load one at a time, because values may be
 * large and log writes use the same I/O threads.
 */
const READS_PER_LOAD = 64;
/** Size limit of one batch loaded from disk, so that all of its records fit in a small cache. */
const LOAD_BYTES = 2 * 1024 * 1024;

export interface ColdRead {
  readonly request: { readonly keys?: readonly Key[] | undefined };
}

export interface Loading {
  readonly store: Pick<State, 'isInMemory' | 'load' | 'recordBytes'>;
  readonly loop: { post(step: () => void): void; fail(error: Error): void };
}

export class ColdReads<Read extends ColdRead> {
  readonly #loading: Loading;
  readonly #grant: (read: Read) => void;
  /** Reads that are waiting for the disk, oldest first. */
  readonly #reads = new ChurnSet<Read>();
  #isLoading = false;

  constructor(loading: Loading, grant: (read: Read) => void) {
    this.#loading = loading;
    this.#grant = grant;
  }

  get size(): number {
    return this.#reads.size;
  }

  isCold({ keys }: Read['request']): boolean {
    return keys !== undefined && !keys.every((key) => this.#loading.store.isInMemory(key));
  }

  /** Queues a read. Reads queued in the same event-loop turn are loaded from disk in one batch. */
  add(read: Read): void {
    this.#reads.add(read);
    if (this.#isLoading) return;
    this.#isLoading = true;
    this.#loading.loop.post(() => this.#loadNext());
  }

  /** Forgets the reads for which `isKept` is false. */
  filter(isKept: (read: Read) => boolean): void {
    for (const read of this.#reads) if (!isKept(read)) this.#reads.delete(read);
  }

  /**
   * Loads the next batch and grants its reads, even if their items were evicted again meanwhile.
   * The cache may be too small to ever hold them all.
   */
  #loadNext(): void {
    const { loop, store } = this.#loading;
    const batch: Read[] = [];
    let bytes = 0;
    for (const read of this.#reads) {
      for (const key of read.request.keys ?? []) bytes += store.recordBytes(key);
      if (batch.push(read) === READS_PER_LOAD || bytes >= LOAD_BYTES) break;
    }
    this.#isLoading = batch.length > 0;
    if (!this.#isLoading) return;
    const keys = batch.flatMap(({ request }) => request.keys ?? []);
    store.load(keys, (error) => {
      if (error !== undefined) return loop.fail(error);
      loop.post(() => {
        for (const read of batch) if (this.#reads.delete(read)) this.#grant(read);
        this.#loadNext();
      });
    });
  }
}
