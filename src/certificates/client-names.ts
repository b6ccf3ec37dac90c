/** The name that a trusted certificate gives to the client of a connection. */
import type { TLSSocket } from 'node:tls';

const NAMES = new WeakMap<object, string>();

/** Call it only if a CA of the port has signed the certificate. One with several names has none. */
export function noteClientName(socket: TLSSocket): void {
  const name: unknown = socket.getPeerCertificate().subject?.CN;
  if (typeof name === 'string') NAMES.set(socket, name);
}

/** The common name. */
export function clientNameOf(socket: object): string | undefined {
  return NAMES.get(socket);
}
