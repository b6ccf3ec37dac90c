/**
 * The send queue of one call. Small messages are written immediately. Large ones are encoded
 * incrementally as the client reads, and count against the memory budget until fully read.
 */
import { type Share, SMALL_BYTES } from '../../api/admission/memory-budget.ts';
import type { Turns } from '../../api/admission/turns.ts';
import type { Pieces } from '../protocol/pieces.ts';

export interface OutboxOptions {
  readonly share: Share;
  readonly turns: Turns;
  write(piece: Uint8Array | string, done: () => void): void;
  /** Called when the client has read data, with the bytes to release from the memory budget. */
  onSent(bytes: number): void;
}

/** Backpressure limit: maximum unread bytes. */
const AHEAD_BYTES = 256 * 1024;
const SLICE_BYTES = 128 * 1024;
const NO_BYTES: Uint8Array = new Uint8Array();

interface Letter {
  readonly pieces: Pieces | undefined;
  /** Bytes that the message holds in the memory budget. */
  readonly bytes: number;
  /** Called when the message's last chunk is written. */
  readonly onWritten: (() => void) | undefined;
}

export class Outbox {
  readonly #options: OutboxOptions;
  readonly #letters: Letter[] = [];
  #aheadBytes = 0;
  /** Memory still reserved for messages that are written but that the client has not read yet. */
  #writtenBytes = 0;
  #isScheduled = false;

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  /** Whether messages are queued. Later ones must then be queued too, to stay in order. */
  get isBusy(): boolean {
    return this.#letters.length > 0;
  }

  /** Queues a message's chunks. If there are none, calls `onWritten` after all earlier messages. */
  add(bytes: number, pieces: Pieces | undefined, onWritten?: () => void): void {
    this.#letters.push({ pieces, bytes, onWritten });
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || !this.isBusy || this.#aheadBytes >= AHEAD_BYTES) return;
    this.#isScheduled = true;
    this.#options.turns.sendLater(() => {
      do this.#step();
      while (this.isBusy && this.#aheadBytes < AHEAD_BYTES && !this.#options.turns.isSpent());
      this.#isScheduled = false;
      this.#schedule();
    });
  }

  #step(): void {
    if (this.#options.share.isClosed) this.#letters.length = 0;
    const [letter] = this.#letters;
    if (letter === undefined) return;
    const { done, value: piece } = letter.pieces?.next() ?? { done: true, value: undefined };
    if (done === true) {
      this.#letters.shift();
      this.#writtenBytes += letter.bytes;
      letter.onWritten?.();
    }
    if (this.#aheadBytes === 0 && done === true) this.#onRead(0);
    // The client is waiting for us to encode, so do not count it as a stalled reader.
    else if (this.#aheadBytes === 0) this.#options.share.sent(0);
    if (piece === undefined) return;
    const { length } = piece;
    this.#aheadBytes += length;
    this.#options.write(piece, () => this.#onRead(length));
  }

  #onRead(length: number): void {
    this.#aheadBytes -= length;
    const freed = this.#aheadBytes === 0 ? this.#writtenBytes : 0;
    this.#writtenBytes -= freed;
    this.#options.onSent(freed);
    this.#schedule();
  }
}

/** Merges small chunks, and splits large ones so that a slow client does not appear stalled. */
export function* sliced(pieces: Pieces): Pieces {
  let short = NO_BYTES;
  for (const piece of pieces) {
    const bytes = typeof piece === 'string' ? Buffer.from(piece) : (piece ?? NO_BYTES);
    if (bytes.length === 0) yield;
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      const slice = bytes.subarray(at, at + SLICE_BYTES);
      const joined = short.length === 0 ? slice : Buffer.concat([short, slice]);
      short = joined.length < SMALL_BYTES ? joined : NO_BYTES;
      yield short.length === 0 ? joined : undefined;
    }
  }
  if (short.length > 0) yield short;
}
