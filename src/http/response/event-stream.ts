/**
 * A stream of events that lasts until the client leaves or the server closes, as server-sent events
 * or as lines of JSON. The stream asks its source for more only when the client has read
 * everything, so that a slow client costs little memory. A client that reads nothing for two
 * heartbeats is disconnected.
 */
import type { HttpExchange } from '../exchange.ts';
import { plusHint } from '../mistakes/plus-hint.ts';
import { prefersProgress } from '../request/prefer-header.ts';
import { NDJSON, UTF8_TYPES } from '../route-spec.ts';
import type { StreamFormat } from './event-format.ts';

export interface StreamSource {
  /** Called when the client is ready for more. The source calls `send` once it has data. */
  pull(stream: EventStream): void;
  /** Text to send before the first event. */
  begin?(format: StreamFormat): string;
  /** Text to send with a heartbeat; may be empty. */
  beat(format: StreamFormat): string;
  /** Called when the stream has ended, for whatever reason. */
  close(): void;
}

interface StreamOptions {
  readonly format: StreamFormat;
  /** All open streams of this kind. The server ends them when it closes. */
  readonly among: Set<{ end(): void }>;
  /** Extra response headers. */
  readonly headers: readonly string[];
}

/** A client that reads nothing for this many heartbeats is disconnected. */
const STALLED_HEARTBEATS = 2;
const PROGRESS_MS = 1_000;

/** Chooses the stream's format from the `Accept` header. */
export function formatOf({ headers }: HttpExchange): StreamFormat {
  return headers.accept?.includes(NDJSON) === true ? 'lines' : 'events';
}

export class EventStream {
  readonly #exchange: HttpExchange;
  readonly #options: StreamOptions;
  readonly #source: StreamSource;
  readonly #heartbeat: NodeJS.Timeout;
  #isStalled = false;
  #isOver = false;

  constructor(exchange: HttpExchange, source: StreamSource, options: StreamOptions) {
    this.#exchange = exchange;
    this.#source = source;
    this.#options = options;
    const { watchHeartbeatMs } = exchange.context.limits;
    const everyMs = Math.min(watchHeartbeatMs, prefersProgress(exchange) ? PROGRESS_MS : Infinity);
    this.#heartbeat = setInterval(() => this.beat(), everyMs);
    this.#heartbeat.unref();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get format(): StreamFormat {
    return this.#options.format;
  }

  start(): void {
    const { context, request, response } = this.#exchange;
    const { among, headers, format } = this.#options;
    const { watchHeartbeatMs, watchHoldMs } = context.limits;
    if (response.destroyed) {
      // The client left before the stream began, so there will be no `close` event.
      this.#exchange.endStream();
      return this.#leave();
    }
    among.add(this);
    // The replica's own events are most useful during an outage, so only watches end then.
    if (among === context.watches) {
      this.#countWatch();
      const fromMs = context.outage.endsWatchFromMs(context.clock.nowMs(), watchHoldMs);
      context.needingLeader.set(this, fromMs);
    }
    response.once('close', () => this.#leave());
    const type = ['Content-Type', UTF8_TYPES[format]];
    const closing = context.isClosing ? [] : ['Connection', 'close'];
    const head = [...type, ...headers, ...closing];
    this.#exchange.beginStream(context.replica.revision, head);
    this.#exchange.endStream();
    // The socket times out only if even heartbeats stall: the client is gone or not reading.
    request.socket.setTimeout(STALLED_HEARTBEATS * watchHeartbeatMs);
    request.socket.once('timeout', () => context.onLimit('watchHeartbeatMs', 'client'));
    response.flushHeaders();
    // On shutdown, close the stream. The client will reconnect, here or to another replica.
    if (context.isClosing) return this.end();
    const hint = format === 'events' ? plusHint(this.#exchange) : undefined;
    const comment = hint === undefined ? '' : `: ${hint}\n\n`;
    const beginning = `${comment}${this.#source.begin?.(format) ?? ''}`;
    if (beginning !== '') this.#exchange.write(beginning);
    this.#source.pull(this);
  }

  /** Sends a chunk, and pulls more from the source as soon as backpressure allows. */
  send(text: string | Uint8Array): void {
    if (this.#write(text)) this.#source.pull(this);
  }

  /** Sends a heartbeat, unless the stream has ended or is blocked by backpressure. */
  beat(): void {
    if (this.#isOver || this.#isStalled) return;
    const comment = this.format === 'events' ? ':\n\n' : '';
    this.#exchange.write(`${comment}${this.#source.beat(this.format)}`);
  }

  /** Sends a last event, and ends the stream. */
  finish(text: string): void {
    this.#write(text);
    this.end();
  }

  /** Ends the stream normally. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#exchange.response.end();
  }

  /** Aborts the stream by disconnecting the client. `limit` names the exceeded limit, if any. */
  cut(limit?: 'untakenEvents'): void {
    if (limit !== undefined) this.#exchange.context.onLimit(limit, 'client');
    this.#exchange.response.destroy();
  }

  /**
   * A client that leaves looks like one that has half-closed until two heartbeats have failed. That
   * would be long enough for a warning about a secret that it no longer uses.
   */
  #countWatch(): void {
    const { caller, request, response } = this.#exchange;
    const { socket } = request;
    const release = caller.countWatch();
    const end = (): void => {
      socket.off('end', end);
      response.off('close', end);
      release();
    };
    socket.once('end', end);
    response.once('close', end);
  }

  /** Returns whether more can be written immediately. */
  #write(text: string | Uint8Array): boolean {
    const { context, response } = this.#exchange;
    if (this.#exchange.write(text) || this.#isStalled) return !this.#isStalled;
    this.#isStalled = true;
    context.unsent.hold(response, text.length);
    response.once('drain', () => {
      this.#isStalled = false;
      context.unsent.release(response);
      if (!this.#isOver) this.#source.pull(this);
    });
    return false;
  }

  #leave(): void {
    this.#isOver = true;
    clearInterval(this.#heartbeat);
    this.#source.close();
    this.#options.among.delete(this);
    this.#exchange.context.needingLeader.delete(this);
    this.#exchange.context.unsent.release(this.#exchange.response);
  }
}
