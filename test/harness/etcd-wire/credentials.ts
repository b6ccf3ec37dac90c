/** What the harness's clients need for a cluster with TLS and access control. */
import { createSecureContext, type SecureContext } from 'node:tls';

export interface Credentials {
  readonly ca?: string | undefined;
  /** Called for each request, because tokens are renewed. */
  readonly token?: () => string;
}

const contexts = new Map<string, SecureContext>();

/** Connections share their context, because making one costs as much as a handshake. */
export function trustOf({ ca }: Credentials): { readonly secureContext?: SecureContext } {
  if (ca === undefined) return {};
  const secureContext = contexts.get(ca) ?? createSecureContext({ ca });
  contexts.set(ca, secureContext);
  return { secureContext };
}

export function authorizationOf({ token }: Credentials): Readonly<Record<string, string>> {
  return token === undefined ? {} : { authorization: `Bearer ${token()}` };
}
