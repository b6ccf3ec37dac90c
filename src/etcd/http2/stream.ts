/**
 * One request and its response. The request's bytes go to the reader as they arrive, and none are
 * kept here. The response's bytes wait here until the windows and the socket have room.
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
  /** The chunk never changes. The last one may be empty. */
  onData(chunk: Buffer, isLast: boolean): void;
}

/** What the streams of one connection share. */
export interface StreamContext {
  readonly writer: FrameWriter;
  readonly sender: Sender;
  readonly guard: FloodGuard;
  readonly later: (step: () => void) => unknown;
  onLongLived(): void;
  /** The protocol is done with this stream. */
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
  why: 'the body is not as long as content-length',
};

export class Stream implements Source {
  readonly id: number;
  readonly headers: Headers;
  /** Called once, and never inside a call of the owner: all is written, or the stream is lost. */
  onClose: (() => void) | undefined;
  hasResponded = false;
  isLongLived = false;
  readonly #context: StreamContext;
  #reader: BodyReader | undefined;
  #isPaused = false;
  #hasRequestEnded = false;
  /** What `content-length` still promises. */
  #promisedBytes: number | undefined;
  /** What the client has used of its window, and has not got back. */
  #receivedBytes = 0;
  /** The window for the response, less the client's setting, which may change (6.9.2). */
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

  /** Call it as soon as the stream is announced. Without a reader, the body is dropped. */
  read(reader: BodyReader): void {
    this.#reader = reader;
  }

  /** The client gets no more window until `resume`. What it may send already still arrives. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#returnWindow();
  }

  /** From now on it does not count against the limit of streams. */
  makeLongLived(): void {
    if (this.#state === 'closed' || this.isLongLived) return;
    this.isLongLived = true;
    this.#context.onLongLived();
  }

  /** Sends the response's header block. Like `write` and `end`, it does nothing after the end. */
  respond(block: Uint8Array): void {
    if (this.#state !== 'open') return;
    this.hasResponded = true;
    this.#context.writer.headers(this.id, block, false);
  }

  /** Calls `done` when the socket has taken all of it, unless the stream is lost before. */
  write(bytes: Uint8Array, done?: () => void): void {
    if (this.#state !== 'open') return;
    const piece = { bytes, done, next: undefined };
    if (this.#last === undefined) this.#first = piece;
    else this.#last.next = piece;
    this.#last = piece;
    this.#context.sender.offer(this);
  }

  /** Ends after all that was written. Without `respond`, this block is the whole response. */
  end(trailers?: Uint8Array): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#trailers = trailers;
    if (this.#first === undefined) this.#finish();
  }

  /** Ends at once, and drops what is not sent. */
  reset(error: ErrorName): void {
    if (this.#state === 'closed') return;
    this.#context.writer.number(FRAME.reset, this.id, ERROR[error]);
    this.drop();
  }

  /**
   * For the connection, like all below. The owner hears of it later, when it cannot answer on other
   * streams that are dropped with this one.
   */
  drop(): void {
    this.#close();
    this.#context.later(() => this.onClose?.());
  }

  /** The owner hears of it at once, so that it begins no work for a client that has cancelled. */
  lose(): void {
    this.#close();
    this.onClose?.();
  }

  /** `frameBytes` includes the padding. */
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

  /** The headers have ended the request. Its owner, who is told first, may end the response. */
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
    // The response is complete, so the rest of the request is not needed (8.1).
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
