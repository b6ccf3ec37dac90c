/**
 * The load generator, the same for every system. Each client sends its next request when the last
 * one is answered. Over HTTP, each client has a connection. Over gRPC, the clients share a few, as
 * those of one application do: this takes the least CPU time, in etcd as well.
 */
import { connect, type Socket } from 'node:net';

import { GrpcConnection } from './grpc.ts';
import { LatencyCounts } from './latency.ts';
import { type Data, keysPerRequest, requestsOf, type RequestSpec } from './requests.ts';
import { ResponseReader } from './response-reader.ts';

export interface LoadSpec extends Omit<RequestSpec, 'host'> {
  readonly url: string;
  readonly clients: number;
  readonly seconds: number;
  /** Ends the load earlier, after requests for this many keys. */
  readonly count?: number;
}

export interface LoadResult {
  /** Those that succeeded. A transaction counts as the puts in it, here and in the rate. */
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Errors, and requests whose connection ended or stayed silent. */
  readonly failures: number;
}

/** Sends a request, and says whether it succeeded. */
type Send = (request: Buffer, onEnd: (isOk: boolean) => void) => void;

const MS_PER_S = 1_000;
const US_PER_MS = 1_000;
const GRPC_CONNECTIONS = 4;
const GRPC_METHODS = {
  get: 'Range',
  put: 'Put',
  fill: 'Txn',
  transaction: 'Txn',
  guarded: 'Txn',
} as const;
const FILL_CLIENTS = 16;
/** How long the last responses may take. */
const END_LIMIT_MS = 30_000;
/** For a load that ends by its `count`. */
export const COUNTED_LIMIT_S = 7_200;
/** All connections over HTTP read into this, one after the other. */
const READ_BUFFER = Buffer.alloc(256 * 1024);

export function applyLoad(spec: LoadSpec): Promise<LoadResult> {
  return new Run(spec).toEnd();
}

/** Puts each key once. `url` speaks etcd's API. */
export async function fill(url: string, data: Data): Promise<LoadResult> {
  const spec = { url, clients: FILL_CLIENTS, seconds: COUNTED_LIMIT_S, count: data.keys };
  const result = await applyLoad({ ...data, ...spec, api: 'grpc', operation: 'fill' });
  if (result.failures === 0 && result.requests >= data.keys) return result;
  throw new Error(`only ${result.requests} of ${data.keys} keys were written at ${url}`);
}

class Run {
  readonly #spec: LoadSpec;
  readonly #url: URL;
  readonly #nextRequest: () => Buffer;
  readonly #latencies = new LatencyCounts();
  readonly #sockets: Socket[] = [];
  #requestsLeft: number;
  #failures = 0;

  constructor(spec: LoadSpec) {
    this.#spec = spec;
    this.#url = new URL(spec.url);
    this.#nextRequest = requestsOf({ ...spec, host: this.#url.host });
    this.#requestsLeft = (spec.count ?? Infinity) / keysPerRequest(spec);
  }

  async toEnd(): Promise<LoadResult> {
    const { api, clients, seconds } = this.#spec;
    const startedMs = performance.now();
    const hangUp = (): void => this.#sockets.forEach((socket) => socket.destroy());
    const timers = [
      setTimeout(() => (this.#requestsLeft = 0), seconds * MS_PER_S),
      setTimeout(hangUp, seconds * MS_PER_S + END_LIMIT_MS),
    ];
    const connections = api === 'grpc' ? Math.min(clients, GRPC_CONNECTIONS) : clients;
    await Promise.all(
      Array.from({ length: connections }, (_, at) =>
        this.#runConnection(Math.ceil((clients - at) / connections)),
      ),
    );
    for (const timer of timers) clearTimeout(timer);
    const requests = this.#latencies.count * keysPerRequest(this.#spec);
    return {
      requests,
      perSecond: (requests * MS_PER_S) / (performance.now() - startedMs),
      p50Ms: this.#latencies.percentileMs(50),
      p99Ms: this.#latencies.percentileMs(99),
      failures: this.#failures,
    };
  }

  async #runConnection(clients: number): Promise<void> {
    const { socket, send } = this.#spec.api === 'grpc' ? this.#overGrpc() : this.#overHttp();
    this.#sockets.push(socket);
    let waiting = clients;
    const next = (): void => {
      if (this.#requestsLeft <= 0) {
        waiting -= 1;
        if (waiting === 0) socket.destroy();
        return;
      }
      this.#requestsLeft -= 1;
      const request = this.#nextRequest();
      const sentAtMs = performance.now();
      send(request, (isOk) => {
        if (isOk) this.#latencies.add((performance.now() - sentAtMs) * US_PER_MS);
        else this.#failures += 1;
        next();
      });
    };
    socket.on('connect', () => {
      for (let client = 0; client < clients; client += 1) next();
    });
    socket.on('error', (error) => console.error(`${this.#url.host}: ${error.message}`));
    await new Promise((resolve) => socket.on('close', resolve));
    this.#failures += waiting;
  }

  #overGrpc(): { socket: Socket; send: Send } {
    const { host, hostname, port } = this.#url;
    const method = `/etcdserverpb.KV/${GRPC_METHODS[this.#spec.operation]}`;
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    const connection = new GrpcConnection(socket, { host, method });
    return { socket, send: (request, onEnd) => connection.call(request, onEnd) };
  }

  #overHttp(): { socket: Socket; send: Send } {
    const { hostname, port } = this.#url;
    let onResponse: ((isOk: boolean) => void) | undefined;
    const reader = new ResponseReader((status) => onResponse?.(status >= 200 && status <= 299));
    const callback = (length: number): boolean => {
      reader.take(READ_BUFFER.subarray(0, length));
      return true;
    };
    const onread = { buffer: READ_BUFFER, callback };
    const socket = connect({ host: hostname, port: Number(port), noDelay: true, onread });
    const send: Send = (request, onEnd) => {
      onResponse = onEnd;
      socket.write(request);
    };
    return { socket, send };
  }
}
