/**
 * One attempt to open a stream to a peer: a single long-lived `POST /paxos/v1/stream`. Its first
 * line is a `hello`. The peer responds with 200 at once, and the stream is then linked. Both ends
 * regularly write an empty line, so that each notices when the other is gone even if TCP does not
 * report it.
 *
 * Lines wait in a queue of limited length. Everything queued in one turn of the event loop is sent
 * in one write. Nothing more is passed to the socket while it is full.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import type { TransportLimits } from './limits.ts';
import { bytesOfLine } from './line-splitter.ts';
import { type ConnectOptions, failureText, lastingTrouble, postToPeer } from './peer-request.ts';
import { refusalIn } from './peer-warnings.ts';
import type { RefusalReason } from './refusal.ts';
import { CHALLENGE_HEADER, RECEIVING_LINE, STREAM_PATH } from './routes.ts';
import { afterAbout, type Timers } from './timers.ts';

export interface OutgoingStreamOptions extends ConnectOptions {
  readonly peerUrl: string;
  /** The request path. Defaults to `STREAM_PATH`. */
  readonly path?: string;
  readonly hello: Buffer;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  /** Called with the challenge header of any response, before `onLinked` or `onRefused`. */
  readonly onChallenge?: (header: unknown) => void;
  readonly onLinked: () => void;
  /** Called when the server at the peer's address refuses the stream. */
  readonly onRefused: (reason: RefusalReason) => void;
  /** Reports a connection failure that an operator must fix, as a phrase describing the peer. */
  readonly onTrouble: (what: string) => void;
  /** The stream's final callback. Called once, even after `close`. `why` is a reason to log. */
  readonly onEnd: (why: string) => void;
}

const EMPTY_LINE = Buffer.from('\n');
/** Maximum characters read from the body of an error response. */
const MAX_PROBLEM_CHARS = 1_024;

export class OutgoingStream {
  readonly #options: OutgoingStreamOptions;
  /** The request body. undici reads it while the socket has room. It buffers at most one chunk. */
  readonly #body = new Readable({ highWaterMark: 0, read: () => this.#onDrain() });
  readonly #abort: () => void;
  /** The response's status and body, set only if the status is not 200. */
  #refusal: { readonly status: number; problem: string } | undefined;
  #state: 'opening' | 'linked' | 'closing' | 'ended' = 'opening';
  #socket: Socket | undefined;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #flushPlanned = false;
  #socketFull = false;
  #isBackedUp = false;
  #hasWrittenThisPeriod = false;
  #silentPeriods = 0;
  #cancelTimer: () => void = () => {};

