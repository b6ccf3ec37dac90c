/**
 * One attempt to open a stream to a peer: a single long-lived `POST /paxos/v1/stream`. Its first
 * line is a `hello`. The peer answers 200 at once, and the stream is then linked. Both ends
 * regularly write an empty line, so that each notices when the other is gone even if TCP does not
 * report it.
 *
 * Lines wait in a queue of limited length. Everything queued in one turn of the event loop is sent
 * in one write. Nothing more is passed to the socket while it is full.
 */
import { Buffer } from 'node:buffer';
import { Agent, type ClientRequest, type IncomingMessage } from 'node:http';
import type { LookupFunction } from 'node:net';
import type { PortTls } from '../certificates/port-tls.ts';
import type { TransportLimits } from './limits.ts';
import { requestTo, tlsTrouble } from './peer-request.ts';
import { refusalIn } from './peer-warnings.ts';
import type { RefusalReason } from './refusal.ts';
import { STREAM_PATH, STREAM_TYPE } from './routes.ts';
import type { Timers } from './timers.ts';

export interface OutgoingStreamOptions {
  readonly peerUrl: string;
  /** `STREAM_PATH` if absent. */
  readonly path?: string;
  readonly hello: Buffer;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  readonly lookup: LookupFunction;
  readonly tls?: PortTls | undefined;
  readonly onLinked: () => void;
  /** The server at this address refused the stream. */
  readonly onRefused: (reason: RefusalReason) => void;
  /** TLS does not work with this peer. `what` follows its name in a sentence. */
  readonly onTrouble: (what: string) => void;
  /** Called once, after everything else, even after our own `close`. `why` is for the log. */
  readonly onEnd: (why: string) => void;
}

/** Longer chunks are not copied again. */
const SMALL_BYTES = 16_384;
const EMPTY_LINE = Buffer.from('\n');
/** How much of a refusal's body is read. */
const MAX_PROBLEM_CHARS = 1_024;

/**
 * Builds an HTTP chunk in one piece. `request.write` passes four pieces to the socket, which costs
 * more than a short message itself.
 */
function httpChunk(bytes: Buffer): Buffer {
  const head = `${bytes.length.toString(16)}\r\n`;
  const chunk = Buffer.allocUnsafe(head.length + bytes.length + 2);
  chunk.write(head, 'latin1');
  bytes.copy(chunk, head.length);
  chunk.write('\r\n', head.length + bytes.length, 'latin1');
  return chunk;
}

export class OutgoingStream {
  readonly #options: OutgoingStreamOptions;
  readonly #agent = new Agent({ keepAlive: false, noDelay: true });
  readonly #request: ClientRequest;
  #state: 'opening' | 'linked' | 'closing' | 'ended' = 'opening';
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #flushPlanned = false;
  #socketFull = false;
  #hasWrittenThisPeriod = false;
  #silentPeriods = 0;
  #cancelTimer: () => void = () => {};

  constructor(options: OutgoingStreamOptions) {
    this.#options = options;
    this.#request = this.#open();
    this.#awaitAnswer();
  }

  /** TCP, TLS and the hello each take a round trip, so each has a time limit of its own. */
  #awaitAnswer(): void {
    if (this.#state !== 'opening') return;
    const { limits, timers } = this.#options;
    this.#cancelTimer();
    this.#cancelTimer = timers.after(limits.handshakeMs, () => this.#end('no answer in time'));
  }

  get isLinked(): boolean {
    return this.#state === 'linked';
  }

