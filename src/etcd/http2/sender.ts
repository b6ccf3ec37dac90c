/**
 * Schedules DATA frames, subject to socket backpressure and the connection's flow-control window
 * (RFC 9113, 6.9). Streams send frames round-robin, so a long response blocks no others.
 */
import type { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  FIRST_WINDOW_BYTES,
  FRAME_BYTES,
  MAX_WINDOW_BYTES,
  type Refusal,
} from './frames.ts';
import { HTTP2_LIMITS } from './limits.ts';

export interface Source {
  /** Whether the stream has data to send and room in its flow-control window. */
  readonly isReady: boolean;
  /** Sends one DATA frame and returns its payload length. */
  sendFrame(maxBytes: number): number;
}

export class Sender {
  /** The initial flow-control window of each stream, from the client's SETTINGS. */
  streamWindowBytes = FIRST_WINDOW_BYTES;
  readonly #writer: FrameWriter;
  readonly #waiting = new Set<Source>();
  #windowBytes = FIRST_WINDOW_BYTES;

  constructor(writer: FrameWriter) {
    this.#writer = writer;
  }

  /**
   * Sends a stream's data, or queues the stream. Call it whenever a stream may be ready to send.
   */
  offer(source: Source): void {
    if (!source.isReady) return;
    if (this.#waiting.size === 0 && this.#hasRoom) this.#serve(source);
    else this.#waiting.add(source);
    this.sendWaiting();
  }

  forget(source: Source): void {
    if (this.#waiting.size > 0) this.#waiting.delete(source);
  }

  widen(bytes: number): void {
    this.#windowBytes += bytes;
    if (bytes === 0 || this.#windowBytes > MAX_WINDOW_BYTES) {
      const { error, why } = badUpdate(bytes);
      throw new ConnectionError(error, why);
    }
    this.sendWaiting();
  }

  sendWaiting(): void {
    if (this.#waiting.size === 0) return;
    // Set iteration also visits streams that are queued during this loop.
    for (const source of this.#waiting) {
      if (!this.#hasRoom) return;
      this.#waiting.delete(source);
      if (source.isReady) this.#serve(source);
    }
  }

  get #hasRoom(): boolean {
    return this.#windowBytes > 0 && this.#writer.unsentBytes < HTTP2_LIMITS.congestedBytes;
  }

  #serve(source: Source): void {
    this.#windowBytes -= source.sendFrame(Math.min(this.#windowBytes, FRAME_BYTES));
    if (source.isReady) this.#waiting.add(source);
  }
}

export function badUpdate(bytes: number): Refusal {
  return bytes === 0
    ? { error: 'protocol', why: 'WINDOW_UPDATE increment must not be 0' }
    : { error: 'flowControl', why: `a window would exceed ${MAX_WINDOW_BYTES} bytes` };
}
