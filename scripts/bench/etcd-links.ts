/**
 * A proxy in front of each member's peer port, to cut one member of etcd off from the others. As
 * with Synod's links, nothing passes then and no connection is closed.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

/** A member names itself in the requests that carry Raft's messages, in hexadecimal. */
const SENDER = /^X-Server-From: (\w+)\r$/im;

interface Connection {
  readonly to: number;
  from: string | undefined;
  readonly sockets: readonly Socket[];
}

export class EtcdLinks {
  readonly #servers: Server[] = [];
  readonly #connections = new Set<Connection>();
  #isolated: { readonly id: number; readonly name: string } | undefined;

  /** Passes what arrives at `port` on to member `to`, which listens on `peerPort`. */
  async open(to: number, port: number, peerPort: number): Promise<void> {
    const server = createServer({ noDelay: true }, (near) => {
      this.#relay(to, near, connect({ host: '127.0.0.1', port: peerPort, noDelay: true }));
    });
    this.#servers.push(server);
    await once(server.listen(port, '127.0.0.1'), 'listening');
  }

  /** `memberId` is etcd's own id of the member. */
  isolate(id: number, memberId: bigint): void {
    this.#isolated = { id, name: memberId.toString(16) };
  }

  /** Closes the connections that were cut, because they have lost bytes. */
  heal(): void {
    for (const one of this.#connections) if (this.#isCut(one)) this.#end(one);
    this.#isolated = undefined;
  }

  close(): void {
    for (const one of this.#connections) this.#end(one);
    for (const server of this.#servers) server.close();
  }

  #relay(to: number, near: Socket, far: Socket): void {
    const connection: Connection = { to, from: undefined, sockets: [near, far] };
    this.#connections.add(connection);
    near.on('data', (bytes: Buffer) => {
      connection.from ??= SENDER.exec(bytes.toString('latin1'))?.[1];
      if (!this.#isCut(connection)) far.write(bytes);
    });
    far.on('data', (bytes: Buffer) => {
      if (!this.#isCut(connection)) near.write(bytes);
    });
    const end = (): void => {
      if (!this.#isCut(connection)) this.#end(connection);
    };
    for (const socket of connection.sockets) socket.on('error', end).on('close', end);
  }

  #isCut({ from, to }: Connection): boolean {
    const isolated = this.#isolated;
    return isolated !== undefined && (to === isolated.id || from === isolated.name);
  }

  #end(connection: Connection): void {
    this.#connections.delete(connection);
    for (const socket of connection.sockets) socket.destroySoon();
  }
}
