/**
 * The built-in load generator, which runs as a process of its own. Over HTTP, each client has a
 * connection with one open request. Over gRPC, the clients share a few connections, as those of one
 * application do: this takes the least processor time, in etcd as well.
 */
import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';

import { ResponseReader } from './response-reader.ts';
import { etcdMessage, etcdTransaction, GrpcConnection } from './grpc.ts';
import { LatencyCounts } from './latency.ts';
import {
  KEY_DIGITS,
  KEY_PREFIX,
  type LoadResult,
  type LoadSpec,
  POOL_BYTES,
  PUTS_PER_TRANSACTION,
} from './load.ts';

const MS_PER_S = 1_000;
const US_PER_MS = 1_000;
const GRPC_CONNECTIONS = 4;
const GRPC_METHODS = { get: 'Range', put: 'Put', fill: 'Put', transaction: 'Txn' } as const;

class Run {
  readonly #spec: LoadSpec;
  readonly #pool: Buffer;
  readonly #latencies = new LatencyCounts();
  readonly #host: string;
  readonly #port: number;
  #failures = 0;
  #next = 0;
  #ended = false;

  constructor(spec: LoadSpec) {
    this.#spec = spec;
    const url = new URL(spec.url);
    this.#host = url.hostname;
    this.#port = Number(url.port);
    const bytes = randomBytes(POOL_BYTES);
    const isJson = spec.system === 'etcd' || spec.operation === 'transaction';
    const isBase64 = isJson && spec.system !== 'etcd-grpc';
    this.#pool = isBase64 ? Buffer.from(bytes.toString('base64')) : bytes;
  }

