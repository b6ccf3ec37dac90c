/**
 * Allows a few connections above a port's limit, each for one health check or metrics scrape.
 * Without them, an orchestrator would restart a replica that merely has many clients, and its
 * metrics would be unavailable.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Maximum probe connections. One more evicts the oldest that has sent no request. */
export const PROBE_CONNECTIONS = 32;
/** Timeouts on a probe connection: for receiving the request, and for sending the response. */
const REQUEST_MS = 1_000;
const RESPONSE_MS = 10_000;

export class ProbeConnections {
  readonly #paths: ReadonlySet<string>;
  /** Open probe connections, oldest first, each with the timer that closes it. */
  readonly #open = new Map<Socket, NodeJS.Timeout>();
  readonly #served = new WeakSet<Socket>();

  constructor(paths: Iterable<string>) {
    this.#paths = new Set(paths);
  }

  get size(): number {
    return this.#open.size;
  }

  has(socket: Socket): boolean {
    return this.#open.has(socket);
  }

  add(socket: Socket): void {
    this.#closeAfter(socket, REQUEST_MS);
    socket.once('close', () => {
      clearTimeout(this.#open.get(socket));
      this.#open.delete(socket);
    });
    const open = [...this.#open.keys()].filter(({ destroyed }) => !destroyed);
    if (open.length > PROBE_CONNECTIONS) open.find((one) => !this.#served.has(one))?.destroy();
  }

  /** Closes a probe connection, and returns true, unless this request is its one allowed probe. */
  refuses({ method, socket, url = '' }: IncomingMessage, response: ServerResponse): boolean {
    if (!this.has(socket)) return false;
    const [path = ''] = url.split('?', 1);
    const isRead = method === 'GET' || method === 'HEAD' || method === 'OPTIONS';
    if (!isRead || !this.#paths.has(path) || this.#served.has(socket)) {
      socket.destroy();
      return true;
    }
    this.#served.add(socket);
    this.#closeAfter(socket, RESPONSE_MS);
    response.shouldKeepAlive = false;
    return false;
  }

  #closeAfter(socket: Socket, ms: number): void {
    clearTimeout(this.#open.get(socket));
    const close = (): void => void socket.destroy();
    this.#open.set(socket, setTimeout(close, ms));
  }
}
