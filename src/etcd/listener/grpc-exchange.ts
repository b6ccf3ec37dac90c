/** A gRPC call: an HTTP/2 stream of length-prefixed messages, with the status in its trailers. */
import { gunzipSync } from 'node:zlib';
import type { Steps } from '../../api/admission/turns.ts';
import { CODE, Failure, FAILURES, ofServer, headerText } from '../failures.ts';
import type { Headers } from '../http2/fields.ts';
import { encodeHeaders } from '../http2/hpack.ts';
import type { Stream } from '../http2/stream.ts';
import { countBinary, PREFIX_BYTES } from '../protocol/binary.ts';
import { BadRequest, PartCount } from '../protocol/part-count.ts';
import { binaryPieces, type Pieces } from '../protocol/pieces.ts';
import { decodeTxn } from '../protocol/txn-decoder.ts';
import { Exchange, type ExchangeContext, Unfinished } from './exchange.ts';
import type { GrpcGate } from './grpc-gate.ts';
import { sliced } from './outbox.ts';
import type { Message, Route } from './routes.ts';

const HEAD = { ':status': 200, 'content-type': 'application/grpc' };
const HEAD_BLOCK = encodeHeaders(HEAD);
const READ_HEAD_BLOCKS = new Map<Exchange['consistency'], Uint8Array>([
  ['lease', encodeHeaders({ ...HEAD, 'synod-consistency': 'lease' })],
  ['linearizable', encodeHeaders({ ...HEAD, 'synod-consistency': 'linearizable' })],
]);
const OK_BLOCK = encodeHeaders(statusOf(undefined));
/** Maximum length of `grpc-message`. It fits in one frame even if every character is escaped. */
const MESSAGE_CHARS = 1500;
/** A request up to this size is checked against the limits and decoded without yielding. */
const AT_ONCE_BYTES = 4096;

/** Methods that have changed nothing if the replica refuses them. `Lock`, for one, may have. */
const SINGLE_STEP: ReadonlySet<Route['name']> = new Set([
  'Range',
  'Put',
  'DeleteRange',
  'Txn',
  'Compact',
  'LeaseGrant',
  'LeaseRevoke',
  'LeaseTimeToLive',
  'LeaseLeases',
] as const);

const MALFORMED = ofServer('invalidArgument', 'the request is not a valid message of this method');
const BAD_ENCODING = new Failure(CODE.unimplemented, 'grpc: only gzip encoding is supported');

/** Whether this is plain gRPC with protobuf. gRPC-Web and other encodings do not count. */
export function isGrpc(headers: Headers): boolean {
  return /^application\/grpc(?:\+proto)?(?:$|\s*;)/.test(headers['content-type'] ?? '');
}

/** Encodes a trailers-only gRPC response, which ends a call before any message. */
export function grpcRefusal(failure: Failure | undefined): Uint8Array {
  return encodeHeaders({ ...HEAD, ...statusOf(failure) });
}

export class GrpcExchange extends Exchange {
  readonly #stream: Stream;
  readonly #gate: GrpcGate;

  constructor(
    context: ExchangeContext & { readonly gate: GrpcGate },
    route: Route,
    stream: Stream,
    connection: object,
  ) {
    super(context, route, stream, connection);
    this.#stream = stream;
    this.#gate = context.gate;
    stream.onClose = () => this.closed();
  }

  protected override nextRequest(maxBytes: number): Message | Failure | undefined {
    const { arrived } = this;
    if (arrived.length < PREFIX_BYTES) return undefined;
    const length = arrived.uint32At(1);
    if (length > maxBytes) return FAILURES.tooLarge;
    arrived.expect(PREFIX_BYTES + length);
    if (arrived.length < PREFIX_BYTES + length) return undefined;
    const isCompressed = arrived.byteAt(0) !== 0;
    if (isCompressed && this.#stream.headers['grpc-encoding'] !== 'gzip') return BAD_ENCODING;
    const bytes = arrived.take(PREFIX_BYTES + length, PREFIX_BYTES);
    return this.#readOn(this.#read(bytes, isCompressed ? maxBytes : undefined));
  }

  /** Decodes a request incrementally. `maxUnpacked` is set for gzip, and caps the unzipped size. */
  *#read(bytes: Buffer, maxUnpacked: number | undefined): Steps<Message | Failure> {
    const { decode, method } = this.route;
    const isPlain = maxUnpacked === undefined;
    const plain = isPlain ? bytes : gunzipSync(bytes, { maxOutputLength: maxUnpacked });
    const noRoom = isPlain ? undefined : this.holdMore(plain.length);
    if (noRoom !== undefined) return noRoom;
    const count = new PartCount();
    yield* countBinary(method.request, plain, count);
    const failure = this.holdMore(count.builtBytes);
    if (plain.length <= AT_ONCE_BYTES || failure !== undefined) return failure ?? decode(plain);
    yield;
    return method.request === 'TxnRequest' ? yield* decodeTxn(plain) : decode(plain);
  }

  #readOn(steps: Steps<Message | Failure>): Message | Failure {
    try {
      const step = steps.next();
      return step.done === true ? step.value : new Unfinished(() => this.#readOn(steps));
    } catch (error) {
      if (error instanceof BadRequest) return new Failure(CODE.invalidArgument, error.message);
      const isTooLarge =
        error instanceof Error && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
      return isTooLarge ? FAILURES.tooLarge : MALFORMED;
    }
  }

  protected override writeResponse(response: Message): void {
    this.writeMessage(response);
    this.#stream.end(OK_BLOCK);
  }

  protected override writeMessage(response: Message): void {
    const bytes = this.route.frame(response);
    this.writePiece(bytes, this.sending(bytes.length));
  }

  protected override piecesOf(response: Message): Pieces {
    return sliced(binaryPieces(this.route.method.response, response));
  }

  protected override writePiece(piece: Uint8Array | string, done: () => void): void {
    const stream = this.#stream;
    if (!stream.hasResponded) stream.respond(this.#head);
    this.callerLoad.sentBytes += piece.length;
    stream.write(typeof piece === 'string' ? Buffer.from(piece) : piece, done);
  }

  get #head(): Uint8Array {
    if (this.metadata !== undefined) return encodeHeaders({ ...HEAD, ...this.metadata });
    return READ_HEAD_BLOCKS.get(this.consistency) ?? HEAD_BLOCK;
  }

  protected override writeEnd(failure: Failure | undefined): void {
    const stream = this.#stream;
    if (failure === FAILURES.removed && !stream.hasResponded && SINGLE_STEP.has(this.route.name)) {
      // gRPC resends a refused stream by itself. The gate's GOAWAY makes it use a new connection.
      this.#gate.check();
      return stream.reset('refusedStream');
    }
    stream.end(stream.hasResponded ? encodeHeaders(statusOf(failure)) : grpcRefusal(failure));
  }

  /**
   * Resets the stream with `INTERNAL_ERROR`. etcd's Go client retries even a write after `CANCEL`
   * or `REFUSED_STREAM`, and abandons a watch after `CANCEL` or `ENHANCE_YOUR_CALM`.
   */
  protected override cut(): void {
    this.#stream.reset('internal');
  }
}

/** Builds the gRPC status trailers. */
export function statusOf(failure: Failure | undefined): Readonly<Record<string, string>> {
  if (failure === undefined) return { 'grpc-status': '0' };
  const encoded = headerText(failure.text.slice(0, MESSAGE_CHARS).trim());
  return { 'grpc-status': `${failure.code}`, 'grpc-message': encoded, ...failure.metadata };
}
