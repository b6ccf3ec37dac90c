/** The sending side of a stream of watches, which all of its watches share. */
import type { Share } from '../../api/memory-budget.ts';
import type { CallOf } from '../handlers.ts';
import type { Sent } from '../protocol/messages.ts';
import { SendQueue } from './send-queue.ts';

/** What all streams of the port use together. */
export interface WatchTotals {
  watches: number;
}

/** The most that one stream holds for a client that is behind. */
const HELD_BYTES = 4 * 1024 * 1024;

export class WatchOutput {
  readonly call: CallOf<'Watch'>;
  readonly queue: SendQueue<Sent<'WatchResponse'>>;
  /** Events that wait until their client reads. */
  readonly #held: Share;
  #revision = 1;

  constructor(call: CallOf<'Watch'>) {
    this.call = call;
    this.queue = new SendQueue(call);
    // It has nothing unsent, so it is never cut.
    this.#held = call.port.api.capacity.memory.open(this, () => {});
    call.onEnd(() => this.#held.close());
  }

  /** The revision in the last header. No later header has a lower one. */
  get revision(): number {
    return this.#revision;
  }

  /** The store's revision, which is 0 for a moment while a snapshot replaces the state. */
  get currentRevision(): number {
    return Math.max(this.#revision, this.call.replica.store.revision);
  }

  /** Only for the running step of the queue. */
  send(revision: number, response: Omit<Sent<'WatchResponse'>, 'header'>): void {
    this.#revision = Math.max(this.#revision, revision);
    this.queue.send({ header: this.call.header(this.#revision), ...response });
  }

  /** Returns false if there is no room to hold events of this size. */
  reserve(bytes: number): boolean {
    const hasRoom =
      this.#held.keptBytes + bytes <= HELD_BYTES && this.call.port.api.capacity.memory.fits(bytes);
    if (hasRoom) this.release(-bytes);
    return hasRoom;
  }

  release(bytes: number): void {
    if (bytes !== 0) this.#held.keep(-bytes);
  }
}
