/** Loads and validates the certificates configured for a replica's ports. */
import { type ValidationError, validateCertificate } from '../certificates/validation.ts';
import { readCertificate } from '../certificates/port-certificate.ts';
import { PortTls } from '../certificates/port-tls.ts';
import { type HandshakeFailure, tryAsClient, tryAsPeers } from '../certificates/trial-handshake.ts';
import type { Config } from '../config/config.ts';

/** The etcd port uses the certificate of the client port. */
export const PORTS = ['client', 'peer'] as const;
export type Port = (typeof PORTS)[number];

export interface TriedTls {
  readonly tls: PortTls;
  /** Why the port's trial handshake failed, or `undefined` if it succeeded. */
  readonly failure: HandshakeFailure | undefined;
}

export type TriedPorts = Readonly<Partial<Record<Port, TriedTls>>>;

export type TlsOpened =
  | { readonly type: 'tls'; readonly ports: TriedPorts }
  | { readonly type: 'refused'; readonly problems: readonly string[] };

/** Loads each TLS port's certificate and tests it with a trial handshake. */
export async function openTls(config: Config): Promise<TlsOpened> {
  const ports: Partial<Record<Port, TriedTls>> = {};
  const problems: string[] = [];
  for (const port of PORTS) {
    const own = config.tls[port];
    if (own === undefined) continue;
    const settings = { ...own, minVersion: config.tls.minVersion };
    const read = readCertificate(`tls.${port}`, settings);
    if (read.type === 'refused') problems.push(read.problem);
    else ports[port] = await tryTls(port, new PortTls(settings, read.certificate));
  }
  return problems.length > 0 ? { type: 'refused', problems } : { type: 'tls', ports };
}

/**
 * Tests a port's certificate with a TLS handshake. Only the peer port is verified against its
 * configured CAs: the client port's CAs are for verifying clients.
 */
export async function tryTls(port: Port, tls: PortTls): Promise<TriedTls> {
  return { tls, failure: await (port === 'peer' ? tryAsPeers(tls) : tryAsClient(tls)) };
}

/** The advertised addresses of this replica's ports. */
export interface Addresses {
  readonly peerUrl?: string;
  readonly clientUrl?: string;
  readonly etcdUrl?: string | undefined;
}

export function ownAddresses({ listen, members, replicaId }: Config): Addresses {
  return { ...members.find(({ id }) => id === replicaId), etcdUrl: listen.etcd.url };
}

/** Finds problems in certificates that loaded successfully, such as expiry or a wrong host name. */
export function tlsValidationErrors(
  ports: TriedPorts,
  addresses: Addresses,
): readonly ValidationError[] {
  const { clientUrl, etcdUrl, peerUrl } = addresses;
  return PORTS.flatMap((port) => {
    const tried = ports[port];
    if (tried === undefined) return [];
    const urls = port === 'peer' ? [peerUrl] : [clientUrl, etcdUrl];
    return validateCertificate(tried.tls, {
      port: `tls.${port}`,
      urls: urls.filter((url) => url !== undefined),
      failure: tried.failure,
      nowMs: Date.now(),
    });
  });
}
