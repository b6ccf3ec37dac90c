/**
 * An HTTP/2 stream: one request and its response. Request bytes are passed on without buffering.
 * Response bytes are queued until the flow-control windows and the socket have room.
 */
import type { Head, Headers } from './fields.ts';
import type { FloodGuard } from './flood-guard.ts';
import type { FrameWriter } from './frame-writer.ts';
import {
  ERROR,
  type ErrorName,
  FLAG,
  FRAME,
  MAX_WINDOW_BYTES,
  NO_BYTES,
  type Refusal,
} from './frames.ts';
import { HTTP2_LIMITS } from './limits.ts';
import { badUpdate, type Sender, type Source } from './sender.ts';

export interface BodyReader {
  /** Receives a body chunk, which is never modified later. The last chunk may be empty. */
  onData(chunk: Buffer, isLast: boolean): void;
}

/** Connection state shared by all of its streams. */
export interface StreamContext {
  readonly writer: FrameWriter;
  readonly sender: Sender;
  readonly guard: FloodGuard;
  readonly later: (step: () => void) => unknown;
  onLongLived(): void;
  /** Removes a closed stream from the connection. */
  remove(stream: Stream): void;
}

interface Piece {
  bytes: Uint8Array;
  readonly done: (() => void) | undefined;
  next: Piece | undefined;
}

const AFTER_END: Refusal = { error: 'streamClosed', why: 'a frame follows the end of its request' };
const OVER_WINDOW: Refusal = { error: 'flowControl', why: 'a stream has exceeded its window' };
const WRONG_LENGTH: Refusal = {
  error: 'protocol',
  why: 'the body length does not match content-length',
};

export class Stream implements Source {
  readonly id: number;
  readonly headers: Headers;
  /**
   * Called once, when the response is fully written or the stream is aborted. Never called
   * synchronously from a method that the stream's owner invoked.
   */
  onClose: (() => void) | undefined;
  hasResponded = false;
  isLongLived = false;
  readonly #context: StreamContext;
  #reader: BodyReader | undefined;
  #isPaused = false;
  #hasRequestEnded = false;
  /** Body bytes still expected according to `content-length`. */
  #promisedBytes: number | undefined;
  /** Bytes of the stream's receive window used since the last WINDOW_UPDATE. */
  #receivedBytes = 0;
  /** The send window minus the client's initial window size, which may change (RFC 9113, 6.9.2). */
  #creditBytes = 0;
  #first: Piece | undefined;
  #last: Piece | undefined;
  #state: 'open' | 'ending' | 'closed' = 'open';
  #trailers: Uint8Array | undefined;

  constructor(context: StreamContext, id: number, head: Head) {
    this.#context = context;
    this.id = id;
    this.headers = head.headers;
    this.#promisedBytes = head.contentLength;
  }

  /** Sets the request body's reader. Call it during `onStream`, or body data is dropped. */
  read(reader: BodyReader): void {
    this.#reader = reader;
  }

