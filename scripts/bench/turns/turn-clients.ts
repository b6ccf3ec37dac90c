/** Clients of both ports that throw unless they get the status that they expect. */
import type { Readable } from 'node:stream';
import { request as httpRequest, type IncomingMessage } from 'node:http';

import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { toJson } from '../../../src/etcd/protocol/json.ts';
import type { MessageName, Outgoing } from '../../../src/etcd/protocol/messages.ts';
import { grpcPathOf, type MethodName, METHODS } from '../../../src/etcd/protocol/methods.ts';
import { GrpcWire } from '../../../test/harness/etcd-wire/grpc-wire.ts';
import { StatusError } from '../../../test/harness/etcd-wire/wire.ts';

export function expectThat(found: unknown, wanted: unknown, what: string): void {
  if (found !== wanted) throw new Error(`${what}: ${String(found)}, not ${String(wanted)}`);
}

/** `path` is such as `header.revision`. */
export function at(value: unknown, path: string): unknown {
  return path.split('.').reduce((from, name): unknown => Reflect.get(Object(from), name), value);
}

export function textAt(value: unknown, path: string): string {
  return String(at(value, path));
}

export function expectAt(value: unknown, path: string, wanted: number | string | boolean): void {
  expectThat(textAt(value, path), `${wanted}`, path);
}

export interface HttpAsk {
  /** An object is sent as JSON. */
  readonly body?: object | string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Any that means success, if absent. */
  readonly status?: number;
}

export class HttpClient {
  readonly #url: string;
  readonly #token: string;

  constructor(url: string, token: string) {
    this.#url = url;
    this.#token = token;
  }

  /** `line` is the method and the target. Resolves with the head of the response. */
  async open(line: string, { body, headers }: HttpAsk = {}): Promise<IncomingMessage> {
    const [method, target] = line.split(' ');
    const isRaw = typeof body !== 'object' || body instanceof Uint8Array;
    const all = {
      ...(this.#token === '' ? {} : { authorization: `Bearer ${this.#token}` }),
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...headers,
    };
    return new Promise((resolve, reject) => {
      httpRequest(`${this.#url}${target}`, { method, headers: all }, resolve)
        .on('error', reject)
        .end(isRaw ? body : JSON.stringify(body));
    });
  }

  async bytes(line: string, ask: HttpAsk = {}): Promise<Buffer> {
    const response = await this.open(line, ask);
    const bytes = Buffer.concat(await response.toArray());
    const { statusCode = 0 } = response;
    if (ask.status === undefined ? statusCode < 400 : statusCode === ask.status) return bytes;
    throw new Error(`${line.slice(0, 100)}: ${statusCode} ${bytes.toString('utf8', 0, 300)}`);
  }

  async json(line: string, ask: HttpAsk = {}): Promise<unknown> {
    return JSON.parse((await this.bytes(line, ask)).toString());
  }
}

export async function* linesOf(stream: Readable): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of stream.setEncoding('latin1')) {
    const lines = String(chunk).split('\n');
    lines[0] = rest + (lines[0] ?? '');
    rest = lines.pop() ?? '';
    yield* lines;
  }
  if (rest !== '') yield rest;
}

export type Request<Name extends MethodName> = Outgoing<(typeof METHODS)[Name]['request']>;

export abstract class EtcdClient {
  abstract encode<Name extends MethodName>(name: Name, request: Request<Name>): Uint8Array;
  /** Sends these bytes, and yields the responses. An error begins with its code. */
  abstract send(name: MethodName, body: Uint8Array): AsyncGenerator;

  stream<Name extends MethodName>(name: Name, requests: readonly Request<Name>[]): AsyncGenerator {
    return this.send(name, Buffer.concat(requests.map((one) => this.encode(name, one))));
  }

  async ask<Name extends MethodName>(name: Name, request: Request<Name>): Promise<unknown> {
    const responses: unknown[] = [];
    for await (const response of this.stream(name, [request])) responses.push(response);
    expectThat(responses.length, 1, `responses to ${name}`);
    return responses[0];
  }

  async expectError(name: MethodName, body: Uint8Array, error: RegExp): Promise<void> {
    const found = await this.send(name, body)
      .next()
      .then(() => 'no error', String);
    if (!error.test(found)) throw new Error(`${name}: ${found}, not ${error.source}`);
  }
}

export class JsonClient extends EtcdClient {
  readonly #http: HttpClient;

  constructor(url: string, token: string) {
    super();
    this.#http = new HttpClient(url, token);
  }

  override encode<Name extends MethodName>(name: Name, request: Request<Name>): Uint8Array {
    return Buffer.from(toJson<(typeof METHODS)[Name]['request']>(METHODS[name].request, request));
  }

  override async *send(name: MethodName, body: Uint8Array): AsyncGenerator {
    const response = await this.#http.open(`POST /v3${METHODS[name].paths[0] ?? ''}`, { body });
    for await (const line of linesOf(response)) {
      const json: unknown = JSON.parse(line);
      const code = at(json, 'code') ?? at(json, 'error.grpc_code');
      if (typeof code === 'number') throw new Error(`${code} ${line}`);
      yield at(json, 'result') ?? json;
    }
  }
}

export class GrpcClient extends EtcdClient {
  readonly #wire: GrpcWire;
  readonly #token: string;

  constructor(url: string, token: string) {
    super();
    this.#wire = new GrpcWire(url);
    this.#token = token;
  }

  override encode<Name extends MethodName>(name: Name, request: Request<Name>): Uint8Array {
    return binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request).frame(request);
  }

  override async *send(name: MethodName, body: Uint8Array): AsyncGenerator {
    const headers = { ':path': grpcPathOf(name), 'grpc-encoding': 'gzip', token: this.#token };
    const { decode } = binaryCodecOf<MessageName>(METHODS[name].response);
    try {
      for await (const message of this.#wire.call({ headers, body })) yield decode(message);
    } catch (error) {
      throw error instanceof StatusError ? new Error(`${error.code} ${error.message}`) : error;
    }
  }
}
