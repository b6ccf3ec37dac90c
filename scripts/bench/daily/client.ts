/** A client of etcd's API at one replica. Any failed call rejects, and so ends the benchmark. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { binaryCodecOf, PREFIX_BYTES } from '../../../src/etcd/protocol/binary.ts';
import type { MessageName } from '../../../src/etcd/protocol/messages.ts';
import { grpcPathOf, type MethodName, METHODS } from '../../../src/etcd/protocol/methods.ts';
import { GrpcConnection } from '../grpc.ts';
import { drawValue } from '../requests.ts';
import type { System } from '../system.ts';
import { at, expectAt, type Request } from '../turns/turn-clients.ts';

export const VALUE_BYTES = 3_000;

export type Access = NonNullable<System['access']>;

export class Client {
  readonly #url: URL;
  readonly #access: Access | undefined;
  readonly #sockets: Socket[] = [];
  readonly #connections = new Map<MethodName, GrpcConnection>();
  readonly #onBroken = new Set<(error: Error) => void>();

  constructor(url: string, access?: Access) {
    this.#access = access;
    this.#url = new URL(url);
  }

  /** Resolves to the first response. Later responses of a stream go to `onMore`. */
  ask<Name extends MethodName>(
    name: Name,
    request: Request<Name>,
    onMore?: (response: unknown) => void,
  ): Promise<unknown> {
    const framed = binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request).frame(
      request,
    );
    const { decode } = binaryCodecOf<MessageName>(METHODS[name].response);
    return new Promise((resolve, reject) => {
      this.#onBroken.add(reject);
      this.#connectionFor(name).call(
        Buffer.from(framed.subarray(PREFIX_BYTES)),
        (isOk) => isOk || reject(new Error(`${name} failed at ${this.#url.host}`)),
        splitMessages((bytes) =>
          (this.#onBroken.delete(reject) ? resolve : onMore)?.(decode(bytes)),
        ),
      );
    });
  }

  put(key: Buffer): Promise<unknown> {
    return this.ask('Put', { key, value: drawValue(VALUE_BYTES) });
  }

  /** Resolves to the revision of the key's last change. */
  async get(key: Buffer): Promise<number> {
    const response = await this.ask('Range', { key });
    expectAt(response, 'kvs.0.value.length', VALUE_BYTES);
    return Number(at(response, 'kvs.0.mod_revision'));
  }

  /** Watches all keys, and calls `onEvents` with the number of events in each response. */
  async watch(onEvents: (count: number) => void): Promise<void> {
    const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
    await this.ask('Watch', { create_request: all }, (response) =>
      onEvents(Number(at(response, 'events.length'))),
    );
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #connectionFor(name: MethodName): GrpcConnection {
    const known = this.#connections.get(name);
    if (known !== undefined) return known;
    const { host, hostname, port } = this.#url;
    const { ca, token } = this.#access ?? {};
    const address = { host: hostname, port: Number(port) };
    const socket =
      ca === undefined ? connect(address) : connectTls({ ca, ALPNProtocols: ['h2'], ...address });
    socket.setNoDelay();
    const fail = (): void => {
      for (const reject of this.#onBroken) reject(new Error(`lost the connection to ${host}`));
    };
    this.#sockets.push(socket.on('error', fail).on('end', fail));
    const connection = new GrpcConnection(socket, { host, method: grpcPathOf(name), token });
    this.#connections.set(name, connection);
    return connection;
  }
}

function splitMessages(onMessage: (bytes: Buffer) => void): (chunk: Buffer) => void {
  let chunks: Buffer[] = [];
  let missing = PREFIX_BYTES;
  return (chunk) => {
    chunks.push(chunk);
    missing -= chunk.length;
    while (missing <= 0) {
      const bytes = Buffer.concat(chunks);
      const end = PREFIX_BYTES + bytes.readUInt32BE(1);
      missing = end - bytes.length;
      if (missing > 0) return;
      onMessage(bytes.subarray(PREFIX_BYTES, end));
      chunks = [bytes.subarray(end)];
      missing += PREFIX_BYTES;
    }
  };
}

/** A client at each replica of a cluster. */
export interface Clients {
  readonly leader: Client;
  readonly follower: Client;
  readonly all: readonly Client[];
  /** Spreads numbers evenly over the replicas. */
  readonly nth: (n: number) => Client;
}

export async function connectToAll(system: System): Promise<Clients> {
  const { etcdUrl, id } = await system.leader();
  const leader = new Client(etcdUrl, system.access);
  const followers = system.replicas().filter((one) => one.id !== id);
  const all = [leader, ...followers.map((one) => new Client(one.etcdUrl, system.access))];
  const nth = (n: number): Client => all[n % all.length] ?? leader;
  return { leader, follower: nth(1), all, nth };
}
