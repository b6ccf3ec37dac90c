/** TCP proxies in front of peer ports that add a round-trip time, the same for Synod and etcd. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { freePorts } from '../../src/dev/processes/ports.ts';
import { median } from './latency.ts';

/** Bytes in flight in one direction. At 50 ms, one connection carries at most 160 MiB/s. */
const IN_FLIGHT_BYTES = 4 * 1024 * 1024;

const PINGS = 500;

export interface LinkCost {
  readonly roundTripMs: number;
  /** For one message in one direction. It includes the sender and the receiver of the test. */
  readonly cpuMs: number;
}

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

  /** Timers are coarse, so the real round trip is longer than `roundTripMs`. */
  async measure(): Promise<LinkCost> {
    const echo = createServer({ noDelay: true }, (socket) => socket.pipe(socket));
    this.#servers.push(echo);
    const [port = 0] = await freePorts(1);
    await once(echo.listen(port, '127.0.0.1'), 'listening');
    const socket = connect({ host: '127.0.0.1', port: await this.open(port), noDelay: true });
    const [timesMs, before]: [number[], NodeJS.CpuUsage] = [[], process.cpuUsage()];
    while (timesMs.length < PINGS) {
      const startMs = performance.now();
      socket.write('ping');
      await once(socket, 'data');
      timesMs.push(performance.now() - startMs);
    }
    const { system, user } = process.cpuUsage(before);
    socket.end();
    return { roundTripMs: median(timesMs), cpuMs: (system + user) / 1_000 / (2 * PINGS) };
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
