/** Types of TLS connection failure, and their explanations. */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** A TLS failure after which the client can still be sent an explanation. */
export type TlsRefusal =
  /** The client sent plain text. `beginning` holds its first bytes, to identify the protocol. */
  | { readonly type: 'plainText'; readonly beginning: string }
  /** The client's certificate was rejected, for the reason in `why`. */
  | { readonly type: 'badCertificate'; readonly why: string };

export type TlsFailure =
  | TlsRefusal
  /** The client went away during the handshake, without saying why. */
  | { readonly type: 'hungUp' }
  /** The handshake failed with this Node error code. */
  | { readonly type: 'handshake'; readonly code: string }
  /** The client begins a handshake, but the port has no certificate. */
  | { readonly type: 'noTls' };

/** Callback for a TLS failure. `address` is the client's IP address. */
export type OnTlsFailure = (failure: TlsFailure, address: string) => void;

const HANDSHAKE = 0x16;

/** A TLS handshake begins with 0x16, and no HTTP request does. */
export function beginsTls(first: Uint8Array): boolean {
  return first[0] === HANDSHAKE;
}

/** Whether Node's HTTP parser failed because it received a TLS handshake. */
export function isTlsForParser(error: Error): boolean {
  const isFirstByte = 'code' in error && error.code === 'HPE_INVALID_METHOD';
  const packet = 'rawPacket' in error ? error.rawPacket : undefined;
  return isFirstByte && packet instanceof Uint8Array && beginsTls(packet);
}

export function addressOf(socket: Duplex & Partial<Pick<Socket, 'remoteAddress'>>): string {
  return socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? 'an unknown address';
}

export const NO_CERTIFICATE = 'there is none';
export const UNKNOWN_CA = 'no known CA has signed it';

/** Readable explanations of OpenSSL's certificate verification codes. */
const TROUBLES: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'it has expired',
  CERT_NOT_YET_VALID: 'it is not valid yet; perhaps a clock is wrong',
  INVALID_PURPOSE: 'it is for another purpose',
  CERT_SIGNATURE_FAILURE: 'its signature is wrong',
  CERT_REVOKED: 'it has been revoked',
  INVALID_CA: 'one of its issuers is not a CA',
  PATH_LENGTH_EXCEEDED: 'its chain is longer than one of its CAs allows',
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_CA,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_CA,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_CA,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_CA,
  DEPTH_ZERO_SELF_SIGNED_CERT: 'it is self-signed and not trusted',
  // Node has no specific code for other failures, such as name constraints or weak signatures.
  UNSPECIFIED: 'it fails verification; run `openssl verify` for the reason',
};

/** Explains an OpenSSL verification code, as a phrase such as "it has expired". */
export function certificateTrouble(code: string): string {
  return TROUBLES[code] ?? code;
}

/** Explains why a server's certificate was rejected, or returns `undefined` for other errors. */
export function serverCertificateTrouble(error: NodeJS.ErrnoException): string | undefined {
  const { code = '' } = error;
  if (code in TROUBLES) return certificateTrouble(code);
  if (code !== 'ERR_TLS_CERT_ALTNAME_INVALID') return undefined;
  const reason = 'reason' in error ? String(error.reason) : error.message;
  return `it does not match the host name (${reason.replace(/\.$/, '')})`;
}
