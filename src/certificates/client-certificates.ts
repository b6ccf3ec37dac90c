/**
 * Tracks the certificates that clients have presented to a port. TLS verifies a certificate only in
 * the handshake, so its connection is closed when it expires or its CA is removed. The client's
 * next handshake then presents a renewed one, or reveals the problem.
 */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { type Notice, notice } from '../notices/notice.ts';
import { DAY_MS, dateText, type Validity, validityOf, warnBeforeMs } from './validity.ts';

const NAMES = new WeakMap<object, string>();
const PROBLEMS = new WeakMap<object, string>();
const MAX_WARNINGS = 10;

/** The common name of the connection's trusted certificate, if it has exactly one. */
export function clientNameOf(socket: object): string | undefined {
  return NAMES.get(socket);
}

/** Why the certificate of an accepted connection identifies no user. */
export function certificateProblemOf(socket: object): string | undefined {
  return PROBLEMS.get(socket);
}

export function noteCertificateProblem(socket: object, why: string): void {
  PROBLEMS.set(socket, why);
}

export class ClientCertificates {
  readonly #open = new Map<TLSSocket, X509Certificate>();
  /**
   * Client certificates that expire soon, by subject. An entry is kept for a day after the
   * certificate's last use, so that clients that connect only daily stay listed.
   */
  readonly #expiring = new Map<string, { readonly untilMs: number; readonly seenAtMs: number }>();

  get warnings(): readonly Notice[] {
    for (const [subject, { seenAtMs }] of this.#expiring) {
      if (Date.now() - seenAtMs > DAY_MS) this.#expiring.delete(subject);
    }
    return Array.from(this.#expiring, ([subject, { untilMs }]) => {
      const isOver = untilMs <= Date.now();
      const end = `${isOver ? 'expired' : 'expires'} on ${dateText(untilMs)}`;
      return notice(
        isOver ? 'client_certificate_expired' : 'client_certificate_expiring',
        { subject, time: new Date(untilMs).toISOString() },
        `the client certificate of ${JSON.stringify(subject)} ${end}: renew it, and let the client load the new one`,
      );
    });
  }

  /**
   * Tracks a connection whose certificate one of the port's CAs has signed. Expiry is ignored for
   * peers (`isUser` false): they warn about their own certificates, and sign their messages anyway.
   */
  add(socket: TLSSocket, certificate: X509Certificate, isUser: boolean): void {
    this.#open.set(socket, certificate);
    socket.once('close', () => this.#open.delete(socket));
    if (!isUser) return;
    const name: unknown = socket.getPeerCertificate().subject?.CN;
    if (typeof name === 'string') NAMES.set(socket, name);
    else PROBLEMS.set(socket, 'it needs exactly one common name');
    const subject = typeof name === 'string' ? name : certificate.serialNumber;
    this.#expiring.delete(subject);
    this.#watchExpiry(socket, subject, validityOf(certificate));
  }

  /** Disconnects clients whose issuer is a removed CA, or an intermediate that may rely on one. */
  replaceCas(before: readonly X509Certificate[], after: readonly X509Certificate[]): void {
    const kept = new Set(after.map(({ fingerprint256 }) => fingerprint256));
    const removed = before.filter(({ fingerprint256 }) => !kept.has(fingerprint256));
    if (removed.length === 0) return;
    for (const [socket, certificate] of this.#open) {
      const isIssuer = (ca: X509Certificate): boolean => certificate.checkIssued(ca);
      if (removed.some(isIssuer) || !after.some(isIssuer)) socket.destroy();
    }
  }

  #watchExpiry(socket: TLSSocket, subject: string, validity: Validity): void {
    const untilMs = validity.validUntilMs;
    const warnAtMs = untilMs - warnBeforeMs(validity);
    let timer: NodeJS.Timeout | undefined;
    const check = (): void => {
      const nowMs = Date.now();
      const hasRoom = this.#expiring.has(subject) || this.#expiring.size < MAX_WARNINGS;
      if (nowMs >= warnAtMs && hasRoom) this.#expiring.set(subject, { untilMs, seenAtMs: nowMs });
      if (nowMs >= untilMs) return void socket.destroy();
      const nextMs = nowMs < warnAtMs ? warnAtMs : untilMs;
      timer = setTimeout(check, Math.min(nextMs - nowMs, DAY_MS / 2)).unref();
    };
    socket.once('close', () => clearTimeout(timer));
    check();
  }
}
