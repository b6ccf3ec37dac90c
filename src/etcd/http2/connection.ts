/**
 * The server side of an HTTP/2 connection. It has no clock or timers and is independent of gRPC:
 * its owner feeds it incoming bytes, receives the streams, and calls `sweep` periodically.
 *
 *     frame-reader.ts -> this file -> head-reader.ts (hpack.ts, fields.ts) -> stream.ts -> the owner
 *     the owner -> stream.ts -> sender.ts -> frame-writer.ts
 *
 * Frames are handled as they are read, never queued. Reading pauses if frames arrive too fast or
 * the client does not read the replies.
 */
import { ChurnMap } from '../../runtime/churn-map.ts';
import type { Head, Headers } from './fields.ts';
import { FloodGuard } from './flood-guard.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameWriter, type Link } from './frame-writer.ts';
import {
  ConnectionError,
  ERROR,
  type ErrorName,
  FIRST_WINDOW_BYTES,
  FLAG,
  FRAME,
  MAX_WINDOW_BYTES,
  NO_BYTES,
  type Refusal,
  SETTING,
} from './frames.ts';
import { HeadReader } from './head-reader.ts';
import { HTTP2_LIMITS } from './limits.ts';
import { badUpdate, Sender } from './sender.ts';
import { encodeSettings, readSettings } from './settings.ts';
import { Stream, type StreamContext } from './stream.ts';

export interface ConnectionOptions {
  readonly limits: {
    readonly headerBytes: number;
    /** Timeout for receiving the preface with its SETTINGS, and for each header block. */
    readonly headersMs: number;
    /** How long writes to the socket may stall. */
    readonly sendMs: number;
  };
  /** Scheduler that spreads the input processing of all connections across event loop turns. */
  readonly intake: {
    readonly hasTime: boolean;
    run(connection: object, step: () => void): void;
  };
  /** Calls `step` at the end of this turn of the event loop. */
  readonly later: (step: () => void) => unknown;
  /** Calls `step` after a short delay, about the duration of a typical RPC. */
  readonly soon: (step: () => void) => unknown;
  readonly onStream: (stream: Stream) => void;
  /** Asked when a busy connection opens a stream. If true, reading waits for `takeTurn`. */
  readonly holds?: () => boolean;
  /** Called when a limit ends a stream or the connection. */
  readonly onLimit?: (limit: 'http2Streams' | 'http2Frames' | 'sendMs') => void;
  /** The header block of a response that tells the client why its request is refused. */
  readonly explain: (refusal: Refusal, headers: Headers) => Uint8Array;
}

/** A SETTINGS frame counts as this many frames in flood limits: it may affect every stream. */
const SETTINGS_WEIGHT = 10;
/**
 * Number of `sweep` calls between ending a socket and destroying it. Destroying it immediately,
 * with unread bytes, could keep the client from receiving the GOAWAY.
 */
const LINGER_SWEEPS = 3;

const MAX_STREAM_ID = 2 ** 31 - 1;
const STOP_PING = Buffer.from('stopping');

const NO_REQUEST: Refusal = {
  error: 'protocol',
  why: 'a request needs :method, :scheme and :path',
};
const BAD_TRAILERS: Refusal = {
  error: 'protocol',
  why: 'trailers must end the request, and have no pseudo-header',
};

export class Connection {
  readonly #link: Link;
  readonly #options: ConnectionOptions;
  readonly #frame = new FrameReader();
  readonly #heads: HeadReader;
  readonly #guard = new FloodGuard();
  readonly #writer: FrameWriter;
  readonly #sender: Sender;
  readonly #context: StreamContext;
  readonly #streams = new ChurnMap<number, Stream>();
  #longLived = 0;
  /** The advertised stream limit. Never lowered, because calls in transit would be refused. */
  #maxStreams: number = HTTP2_LIMITS.streams;
  /** The highest stream id that the client has used. All higher ids are idle (RFC 9113, 5.1.1). */
  #lastStreamId = 0;
  /** The highest stream id that will be served. Set when the final GOAWAY is sent. */
  #finalStreamId: number | undefined;
  #onWarned: (() => void) | undefined;
  #hasSettings = false;
  /** The highest stream id in use when the client last sent a PING. */
  #pingedAfterId = 0;
  /** Bytes of the connection's receive window used since the last WINDOW_UPDATE. */
  #receivedBytes = 0;
  /**
   * The state of input processing. `queued` means waiting for a time slice, `held` for `takeTurn`,
   * and `blocked` for the socket to drain or for the next `sweep` call.
   */
  #input: 'read' | 'queued' | 'held' | 'blocked' | 'ended' = 'read';
  /** After it was held, a connection may read all bytes that it has received. */
  #hasTurn = false;
  #isPaused = false;
  /** Start times of two timeouts: for an incomplete preface or headers, and for a stalled write. */
  #incompleteSinceMs: number | undefined;
  #unreadSinceMs: number | undefined;
  #lingeredSweeps = 0;

