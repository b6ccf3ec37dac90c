/** Certificate validity periods, and when to warn about expiry. */
import type { X509Certificate } from 'node:crypto';

export const DAY_MS = 86_400_000;
/** Expiry warnings start at most this long before a certificate expires. */
export const WARN_BEFORE_MS = 14 * DAY_MS;
/** Short-lived certificates cause a warning only in this final fraction of their lifetime. */
const WARN_SHARE = 0.2;

export interface Validity {
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

export function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { validFromMs: Date.parse(validFrom), validUntilMs: Date.parse(validTo) };
}

/** Formats a time in UTC, to the minute: `2026-12-24 07:00 UTC`. */
export function dateText(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

export function warnBeforeMs({ validFromMs, validUntilMs }: Validity): number {
  return Math.min(WARN_BEFORE_MS, WARN_SHARE * (validUntilMs - validFromMs));
}
