/** A JSON call, as in etcd's gateway: a POST that returns one object, or one object per line. */
import { STATUS_CODES } from 'node:http';
import type { Steps } from '../../api/admission/turns.ts';
import { keepChunksApart } from '../../runtime/http-chunks.ts';
import { CODE, Failure, FAILURES } from '../failures.ts';
import { fromJson } from '../protocol/json-reader.ts';
import { toJson } from '../protocol/json.ts';
import { BadRequest, PartCount } from '../protocol/part-count.ts';
import { binaryLength, jsonPieces, type Pieces } from '../protocol/pieces.ts';
import { Exchange, type ExchangeContext, Unfinished } from './exchange.ts';
import {
  errorJson,
  type HttpRequest,
  type HttpResponse,
  JSON_TYPE,
  type ResponseHeaders,
  writeHead,
} from './http-messages.ts';
import { JsonSeries } from './json-series.ts';
import { sliced } from './outbox.ts';
import type { Message, Route } from './routes.ts';

/** A JSON request may be this many times the protobuf limit, for base64 and field names. */
const JSON_FACTOR = 2;
/** A stream message up to this size is sent as a single HTTP chunk. */
const CHUNK_BYTES = 8 * 1024 * 1024;

export class JsonExchange extends Exchange {
  readonly #response: HttpResponse;
  readonly #series: JsonSeries | undefined;
  #hasRequest = false;

  constructor(
    context: ExchangeContext,
    route: Route,
    request: HttpRequest,
    response: HttpResponse,
  ) {
    super(context, route, request.body, request.connection);
    this.#response = response;
    if (route.method.streams === 'both') this.#series = new JsonSeries();
    const length = Number(request.headers['content-length']);
    if (Number.isSafeInteger(length)) this.arrived.expect(length);
    response.on('close', () => this.closed());
  }

  protected override nextRequest(maxBytes: number, isLast: boolean): Message | Failure | undefined {
    const { arrived } = this;
    const next = this.#series?.next(arrived);
    if (next !== undefined) return this.#parse(next, maxBytes);
    if (arrived.length > JSON_FACTOR * maxBytes) return FAILURES.tooLarge;
    if (this.#series !== undefined || !isLast || this.#hasRequest) return undefined;
    this.#hasRequest = true;
    return this.#parse(arrived.take(arrived.length), maxBytes);
  }

  protected override writeResponse(response: Message): void {
    this.#writeWhole(200, toJson(this.route.method.response, response));
  }

  protected override writeMessage(response: Message): void {
    const line = `{"result":${toJson(this.route.method.response, response)}}\n`;
    this.writePiece(line, this.sending(line.length));
  }

  protected override piecesOf(response: Message, isOnlyResponse: boolean): Pieces {
    const pieces = jsonPieces(this.route.method.response, response);
    return isOnlyResponse ? sliced(pieces) : lineOf(pieces);
  }

  protected override writePiece(piece: Uint8Array | string, done: () => void): void {
    this.#beginStream(200, this.metadata);
    this.callerLoad.sentBytes += piece.length;
    keepChunksApart(this.#response);
    this.#response.write(piece, done);
  }

  /** Serves pipelined calls in order, so that later responses cannot starve the first of memory. */
  protected override whenFirst(serve: () => void): void {
    if (this.#response.socket === null) this.#response.on('socket', () => setImmediate(serve));
    else serve();
  }

  protected override writeEnd(failure: Failure | undefined): void {
    if (failure !== undefined && this.route.method.streams === undefined) {
      return this.#writeWhole(failure.httpStatus, errorJson(failure), failure.metadata);
    }
    const line = failure === undefined ? '' : `${streamErrorJson(failure)}\n`;
    this.#beginStream(failure?.httpStatus ?? 200, failure?.metadata);
    this.callerLoad.sentBytes += line.length;
    this.#response.end(line, this.sending(line.length));
  }

  protected override cut(): void {
    this.#response.destroy();
    this.closed();
  }

  #parse(bytes: Buffer, maxBytes: number): Message | Failure {
    if (bytes.length > JSON_FACTOR * maxBytes) return FAILURES.tooLarge;
    const count = new PartCount();
    const reading = fromJson(this.route.method.request, bytes, count);
    const steps = bytes.length > maxBytes ? this.#within(maxBytes, reading) : reading;
    return this.#readOn(steps, count, 0);
  }

  /** Runs one parsing step and accounts for the memory of what it decoded. */
  #readOn(steps: Steps<Message>, count: PartCount, heldBytes: number): Message | Failure {
    try {
      const step = steps.next();
      const { builtBytes } = count;
      const failure = this.holdMore(builtBytes - heldBytes);
      if (failure !== undefined) return failure;
      if (step.done === true) return step.value;
      return new Unfinished(() => this.#readOn(steps, count, builtBytes));
    } catch (error) {
      if (error instanceof BadRequest) return new Failure(CODE.invalidArgument, error.message);
      throw error;
    }
  }

  /** Applies the size limit to the request as it would be encoded in protobuf. */
  *#within(maxBytes: number, reading: Steps<Message>): Steps<Message | Failure> {
    const request = yield* reading;
    yield;
    const length = yield* binaryLength(this.route.method.request, request);
    return length > maxBytes ? FAILURES.tooLarge : request;
  }

  get #headers(): ResponseHeaders | undefined {
    return this.consistency && { 'synod-consistency': this.consistency };
  }

  #beginStream(status: number, metadata?: Failure['metadata']): void {
    if (!this.#response.headersSent)
      this.#response.writeHead(status, {
        'content-type': JSON_TYPE,
        ...this.#headers,
        ...metadata,
      });
  }

  #writeWhole(status: number, body: string, metadata?: Failure['metadata']): void {
    writeHead(
      this.#response,
      status,
      body,
      metadata ? { ...this.#headers, ...metadata } : this.#headers,
    );
    this.callerLoad.sentBytes += body.length;
    this.#response.end(body, this.sending(body.length));
  }
}

/**
 * Formats a stream message as one JSON line, in a single HTTP chunk if it fits. Some clients parse
 * each chunk separately, and APISIX needs the trailing line feed.
 */
function* lineOf(pieces: Pieces): Pieces {
  const chunk = [Buffer.from('{"result":')];
  let bytes = 0;
  for (const piece of pieces) {
    if (piece === undefined) continue;
    chunk.push(Buffer.from(piece));
    bytes += piece.length;
    yield bytes < CHUNK_BYTES ? undefined : Buffer.concat(chunk.splice(0));
    if (chunk.length === 0) bytes = 0;
  }
  yield Buffer.concat([...chunk.splice(0), Buffer.from('}\n')]);
}

function streamErrorJson({ code, httpStatus, text }: Failure): string {
  const error = {
    grpc_code: code,
    http_code: httpStatus,
    message: text,
    http_status: STATUS_CODES[httpStatus],
  };
  return JSON.stringify({ error });
}
