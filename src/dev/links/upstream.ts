/** Forwards peer requests from a link proxy to the replica behind it. */
import { Buffer } from 'node:buffer';
import { request, type ClientRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import { MAX_LINE_BYTES } from './frame-lines.ts';
import type { LinkTarget } from './relay.ts';
import { endSplit } from './split-write.ts';

/** Hop-by-hop headers describe one connection, so they are not forwarded. */
const HOP_BY_HOP = ['connection', 'keep-alive', 'transfer-encoding'];
const MAX_EXCHANGES = 256;

/** Opens a request to the replica. `bodyBytes`, if given, replaces the peer's `Content-Length`. */
export function openUpstream(
  { host, port }: LinkTarget,
  incoming: IncomingMessage,
  bodyBytes?: number,
): ClientRequest {
  const { method = 'POST', url: path = '/' } = incoming;
  const headers = upstreamHeaders(incoming, bodyBytes);
  const upstream = request({ host, port, method, path, agent: false, headers });
  upstream.setNoDelay(true);
  return upstream;
}

function upstreamHeaders(incoming: IncomingMessage, bodyBytes: number | undefined): string[] {
  const headers = headersOf(incoming, bodyBytes);
  const isChunked = incoming.headers['transfer-encoding'] !== undefined;
  if (bodyBytes === undefined && isChunked) headers.push('Transfer-Encoding', 'chunked');
  return headers;
}

/** Forwards a response's status and headers. `bodyBytes`, if given, replaces `Content-Length`. */
export function passHead(
  upstreamResponse: IncomingMessage,
  response: ServerResponse,
  bodyBytes?: number,
): void {
  response.sendDate = false;
  const headers = [...headersOf(upstreamResponse, bodyBytes), 'Connection', 'close'];
  response.writeHead(upstreamResponse.statusCode ?? 0, upstreamResponse.statusMessage, headers);
}

function headersOf({ rawHeaders }: IncomingMessage, bodyBytes: number | undefined): string[] {
  const dropped = bodyBytes === undefined ? HOP_BY_HOP : [...HOP_BY_HOP, 'content-length'];
  const kept: string[] = [];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name = '', value = ''] = rawHeaders.slice(at, at + 2);
    if (!dropped.includes(name.toLowerCase())) kept.push(name, value);
  }
  return bodyBytes === undefined ? kept : [...kept, 'Content-Length', String(bodyBytes)];
}

export interface ExchangeResponse {
  readonly head: IncomingMessage;
  readonly body: Buffer;
}

/**
 * Callback for the replica's response, which is `undefined` if the connection closed without one.
 * It is not called for a cancelled request.
 */
type OnResponse = (upstreamResponse: ExchangeResponse | undefined) => void;

/** Tracks the in-flight single-frame requests to one replica, including duplicates. */
export class Exchanges {
  readonly #target: LinkTarget;
  readonly #open = new Set<ClientRequest>();

  constructor(target: LinkTarget) {
    this.#target = target;
  }

  /** Returns a function that cancels the request, or `undefined` if too many are open. */
  ask(incoming: IncomingMessage, body: Buffer, split: boolean, onResponse: OnResponse) {
    if (this.#open.size >= MAX_EXCHANGES) return undefined;
    const upstream = openUpstream(this.#target, incoming, body.length);
    this.#open.add(upstream);
    const finish = (upstreamResponse: ExchangeResponse | undefined): void => {
      if (this.#open.delete(upstream)) onResponse(upstreamResponse);
    };
    upstream.on('response', (head) => readWhole(head, (whole) => finish({ head, body: whole })));
    upstream.on('error', () => finish(undefined));
    upstream.on('close', () => finish(undefined));
    if (split) endSplit(upstream, body);
    else upstream.end(body);
    return (): void => {
      this.#open.delete(upstream);
      upstream.destroy();
    };
  }

  close(): void {
    for (const upstream of this.#open) upstream.destroy();
    this.#open.clear();
  }
}

/** Buffers a response body. Closes the connection if the body exceeds `MAX_LINE_BYTES`. */
function readWhole(head: IncomingMessage, done: (body: Buffer) => void): void {
  const pieces: Buffer[] = [];
  let bytes = 0;
  head.on('error', () => {});
  head.on('data', (piece: Buffer) => {
    bytes += piece.length;
    pieces.push(piece);
    if (bytes > MAX_LINE_BYTES) head.destroy();
  });
  head.on('end', () => done(Buffer.concat(pieces, bytes)));
}
