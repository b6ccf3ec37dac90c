/**
 * The peer port: an HTTP/1.1 server with a few POST routes. A connection is unauthenticated (a
 * "stranger") until it sends a valid frame. Such connections are limited in number, and a new one
 * evicts the oldest, so idle connections can never lock a peer out.
 */
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import {
  addressOf,
  isTlsForParser,
  type OnTlsFailure,
  type TlsFailure,
  type TlsRefusal,
} from '../certificates/tls-failures.ts';
import { speakTls } from '../certificates/tls-server.ts';
import { isFromBrowser } from './browser-requests.ts';
import { CHOSEN } from './messages/chosen-messages.ts';
import type { MessageSigner, VerifiedMessage } from './message-signer.ts';
import { mayOvertake } from './heartbeat-lane.ts';
import { IncomingStream, type RefusedSender, type Sender } from './incoming-stream.ts';
import type { TransportLimits } from './limits.ts';
import type { StreamMessage } from './messages/messages.ts';
import type { NetworkHandlers } from './network.ts';
import { MEMBERSHIP } from './messages/membership-messages.ts';
import { ETCD_URL, type EtcdUrl, OWN_REPORT, PROBE } from './messages/probe-messages.ts';
import type { Report } from './messages/report-schema.ts';
import {
  sendProblem,
  problemText,
  REFUSAL_STATUS,
  type RefusalCounters,
  type RefusalReason,
} from './refusal.ts';
import type { ReplayGuard } from './replay-guard.ts';
import { RequestServer } from './request-server.ts';
import {
  CHOSEN_STREAM_PATH,
  ETCD_URL_PATH,
  HEARTBEATS_PATH,
  MEMBERSHIP_PATH,
  PROBE_PATH,
  PROBLEM_TYPE,
  REPORT_PATH,
  SNAPSHOT_STREAM_PATH,
  STREAM_PATH,
  STREAM_TYPE,
} from './routes.ts';
import { SNAPSHOT } from './messages/snapshot-messages.ts';
import type { Timers } from './timers.ts';

export interface PeerServerOptions {
  readonly signer: MessageSigner;
  readonly replays: ReplayGuard;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  readonly onReceived: (received: VerifiedMessage<StreamMessage>) => void;
  readonly onRefused: (reason: RefusalReason, from: RefusedSender) => void;
  readonly tls: PortTls | undefined;
  /** Called when a TLS error keeps a peer from connecting. `why` is shown to the operator. */
  readonly onTlsRefused: (why: string, address: string) => void;
  /** Called for TLS failures that `onTlsRefused` does not cover. */
  readonly onTlsFailure?: OnTlsFailure | undefined;
  /** Called when a limit closes a connection. */
  readonly onLimit?: ((limit: 'peerConnections' | 'tlsHandshakes') => void) | undefined;
  readonly onLink: (sender: Sender) => void;
  readonly onLinkClosed: (sender: Sender) => void;
  readonly serveChosen: NetworkHandlers['serveChosen'];
  readonly serveSnapshot: NetworkHandlers['serveSnapshot'];
  readonly keepSnapshot: NetworkHandlers['keepSnapshot'];
  readonly serveProbe: NetworkHandlers['serveProbe'];
  readonly serveMembershipRequest: NetworkHandlers['serveMembershipRequest'];
  readonly serveEtcdUrl: () => EtcdUrl;
  readonly serveReport: () => Report | undefined;
}

type Serve = (request: IncomingMessage, response: ServerResponse) => void;

export class PeerServer {
  readonly #options: PeerServerOptions;
  readonly #server: Server;
  /** Request handlers by URL path. */
  readonly #requestServers: ReadonlyMap<string | undefined, { readonly serve: Serve }>;
  readonly #strangers = new Set<Duplex>();
  readonly #streams = new Set<IncomingStream>();
  /** The newest stream of each sender, keyed by replica id and data directory id. */
  readonly #current = new Map<string, IncomingStream>();
  /** Each sender's newest heartbeat stream. These trigger no connect or disconnect callbacks. */
  readonly #lanes = new Map<string, IncomingStream>();
  #closeTls = (): void => {};
  #isClosed = false;

