/** The proxy port in front of one replica. It relays requests to that replica's peer port. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { isFromBrowser } from '../../transport/browser-requests.ts';
import { sendProblem } from '../../transport/refusal.ts';
import {
  CHOSEN_STREAM_PATH,
  HEARTBEATS_PATH,
  SNAPSHOT_STREAM_PATH,
  STREAM_PATH,
} from '../../transport/routes.ts';
import { ExchangeRelay } from './exchange-relay.ts';
import { FetchRelay } from './fetch-relay.ts';
import type { LinkTarget, Relay, RelayOptions } from './relay.ts';
import { StreamRelay } from './stream-relay.ts';
import { Exchanges } from './upstream.ts';

const MAX_CONNECTIONS = 1_024;

export class LinkPort {
  readonly #target: LinkTarget;
  readonly #linkOf: RelayOptions['linkOf'];
  readonly #server: Server;
  readonly #relays = new Set<Relay>();
  readonly #exchanges: Exchanges;

  constructor(target: LinkTarget, linkOf: RelayOptions['linkOf']) {
    this.#target = target;
    this.#linkOf = linkOf;
    this.#exchanges = new Exchanges(target);
    this.#server = createServer(
      { requestTimeout: 0, keepAliveTimeout: 1, noDelay: true },
      (request, response) => this.#onRequest(request, response),
    );
    this.#server.maxConnections = MAX_CONNECTIONS;
  }

  get number(): number {
    const address = this.#server.address();
    if (typeof address !== 'object' || address === null) throw new Error('the link is not open');
    return address.port;
  }

  listen(host: string): Promise<void> {
    const { before = 0 } = this.#target;
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(before, host, () => {
        this.#server.off('error', reject);
        this.#server.on('error', () => {});
        resolve();
      });
    });
  }

  rulesChanged(healed: boolean): void {
    for (const relay of this.#relays) relay.rulesChanged(healed);
  }

  close(): Promise<void> {
    for (const relay of this.#relays) relay.destroy();
    this.#exchanges.close();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    if (isFromBrowser(request.headers)) return sendProblem(response, 'fromBrowser');
    const options: RelayOptions = {
      request,
      response,
      target: this.#target,
      linkOf: this.#linkOf,
      onEnd: (relay) => this.#relays.delete(relay),
    };
    const isFetch = request.url === CHOSEN_STREAM_PATH || request.url === SNAPSHOT_STREAM_PATH;
    if (isFetch) return void this.#relays.add(new FetchRelay(options));
    const isStream = request.url === STREAM_PATH || request.url === HEARTBEATS_PATH;
    const isExchange = request.method === 'POST' && !isStream;
    const relay = isExchange
      ? new ExchangeRelay(options, this.#exchanges)
      : new StreamRelay(options);
    this.#relays.add(relay);
  }
}
