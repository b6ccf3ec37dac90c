/**
 * Streams an election's leader, and every value that it proclaims, to a client. As in etcd, a
 * short-lived leader may be missed if it comes and goes between two reads of the queue.
 */
import type { Key } from '../../kv/key.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import type { CallOf } from '../handlers.ts';
import { keyValueOf } from '../keys.ts';
import { mayReadQueue } from './queue-keys.ts';
import { awaitChange, readHead, whenReady } from './queue-reader.ts';

export class Observer {
  readonly #call: CallOf<'Observe'>;
  readonly #prefix: Key;
  /** The mod revision of the last value sent to the client. */
  #told = 0;

  constructor(call: CallOf<'Observe'>, prefix: Key) {
    this.#call = call;
    this.#prefix = prefix;
    call.caller.needs(mayReadQueue(prefix));
  }

  start(): void {
    whenReady(readHead, this.#call, { prefix: this.#prefix }, ({ first, revision }) => {
      if (first === undefined) return this.#awaitCandidate(revision);
      if (first.item.revision !== this.#told) this.#tell(first, revision);
      this.#call.whenRoom(() => this.#follow(first.key, revision));
    });
  }

  /**
   * Waits for a candidate to join an election that had none at revision `after`. The first
   * candidate to write its key becomes the leader.
   */
  #awaitCandidate(after: number): void {
    const watched = [{ type: 'prefix', prefix: this.#prefix }] as const;
    awaitChange(this.#call, { after, watched }, (result) => {
      const first = result.type === 'changes' ? result.changes[0] : undefined;
      if (first?.item === undefined) return this.start();
      const { item, key, revision } = first;
      this.#tell({ key, item }, revision);
      this.#call.whenRoom(() => this.#follow(key, revision));
    });
  }

  #follow(key: Key, after: number): void {
    awaitChange(this.#call, { after, watched: [{ type: 'key', key }] }, (result, upTo) => {
      if (result.type === 'compacted') return this.start();
      for (const { item, revision } of result.changes) {
        if (item === undefined) return this.#call.whenRoom(() => this.start());
        this.#tell({ key, item }, revision);
      }
      this.#call.whenRoom(() => this.#follow(key, upTo));
    });
  }

  #tell({ item, key }: PageEntry, revision: number): void {
    const call = this.#call;
    this.#told = item.revision;
    call.send({ header: call.header(revision), kv: keyValueOf(key, item) });
  }
}
