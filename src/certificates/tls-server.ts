/**
 * Adds TLS to an HTTP server, optionally alongside plain text on the same port. The protocol is
 * detected from the first byte of each connection.
 *
 * Servers without TLS do not use this file, so they never load Node's TLS module.
 */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { noteCertificateProblem } from './client-certificates.ts';
import { createTerminator, type PortTls, renewTerminator } from './port-tls.ts';
import {
  addressOf,
  beginsTls,
  certificateTrouble,
  NO_CERTIFICATE,
  type OnTlsFailure,
  type TlsRefusal,
} from './tls-failures.ts';

export interface TlsServerOptions {
  readonly tls: PortTls;
  /** Builds the raw HTTP response that refuses the client at `address`. */
  readonly refuse: (refusal: TlsRefusal, address: string) => string;
  /** Called for each refusal and each failed handshake. */
  readonly onFailure?: OnTlsFailure | undefined;
  /**
   * Maximum pending handshakes; 1,024 by default. A new connection evicts the oldest, so this must
   * be below the server's connection limit.
   */
  readonly maxHandshakes?: number;
  readonly onDisplaced?: () => void;
  /** ALPN protocols in their current order of preference. Defaults to HTTP/1.1 only. */
  readonly protocols?: () => readonly string[];
  /** Whether a port with a CA requests an optional client certificate, to identify the user. */
  readonly namesClients?: boolean;
}

const HANDSHAKE_MS = 10_000;
const MAX_HANDSHAKES = 1_024;
/** Delay before closing a refused connection. Closing with unread input could lose the response. */
const LINGER_MS = 1_000;
const BEGINNING_CHARS = 64;
const HUNG_UP = /^(?:ECONNRESET|EPIPE)$|EOF/;

/**
 * Adds TLS to an HTTP server. Call it after all `connection` listeners are attached. The returned
 * function closes the connections that have not yet been handed to the server.
 */
export function speakTls(server: Server, options: TlsServerOptions): () => void {
  const { maxHandshakes = MAX_HANDSHAKES, protocols = () => ['http/1.1'] } = options;
  const { onFailure, refuse, tls } = options;
  // `requireCertificate` is read once: SIGHUP does not change it.
  const { requireCertificate } = tls.settings;
  // Request an optional certificate only if the port has a CA, or Node would trust all public CAs.
  const asks = (): boolean =>
    requireCertificate || (options.namesClients === true && tls.context.ca !== undefined);
  const listeners = server.listeners('connection');
  const serve = (socket: Socket): void => {
    for (const listener of listeners) listener.call(server, socket);
  };
  const refuseWith = (socket: Socket, refusal: TlsRefusal): void => {
    onFailure?.(refusal, addressOf(socket));
    respond(socket, refuse(refusal, addressOf(socket)));
  };
  const opening = new Map<string, Socket>();
  const closeOpening = (): void => {
    for (const socket of opening.values()) socket.destroy();
    opening.clear();
  };
  const terminator = createTerminator(tls, {
    ALPNCallback: (offered) => protocols().find((one) => offered.protocols.includes(one)),
    handshakeTimeout: HANDSHAKE_MS,
    requestCert: asks(),
  });
  let { ca } = tls.context;
  const stopListening = tls.onReplaced(() => {
    // If the CAs changed, abort pending handshakes, which would still trust the old ones.
    if (ca !== tls.context.ca) closeOpening();
    ({ ca } = tls.context);
    renewTerminator(terminator, tls);
    Object.assign(terminator, { requestCert: asks() });
  });
  /** The handshake error code of each connection, kept until it is reported on close. */
  const errors = new WeakMap<Socket, string | undefined>();
  terminator.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    const connection = opening.get(remoteEndOf(socket));
    if (connection !== undefined) errors.set(connection, error.code);
    socket.destroy();
  });
  terminator.on('secureConnection', (socket) => {
    opening.delete(remoteEndOf(socket));
    // Allow half-open connections, as Node's HTTP server does for its own sockets.
    socket.allowHalfOpen = true;
    const certificate = socket.getPeerX509Certificate();
    const why = certificate === undefined ? NO_CERTIFICATE : certificateProblem(socket);
    if (why !== undefined && requireCertificate)
      return refuseWith(socket, { type: 'badCertificate', why });
    if (certificate === undefined) return serve(socket);
    if (why === undefined) tls.clients.add(socket, certificate, options.namesClients === true);
    else {
      noteCertificateProblem(socket, why);
      onFailure?.({ type: 'badCertificate', why }, addressOf(socket));
    }
    if (!socket.destroyed) serve(socket);
  });

  const shakeHands = (socket: Socket): void => {
    const [name, address] = [remoteEndOf(socket), addressOf(socket)];
    socket.prependOnceListener('close', () => {
      if (opening.get(name) !== socket) return;
      const code = errors.get(socket);
      const hasHungUp = code === undefined || HUNG_UP.test(code);
      onFailure?.(hasHungUp ? { type: 'hungUp' } : { type: 'handshake', code }, address);
    });
    // Disallow half-open sockets, or a client that hangs up mid-handshake lingers until timeout.
    socket.allowHalfOpen = false;
    terminator.emit('connection', socket);
  };

  const sort = (socket: Socket, first: Buffer): void => {
    socket.unshift(first);
    if (beginsTls(first)) return shakeHands(socket);
    opening.delete(remoteEndOf(socket));
    if (tls.settings.allowPlainText) return serve(socket);
    const beginning = first.toString('latin1', 0, BEGINNING_CHARS);
    refuseWith(socket, { type: 'plainText', beginning });
  };

  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const name = remoteEndOf(socket);
    opening.set(name, socket);
    const timer = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    const end = (): void => void socket.destroy();
    socket.on('error', end);
    socket.once('end', end);
    socket.once('close', () => {
      clearTimeout(timer);
      if (opening.get(name) === socket) opening.delete(name);
    });
    const look = (): void => {
      const first: unknown = socket.read();
      if (!(first instanceof Buffer)) return void socket.once('readable', look);
      clearTimeout(timer);
      socket.off('end', end);
      sort(socket, first);
    };
    socket.once('readable', look);
    if (opening.size <= maxHandshakes) return;
    const [[oldest, displaced] = [name, socket]] = opening;
    opening.delete(oldest);
    displaced.destroy();
    options.onDisplaced?.();
  });

  return () => {
    stopListening();
    closeOpening();
  };
}

/** A connection key that is the same for a TCP socket and the TLS socket that wraps it. */
function remoteEndOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}

function certificateProblem(socket: TLSSocket): string | undefined {
  if (socket.authorized) return undefined;
  // `authorizationError` is typed as an `Error`, but is really the error code.
  return certificateTrouble(String(socket.authorizationError));
}

function respond(socket: Socket, text: string): void {
  socket.on('error', () => socket.destroy());
  socket.resume();
  socket.end(text);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once('close', () => clearTimeout(timer));
}