  constructor(options: OutgoingStreamOptions) {
    this.#options = options;
    const { peerUrl, hello, lookup, tls, path = STREAM_PATH } = options;
    this.#write(hello);
    this.#abort = postToPeer(new URL(path, peerUrl), {
      lookup,
      tls,
      body: this.#body,
      onConnected: (socket) => {
        this.#socket = socket;
        this.#awaitResponse();
      },
      onStatus: (status, headers) => {
        const challenge = headers[CHALLENGE_HEADER];
        options.onChallenge?.(challenge);
        this.#onStatus(status, challenge !== undefined);
      },
      onData: (piece) => this.#onData(piece),
      onEnd: (error) => (error === undefined ? this.#onResponseEnd() : this.#onError(error)),
    });
    this.#awaitResponse();
  }

  /** TCP, TLS and the hello each take a round trip, so each has a time limit of its own. */
  #awaitResponse(): void {
    if (this.#state !== 'opening') return;
    const { limits, timers } = this.#options;
    this.#cancelTimer();
    this.#cancelTimer = timers.after(limits.handshakeMs, () => this.#end('no response in time'));
  }

  get isLinked(): boolean {
    return this.#state === 'linked';
  }

  /** Whether the peer has reported that one of our frames is still arriving. */
  get isBackedUp(): boolean {
    return this.#isBackedUp;
  }

  /** Whether a buffer that was given to `send` may still be read. */
  get hasUnsent(): boolean {
    if (this.#state === 'opening') return false;
    return this.#queuedBytes + this.#body.readableLength + (this.#socket?.writableLength ?? 0) > 0;
  }

  /** Queues a whole line, or returns false if the stream is down or the queue is full. */
  send(line: readonly Buffer[]): boolean {
    const { limits } = this.#options;
    if (this.#state !== 'linked' || this.#queue.length >= limits.queueMessages) return false;
    const bytes = bytesOfLine(line);
    if (this.#queuedBytes + bytes > limits.queueBytes) return false;
    this.#queue.push(...line);
    this.#queuedBytes += bytes;
    this.#planFlush();
    return true;
  }

  /** Writes what is queued, as far as the socket has room. */
  flush(): void {
    if (this.#queue.length > 0 && !this.#socketFull) this.#flush();
  }

  /**
   * Sends what is queued, then ends the stream. `onEnd` follows when the peer ends it too, or after
   * `drainMs`.
   */
  close(): void {
    if (this.#state !== 'linked') return this.#end('closed');
    this.#state = 'closing';
    this.#cancelTimer();
    const { timers, limits } = this.#options;
    this.#cancelTimer = timers.after(limits.drainMs, () => this.#end('closed'));
    if (!this.#socketFull) this.#flush();
  }

  #onStatus(status: number, hasChallenge: boolean): void {
    if (status !== 200) return void (this.#refusal = { status, problem: '' });
    if (!hasChallenge) {
      this.#options.onRefused('badVersion');
      return this.#end('the peer is too old to give a challenge');
    }
    this.#state = 'linked';
    this.#cancelTimer();
    this.#planPeriod();
    this.#options.onLinked();
  }

  #onData(piece: Buffer): void {
    this.#silentPeriods = 0;
    this.#isBackedUp = piece.toString('latin1').endsWith(RECEIVING_LINE);
    const refusal = this.#refusal;
    if (refusal === undefined) return;
    refusal.problem += piece.toString('latin1', 0, MAX_PROBLEM_CHARS - refusal.problem.length);
  }

  #onResponseEnd(): void {
    if (this.#refusal === undefined) return this.#end('the peer ended the stream');
    const { status, problem } = this.#refusal;
    const reason = refusalIn(status, problem);
    if (reason !== undefined) this.#options.onRefused(reason);
    this.#end(`refused: ${status} ${problem}`);
  }

  #onError(error: Error): void {
    const trouble = this.#state === 'opening' ? lastingTrouble(error) : undefined;
    if (trouble !== undefined) this.#options.onTrouble(trouble);
    this.#end(failureText(error));
  }

  /**
   * Schedules the next keep-alive check. Silence is measured in timer ticks, not elapsed time, so a
   * process that was paused for a minute counts one period and still reads what arrived meanwhile.
   */
  #planPeriod(): void {
    const { timers, limits } = this.#options;
    this.#cancelTimer = afterAbout(timers, limits.keepAliveMs, () => {
      this.#silentPeriods += 1;
      if (this.#silentPeriods > limits.silentPeriods) return this.#end('the peer is silent');
      // Send a keep-alive only if the queue is empty, or it could land inside a partly sent line.
      const isIdle = !this.#hasWrittenThisPeriod && !this.#socketFull && this.#queue.length === 0;
      if (isIdle) this.#write(EMPTY_LINE);
      this.#hasWrittenThisPeriod = false;
      this.#planPeriod();
    });
  }

  #planFlush(): void {
    if (this.#flushPlanned || this.#socketFull) return;
    this.#flushPlanned = true;
    process.nextTick(() => {
      this.#flushPlanned = false;
      this.flush();
    });
  }

  #flush(): void {
    while (this.#queue.length > 0 && !this.#socketFull && this.#state !== 'ended') {
      this.#write(this.#takeChunk());
    }
    if (this.#state === 'closing' && this.#queue.length === 0) this.#body.push(null);
  }

  /** Dequeues and joins buffers up to `writeBytes`. A larger buffer is returned alone, uncopied. */
  #takeChunk(): Buffer {
    const { writeBytes } = this.#options.limits;
    let bytes = 0;
    let count = 0;
    for (const piece of this.#queue) {
      if (count > 0 && bytes + piece.length > writeBytes) break;
      bytes += piece.length;
      count += 1;
    }
    const pieces = this.#queue.splice(0, count);
    this.#queuedBytes -= bytes;
    const [first] = pieces;
    return pieces.length === 1 && first !== undefined ? first : Buffer.concat(pieces, bytes);
  }

  #write(chunk: Buffer): void {
    this.#hasWrittenThisPeriod = true;
    this.#socketFull = !this.#body.push(chunk);
  }

  #onDrain(): void {
    this.#socketFull = false;
    this.#flush();
  }

  #end(why: string): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#cancelTimer();
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#abort();
    this.#options.onEnd(why);
  }
}
