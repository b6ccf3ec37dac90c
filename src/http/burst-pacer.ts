/**
 * Spreads the requests of a burst over event loop turns. Thousands of connections can be readable
 * in one turn, and while those are parsed, no peer is heard and no earlier request is completed.
 */
import type { IncomingMessage } from 'node:http';
import { Intake } from '../api/intake.ts';
import type { Load } from './load.ts';
import { SAFE_METHODS } from './request/headers.ts';
import type { RouteSpec } from './route-spec.ts';

/** With fewer requests in flight, each is served as it arrives. */
const BURST_REQUESTS = 512;

export class BurstPacer {
  readonly #load: Pick<Load, 'requests'>;
  readonly #reads: Intake;
  readonly #writes: Intake;

  constructor(load: Pick<Load, 'requests'>, nowMs?: () => number) {
    this.#load = load;
    this.#reads = new Intake(nowMs);
    this.#writes = new Intake(nowMs);
  }

  /** Calls `serve` now, or in a later turn unless the client is gone by then. */
  run(
    { method = '', socket }: Pick<IncomingMessage, 'method' | 'socket'>,
    { id, isProbe }: Pick<RouteSpec, 'id' | 'isProbe'>,
    serve: () => void,
  ): void {
    if (this.#load.requests < BURST_REQUESTS) return serve();
    if (isProbe === true || id === 'renewLease' || id === 'renewLock') return serve();
    (SAFE_METHODS.has(method) ? this.#reads : this.#writes).run(socket, () => {
      if (!socket.destroyed) serve();
    });
  }
}
