/**
 * The receiving end of a fetch stream, which reads ahead during catch-up. After one request for
 * chosen slots or a snapshot, the peer keeps sending consecutive responses. The replica still
 * consumes one response at a time, but does not wait a round trip for each.
 *
 * Flow control is credit-based. Each further request line sets a total byte limit, and the peer
 * starts a frame only while it is below that limit. The window is the amount that the replica
 * consumes in one keep-alive period. It therefore doubles with each round trip on a fast link, and
 * does not delay heartbeats behind a long queue on a slow one.
 */
import { Buffer } from 'node:buffer';
import { Readable } from 'node:stream';
import type { Allocate } from '../runtime/scratch.ts';
import { creditFor, MAX_READ_AHEAD_BYTES, type TransportLimits } from './limits.ts';
import { LineSplitter } from './line-splitter.ts';
import type { Fetched, OnProgress } from './network.ts';
import { type ConnectOptions, postToPeer } from './peer-request.ts';
import { SilenceTimer, type Timers } from './timers.ts';

export interface FetchStreamOptions<Frame> extends ConnectOptions {
  readonly url: URL;
  /** The signed request. */
  readonly line: Buffer;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  /** Returns `undefined` for an invalid frame, which ends the stream. */
  readonly verify: (line: Buffer, allocate?: Allocate) => Frame | undefined;
  /** Whether the memory that `verify` allocates for a frame is reused after the next `take`. */
  readonly reusesMemory?: boolean;
  readonly onClosed: () => void;
}

interface Arrived<Frame> {
  readonly frame: Frame;
  readonly bytes: number;
  readonly memory: readonly Buffer[];
}

/** Frames differ a little in size, so their memory is rounded up to a multiple of this. */
const MEMORY_STEP_BYTES = 64 * 1024;

export class FetchStream<Frame> {
  readonly #options: FetchStreamOptions<Frame>;
  readonly #body = new Readable({ read: () => {} });
  readonly #splitter = new LineSplitter();
  readonly #frames: Arrived<Frame>[] = [];
  /** The memory of the frame that was taken last, and that of earlier ones, which is free. */
  #lent: readonly Buffer[] = [];
  readonly #spare: Buffer[] = [];
  readonly #silence: SilenceTimer;
  readonly #abort: () => void;
  #taker: { readonly done: Fetched<Frame>; readonly onProgress: OnProgress } | undefined;
  /** Flow-control credit consumed: in total, in this keep-alive period, and in the previous one. */
  readonly #taken = { total: 0, period: 0, lastPeriod: 0 };
  #credit = 0;
  #isConnected = true;
  #delivery: NodeJS.Immediate | undefined;
  #cancelPeriod = (): void => {};

  constructor(options: FetchStreamOptions<Frame>) {
    this.#options = options;
    const { limits, line, lookup, timers, tls, url } = options;
    this.#body.push(line);
    this.#abort = postToPeer(url, {
      lookup,
      tls,
      body: this.#body,
      onStatus: (status) => status === 200 || this.#disconnect(),
      onData: (piece) => this.#onData(piece),
      onEnd: () => this.#disconnect(),
    });
    this.#silence = new SilenceTimer(timers, limits.fetchMs, () => {
      if (this.#taker === undefined) this.close();
      else this.#disconnect();
    });
    this.#planPeriod();
  }

  /** Whether the stream can still deliver a frame: it is connected, or has frames buffered. */
  get isUsable(): boolean {
    return this.#isConnected || this.#frames.length > 0;
  }

  /** Calls `done` asynchronously with the next frame, or with `undefined` if the stream failed. */
  take(done: Fetched<Frame>, onProgress: OnProgress): void {
    this.#taker = { done, onProgress };
    this.#spare.push(...this.#lent);
    this.#lent = [];
    this.#silence.restart();
    const { lastPeriod, period, total } = this.#taken;
    const ahead = Math.min(MAX_READ_AHEAD_BYTES, Math.max(1, period, lastPeriod));
    this.#credit = Math.max(this.#credit, total + ahead);
    this.#sendCredit();
    this.#planDelivery();
  }

  /** Closes the stream. The callback of a pending `take` is never called. */
  close(): void {
    this.#taker = undefined;
    this.#frames.length = 0;
    this.#disconnect();
    this.#silence.cancel();
    clearImmediate(this.#delivery);
    this.#options.onClosed();
  }

  #onData(piece: Buffer): void {
    const { limits, reusesMemory, verify } = this.#options;
    this.#silence.restart();
    const onLine = (line: Buffer): boolean => {
      if (line.length === 0) return true;
      const sent = this.#frames.reduce((sum, { bytes }) => sum + bytes, this.#taken.total);
      const memory: Buffer[] = [];
      const allocate = reusesMemory ? (bytes: number) => this.#allocate(bytes, memory) : undefined;
      const frame = sent < this.#credit ? verify(line, allocate) : undefined;
      if (frame === undefined) this.#disconnect();
      else this.#frames.push({ frame, bytes: creditFor(line.length + 1), memory });
      return this.#isConnected;
    };
    if (!this.#splitter.push(piece, () => limits.lineBytes, onLine)) this.#disconnect();
    if (this.#frames.length > 0) this.#planDelivery();
    else if (this.#isConnected && this.#taker?.onProgress() === false) this.close();
  }

  #allocate(bytes: number, memory: Buffer[]): Buffer {
    const spare = this.#spare.pop();
    const size = Math.ceil(bytes / MEMORY_STEP_BYTES) * MEMORY_STEP_BYTES;
    const buffer = spare !== undefined && spare.length >= bytes ? spare : Buffer.allocUnsafe(size);
    memory.push(buffer);
    return buffer.subarray(0, bytes);
  }

  #planDelivery(): void {
    const taker = this.#taker;
    if (taker === undefined || (this.#isConnected && this.#frames.length === 0)) return;
    this.#taker = undefined;
    this.#delivery = setImmediate(() => {
      const { bytes = 0, frame, memory = [] } = this.#frames.shift() ?? {};
      this.#lent = memory;
      this.#taken.total += bytes;
      this.#taken.period += bytes;
      taker.done(frame, this.#frames.length > 0);
    });
  }

  /** Resends the flow-control credit as a keep-alive while a large frame is still arriving. */
  #planPeriod(): void {
    const { limits, timers } = this.#options;
    this.#cancelPeriod = timers.after(limits.keepAliveMs, () => {
      this.#taken.lastPeriod = this.#taken.period;
      this.#taken.period = 0;
      this.#sendCredit();
      this.#planPeriod();
    });
  }

  #sendCredit(): void {
    if (this.#isConnected) this.#body.push(Buffer.from(`${this.#credit}\n`));
  }

  /** Closes the connection. Frames that have already arrived can still be taken. */
  #disconnect(): void {
    this.#isConnected = false;
    this.#abort();
    this.#cancelPeriod();
    this.#planDelivery();
  }
}
