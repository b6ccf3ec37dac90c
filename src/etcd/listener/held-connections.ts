/**
 * Stops reading busy HTTP/2 connections while the port is crowded, so that their further calls wait
 * in the network and not in this replica's memory. They then take turns to be read.
 */
import type { Connection } from '../http2/connection.ts';
import type { PortContext } from '../port-context.ts';

/** The fraction of its limits at which the port is crowded. Calls that have begun need the rest. */
const CROWDED = 1 / 4;

export class HeldConnections {
  readonly #port: PortContext;
  readonly #held = new Set<Connection>();
  #latest: Connection | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(port: PortContext) {
    this.#port = port;
  }

  /** Whether a busy connection must wait for its turn. */
  holds(connection: Connection): boolean {
    if (this.#held.size === 0 && !this.#isCrowded) return false;
    this.#held.add(connection);
    this.#timer ??= setInterval(() => this.#resumeNext(), 1).unref();
    return true;
  }

  get #isCrowded(): boolean {
    return this.#port.inFlight.filled >= CROWDED;
  }

  #resumeNext(): void {
    if (this.#latest?.isTakingTurn === true) return;
    // With empty queues, the open calls may all be waiting for bytes that only reading can bring.
    if (this.#isCrowded && this.#port.api.capacity.queues.waiting > 0) return;
    const [next] = this.#held;
    this.#latest = next;
    if (next === undefined) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    } else {
      this.#held.delete(next);
      next.takeTurn();
    }
  }
}