  /** Withholds window updates until `resume`. Data within the current window still arrives. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#returnWindow();
  }

  /** Exempts this stream from the limit on concurrent streams. */
  makeLongLived(): void {
    if (this.#state === 'closed' || this.isLongLived) return;
    this.isLongLived = true;
    this.#context.onLongLived();
  }

  /** Sends the response headers. Like `write` and `end`, a no-op once the stream has ended. */
  respond(block: Uint8Array): void {
    if (this.#state !== 'open') return;
    this.hasResponded = true;
    this.#context.writer.headers(this.id, block, false);
  }

  /** Queues response bytes. Calls `done` once they are written, unless the stream is lost first. */
  write(bytes: Uint8Array, done?: () => void): void {
    if (this.#state !== 'open') return;
    const piece = { bytes, done, next: undefined };
    if (this.#last === undefined) this.#first = piece;
    else this.#last.next = piece;
    this.#last = piece;
    this.#context.sender.offer(this);
  }

  /** Ends the stream after its queued data. If no headers were sent, it is trailers-only. */
  end(trailers?: Uint8Array): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#trailers = trailers;
    if (this.#first === undefined) this.#finish();
  }

  /** Resets the stream immediately and discards unsent data. */
  reset(error: ErrorName): void {
    if (this.#state === 'closed') return;
    this.#context.writer.number(FRAME.reset, this.id, ERROR[error]);
    this.drop();
  }

  /**
   * Closes the stream but defers `onClose`, so that the callback cannot respond on other streams
   * that are being dropped too. Only the connection may call this method and those below.
   */
  drop(): void {
    this.#close();
    this.#context.later(() => this.onClose?.());
  }

  /** Closes the stream and tells the owner at once, so no work starts for a cancelled call. */
  lose(): void {
    this.#close();
    this.onClose?.();
  }

  /** Accepts a chunk of the request body. `frameBytes` includes the padding. */
  receive(chunk: Buffer, frameBytes: number, isLast: boolean): Refusal | undefined {
    if (this.#hasRequestEnded) return AFTER_END;
    this.#receivedBytes += frameBytes;
    if (this.#receivedBytes > HTTP2_LIMITS.streamWindowBytes) return OVER_WINDOW;
    if (this.#promisedBytes !== undefined) {
      this.#promisedBytes -= chunk.length;
      if (isLast ? this.#promisedBytes !== 0 : this.#promisedBytes < 0) return WRONG_LENGTH;
    }
    this.#hasRequestEnded = isLast;
    if (this.#state === 'open') this.#reader?.onData(chunk, isLast);
    this.#returnWindow();
    return undefined;
  }

  /** Hands a bodyless request to the `announce` callback, which may respond synchronously. */
  announceWithoutBody(announce: (stream: Stream) => void): Refusal | undefined {
    if ((this.#promisedBytes ?? 0) > 0) return WRONG_LENGTH;
    this.#hasRequestEnded = true;
    announce(this);
    if (this.#state === 'open') this.#reader?.onData(NO_BYTES, true);
    return undefined;
  }

  widen(bytes: number): Refusal | undefined {
    this.#creditBytes += bytes;
    if (bytes === 0 || this.windowBytes > MAX_WINDOW_BYTES) return badUpdate(bytes);
    this.#context.sender.offer(this);
    return undefined;
  }

  get windowBytes(): number {
    return this.#context.sender.streamWindowBytes + this.#creditBytes;
  }

  get isReady(): boolean {
    return this.#first !== undefined && this.windowBytes > 0;
  }

  sendFrame(maxBytes: number): number {
    const { guard, writer } = this.#context;
    const piece = this.#first;
    if (piece === undefined) return 0;
    const { bytes } = piece;
    const length = Math.min(bytes.length, maxBytes, this.windowBytes);
    this.#creditBytes -= length;
    guard.noteWork();
    if (length < bytes.length) {
      writer.frame(FRAME.data, 0, this.id, bytes.subarray(0, length));
      piece.bytes = bytes.subarray(length);
      return length;
    }
    writer.frame(FRAME.data, 0, this.id, bytes);
    if (piece.done !== undefined) writer.afterFrame(piece.done);
    this.#first = piece.next;
    if (this.#first !== undefined) return length;
    this.#last = undefined;
    if (this.#state === 'ending') this.#finish();
    return length;
  }

  #returnWindow(): void {
    if (2 * this.#receivedBytes < HTTP2_LIMITS.streamWindowBytes) return;
    if (this.#isPaused || this.#hasRequestEnded || this.#state === 'closed') return;
    this.#context.writer.number(FRAME.windowUpdate, this.id, this.#receivedBytes);
    this.#receivedBytes = 0;
  }

  #finish(): void {
    const { writer } = this.#context;
    if (this.#trailers === undefined) writer.frame(FRAME.data, FLAG.endStream, this.id, NO_BYTES);
    else writer.headers(this.id, this.#trailers, true);
    // The response is complete, so the rest of the request is not needed (RFC 9113, 8.1).
    if (!this.#hasRequestEnded) writer.number(FRAME.reset, this.id, ERROR.none);
    this.#close();
    writer.afterFrame(() => this.onClose?.());
  }

  #close(): void {
    this.#state = 'closed';
    this.#first = this.#last = undefined;
    this.#context.sender.forget(this);
    this.#context.remove(this);
  }
}