  constructor(link: Link, options: ConnectionOptions) {
    const { later, limits, soon } = options;
    const { connectionWindowBytes, streamWindowBytes } = HTTP2_LIMITS;
    this.#link = link;
    this.#options = options;
    this.#heads = new HeadReader(limits.headerBytes);
    this.#writer = new FrameWriter(link, { later, soon, onWritten: () => this.#onWritten() });
    this.#sender = new Sender(this.#writer);
    this.#context = {
      writer: this.#writer,
      sender: this.#sender,
      guard: this.#guard,
      later,
      onLongLived: () => this.#addLongLived(),
      remove: (stream) => {
        this.#streams.delete(stream.id);
        if (stream.isLongLived) this.#longLived -= 1;
      },
    };
    const settings = encodeSettings([
      [SETTING.maxConcurrentStreams, this.#maxStreams],
      [SETTING.initialWindowSize, streamWindowBytes],
      [SETTING.maxHeaderListSize, limits.headerBytes],
    ]);
    this.#writer.frame(FRAME.settings, 0, 0, settings);
    this.#writer.number(FRAME.windowUpdate, 0, connectionWindowBytes - FIRST_WINDOW_BYTES);
  }

  get isBusy(): boolean {
    return this.#streams.size - this.#longLived >= HTTP2_LIMITS.busyStreams;
  }

  get isHeld(): boolean {
    return this.#input === 'held';
  }

  get isTakingTurn(): boolean {
    return this.#hasTurn && this.#input === 'queued';
  }

  takeTurn(): void {
    if (!this.isHeld) return;
    this.#hasTurn = true;
    this.#readSoon();
  }

