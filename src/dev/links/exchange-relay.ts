/**
 * Proxies one request and its response between replicas: a probe, report or membership change.
 * Each is a single frame, subject to the fault rules for its direction. Frames are
 * dropped silently, so the requesting peer times out.
 */
import { Buffer } from 'node:buffer';
import { problemText } from '../../transport/refusal.ts';
import { senderOf } from './frame-lines.ts';
import type { Link, Outlet } from './link.ts';
import { isCutBothWays, type LinkPair, type Relay, type RelayOptions } from './relay.ts';
import { endSplit } from './split-write.ts';
import { type ExchangeResponse, type Exchanges, passHead } from './upstream.ts';

/** Oversized requests are truncated to this size. The replica still rejects them as too large. */
const MAX_REQUEST_BYTES = 128 * 1024;
const REPLAYED = Buffer.from(problemText('replayed'));
const NEWLINE = 0x0a;

export class ExchangeRelay implements Relay {
  readonly #options: RelayOptions;
  readonly #exchanges: Exchanges;
  readonly #cancels = new Set<() => void>();
  readonly #onClose: (() => void)[] = [];
  #pieces: Buffer[] = [];
  #bytes = 0;
  #pair: LinkPair | undefined;
  #isRead = false;
  #isOver = false;
  #isRepeated = false;
  /** Set if a two-way cut dropped the request or response, leaving the peer waiting. */
  #isSwallowed = false;
  #isLost = false;

  constructor(options: RelayOptions, exchanges: Exchanges) {
    this.#options = options;
    this.#exchanges = exchanges;
    const { request, response } = options;
    request.on('data', (piece: Buffer) => this.#onPiece(piece));
    request.on('end', () => this.#onBody());
    request.on('error', () => {});
    response.on('error', () => {});
    response.on('close', () => this.#onPeerClosed());
  }

  rulesChanged(healed: boolean): void {
    if (isCutBothWays(this.#pair)) return;
    if (this.#isSwallowed || (healed && this.#isLost)) this.destroy();
  }

  destroy(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const cancel of this.#cancels) cancel();
    for (const close of this.#onClose) close();
    const { response, onEnd } = this.#options;
    if (!response.writableFinished) response.destroy();
    onEnd(this);
  }

  #onPiece(piece: Buffer): void {
    if (this.#isRead) return;
    this.#bytes += piece.length;
    this.#pieces.push(piece);
    if (this.#bytes > MAX_REQUEST_BYTES) this.#onBody();
  }

  #onBody(): void {
    if (this.#isRead) return;
    this.#isRead = true;
    const body = Buffer.concat(this.#pieces.splice(0), this.#bytes);
    const from = body.at(-1) === NEWLINE ? senderOf(body) : undefined;
    if (from === undefined) {
      this.#ask(body, false);
      return;
    }
    const { target, linkOf } = this.#options;
    this.#pair = { out: linkOf(from, target.id), back: linkOf(target.id, from) };
    this.#mayPass();
    this.#pair.out.arrive(body, this.#requestOutlet(this.#pair.out));
  }

  #requestOutlet(link: Link): Outlet {
    return {
      ...this.#outlet(link),
      put: (line, split) => this.#ask(line, split),
      repeat: (line, split) => this.#askAgain(line, split),
    };
  }

  /** Creates the sink for a response. It drops duplicates, as an HTTP request has one response. */
  #responseOutlet(link: Link, { head }: ExchangeResponse): Outlet {
    return {
      ...this.#outlet(link),
      put: (line, split) => this.#respond(head, line, split),
      repeat: () => false,
    };
  }

  #outlet(link: Link): Pick<Outlet, 'queue' | 'lost'> {
    const queue = link.openQueue();
    this.#onClose.push(() => link.closeQueue(queue));
    return {
      queue,
      lost: () => {
        this.#isLost = true;
      },
    };
  }

  #ask(body: Buffer, split: boolean): boolean {
    const { request, response } = this.#options;
    const cancel = this.#exchanges.ask(request, body, split, (upstreamResponse) => {
      if (cancel !== undefined) this.#cancels.delete(cancel);
      this.#onResponse(upstreamResponse);
    });
    if (cancel === undefined) response.destroy();
    else this.#cancels.add(cancel);
    return cancel !== undefined;
  }

  /** Sends a duplicate request. Its response is ignored if the peer has disconnected by then. */
  #askAgain(body: Buffer, split: boolean): boolean {
    const { request } = this.#options;
    this.#isRepeated = true;
    const onResponse = (upstreamResponse: ExchangeResponse | undefined): void => {
      if (upstreamResponse !== undefined) this.#onResponse(upstreamResponse);
    };
    return this.#exchanges.ask(request, body, split, onResponse) !== undefined;
  }

  #onResponse(upstreamResponse: ExchangeResponse | undefined): void {
    if (this.#isOver) return;
    if (upstreamResponse === undefined) {
      if (this.#mayPass()) this.destroy();
      return;
    }
    const { head, body } = upstreamResponse;
    // Of a duplicated request, the copy that arrived first gets the real response.
    if (this.#isRepeated && body.equals(REPLAYED)) return;
    if (this.#pair !== undefined && isMessage(upstreamResponse)) {
      this.#mayPass();
      this.#pair.back.arrive(body, this.#responseOutlet(this.#pair.back, upstreamResponse));
    } else if (this.#mayPass()) {
      this.#respond(head, body, false);
    }
  }

  #respond(head: ExchangeResponse['head'], body: Buffer, split: boolean): boolean {
    const { response } = this.#options;
    if (response.headersSent || response.destroyed) return false;
    passHead(head, response, body.length);
    if (split) endSplit(response, body);
    else response.end(body);
    return true;
  }

  /** Whether traffic may pass. If the link is cut both ways, records the drop and returns false. */
  #mayPass(): boolean {
    const passes = !isCutBothWays(this.#pair);
    if (!passes) this.#isSwallowed = true;
    return passes;
  }

  /** Propagates the requester's disconnect to the replica, unless the link is cut both ways. */
  #onPeerClosed(): void {
    if (this.#mayPass() || this.#cancels.size === 0) this.destroy();
  }
}

function isMessage({ head, body }: ExchangeResponse): boolean {
  return head.statusCode === 200 && body.at(-1) === NEWLINE && senderOf(body) !== undefined;
}
