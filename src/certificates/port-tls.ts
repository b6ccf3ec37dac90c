/**
 * A port's TLS configuration. The certificate can be replaced while the port is in use: existing
 * connections keep the old certificate, and new connections get the new one.
 */
import { constants } from 'node:crypto';
import type { SecureContextOptions, Server, TlsOptions } from 'node:tls';
import { ClientCertificates } from './client-certificates.ts';
import type { CertificateFiles, PortCertificate } from './port-certificate.ts';

export interface PortTlsSettings extends CertificateFiles {
  /** Whether a client needs a certificate that a CA in `caFile` has signed. */
  readonly requireCertificate: boolean;
  /** Whether the port also takes connections without TLS. */
  readonly allowPlainText: boolean;
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
}

export class PortTls {
  readonly clients = new ClientCertificates();
  #settings: PortTlsSettings;
  #certificate: PortCertificate;
  readonly #listeners = new Set<() => void>();

  constructor(settings: PortTlsSettings, certificate: PortCertificate) {
    this.#settings = settings;
    this.#certificate = certificate;
  }

  get settings(): PortTlsSettings {
    return this.#settings;
  }

  get certificate(): PortCertificate {
    return this.#certificate;
  }

  /**
   * TLS options for both incoming and outgoing connections. Every certificate in `caFile` is
   * trusted, as in Go and curl. By default OpenSSL trusts only root CAs.
   */
  get context(): SecureContextOptions {
    const { ca, cert, key } = this.#certificate;
    const trusted = ca === undefined ? {} : { ca, allowPartialTrustChain: true };
    return { cert, key, minVersion: this.#settings.minVersion ?? 'TLSv1.2', ...trusted };
  }

  replace(settings: PortTlsSettings, certificate: PortCertificate): void {
    this.clients.replaceCas(this.#certificate.caCertificates, certificate.caCertificates);
    this.#settings = settings;
    this.#certificate = certificate;
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` when the certificate is replaced. Returns a function that unsubscribes. */
  onReplaced(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/**
 * Creates the server that terminates TLS. It completes the handshake even for a bad client
 * certificate, so that the client can be told why: Node would close the connection silently.
 */
export function createTerminator(tls: PortTls, options: TlsOptions): Server {
  const { createServer } = process.getBuiltinModule('node:tls');
  const terminator = createServer({
    ...serverContextOf(tls),
    ...options,
    rejectUnauthorized: false,
  });
  keepPartialTrust(terminator, tls);
  return terminator;
}

/** Switches the TLS server to the port's current certificate, for new connections. */
export function renewTerminator(terminator: Server, tls: PortTls): void {
  terminator.setSecureContext(serverContextOf(tls));
  keepPartialTrust(terminator, tls);
}

/**
 * Disables session resumption on a port that verifies certificates, because OpenSSL would not
 * verify the chain again. Node has no session cache of its own, so disabling tickets is enough.
 */
function serverContextOf({ context }: PortTls): SecureContextOptions {
  return context.ca === undefined
    ? context
    : { secureOptions: constants.SSL_OP_NO_TICKET, ...context };
}

/**
 * Replaces the TLS server's internal secure context to enable `allowPartialTrustChain`. In Node 20
 * to 24 the server ignores that option, and does not accept a ready-made context.
 */
function keepPartialTrust(terminator: Server, tls: PortTls): void {
  const context = serverContextOf(tls);
  if (context.ca === undefined) return;
  const { createSecureContext } = process.getBuiltinModule('node:tls');
  const ofServers = { honorCipherOrder: true, sessionIdContext: 'synod' };
  Object.assign(terminator, { _sharedCreds: createSecureContext({ ...context, ...ofServers }) });
}
