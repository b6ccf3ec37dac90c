/** Explains why the connection to a source failed. */
import { CommandError, EXIT } from '../../../process/exit-status.ts';

const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/;
const NO_CERTIFICATE = /ALERT_(BAD_CERTIFICATE|CERTIFICATE_REQUIRED|UNKNOWN_CA)/;
const NOT_THERE = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT)$/;

/** Builds the error for a failed connection to `product`, which is `etcd` or `Consul`. */
export function connectionFailure(product: string, url: URL, error: unknown): CommandError {
  let reason = error;
  while (reason instanceof Error && reason.cause !== undefined) reason = reason.cause;
  const code = reason instanceof Error && 'code' in reason ? String(reason.code) : '';
  // Show only the code for OpenSSL errors, whose messages are cluttered with source file names.
  const isTerse = code.startsWith('ERR_SSL') || !(reason instanceof Error) || reason.message === '';
  const text = isTerse || !(reason instanceof Error) ? code : reason.message;
  const message = `cannot read ${product} at ${url.origin}: ${text}`;
  const status = NOT_THERE.test(code) ? EXIT.notDone : EXIT.failed;
  return new CommandError(status, message, hintsFor(product, url, code), error);
}

function hintsFor(product: string, url: URL, code: string): readonly string[] {
  const certificate = 'it may want a client certificate:  --from-cert FILE --from-key FILE';
  if (NOT_THERE.test(code) || code === 'ERR_TLS_CERT_ALTNAME_INVALID') return [];
  if (UNTRUSTED.test(code)) return ['name the CA that signed it:  --from-cacert FILE'];
  if (NO_CERTIFICATE.test(code)) return [certificate];
  const isTls = url.protocol === 'https:';
  const scheme = `check that this is the client port of ${product}, and whether it needs ${isTls ? 'http' : 'https'}://`;
  return isTls ? [scheme, certificate] : [scheme];
}

export function noResponse(product: string, url: URL, timeoutMs: number): CommandError {
  const message = `${product} at ${url.origin} did not respond within ${timeoutMs} ms`;
  return new CommandError(EXIT.notDone, message, ['give it more time:  --timeout 1m']);
}
