/**
 * Sends a request or opens a stream to a peer, as a POST through undici on a dedicated connection.
 *
 * Callers enforce timeouts, using timers that tests control. The socket is opened here, because
 * undici can neither abort a connection attempt nor report its progress.
 */
import type { Buffer } from 'node:buffer';
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { Client } from 'undici';
import { USER_AGENT } from '../runtime/user-agent.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import { serverCertificateTrouble } from '../certificates/tls-failures.ts';
import { STREAM_TYPE } from './routes.ts';

export interface ConnectOptions {
  readonly lookup: LookupFunction;
  /** Our own peer port's TLS settings. Its certificate is also our client certificate. */
  readonly tls?: PortTls | undefined;
}

export interface PeerRequest extends ConnectOptions {
  readonly body: Buffer | Readable;
  /** Maximum size of the response body. A larger one fails the request. */
  readonly maxResponseBytes?: number;
  /** Called when TCP has connected, and again when the TLS handshake is done. */
  readonly onConnected?: (socket: Socket) => void;
  readonly onStatus: (status: number, headers: Readonly<Record<string, unknown>>) => void;
  readonly onData: (piece: Buffer) => void;
  /** The request's final callback. `error` is absent if the whole response was received. */
  readonly onEnd: (error?: NodeJS.ErrnoException) => void;
}

/** Returns a function that aborts the request. No callback is called after that. */
export function postToPeer(url: URL, request: PeerRequest): () => void {
  const { body, maxResponseBytes = -1, onConnected, onData, onEnd, onStatus } = request;
  const socket = openSocket(url, request);
  const ready = url.protocol === 'https:' ? 'secureConnect' : 'connect';
  const client = new Client(url.origin, {
    connect: (_, done) => socket.once(ready, () => done(null, socket)),
    pipelining: 0,
    headersTimeout: 0,
    bodyTimeout: 0,
    maxResponseSize: maxResponseBytes,
  });
  const abort = (): void => {
    void client.destroy();
    socket.destroy();
  };
  // Run callbacks outside undici, which would catch exceptions: a bug must crash the process.
  const report = (callback: () => void): void =>
    process.nextTick(() => client.destroyed || callback());
  const end = (error?: Error): void =>
    report(() => {
      abort();
      onEnd(error);
    });
  for (const step of ['connect', 'secureConnect']) socket.once(step, () => onConnected?.(socket));
  socket.on('error', end);
  client.dispatch(
    {
      method: 'POST',
      path: url.pathname,
      headers: { 'content-type': STREAM_TYPE, ...USER_AGENT },
      body,
    },
    {
      // undici detects its newer handler interface by the presence of this method.
      onRequestStart: () => {},
      onResponseStart: (_, status, headers) =>
        status < 200 || report(() => onStatus(status, headers)),
      onResponseData: (_, piece) => report(() => onData(piece)),
      onResponseEnd: () => end(),
      onResponseError: (_, error) => end(error),
    },
  );
  return abort;
}

/** Opens a socket to a peer with the current certificate. Loads `node:tls` only if needed. */
function openSocket(url: URL, { lookup, tls }: ConnectOptions): Socket {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const isSecure = url.protocol === 'https:';
  const address = { host, port: Number(url.port || (isSecure ? 443 : 80)), lookup };
  if (!isSecure) return connect(address).setNoDelay();
  const name = isIP(host) === 0 ? { servername: host } : {};
  const options = { ...address, ...name, ...tls?.context };
  const socket = process.getBuiltinModule('node:tls').connect(options).setNoDelay();
  return socket.once('secureConnect', () => {
    // Track the peer's certificate, so that the connection is closed if its CA is removed.
    const certificate = socket.getPeerX509Certificate();
    if (options.ca !== tls?.context.ca)
      socket.destroy(new Error('the CAs changed during the handshake'));
    else if (certificate !== undefined) tls?.clients.add(socket, certificate, false);
  });
}

/**
 * Describes an error for the log. undici's error for a truncated response has no error code, so it
 * is recognized by its message.
 */
export function failureText({ message }: Error): string {
  return message.includes('Invalid EOF state') ? 'connection closed' : message;
}

/**
 * Describes an error that persists until an operator fixes it, as a phrase to append to the peer's
 * name. Returns `undefined` if the error may be transient.
 */
export function lastingTrouble(error: NodeJS.ErrnoException): string | undefined {
  if (error.message.includes('WebAssembly')) {
    return `cannot be reached, because the HTTP parser needs WebAssembly (${error.message}): start this replica without --jitless and without a limit on virtual memory (ulimit -v)`;
  }
  const certificate = serverCertificateTrouble(error);
  if (certificate !== undefined) {
    return `has a certificate that this replica refuses: ${certificate}. Check tls.peer.certFile there and tls.peer.caFile here`;
  }
  if (error.code !== 'EPROTO' && error.code?.startsWith('ERR_SSL_') !== true) return undefined;
  const isPlain = /wrong.version.number|packet.length.too.long/i.test(error.message);
  return isPlain
    ? 'does not speak TLS: set tls.peer there, or change its peerUrl to http://'
    : `failed the TLS handshake with this replica (${error.code}): check tls.peer there`;
}
