/**
 * A gRPC client that balances as etcd's Go client does: each call goes to the next member that it
 * has a connection to. It requires a leader and reopens streams, but never repeats a call.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';
import { closeSoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import type { Incoming, Outgoing } from '../../../src/etcd/protocol/messages.ts';
import { grpcPathOf, type MethodName, METHODS } from '../../../src/etcd/protocol/methods.ts';

type Request<Name extends MethodName> = Outgoing<(typeof METHODS)[Name]['request']>;
type Response<Name extends MethodName> = Incoming<(typeof METHODS)[Name]['response']>;

const DEADLINE_MS = 5_000;
const REOPEN_MS = 100;
/** Only pings reveal a frozen member. etcd allows one in five seconds. */
export const PINGS = { 'grpc.keepalive_time_ms': 5_000, 'grpc.keepalive_timeout_ms': 3_000 };

function wireOf<Name extends MethodName>(name: Name) {
  const { encode } = binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request);
  const { decode } = binaryCodecOf<(typeof METHODS)[Name]['response']>(METHODS[name].response);
  return [
    grpcPathOf(name),
    (message: Request<Name>) => Buffer.from(encode(message)),
    decode,
  ] as const;
}

export class RoundRobin {
  readonly #client: Client;
  readonly #metadata = Metadata.fromHttp2Headers({ hasleader: 'true' });
  #isOver = false;

  constructor(urls: readonly string[], options: Partial<typeof PINGS> = {}) {
    const target = `ipv4:${urls.map((url) => new URL(url).host).join()}`;
    this.#client = new Client(target, credentials.createInsecure(), {
      'grpc.service_config': '{"loadBalancingConfig":[{"round_robin":{}}]}',
      'grpc.enable_http_proxy': 0,
      'grpc.keepalive_permit_without_calls': 1,
      'grpc.use_local_subchannel_pool': 1,
      ...options,
    });
    onTestFinished(() => {
      this.#isOver = true;
      closeSoon(this.#client);
    });
  }

  ask<Name extends MethodName>(name: Name, request: Request<Name>): Promise<Response<Name>> {
    const options = { deadline: Date.now() + DEADLINE_MS };
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        ...wireOf(name),
        request,
        this.#metadata,
        options,
        (error, response) =>
          response === undefined ? reject(new Error(error?.details)) : resolve(response),
      );
    });
  }

  /** Keeps a stream open until the test ends. Sends `request` first, and again every `everyMs`. */
  async keepOpen<Name extends 'Watch' | 'LeaseKeepAlive'>(
    name: Name,
    { everyMs, request }: { readonly everyMs?: number; readonly request: () => Request<Name> },
    onResponse: (response: Response<Name>) => void,
  ): Promise<void> {
    for (; !this.#isOver; await sleep(REOPEN_MS)) {
      const stream = this.#client.makeBidiStreamRequest(...wireOf(name), this.#metadata);
      stream
        .on('data', onResponse)
        .on('error', () => undefined)
        .write(request());
      const timer =
        everyMs === undefined ? undefined : setInterval(() => stream.write(request()), everyMs);
      await new Promise((resolve) => stream.once('status', resolve));
      clearInterval(timer);
    }
  }

  /** How many members respond to a round of calls. */
  async members(): Promise<number> {
    const round = await Promise.all([1, 2, 3].map(() => this.ask('Status', {})));
    return new Set(round.map(({ header }) => header?.member_id)).size;
  }
}
