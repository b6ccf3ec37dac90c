/**
 * Opens requests to peers, with TLS if the peer's URL begins with `https://`. Only then is Node's
 * TLS loaded.
 */
import { type Agent, type ClientRequest, request, type RequestOptions } from 'node:http';
import type { PortTls } from '../certificates/port-tls.ts';
import { serverCertificateTrouble } from '../certificates/tls-failures.ts';

/** `tls` is that of our own peer port: its certificate also proves who we are to the peer. */
export function requestTo(
  url: URL,
  { agent, tls, ...options }: RequestOptions & { agent: Agent; tls: PortTls | undefined },
): ClientRequest {
  if (url.protocol !== 'https:') return request(url, { ...options, agent });
  const https = process.getBuiltinModule('node:https');
  // A new agent for this request alone, as for one without TLS.
  return https.request(url, { ...options, ...tls?.context, agent: false });
}

/**
 * Why TLS with a peer fails for as long as nobody does something about it, to follow the name of
 * the peer; `undefined` if the error has another cause.
 */
export function tlsTrouble(error: NodeJS.ErrnoException): string | undefined {
  const certificate = serverCertificateTrouble(error);
  if (certificate !== undefined) {
    return `has a certificate that this replica refuses: ${certificate}. Check tls.peer.certFile there and tls.peer.caFile here`;
  }
  if (error.code !== 'EPROTO' && error.code?.startsWith('ERR_SSL_') !== true) return undefined;
  const isPlain = /wrong.version.number|packet.length.too.long/i.test(error.message);
  return isPlain
    ? 'does not speak TLS: set tls.peer there, or change its peerUrl to http://'
    : `could not agree on TLS with this replica (${error.code}): check tls.peer there`;
}