  /** False: the line was not accepted, and nothing of it is sent. */
  send(line: Buffer): boolean {
    const { limits } = this.#options;
    if (this.#state !== 'linked' || this.#queue.length >= limits.queueMessages) return false;
    if (this.#queuedBytes + line.length > limits.queueBytes) return false;
    this.#queue.push(line);
    this.#queuedBytes += line.length;
    this.#planFlush();
    return true;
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

  #open(): ClientRequest {
    const { peerUrl, hello, lookup, tls, path = STREAM_PATH } = this.#options;
    const outgoing = requestTo(new URL(path, peerUrl), {
      method: 'POST',
      agent: this.#agent,
      tls,
      lookup,
      headers: { 'content-type': STREAM_TYPE, 'transfer-encoding': 'chunked' },
    });
    outgoing.setNoDelay(true);
    outgoing.on('response', (response) => this.#onResponse(response));
    outgoing.on('error', (error) => {
      const trouble = this.#state === 'opening' ? tlsTrouble(error) : undefined;
      if (trouble !== undefined) this.#options.onTrouble(trouble);
      this.#end(error.message);
    });
    outgoing.on('close', () => this.#end('connection closed'));
    outgoing.on('socket', (socket) => {
      socket.on('drain', () => this.#onDrain());
      for (const step of ['connect', 'secureConnect']) socket.once(step, () => this.#awaitAnswer());
    });
    outgoing.write(hello);
    return outgoing;
  }

  #onResponse(response: IncomingMessage): void {
    response.on('error', (error) => this.#end(error.message));
    if (response.statusCode !== 200) return this.#onRefused(response);
    response.on('data', () => {
      this.#silentPeriods = 0;
    });
    response.on('end', () => this.#end('the peer ended the stream'));
    if (this.#state !== 'opening') return;
    this.#state = 'linked';
    this.#cancelTimer();
    this.#planPeriod();
    this.#options.onLinked();
  }

  #onRefused(response: IncomingMessage): void {
    let problem = '';
    response.setEncoding('latin1');
    response.on('data', (piece: string) => {
      problem = `${problem}${piece}`.slice(0, MAX_PROBLEM_CHARS);
    });
    response.on('end', () => {
      const reason = refusalIn(response.statusCode, problem);
      if (reason !== undefined && this.#state === 'opening') this.#options.onRefused(reason);
      this.#end(`refused: ${response.statusCode ?? ''} ${problem}`);
    });
  }

  /**
   * Silent periods are counted by our own timer, not by the clock. A process that was paused for a
   * minute therefore counts one period, not a hundred, and still reads what has arrived meanwhile.
   */
  #planPeriod(): void {
    const { timers, limits } = this.#options;
    this.#cancelTimer = timers.after(limits.keepAliveMs, () => {
      this.#silentPeriods += 1;
      if (this.#silentPeriods > limits.silentPeriods) return this.#end('the peer is silent');
      if (!this.#hasWrittenThisPeriod && !this.#socketFull) this.#write(EMPTY_LINE);
      this.#hasWrittenThisPeriod = false;
      this.#planPeriod();
    });
  }

  #planFlush(): void {
    if (this.#flushPlanned || this.#socketFull) return;
    this.#flushPlanned = true;
    process.nextTick(() => {
      this.#flushPlanned = false;
      if (!this.#socketFull) this.#flush();
    });
  }

  #flush(): void {
    while (this.#queue.length > 0 && !this.#socketFull && this.#state !== 'ended') {
      this.#write(this.#takeChunk());
    }
    if (this.#state === 'closing' && this.#queue.length === 0) this.#request.end();
  }

  /** The next lines as one buffer: up to `writeBytes`, but at least one line. */
  #takeChunk(): Buffer {
    const { writeBytes } = this.#options.limits;
    let bytes = 0;
    let count = 0;
    for (const line of this.#queue) {
      if (count > 0 && bytes + line.length > writeBytes) break;
      bytes += line.length;
      count += 1;
    }
    const lines = this.#queue.splice(0, count);
    this.#queuedBytes -= bytes;
    const [first] = lines;
    return lines.length === 1 && first !== undefined ? first : Buffer.concat(lines, bytes);
  }

  #write(chunk: Buffer): void {
    this.#hasWrittenThisPeriod = true;
    const { socket } = this.#request;
    const isSmall = chunk.length <= SMALL_BYTES && socket !== null;
    this.#socketFull = isSmall ? !socket.write(httpChunk(chunk)) : !this.#request.write(chunk);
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
    this.#request.destroy();
    this.#agent.destroy();
    this.#options.onEnd(why);
  }
}
