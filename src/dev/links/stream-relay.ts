/**
 * Relays a peer's stream to a replica, message by message. The first frame identifies the sender.
 * If the stream does not start with a frame, no fault rules apply to it.
 */
import { Buffer } from 'node:buffer';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { keepChunksApart } from '../../runtime/http-chunks.ts';
import { HEARTBEATS_PATH } from '../../transport/routes.ts';
import { DelayQueue, QueueSpace } from './delay-queue.ts';
import { LineCutter, senderOf } from './frame-lines.ts';
import type { Outlet } from './link.ts';
import { isCutBothWays, type LinkPair, type Relay, type RelayOptions } from './relay.ts';
import { writeSplit } from './split-write.ts';
import { openUpstream, passHead } from './upstream.ts';

/**
 * How long to wait for a peer stream's first line before opening the request to the replica anyway.
 * The replica may reject such a slow peer.
 */
const FIRST_LINE_MS = 1_000;
/** Interval for empty keep-alive lines while incoming messages are all dropped or delayed. */
const KEEP_ALIVE_MS = 250;
/** Maximum bytes left unread by a replica. Further messages are dropped. */
const MAX_UNREAD_BYTES = 32 * 1024 * 1024;
const EMPTY_LINE = Buffer.from('\n');

export class StreamRelay implements Relay, Outlet {
  readonly #options: RelayOptions;
  readonly #cutter = new LineCutter({
    onLine: (line) => this.#onLine(line),
    onBytes: (bytes) => this.#passBytes(bytes),
  });
  #queue = new DelayQueue(new QueueSpace());
  #pair: LinkPair | undefined;
  /** The request to the replica; `undefined` until opened, or if the link was cut at the start. */
  #upstream: ClientRequest | undefined;
  readonly #firstLineTimer: NodeJS.Timeout;
  #isOpened = false;
  #isPeerGone = false;
  #isUpstreamGone = false;
  #isOver = false;
  /** Set once a two-way cut has dropped traffic. The relay then closes when the cut ends. */
  #isSwallowed = false;
  #state: 'new' | 'spoken' | 'helloLost' = 'new';
  #batch: Buffer[] = [];
  #isReading = false;
  #lastWriteMs = 0;

  constructor(options: RelayOptions) {
    this.#options = options;
    const { request, response } = options;
    request.on('data', (chunk: Buffer) => this.#onData(chunk));
    request.on('end', () => this.#onPeerEnd());
    request.on('error', () => {});
    response.on('error', () => {});
    response.on('close', () => this.#onPeerClosed());
    this.#firstLineTimer = setTimeout(() => this.#open(), FIRST_LINE_MS);
  }

  get queue(): DelayQueue {
    return this.#queue;
  }

  put(line: Buffer, split: boolean): boolean {
    this.#state = 'spoken';
    return this.#write(line, split);
  }

  lost(): void {
    if (this.#state === 'new') this.#state = 'helloLost';
  }

  rulesChanged(healed: boolean): void {
    if (this.#isOver || isCutBothWays(this.#pair)) return;
    if (this.#isSwallowed || (healed && this.#state === 'helloLost')) this.destroy();
  }

  destroy(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#firstLineTimer);
    this.#pair?.out.closeQueue(this.#queue);
    this.#pair?.out.removeStream(this);
    this.#upstream?.destroy();
    const { response, onEnd } = this.#options;
    if (!response.writableFinished) response.destroy();
    onEnd(this);
  }

  #onData(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#isReading = true;
    this.#cutter.push(chunk);
    this.#isReading = false;
    this.#flush();
    if (performance.now() - this.#lastWriteMs > KEEP_ALIVE_MS) this.#keepAlive();
  }

  #onLine(line: Buffer): void {
    if (line.length === EMPTY_LINE.length) return this.#keepAlive();
    if (this.#pair === undefined) this.#identify(line);
    if (isCutBothWays(this.#pair)) this.#isSwallowed = true;
    if (this.#pair === undefined) return this.#passBytes(line);
    return this.#pair.out.arrive(line, this);
  }

  #identify(line: Buffer): void {
    const { target, linkOf } = this.#options;
    const from = senderOf(line);
    if (from !== undefined) {
      this.#pair = { out: linkOf(from, target.id), back: linkOf(target.id, from) };
      this.#queue = this.#pair.out.openQueue();
    }
    this.#open();
  }

  /** Opens the upstream request to the replica once, unless the link is cut in both directions. */
  #open(): void {
    clearTimeout(this.#firstLineTimer);
    if (this.#isOpened) return;
    this.#isOpened = true;
    if (isCutBothWays(this.#pair)) {
      this.#isUpstreamGone = true;
      return;
    }
    const { target, request } = this.#options;
    const upstream = openUpstream(target, request);
    this.#upstream = upstream;
    upstream.flushHeaders();
    upstream.on('response', (upstreamResponse) => this.#onResponse(upstreamResponse));
    upstream.on('drain', () => request.resume());
    upstream.on('socket', (socket) => socket.on('drain', () => request.resume()));
    upstream.on('error', () => this.#onUpstreamClosed());
    upstream.on('close', () => this.#onUpstreamClosed());
  }

  #onResponse(upstreamResponse: IncomingMessage): void {
    const { response } = this.#options;
    upstreamResponse.on('error', () => this.#onUpstreamClosed());
    upstreamResponse.on('data', (bytes: Buffer) => {
      if (!this.#mayPass() || response.destroyed || response.write(bytes)) return;
      upstreamResponse.pause();
    });
    upstreamResponse.on('end', () => {
      if (this.#mayPass()) response.end();
    });
    response.on('drain', () => upstreamResponse.resume());
    if (!this.#mayPass() || response.destroyed) return;
    passHead(upstreamResponse, response);
    response.flushHeaders();
    // Duplicates and injected messages may be of any type, so keep them off the heartbeat stream.
    const takesAll = this.#options.request.url !== HEARTBEATS_PATH;
    if (upstreamResponse.statusCode === 200 && takesAll) this.#pair?.out.addStream(this);
  }

  /** Whether keep-alives and HTTP responses may cross the link. If not, records the drop. */
  #mayPass(): boolean {
    const passes = !isCutBothWays(this.#pair);
    if (!passes) this.#isSwallowed = true;
    return passes;
  }

  #passBytes(bytes: Buffer): void {
    if (!this.#mayPass()) return;
    if (this.#pair === undefined || !this.#pair.out.isCut) this.#write(bytes, false);
  }

  /** Sends an empty keep-alive line. It cannot split a frame, as the relay writes whole lines. */
  #keepAlive(): void {
    if (this.#isOpened && this.#mayPass()) this.#write(EMPTY_LINE, false);
  }

  /** Writes to the replica, batching the lines of one incoming chunk. Returns false on a drop. */
  #write(bytes: Buffer, split: boolean): boolean {
    const upstream = this.#upstream;
    if (upstream === undefined || this.#isUpstreamGone || upstream.destroyed) return false;
    if (upstream.writableLength > MAX_UNREAD_BYTES) return false;
    if (split) {
      this.#flush();
      this.#writeSplit(upstream, bytes);
    } else {
      this.#batch.push(bytes);
    }
    if (!this.#isReading) this.#flush();
    return true;
  }

  #flush(): void {
    const batch = this.#batch.splice(0);
    const [first] = batch;
    if (this.#upstream === undefined || first === undefined) return;
    this.#lastWriteMs = performance.now();
    // A split message goes straight to the socket, and would overtake a write that Node holds back.
    keepChunksApart(this.#upstream);
    const takesMore = this.#upstream.write(batch.length === 1 ? first : Buffer.concat(batch));
    if (!takesMore) this.#options.request.pause();
  }

  #writeSplit(upstream: ClientRequest, bytes: Buffer): void {
    this.#lastWriteMs = performance.now();
    if (!writeSplit(upstream, bytes)) this.#options.request.pause();
  }

  /** The peer has sent everything, but its last messages may still be delayed. */
  #onPeerEnd(): void {
    this.#open();
    const rest = this.#cutter.rest();
    this.#queue.onceEmpty(() => {
      if (this.#isOver || !this.#mayPass()) return;
      if (rest.length > 0) this.#passBytes(rest);
      this.#upstream?.end();
    });
  }

  #onPeerClosed(): void {
    this.#isPeerGone = true;
    this.#pair?.out.removeStream(this);
    if (this.#isUpstreamGone || !this.#isOpened) return this.destroy();
    return this.#queue.onceEmpty(() => {
      if (this.#mayPass()) this.destroy();
    });
  }

  #onUpstreamClosed(): void {
    if (this.#isUpstreamGone || this.#isOver) return;
    this.#isUpstreamGone = true;
    this.#pair?.out.removeStream(this);
    const { request, response } = this.#options;
    // Let a complete response reach the peer, after which the connection closes normally.
    if (!this.#isPeerGone && response.writableEnded) return;
    if (this.#isPeerGone || this.#mayPass()) this.destroy();
    else request.resume();
  }
}
