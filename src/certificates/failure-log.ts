/**
 * Logs the cause of TLS connection failures, since many clients show only a timeout. Anyone can
 * trigger one, so each cause is logged immediately and then at most once a minute. Log lines never
 * quote client data, which keeps the number of distinct causes small.
 */
import { unreachable } from '../runtime/assert.ts';
import { NO_CERTIFICATE, type OnTlsFailure, type TlsFailure } from './tls-failures.ts';

export const REPEAT_MS = 60_000;

type Port = 'client' | 'etcd' | 'peer' | 'probe';

interface Repeats {
  count: number;
  address: string;
}

export function tlsFailureLog(port: Port, warn: (text: string) => void): OnTlsFailure {
  /** Suppressed failures by cause, counted since that cause was last logged. */
  const held = new Map<string, Repeats>();
  const hold = (cause: string): void => {
    const repeats = { count: 0, address: '' };
    held.set(cause, repeats);
    setTimeout(() => {
      held.delete(cause);
      if (repeats.count === 0) return;
      const more = `${repeats.count} more in the last minute, from any address`;
      warn(`${port} port: a client at ${repeats.address} ${cause} (${more})`);
      hold(cause);
    }, REPEAT_MS).unref();
  };
  return (failure, address) => {
    const cause = causeOf(failure, port);
    const repeats = held.get(cause);
    if (repeats === undefined) {
      warn(`${port} port: a client at ${address} ${cause}`);
      return hold(cause);
    }
    repeats.count += 1;
    repeats.address = address;
  };
}

/** Describes a TLS failure, as a phrase that follows "a client at ADDRESS" in the log. */
function causeOf(failure: TlsFailure, port: Port): string {
  const settings = port === 'peer' ? 'tls.peer' : 'tls.client';
  switch (failure.type) {
    case 'noTls': {
      const needed = port === 'probe' ? `${settings} without listen.probe.open` : settings;
      return `starts a TLS handshake, but this port has no TLS: use http:// there, or set ${needed} here`;
    }
    case 'plainText': {
      const protocol = failure.beginning.startsWith('PRI ') ? 'gRPC or HTTP/2' : 'plain text';
      const needed = port === 'probe' ? 'listen.probe.open' : `${settings}.allowPlainText`;
      return `connects without TLS (${protocol}): use https:// there, or set ${needed} here`;
    }
    case 'badCertificate': {
      const advice = `give it one with the purpose clientAuth, from a CA in ${settings}.caFile`;
      // Go clients send no certificate unless theirs is from a CA that the port advertises.
      return failure.why === NO_CERTIFICATE
        ? `presents no certificate, but ${settings}.requireCertificate is set: ${advice}`
        : `has no valid certificate, as ${failure.why}: ${advice}`;
    }
    case 'hungUp':
      // Node's clients send no alert when they refuse a certificate.
      return (
        'hangs up during the TLS handshake: it has ended or given up or, if it can never connect, ' +
        'it does not trust this port; its own error says which'
      );
    case 'handshake':
      return `fails the TLS handshake (${failure.code}): ${handshakeAdvice(failure.code, settings)}`;
    default:
      return unreachable(failure);
  }
}

function handshakeAdvice(code: string, settings: string): string {
  if (/ALERT_.*(CERTIFICATE|UNKNOWN_CA|DECRYPT_ERROR)/.test(code)) {
    return `it refuses the certificate of this port; check its CA file, and the names and dates in ${settings}.certFile`;
  }
  if (code.includes('TIMEOUT')) return 'it does not finish in time; check the network';
  if (code.includes('UNSUPPORTED_PROTOCOL'))
    return 'its version of TLS is older than tls.minVersion allows';
  if (code.includes('APPLICATION_PROTOCOL')) {
    return 'it asks for a protocol that this port does not speak; gRPC needs the etcd port';
  }
  return 'it must speak TLS 1.2 or 1.3, with a cipher that suits the key of this port';
}
