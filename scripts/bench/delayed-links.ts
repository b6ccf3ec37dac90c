/** TCP proxies in front of peer ports that add a round-trip time, the same for Synod and etcd. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { freePorts } from '../../src/dev/processes/ports.ts';

/** Bytes in flight in one direction. At 50 ms, one connection carries at most 160 MiB/s. */
const IN_FLIGHT_BYTES = 4 * 1024 * 1024;

export class DelayedLinks {
  /** A change also applies to the connections that are open. */
  roundTripMs = 0;
  /** Sees everything that enters a link. */
  onBytes: ((bytes: Buffer) => void) | undefined;
  readonly #servers: Server[] = [];

  /** Resolves to the port of a new proxy for `peerPort`. */
  async open(peerPort: number): Promise<number> {
    const options = { noDelay: true, allowHalfOpen: true };
    const server = createServer(options, (near) => {
      const far = connect({ host: '127.0.0.1', port: peerPort, ...options });
      // TCP's handshake takes a round trip before the first byte leaves.
      this.#relay(near, far, performance.now() + this.roundTripMs);
      this.#relay(far, near, 0);
    });
    this.#servers.push(server);
    const [port = 0] = await freePorts(1);
    await once(server.listen(port, '127.0.0.1'), 'listening');
    return port;
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  #relay(from: Socket, to: Socket, connectedAtMs: number): void {
    let queue = Promise.resolve();
    let inFlight = 0;
    const delay = (deliver: () => void): void => {
      const dueMs = Math.max(performance.now(), connectedAtMs) + this.roundTripMs / 2;
      queue = queue.then(() => sleepUntil(dueMs)).then(deliver);
    };
    from.on('data', (bytes: Buffer) => {
      this.onBytes?.(bytes);
      inFlight += bytes.length;
      if (inFlight >= IN_FLIGHT_BYTES) from.pause();
      const onSent = (): void => {
        inFlight -= bytes.length;
        if (inFlight < IN_FLIGHT_BYTES) from.resume();
      };
      delay(() => to.write(bytes, onSent));
    });
    from.on('end', () => delay(() => to.end()));
    from.on('error', () => delay(() => to.destroy()));
  }
}

async function sleepUntil(dueMs: number): Promise<void> {
  const leftMs = dueMs - performance.now();
  if (leftMs > 0) await sleep(Math.ceil(leftMs));
}
