/** A call in JSON, as etcd's gateway has it: a POST, whose answer is one object or one a line. */
import { STATUS_CODES } from 'node:http';
import { CODE, Failure, FAILURES } from '../failures.ts';
import { destroySoon } from '../http2-teardown.ts';
import { binaryCodecOf } from '../protocol/binary.ts';
import { fromJson } from '../protocol/json-reader.ts';
import { toJson } from '../protocol/json.ts';
import { BadRequest, PartCount } from '../protocol/part-count.ts';
import { Exchange, type Surroundings } from './exchange.ts';
import {
  errorJson,
  type HttpRequest,
  type HttpResponse,
  JSON_TYPE,
  writeHead,
} from './http-messages.ts';
import { JsonSeries } from './json-series.ts';
import type { Message, Route } from './routes.ts';

/** JSON may be this many times as long as the binary format, for its base64 and its names. */
const JSON_FACTOR = 2;

export class JsonExchange extends Exchange {
  readonly #request: HttpRequest;
  readonly #response: HttpResponse;
  readonly #series: JsonSeries | undefined;
  #hasRequest = false;

  constructor(around: Surroundings, route: Route, request: HttpRequest, response: HttpResponse) {
    super(around, route, request, request.socket);
    this.#request = request;
    this.#response = response;
    if (route.method.streams === 'both') this.#series = new JsonSeries();
    response.on('close', () => this.closed());
  }

  override get remoteAddress(): string | undefined {
    return this.#request.socket.remoteAddress;
  }

  /** Each message is one chunk: APISIX reads until a chunk ends with a line feed. */
  override send(response: Message): boolean {
    const line = `{"result":${toJson(this.route.method.response, response)}}\n`;
    this.#beginStream(200);
    this.#response.write(line, this.sending(line.length));
    return this.hasRoom();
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

  protected override writeAnswer(response: Message): void {
    this.#writeWhole(200, toJson(this.route.method.response, response));
  }

  protected override writeEnd(failure: Failure | undefined): void {
    if (failure !== undefined && this.route.method.streams === undefined) {
      return this.#writeWhole(failure.httpStatus, errorJson(failure));
    }
    const line = failure === undefined ? '' : `${streamErrorJson(failure)}\n`;
    this.#beginStream(failure?.httpStatus ?? 200);
    this.#response.end(line, this.sending(line.length));
  }

  protected override cut(): void {
    destroySoon(this.#response);
    this.closed();
  }

  #parse(bytes: Buffer, maxBytes: number): Message | Failure {
    if (bytes.length > JSON_FACTOR * maxBytes) return FAILURES.tooLarge;
    const name = this.route.method.request;
    const count = new PartCount();
    try {
      const request = fromJson(name, bytes, count);
      const isTooLarge = bytes.length > maxBytes && binaryBytes(name, request) > maxBytes;
      return isTooLarge ? FAILURES.tooLarge : (this.holdMore(count.builtBytes) ?? request);
    } catch (error) {
      if (error instanceof BadRequest) return new Failure(CODE.invalidArgument, error.message);
      throw error;
    }
  }

  #beginStream(status: number): void {
    if (!this.#response.headersSent)
      this.#response.writeHead(status, { 'content-type': JSON_TYPE });
  }

  #writeWhole(status: number, body: string): void {
    writeHead(this.#response, status, body);
    this.#response.end(body, this.sending(body.length));
  }
}

function binaryBytes(name: Route['method']['request'], request: Message): number {
  return binaryCodecOf(name).encode(request).length;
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