  async toEnd(): Promise<LoadResult> {
    const started = performance.now();
    const processorBefore = process.cpuUsage();
    if (this.#spec.operation !== 'fill') {
      setTimeout(() => (this.#ended = true), this.#spec.seconds * MS_PER_S);
    }
    await Promise.all(this.#spec.system === 'etcd-grpc' ? this.#overGrpc() : this.#overHttp());
    const elapsedMs = performance.now() - started;
    const processor = process.cpuUsage(processorBefore);
    const perResponse = this.#spec.operation === 'transaction' ? PUTS_PER_TRANSACTION : 1;
    const requests = this.#latencies.count * perResponse;
    return {
      requests,
      perSecond: (requests * MS_PER_S) / elapsedMs,
      p50Ms: this.#latencies.percentileMs(50),
      p99Ms: this.#latencies.percentileMs(99),
      maxMs: this.#latencies.maxMs,
      failures: this.#failures,
      generatorUs: (processor.user + processor.system) / Math.max(requests, 1),
    };
  }

  #overHttp(): readonly Promise<void>[] {
    return Array.from({ length: this.#spec.connections }, () => this.#httpConnection());
  }

  /** Spreads the clients evenly over the connections. */
  #overGrpc(): readonly Promise<void>[] {
    const clients = this.#spec.connections;
    const connections = Math.min(clients, GRPC_CONNECTIONS);
    return Array.from({ length: connections }, (_, at) =>
      this.#grpcConnection(Math.ceil((clients - at) / connections)),
    );
  }

  #grpcConnection(clients: number): Promise<void> {
    return new Promise((resolve) => {
      const host = `${this.#host}:${this.#port}`;
      const method = `/etcdserverpb.KV/${GRPC_METHODS[this.#spec.operation]}`;
      const socket = connect({ host: this.#host, port: this.#port, noDelay: true });
      const connection = new GrpcConnection(socket, { host, method });
      let open = clients;
      const send = (): void => {
        if (this.#isOver()) {
          open -= 1;
          if (open === 0) socket.destroy();
          return;
        }
        const sentAt = performance.now();
        connection.call(this.#grpcMessage(), (isOk) => {
          this.#count(sentAt, isOk);
          send();
        });
      };
      socket.on('connect', () => {
        for (let client = 0; client < clients; client += 1) send();
      });
      socket.on('error', () => (this.#failures += 1));
      socket.on('close', () => resolve());
    });
  }

  #grpcMessage(): Buffer {
    const put = (key: string): Buffer => etcdMessage(Buffer.from(key), this.#value());
    const { operation } = this.#spec;
    if (operation === 'get') return etcdMessage(Buffer.from(this.#nextKey()));
    if (operation === 'transaction') return etcdTransaction(this.#differentKeys().map(put));
    return put(this.#nextKey());
  }

  #count(sentAt: number, isOk: boolean): void {
    this.#latencies.add((performance.now() - sentAt) * US_PER_MS);
    if (!isOk) this.#failures += 1;
  }

  #httpConnection(): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect({ host: this.#host, port: this.#port, noDelay: true });
      let sentAt = 0;
      const send = (): void => {
        if (this.#isOver()) {
          socket.destroy();
          return;
        }
        sentAt = performance.now();
        this.#send(socket);
      };
      const reader = new ResponseReader((status) => {
        this.#count(sentAt, status >= 200 && status <= 299);
        send();
      });
      socket.on('connect', send);
      socket.on('data', (bytes) => reader.take(bytes));
      socket.on('error', () => (this.#failures += 1));
      socket.on('close', () => resolve());
    });
  }

  #isOver(): boolean {
    return this.#ended || (this.#spec.operation === 'fill' && this.#next >= this.#spec.keys);
  }

  #nextKey(): string {
    const { operation, keys } = this.#spec;
    return keyOf(operation === 'fill' ? this.#next++ : Math.floor(Math.random() * keys));
  }

  /** Draws one key from each of as many equal parts of all keys, because none may come twice. */
  #differentKeys(): readonly string[] {
    const part = Math.floor(this.#spec.keys / PUTS_PER_TRANSACTION);
    return Array.from({ length: PUTS_PER_TRANSACTION }, (_, at) =>
      keyOf(at * part + Math.floor(Math.random() * part)),
    );
  }

  #value(): Buffer {
    const { valueBytes } = this.#spec;
    const at = Math.floor(Math.random() * (this.#pool.length - valueBytes));
    return this.#pool.subarray(at, at + valueBytes);
  }

  /** Cuts groups of 4 characters out of the base64 of random bytes, and adds the rest. */
  #value64(): string {
    const { valueBytes } = this.#spec;
    const groups = Math.floor(valueBytes / 3);
    const at = Math.floor(Math.random() * (this.#pool.length / 4 - groups)) * 4;
    const rest = ['', 'Zg==', 'Zm8='][valueBytes % 3] ?? '';
    return this.#pool.toString('latin1', at, at + groups * 4) + rest;
  }

  #send(socket: Socket): void {
    if (this.#spec.operation === 'transaction') {
      this.#sendTransaction(socket);
      return;
    }
    const key = this.#nextKey();
    if (this.#spec.system === 'etcd') this.#sendEtcd(socket, key);
    else this.#sendSynod(socket, key);
  }

  #sendSynod(socket: Socket, key: string): void {
    const { operation, valueBytes } = this.#spec;
    if (operation === 'get') {
      socket.write(`GET /v1/kv/${key} HTTP/1.1\r\nHost: ${this.#host}:${this.#port}\r\n\r\n`);
      return;
    }
    socket.cork();
    socket.write(
      `PUT /v1/kv/${key} HTTP/1.1\r\nHost: ${this.#host}:${this.#port}\r\n` +
        `Content-Type: application/octet-stream\r\nContent-Length: ${valueBytes}\r\n\r\n`,
    );
    socket.write(this.#value());
    socket.uncork();
  }

  #sendEtcd(socket: Socket, key: string): void {
    if (this.#spec.operation === 'get') {
      this.#post(socket, '/v3/kv/range', `{"key":"${base64(key)}"}`);
    } else {
      this.#post(socket, '/v3/kv/put', this.#etcdPut(key));
    }
  }

  #etcdPut(key: string): string {
    return `{"key":"${base64(key)}","value":"${this.#value64()}"}`;
  }

  #sendTransaction(socket: Socket): void {
    const keys = this.#differentKeys();
    if (this.#spec.system === 'etcd') {
      const puts = keys.map((key) => `{"requestPut":${this.#etcdPut(key)}}`);
      this.#post(socket, '/v3/kv/txn', `{"success":[${puts.join(',')}]}`);
      return;
    }
    const puts = keys.map(
      (key) => `{"op":"put","key":"${key}","value":"${this.#value64()}","encoding":"base64"}`,
    );
    this.#post(socket, '/v1/txn', `{"then":[${puts.join(',')}]}`);
  }

  #post(socket: Socket, path: string, body: string): void {
    socket.write(
      `POST ${path} HTTP/1.1\r\nHost: ${this.#host}:${this.#port}\r\n` +
        `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
  }
}

function keyOf(number: number): string {
  return KEY_PREFIX + String(number).padStart(KEY_DIGITS, '0');
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

const spec: LoadSpec = JSON.parse(process.argv[2] ?? '');
console.log(JSON.stringify(await new Run(spec).toEnd()));
process.exit(0);
