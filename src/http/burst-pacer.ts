/**
 * Spreads the requests of a burst over event loop turns. Thousands of connections can be readable
 * in one turn, and while those are parsed, no peer is heard and no earlier request is completed.
 */
import type { IncomingMessage } from 'node:http';
import type { Clock } from '../runtime/clock.ts';
import { FairQueue } from '../api/admission/fair-queue.ts';
import type { InFlight } from '../api/admission/in-flight.ts';
import { SAFE_METHODS } from './request/headers.ts';
import type { RouteSpec } from './route-spec.ts';

/** With fewer requests in flight, each is served as it arrives. */
const BURST_REQUESTS = 512;

export class BurstPacer {
  readonly #inFlight: Pick<InFlight, 'requests'>;
  readonly #reads: FairQueue;
  readonly #writes: FairQueue;

  constructor(inFlight: Pick<InFlight, 'requests'>, clock?: Clock) {
    this.#inFlight = inFlight;
    this.#reads = new FairQueue({ clock });
    this.#writes = new FairQueue({ clock });
  }

  /** Calls `serve` now, or in a later turn unless the client is gone by then. */
  run(
    { method = '', socket }: Pick<IncomingMessage, 'method' | 'socket'>,
    { id, isProbe }: Pick<RouteSpec, 'id' | 'isProbe'>,
    serve: () => void,
  ): void {
    if (this.#inFlight.requests < BURST_REQUESTS) return serve();
    if (isProbe === true || id === 'renewLease' || id === 'renewLock') return serve();
    (SAFE_METHODS.has(method) ? this.#reads : this.#writes).run(socket, () => {
      if (!socket.destroyed) serve();
    });
  }
}