  constructor(options: PeerServerOptions) {
    this.#options = options;
    const onKnown = (request: IncomingMessage): void => {
      this.#strangers.delete(request.socket);
    };
    const { limits } = options;
    const shared = { ...options, onKnown };
    const chosen = new RequestServer(CHOSEN, {
      ...shared,
      serve(from, { maxBytes, ...request }, done) {
        const most = Math.min(maxBytes, limits.chosenBytes);
        options.serveChosen({ ...request, maxBytes: most }, done, from);
      },
    });
    const snapshot = new RequestServer(SNAPSHOT, {
      ...shared,
      serve: options.serveSnapshot,
      onCredit: options.keepSnapshot,
    });
    this.#requestServers = new Map<string | undefined, { readonly serve: Serve }>([
      [CHOSEN_STREAM_PATH, chosen],
      [SNAPSHOT_STREAM_PATH, snapshot],
      [
        PROBE_PATH,
        new RequestServer(PROBE, {
          ...shared,
          serve: (_from, _request, done) => done(options.serveProbe()),
        }),
      ],
      [
        MEMBERSHIP_PATH,
        new RequestServer(MEMBERSHIP, {
          ...shared,
          serve: (_from, request, done) => options.serveMembershipRequest(request, done),
        }),
      ],
      [
        ETCD_URL_PATH,
        new RequestServer(ETCD_URL, {
          ...shared,
          serve: (_from, _request, done) => done(options.serveEtcdUrl()),
        }),
      ],
      [
        REPORT_PATH,
        new RequestServer(OWN_REPORT, {
          ...shared,
          serve: (_from, _request, done) => done(options.serveReport()),
        }),
      ],
    ]);
    this.#server = this.#createServer();
  }

  /** Resolves with the port, which was chosen by the system if the given one is 0. */
  listen(host: string, port: number): Promise<number> {
    const server = this.#server;
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen(port, host, () => {
        server.off('error', reject);
        // Accept errors, such as running out of file descriptors, may be transient.
        server.on('error', () => this.#options.counters.count('unavailable'));
        resolve(portOf(server.address()));
      });
    });
  }

  /** Whether a frame has partly arrived on the peer's main stream. */
  isReceiving(peer: ReplicaId): boolean {
    return [...this.#current.values()].some((it) => it.sender?.id === peer && it.isReceiving);
  }

  /** Ends the streams of a replica that is no longer a peer. */
  drop(peer: ReplicaId): void {
    for (const stream of this.#streams) if (stream.sender?.id === peer) stream.end();
  }

  /** Ends every connection. Calls no callback afterwards. */
  close(): Promise<void> {
    this.#isClosed = true;
    for (const stream of this.#streams) stream.end();
    this.#closeTls();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  #createServer(): Server {
    const { limits } = this.#options;
    const server = createServer(
      {
        // Node would otherwise end a stream after `requestTimeout` even while data is arriving.
        requestTimeout: 0,
        headersTimeout: limits.headersMs,
        keepAliveTimeout: 1,
        connectionsCheckingInterval: Math.min(1_000, limits.headersMs),
        maxHeaderSize: limits.headerBytes,
        insecureHTTPParser: false,
        requireHostHeader: true,
        noDelay: true,
      },
      (request, response) => this.#onRequest(request, response),
    );
    server.maxConnections = limits.connections;
    server.on('drop', () => this.#options.onLimit?.('peerConnections'));
    server.on('connection', (socket) => this.#onConnection(socket));
    server.on('clientError', (error, socket) => this.#onClientError(error, socket));
    for (const event of ['checkContinue', 'checkExpectation']) {
      server.on(event, (_request: IncomingMessage, response: ServerResponse) =>
        this.#refuse(response, 'expectationFailed'),
      );
    }
    for (const event of ['upgrade', 'connect']) {
      server.on(event, (_request: IncomingMessage, socket: Duplex) =>
        this.#refuseRaw(socket, 'badRequest'),
      );
    }
    const { tls } = this.#options;
    if (tls !== undefined) {
      this.#closeTls = speakTls(server, {
        tls,
        refuse: (refusal) => this.#refuseTls(refusal),
        onFailure: (failure, address) => this.#onTlsFailure(failure, address),
        maxHandshakes: limits.strangers,
        onDisplaced: () => this.#options.onLimit?.('tlsHandshakes'),
      });
    }
    return server;
  }

  #refuseTls(refusal: TlsRefusal): string {
    const reason = refusal.type === 'plainText' ? 'needsTls' : 'badCertificate';
    this.#options.counters.count(reason);
    return refusalText(reason);
  }

  #onTlsFailure(failure: TlsFailure, address: string): void {
    // A peer that crashes hangs up. One that refuses the certificate says so in its own warnings.
    if (failure.type === 'hungUp') return;
    const { onTlsFailure, onTlsRefused } = this.#options;
    if (failure.type === 'badCertificate') {
      onTlsRefused(`has no valid certificate: ${failure.why}. Check tls.peer there`, address);
    } else if (
      failure.type === 'plainText' &&
      failure.beginning.startsWith(`POST ${STREAM_PATH}`)
    ) {
      onTlsRefused(
        'connects without TLS: set tls.peer.allowPlainText here, or change the peerUrl of this replica to https://',
        address,
      );
    } else onTlsFailure?.(failure, address);
  }

  #onConnection(socket: Duplex): void {
    this.#strangers.add(socket);
    socket.on('close', () => this.#strangers.delete(socket));
    if (this.#strangers.size <= this.#options.limits.strangers) return;
    const [oldest] = this.#strangers;
    oldest?.destroy();
    this.#options.onLimit?.('peerConnections');
  }

  #onRequest(request: IncomingMessage, response: ServerResponse): void {
    const refusal = judgeRequest(request);
    if (refusal !== undefined) return this.#refuse(response, refusal);
    const requestServer = this.#requestServers.get(request.url);
    if (requestServer !== undefined) return requestServer.serve(request, response);
    const { onReceived } = this.#options;
    const isLane = request.url === HEARTBEATS_PATH;
    const stream = new IncomingStream({
      ...this.#options,
      request,
      response,
      onSender: (opened, sender) => this.#onSender(opened, sender, request),
      onReceived: (received) => {
        if (!this.#isClosed && (!isLane || this.#mayTakeLane(received))) onReceived(received);
      },
      onEnd: (ended) => this.#onStreamEnd(ended),
    });
    this.#streams.add(stream);
  }

  /** Once the sender's main stream has ended, a late heartbeat must not make it seem alive. */
  #mayTakeLane({ body, frame }: VerifiedMessage<StreamMessage>): boolean {
    const sender = { id: frame.from, incarnation: frame.fromIncarnation };
    return mayOvertake(body) && this.#current.has(senderKey(sender));
  }

  #onSender(stream: IncomingStream, sender: Sender, request: IncomingMessage): void {
    this.#strangers.delete(request.socket);
    const isLane = request.url === HEARTBEATS_PATH;
    const newest = isLane ? this.#lanes : this.#current;
    const older = newest.get(senderKey(sender));
    newest.set(senderKey(sender), stream);
    older?.end();
    if (!this.#isClosed && !isLane) this.#options.onLink(sender);
  }

  #onStreamEnd(stream: IncomingStream): void {
    this.#streams.delete(stream);
    const { sender } = stream;
    if (sender === undefined) return;
    if (this.#lanes.get(senderKey(sender)) === stream) this.#lanes.delete(senderKey(sender));
    if (this.#current.get(senderKey(sender)) !== stream) return;
    this.#current.delete(senderKey(sender));
    if (!this.#isClosed) this.#options.onLinkClosed(sender);
  }

  #onClientError(error: NodeJS.ErrnoException, socket: Duplex): void {
    const isSlow = error.code === 'ERR_HTTP_REQUEST_TIMEOUT';
    // A connection that breaks or ends in mid-request has lost its peer: nothing was refused.
    const isMalformed = error.code?.startsWith('HPE_') && error.code !== 'HPE_INVALID_EOF_STATE';
    if (!isSlow && isMalformed !== true) return void socket.destroy();
    if (this.#options.tls === undefined && isTlsForParser(error))
      this.#onTlsFailure({ type: 'noTls' }, addressOf(socket));
    if (error.code === 'HPE_HEADER_OVERFLOW') return this.#refuseRaw(socket, 'headersTooLong');
    return this.#refuseRaw(socket, isSlow ? 'tooSlow' : 'badRequest');
  }

  #refuse(response: ServerResponse, reason: RefusalReason): void {
    this.#options.counters.count(reason);
    sendProblem(response, reason);
  }

  /** Writes a refusal straight to the socket, for when the parser produced no response object. */
  #refuseRaw(socket: Duplex, reason: RefusalReason): void {
    this.#options.counters.count(reason);
    socket.end(refusalText(reason), () => socket.destroy());
  }
}

function refusalText(reason: RefusalReason): string {
  const status = REFUSAL_STATUS[reason];
  const body = problemText(reason);
  const head =
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\nContent-Type: ${PROBLEM_TYPE}\r\n` +
    `Content-Length: ${body.length}\r\nConnection: close\r\n\r\n`;
  return head + body;
}

function senderKey({ id, incarnation }: Pick<Sender, 'id' | 'incarnation'>): string {
  return `${id} ${incarnation}`;
}

function portOf(address: AddressInfo | string | null): number {
  return typeof address === 'object' && address !== null ? address.port : 0;
}

const PATHS: readonly (string | undefined)[] = [
  STREAM_PATH,
  HEARTBEATS_PATH,
  CHOSEN_STREAM_PATH,
  SNAPSHOT_STREAM_PATH,
  PROBE_PATH,
  MEMBERSHIP_PATH,
  ETCD_URL_PATH,
  REPORT_PATH,
];

/**
 * Checks a request before its body is read. Returns why it is refused, or `undefined`. Node's
 * parser has already refused malformed requests.
 */
function judgeRequest(request: IncomingMessage): RefusalReason | undefined {
  if (request.httpVersion !== '1.1') return 'badHttpVersion';
  if (hasDuplicates(request.rawHeaders, ['host', 'content-length', 'transfer-encoding'])) {
    return 'badRequest';
  }
  const { headers } = request;
  // Refuse all browser requests: if no cluster secret is set, a web page could pose as a peer.
  if (isFromBrowser(headers)) return 'fromBrowser';
  const encoding = headers['transfer-encoding'];
  if (encoding !== undefined && encoding.toLowerCase() !== 'chunked') return 'badRequest';
  if (headers.host === undefined || headers.host === '') return 'badRequest';
  if (encoding !== undefined && headers['content-length'] !== undefined) return 'badRequest';
  if (headers.upgrade !== undefined) return 'badRequest';
  if (!PATHS.includes(request.url)) return 'noRoute';
  if (request.method !== 'POST') return 'methodNotAllowed';
  if (headers['content-type'] !== STREAM_TYPE) return 'wrongContentType';
  return headers['content-encoding'] === undefined ? undefined : 'wrongContentType';
}

function hasDuplicates(rawHeaders: readonly string[], names: readonly string[]): boolean {
  const seen = new Set<string>();
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = (rawHeaders[i] ?? '').toLowerCase();
    if (!names.includes(name)) continue;
    if (seen.has(name)) return true;
    seen.add(name);
  }
  return false;
}
