/**
 * A TCP relay in front of each peer port, for partitions of a cluster with TLS. A relay cannot read
 * who is calling, so it looks up in /proc which process owns the other end of a connection.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { unlessGone } from '../../processes/process-usage.ts';
import type { TortureReplica } from '../replica.ts';

interface Relayed {
  readonly caller: Socket;
  readonly callee: Socket;
  readonly peerPort: number;
}

const HOST = '127.0.0.1';

export class PeerRelays {
  readonly #servers: Server[] = [];
  readonly #flowing = new Set<Relayed>();
  readonly #silenced = new Set<Relayed>();
  #isolated: TortureReplica | undefined;

  async open(port: number, peerPort: number): Promise<void> {
    const server = createServer({ noDelay: true }, (caller) => this.#relay(caller, peerPort));
    this.#servers.push(server);
    await once(server.listen(port, HOST), 'listening');
  }

  /** Silences all connections from and to this replica, including new ones, until `mend`. */
  isolate(replica: TortureReplica): void {
    this.#isolated = replica;
    this.#silence([...this.#flowing]);
  }

  /** Closes the silenced connections, and returns how many there were. */
  mend(): number {
    const { size } = this.#silenced;
    this.#isolated = undefined;
    this.#silenced.forEach(destroy);
    this.#silenced.clear();
    return size;
  }

  close(): void {
    this.mend();
    this.#flowing.forEach(destroy);
    for (const server of this.#servers) server.close();
  }

  #relay(caller: Socket, peerPort: number): void {
    const callee = connect({ host: HOST, port: peerPort, noDelay: true });
    const relayed = { caller, callee, peerPort };
    const end = (): void => {
      if (this.#flowing.delete(relayed)) destroy(relayed);
    };
    for (const socket of [caller, callee]) socket.on('error', end).on('close', end);
    caller.pipe(callee).pipe(caller);
    this.#flowing.add(relayed);
    this.#silence([relayed]);
  }

  #silence(connections: readonly Relayed[]): void {
    if (this.#isolated === undefined) return;
    const { child, plan } = this.#isolated;
    const own = localPortsOf(child.pid);
    for (const relayed of connections) {
      const { callee, caller, peerPort } = relayed;
      if (peerPort !== plan.peerPort && !own.has(caller.remotePort ?? 0)) continue;
      caller.unpipe();
      callee.unpipe();
      this.#flowing.delete(relayed);
      this.#silenced.add(relayed);
    }
  }
}

function destroy({ callee, caller }: Relayed): void {
  caller.destroy();
  callee.destroy();
}

function localPortsOf(pid: number): ReadonlySet<number> {
  const numbers = unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  const files = new Set(
    numbers.map((fd) => unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`))),
  );
  // The columns of a socket: its number, its local address and port, seven others, and its inode.
  const sockets = readFileSync('/proc/net/tcp', 'utf8').matchAll(/: \w+:(\w+)(?: +\S+){7} +(\d+)/g);
  const own = [...sockets].filter(([, , inode]) => files.has(`socket:[${inode}]`));
  return new Set(own.map(([, port = '']) => Number.parseInt(port, 16)));
}
