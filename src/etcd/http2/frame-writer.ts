/** Collects the frames of one turn of the event loop, and gives them to the socket in one write. */
import { assert } from '../../runtime/assert.ts';
import { FLAG, FRAME, FRAME_BYTES, FRAME_HEAD_BYTES, NO_BYTES } from './frames.ts';
import { EMPTY_TABLE } from './hpack.ts';

/** The part of the socket interface that an HTTP/2 connection uses. */
export interface Link {
  readonly writableLength: number;
  /** Writes to the socket. `done` callbacks run asynchronously and in order, even on failure. */
  write(bytes: Uint8Array, done: () => void): unknown;
  pause(): unknown;
  resume(): unknown;
  end(): unknown;
  destroy(): unknown;
}

export interface WriterOptions {
  /** Calls `step` at the end of this turn of the event loop. */
  readonly later: (step: () => void) => unknown;
  /** Calls `step` after a short delay, about the duration of a typical RPC. */
  readonly soon: (step: () => void) => unknown;
  /** Called when a write to the socket has completed. */
  readonly onWritten: () => void;
}

/** Once this many bytes are buffered, they are flushed before the event loop turn ends. */
const WRITE_BYTES = 64 * 1024;
const INITIAL_CAPACITY_BYTES = 256;

export class FrameWriter {
  /** The client set its HPACK table size, so our next header block must carry a size update. */
  owesTableSize = false;
  readonly #link: Link;
  readonly #options: WriterOptions;
  #buffer = NO_BYTES;
  #length = 0;
  /** Initial size of the next buffer, estimated from the last write. */
  #capacityBytes = INITIAL_CAPACITY_BYTES;
  #callbacks: (() => void)[] = [];
  #isScheduled = false;
  #writes = 0;
  #flushes = 0;

  constructor(link: Link, options: WriterOptions) {
    this.#link = link;
    this.#options = options;
  }

  get unsentBytes(): number {
    return this.#length + this.#link.writableLength;
  }

  frame(type: number, flags: number, streamId: number, payload: Uint8Array): void {
    this.#add(type, flags, streamId, payload);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.later(this.#endTurn);
  }

  /** Buffers a PING reply to go out with the next frame, or alone after a short delay. */
  pongWithNext(payload: Uint8Array): void {
    this.#add(FRAME.ping, FLAG.ack, 0, payload);
    const flushes = this.#flushes;
    this.#options.soon(() => {
      if (this.#flushes === flushes && this.#writes === 0) this.flush();
    });
  }

  #add(type: number, flags: number, streamId: number, payload: Uint8Array): void {
    const { length } = payload;
    assert(length <= FRAME_BYTES, 'a payload must fit in a frame');
    if (this.#length >= WRITE_BYTES) this.flush();
    const at = this.#length;
    this.#length += FRAME_HEAD_BYTES + length;
    if (this.#length > this.#buffer.length) this.#grow(at);
    const buffer = this.#buffer;
    buffer.writeInt32BE((length << 8) | type, at);
    buffer[at + 4] = flags;
    buffer.writeInt32BE(streamId, at + 5);
    buffer.set(payload, at + FRAME_HEAD_BYTES);
  }

  headers(streamId: number, block: Uint8Array, isLast: boolean): void {
    const payload = this.owesTableSize ? Buffer.concat([EMPTY_TABLE, block]) : block;
    this.owesTableSize = false;
    this.frame(FRAME.headers, FLAG.endHeaders | (isLast ? FLAG.endStream : 0), streamId, payload);
  }

  /** A frame whose payload is one number: RST_STREAM or WINDOW_UPDATE. */
  number(type: number, streamId: number, value: number): void {
    const payload = Buffer.allocUnsafe(4);
    payload.writeUInt32BE(value);
    this.frame(type, 0, streamId, payload);
  }

  /** Calls `done` once the most recently buffered frame is written, or the write has failed. */
  afterFrame(done: () => void): void {
    this.#callbacks.push(done);
  }

  flush(): void {
    if (this.#length === 0) return;
    const bytes = this.#buffer.subarray(0, this.#length);
    const callbacks = this.#callbacks;
    this.#capacityBytes = bytes.length + INITIAL_CAPACITY_BYTES;
    this.#buffer = NO_BYTES;
    this.#length = 0;
    this.#callbacks = [];
    this.#writes += 1;
    this.#flushes += 1;
    this.#link.write(bytes, () => {
      this.#writes -= 1;
      for (const done of callbacks) done();
      this.#options.onWritten();
      if (!this.#isScheduled && this.#writes === 0) this.flush();
    });
  }

  /** Frames stay buffered while a write is pending: many small writes would use far more memory. */
  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    if (this.#writes === 0) this.flush();
  };

  #grow(usedBytes: number): void {
    const maxBytes = WRITE_BYTES + FRAME_HEAD_BYTES + FRAME_BYTES;
    const wantedBytes = Math.max(
      this.#capacityBytes,
      this.#length + 3 * usedBytes + INITIAL_CAPACITY_BYTES,
    );
    const larger = Buffer.allocUnsafe(Math.min(maxBytes, wantedBytes));
    if (usedBytes > 0) this.#buffer.copy(larger, 0, 0, usedBytes);
    this.#buffer = larger;
  }
}
