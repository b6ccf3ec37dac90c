/**
 * A call in gRPC: one stream of HTTP/2 with prefixed messages, and the status in its trailers.
 *
 * This uses Node's HTTP/2 directly. `@grpc/grpc-js` collects a message before its user sees any of it,
 * so it cannot limit the memory of all requests together.
 */
import {
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { gunzipSync } from 'node:zlib';
import { CODE, Failure, FAILURES, ofServer } from '../failures.ts';
import { resetSoon } from '../http2-teardown.ts';
import { countBinary, PREFIX_BYTES } from '../protocol/binary.ts';
import { BadRequest, PartCount } from '../protocol/part-count.ts';
import { binaryPieces, type Pieces } from '../protocol/pieces.ts';
import { Exchange, type ExchangeContext, Unfinished } from './exchange.ts';
import { sliced } from './outbox.ts';
import type { Message, Route } from './routes.ts';

const HEAD = { ':status': 200, 'content-type': 'application/grpc' };
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false };
const OK = { 'grpc-status': '0' };

const MALFORMED = ofServer('invalidArgument', 'the request is not a valid message of this method');
const BAD_ENCODING = new Failure(CODE.unimplemented, 'grpc: only gzip is known as an encoding');

export function isGrpc(headers: IncomingHttpHeaders): boolean {
  return headers['content-type']?.startsWith('application/grpc') === true;
}

/** Answers a call before any message. */
export function refuseGrpc(stream: ServerHttp2Stream, failure: Failure | undefined): void {
  if (stream.destroyed || stream.closed) return;
  stream.respond({ ...HEAD, ...statusOf(failure) }, { endStream: true });
}

export class GrpcExchange extends Exchange {
  readonly #stream: ServerHttp2Stream;
  readonly #isGzip: boolean;
  #status: OutgoingHttpHeaders = OK;
  /** Kept from the first use, because a closed stream no longer knows it. */
  #remoteAddress: string | undefined;

  constructor(
    context: ExchangeContext,
    route: Route,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
  ) {
    super(context, route, stream, stream.session ?? stream);
    this.#stream = stream;
    this.#isGzip = headers['grpc-encoding'] === 'gzip';
    if (context.port.api.access.isOn) this.#remoteAddress = this.remoteAddress;
    stream.on('close', () => this.closed());
  }

  override get remoteAddress(): string | undefined {
    return this.#remoteAddress ?? this.#stream.session?.socket.remoteAddress;
  }

  protected override nextRequest(maxBytes: number): Message | Failure | undefined {
    const { arrived } = this;
    if (arrived.length < PREFIX_BYTES) return undefined;
    const length = arrived.uint32At(1);
    if (length > maxBytes) return FAILURES.tooLarge;
    if (arrived.length < PREFIX_BYTES + length) return undefined;
    const isCompressed = arrived.byteAt(0) !== 0;
    if (isCompressed && !this.#isGzip) return BAD_ENCODING;
    const bytes = arrived.take(PREFIX_BYTES + length, PREFIX_BYTES);
    const count = new PartCount();
    try {
      const plain = isCompressed ? gunzipSync(bytes, { maxOutputLength: maxBytes }) : bytes;
      countBinary(this.route.method.request, plain, count);
      const unpackedBytes = isCompressed ? plain.length : 0;
      const failure = this.holdMore(unpackedBytes + count.builtBytes);
      return failure ?? new Unfinished(() => this.#decode(plain));
    } catch (error) {
      if (error instanceof BadRequest) return new Failure(CODE.invalidArgument, error.message);
      const isTooLarge =
        error instanceof Error && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
      return isTooLarge ? FAILURES.tooLarge : MALFORMED;
    }
  }

  #decode(bytes: Uint8Array): Message | Failure {
    try {
      return this.route.decode(bytes);
    } catch {
      return MALFORMED;
    }
  }

  protected override writeResponse(response: Message): void {
    if (!this.#respond()) return;
    const bytes = this.route.frame(response);
    this.#stream.end(bytes, this.sending(bytes.length));
  }

  protected override writeMessage(response: Message): void {
    if (!this.#respond()) return;
    const bytes = this.route.frame(response);
    this.#stream.write(bytes, this.sending(bytes.length));
  }

  protected override piecesOf(response: Message): Pieces {
    return sliced(binaryPieces(this.route.method.response, response));
  }

  protected override writePiece(piece: Uint8Array | string, done: () => void): void {
    if (this.#respond()) this.#stream.write(piece, done);
  }

  protected override writeEnd(failure: Failure | undefined): void {
    const stream = this.#stream;
    if (!stream.headersSent) return refuseGrpc(stream, failure);
    this.#status = statusOf(failure);
    stream.end();
  }

  /**
   * After `CANCEL` or `REFUSED_STREAM`, etcd's Go client retries even a write. After `CANCEL` or
   * `ENHANCE_YOUR_CALM` it gives up a watch.
   */
  protected override cut(): void {
    resetSoon(this.#stream, constants.NGHTTP2_INTERNAL_ERROR);
  }

  /** Sends the headers, unless they are sent. Returns false if the client has gone. */
  #respond(): boolean {
    const stream = this.#stream;
    if (stream.destroyed || stream.closed) return false;
    if (stream.headersSent) return true;
    stream.respond(HEAD, WITH_TRAILERS);
    stream.on('wantTrailers', () => stream.sendTrailers(this.#status));
    return true;
  }
}

function statusOf(failure: Failure | undefined): OutgoingHttpHeaders {
  if (failure === undefined) return OK;
  const encoded = Buffer.from(failure.text)
    .toString('latin1')
    .replaceAll(/[^ -$&-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return { 'grpc-status': `${failure.code}`, 'grpc-message': encoded };
}
