/**
 * Tests a port's certificate with an in-memory TLS handshake against itself. OpenSSL's rules for
 * certificates are too many to duplicate here, and differ between its versions.
 */
import { Duplex, PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { createTerminator, type PortTls } from './port-tls.ts';

export interface HandshakeFailure {
  /** Whether the certificate was rejected as a server or as a client certificate. */
  readonly role: 'server' | 'client';
  /** The code and message of Node's error. */
  readonly code: string;
  readonly message: string;
}

/** Tries a handshake between two replicas with these settings. Host names are not checked. */
export function tryAsPeers(tls: PortTls) {
  return shakeHands(tls, tls.context, tls.settings.requireCertificate);
}

/**
 * Tries a handshake as a client that trusts the highest known issuer in the port's certificate
 * chain. Host names are not checked.
 */
export function tryAsClient(tls: PortTls) {
  const { caCertificates, chain, signers } = tls.certificate;
  const trusted = [
    signers.at(-1) ?? chain[0],
    ...signers.filter((one) => caCertificates.includes(one)),
  ];
  return shakeHands(tls, { ca: trusted.map(String), allowPartialTrustChain: true }, false);
}

async function shakeHands(
  tls: PortTls,
  options: ConnectionOptions,
  requestCert: boolean,
): Promise<HandshakeFailure | undefined> {
  const [there, back] = [new PassThrough(), new PassThrough()];
  const near = Duplex.from({ readable: back, writable: there }).on('error', ignore);
  const far = Duplex.from({ readable: there, writable: back }).on('error', ignore);
  // Yield before creating the server and the client: parsing certificates delays heartbeats.
  await nextTurn();
  const terminator = createTerminator(tls, { requestCert });
  await nextTurn();
  const client = process.getBuiltinModule('node:tls').connect({
    ...options,
    socket: near,
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
  });
  const failure = await new Promise<HandshakeFailure | undefined>((resolve) => {
    const fail = ({ code = '', message }: NodeJS.ErrnoException): void =>
      resolve({ role: 'server', code, message });
    client.on('error', fail);
    terminator.on('tlsClientError', fail);
    // Wait for the server side, which finishes a TLS 1.3 handshake after the client.
    terminator.on('secureConnection', (socket) => {
      socket.on('error', ignore);
      const code = String(socket.authorizationError);
      resolve(
        requestCert && !socket.authorized ? { role: 'client', code, message: code } : undefined,
      );
    });
    terminator.emit('connection', far);
  });
  for (const end of [client, near, far]) end.destroy();
  return failure;
}

function ignore(): void {}