  /** Accepts bytes from the socket. The chunk is not copied, so it must never be modified. */
  receive(chunk: Buffer): void {
    if (this.#input === 'ended') return;
    this.#frame.add(chunk);
    if (this.#input === 'read') this.#readSoon();
  }

  /**
   * Sends the first of the two GOAWAYs of a graceful shutdown (RFC 9113, 6.8). Streams already in
   * transit are still served. Resolves once a PING round trip shows that all have arrived.
   */
  warnOfStop(why: string): Promise<void> {
    if (this.#input === 'ended' || this.#finalStreamId !== undefined) return Promise.resolve();
    this.#writer.frame(FRAME.goAway, 0, 0, goAwayPayload(MAX_STREAM_ID, 'none', why));
    this.#writer.frame(FRAME.ping, 0, 0, STOP_PING);
    this.#writer.flush();
    return new Promise((resolve) => (this.#onWarned = resolve));
  }

  /** Sends the final GOAWAY. Open streams continue; the client may retry later ones elsewhere. */
  goAway(why: string): void {
    if (this.#input === 'ended') return;
    this.#sendGoAway('none', why);
    this.#writer.flush();
  }

  /** Drops all streams and ends the socket. Also call it when the client ends or disconnects. */
  end(): void {
    if (this.#input === 'ended') return;
    this.#input = 'ended';
    this.#onWarned?.();
    for (const stream of this.#streams.values()) stream.drop();
    this.#writer.flush();
    this.#link.end();
    this.#setPaused(false);
  }

  /** Enforces timeouts and refills the flood guard. Call it twice a second. */
  sweep(nowMs: number): void {
    const { headersMs, sendMs } = this.#options.limits;
    if (this.#input === 'ended') {
      this.#lingeredSweeps += 1;
      if (this.#lingeredSweeps === LINGER_SWEEPS) this.#link.destroy();
      return;
    }
    const isIdle = this.#streams.size === 0 && this.#writer.unsentBytes === 0;
    if (isIdle && this.#finalStreamId !== undefined) return this.end();
    const isIncomplete = !this.#hasSettings || (this.#heads.isInBlock && this.#input === 'read');
    this.#incompleteSinceMs = isIncomplete ? (this.#incompleteSinceMs ?? nowMs) : undefined;
    this.#unreadSinceMs = this.#writer.unsentBytes > 0 ? (this.#unreadSinceMs ?? nowMs) : undefined;
    if (nowMs - (this.#incompleteSinceMs ?? nowMs) > headersMs) {
      const what = this.#hasSettings ? 'a header block' : 'the preface with its SETTINGS';
      this.#fail('enhanceYourCalm', `${what} took more than ${headersMs} ms to arrive`);
    } else if (nowMs - (this.#unreadSinceMs ?? nowMs) > sendMs) {
      this.#options.onLimit?.('sendMs');
      this.#fail('enhanceYourCalm', `the client has read nothing for ${sendMs} ms`);
    }
    this.#guard.renew();
    this.#unblock();
  }

  get #mustWait(): boolean {
    return this.#guard.mustWait || this.#writer.unsentBytes >= HTTP2_LIMITS.unsentBytes;
  }

  #onWritten(): void {
    this.#unreadSinceMs = undefined;
    this.#sender.sendWaiting();
    this.#unblock();
  }

  #unblock(): void {
    if (this.#input === 'blocked' && !this.#mustWait) this.#readSoon();
  }

  #readSoon(): void {
    this.#input = 'queued';
    this.#options.intake.run(this, this.#read);
    if (this.#input === 'queued') this.#setPaused(true);
  }

  readonly #read = (): void => {
    try {
      if (this.#input === 'queued') this.#readFrames();
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      if (error.error === 'enhanceYourCalm') this.#options.onLimit?.('http2Frames');
      this.#fail(error.error, error.message);
    }
  };

  #readFrames(): void {
    while (!this.#mustWait) {
      if (!this.#frame.next()) {
        this.#hasTurn = false;
        this.#input = 'read';
        return this.#setPaused(false);
      }
      const before = this.#lastStreamId;
      this.#onFrame(this.#frame);
      // Only a new call is a reason to hold: other frames help the open ones to end.
      const isNewCall = this.#lastStreamId > before && this.#finalStreamId === undefined;
      const mayHold = isNewCall && !this.#hasTurn && this.isBusy;
      if (mayHold && this.#options.holds?.() === true) {
        this.#input = 'held';
        return this.#setPaused(true);
      }
      if (!this.#options.intake.hasTime) return this.#readSoon();
    }
    this.#input = 'blocked';
    this.#setPaused(true);
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#link.pause();
    else this.#link.resume();
  }

  #onFrame(frame: FrameReader): void {
    if (this.#heads.isInBlock) return this.#onHeaders(frame);
    if (!this.#hasSettings && (frame.type !== FRAME.settings || frame.has(FLAG.ack))) {
      throw new ConnectionError('protocol', 'the first frame must be SETTINGS');
    }
    switch (frame.type) {
      case FRAME.headers:
        return this.#onHeaders(frame);
      case FRAME.data:
        return this.#onData(frame);
      case FRAME.windowUpdate:
        return this.#onWindowUpdate(frame);
      case FRAME.reset:
        return this.#onReset(frame);
      case FRAME.ping:
        return this.#onPing(frame);
      case FRAME.settings:
        return this.#onSettings(frame);
      case FRAME.priority:
        requireLength(frame, 'PRIORITY', frame.length === 5);
        if (frame.streamId === 0) throw new ConnectionError('protocol', 'PRIORITY on stream 0');
        return this.#guard.noteIdle('PRIORITY');
      case FRAME.goAway:
        // A client's GOAWAY affects only server-opened streams. The client closes the socket.
        requireNoStream(frame, 'GOAWAY');
        requireLength(frame, 'GOAWAY', frame.length >= 8);
        return this.#guard.noteIdle('GOAWAY');
      case FRAME.pushPromise:
        throw new ConnectionError('protocol', 'a client cannot send PUSH_PROMISE');
      case FRAME.continuation:
        throw new ConnectionError('protocol', 'CONTINUATION without preceding HEADERS');
      default:
        return this.#guard.noteIdle(`of type ${frame.type}`);
    }
  }

  #onHeaders(frame: FrameReader): void {
    if (frame.streamId % 2 === 0 && !this.#heads.isInBlock) {
      throw new ConnectionError('protocol', `a client cannot open stream ${frame.streamId}`);
    }
    // Decode every header block: even one that is dropped updates the HPACK table.
    const head = this.#heads.read(frame);
    if (head === undefined) return;
    this.#incompleteSinceMs = undefined;
    const { endsStream, streamId } = this.#heads;
    if (streamId > this.#lastStreamId) return this.#open(streamId, head, endsStream);
    const stream = this.#streams.get(streamId);
    if (stream !== undefined) {
      const refusal = head.isRequest || !endsStream ? BAD_TRAILERS : head.refusal;
      this.#refuse(stream, refusal ?? stream.receive(NO_BYTES, 0, true));
    } else if (head.isRequest) {
      throw new ConnectionError('protocol', `stream ${streamId} is not above all earlier ones`);
    } else this.#guard.noteIdle('HEADERS');
  }

  #open(id: number, head: Head, endsStream: boolean): void {
    const { onStream } = this.#options;
    this.#lastStreamId = id;
    this.#guard.noteWork();
    if (this.#finalStreamId !== undefined) return this.#guard.noteReset();
    if (this.#streams.size >= this.#maxStreams) {
      this.#options.onLimit?.('http2Streams');
      // Send a bare REFUSED_STREAM, which tells the client that it may retry (RFC 9113, 8.7).
      this.#writer.number(FRAME.reset, id, ERROR.refusedStream);
      return this.#guard.noteReset();
    }
    const stream = new Stream(this.#context, id, head);
    this.#streams.set(id, stream);
    const refusal = head.refusal ?? (head.isRequest ? undefined : NO_REQUEST);
    if (refusal !== undefined) this.#refuse(stream, refusal);
    else if (endsStream) this.#refuse(stream, stream.announceWithoutBody(onStream));
    else onStream(stream);
  }

  /** Refills the connection window as DATA arrives, so a paused stream cannot stall the others. */
  #onData(frame: FrameReader): void {
    const stream = this.#streamOf(frame, 'DATA');
    const isLast = frame.has(FLAG.endStream);
    frame.unpad(0);
    this.#receivedBytes += frame.length;
    if (2 * this.#receivedBytes >= HTTP2_LIMITS.connectionWindowBytes) {
      this.#writer.number(FRAME.windowUpdate, 0, this.#receivedBytes);
      this.#receivedBytes = 0;
    }
    if (frame.start === frame.end && !(isLast && stream)) this.#guard.noteIdle('an empty DATA');
    if (stream === undefined) return;
    this.#refuse(stream, stream.receive(frame.payload(), frame.length, isLast));
  }

  #onWindowUpdate(frame: FrameReader): void {
    requireLength(frame, 'WINDOW_UPDATE', frame.length === 4);
    this.#guard.noteIdle('WINDOW_UPDATE');
    if (frame.streamId === 0) return this.#sender.widen(frame.uint31At(0));
    const stream = this.#streamOf(frame, 'WINDOW_UPDATE');
    if (stream !== undefined) this.#refuse(stream, stream.widen(frame.uint31At(0)));
  }

  #onReset(frame: FrameReader): void {
    requireLength(frame, 'RST_STREAM', frame.length === 4);
    const stream = this.#streamOf(frame, 'RST_STREAM');
    if (stream === undefined) return this.#guard.noteIdle('RST_STREAM');
    this.#guard.noteReset();
    stream.lose();
  }

  #onPing(frame: FrameReader): void {
    requireNoStream(frame, 'PING');
    requireLength(frame, 'PING', frame.length === 8);
    this.#guard.noteIdle('PING');
    if (frame.has(FLAG.ack))
      return STOP_PING.equals(frame.payload()) ? this.#onWarned?.() : undefined;
    // Go's client sends a PING after each response to estimate bandwidth, followed by its next
    // call. Acknowledging that PING separately would double the number of socket writes.
    if (this.#pingedAfterId < this.#lastStreamId) this.#writer.pongWithNext(frame.payload());
    else this.#writer.frame(FRAME.ping, FLAG.ack, 0, frame.payload());
    this.#pingedAfterId = this.#lastStreamId;
  }

  #onSettings(frame: FrameReader): void {
    requireNoStream(frame, 'SETTINGS');
    this.#guard.noteIdle('SETTINGS', SETTINGS_WEIGHT);
    if (frame.has(FLAG.ack)) return requireLength(frame, 'SETTINGS with ACK', frame.length === 0);
    const { hasTableSize, windowBytes } = readSettings(frame);
    if (!this.#hasSettings) this.#incompleteSinceMs = undefined;
    this.#hasSettings = true;
    this.#writer.owesTableSize ||= hasTableSize;
    this.#writer.frame(FRAME.settings, FLAG.ack, 0, NO_BYTES);
    if (windowBytes === undefined) return;
    this.#sender.streamWindowBytes = windowBytes;
    for (const stream of this.#streams.values()) {
      if (stream.windowBytes <= MAX_WINDOW_BYTES) this.#sender.offer(stream);
      else throw new ConnectionError('flowControl', badUpdate(windowBytes).why);
    }
  }

  /**
   * The frame's stream, or `undefined` if closed: late frames for it are dropped (RFC 9113, 5.1).
   */
  #streamOf({ streamId }: FrameReader, name: string): Stream | undefined {
    if (streamId % 2 === 1 && streamId <= this.#lastStreamId) return this.#streams.get(streamId);
    throw new ConnectionError(
      'protocol',
      `${name} is for stream ${streamId}, which was not opened`,
    );
  }

  /**
   * Resets a stream, first sending the reason as a response because RST_STREAM cannot carry one. If
   * a response has already started, closes the connection with the reason in GOAWAY.
   */
  #refuse(stream: Stream, refusal: Refusal | undefined): void {
    if (refusal === undefined) return;
    if (stream.hasResponded) throw new ConnectionError(refusal.error, refusal.why);
    this.#guard.noteReset();
    this.#writer.headers(stream.id, this.#options.explain(refusal, stream.headers), true);
    this.#writer.number(FRAME.reset, stream.id, ERROR[refusal.error]);
    stream.lose();
  }

  /**
   * Counts a long-lived call, raising the stream limit if needed so other calls are not blocked.
   */
  #addLongLived(): void {
    this.#longLived += 1;
    if (this.#maxStreams - this.#longLived > HTTP2_LIMITS.streams / 2) return;
    this.#maxStreams = this.#longLived + HTTP2_LIMITS.streams;
    const settings = encodeSettings([[SETTING.maxConcurrentStreams, this.#maxStreams]]);
    this.#writer.frame(FRAME.settings, 0, 0, settings);
  }

  #fail(error: ErrorName, why: string): void {
    this.#sendGoAway(error, why);
    this.end();
  }

  #sendGoAway(error: ErrorName, why: string): void {
    this.#finalStreamId ??= this.#lastStreamId;
    this.#writer.frame(FRAME.goAway, 0, 0, goAwayPayload(this.#finalStreamId, error, why));
  }
}

function goAwayPayload(lastStreamId: number, error: ErrorName, why: string): Buffer {
  const payload = Buffer.concat([Buffer.alloc(8), Buffer.from(why)]);
  payload.writeUInt32BE(ERROR[error], payload.writeUInt32BE(lastStreamId));
  return payload;
}

function requireLength({ length }: FrameReader, name: string, isRight: boolean): void {
  if (!isRight) throw new ConnectionError('frameSize', `${name} cannot have ${length} bytes`);
}

function requireNoStream({ streamId }: FrameReader, name: string): void {
  if (streamId !== 0) throw new ConnectionError('protocol', `${name} must be sent on stream 0`);
}
