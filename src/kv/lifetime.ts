/** How long a key lives: as long as a lease, or until a point in cluster time. */
import type { ByteReader, ByteSink } from './bytes.ts';

/**
 * A lease id. The store assigns ids sequentially from 1 and never reuses them. A client may instead
 * request any id that is not currently in use.
 */
export type LeaseId = number;

export type Lifetime =
  | { readonly type: 'lease'; readonly lease: LeaseId }
  /** The key's expiry time, in cluster time. */
  | { readonly type: 'until'; readonly untilMs: number };

/**
 * A put's requested lifetime: an existing lease, a TTL that starts when the put is applied, or the
 * lease that the key has then, if any.
 */
export type RequestedLifetime =
  | { readonly type: 'lease'; readonly lease: LeaseId }
  | { readonly type: 'ttl'; readonly ttlMs: number }
  | { readonly type: 'keptLease' };

/** The maximum TTL: ten years. */
export const MAX_TTL_MS = 315_360_000_000;

/** The maximum TTL of a lease. It exceeds `MAX_TTL_MS` in order to match etcd's limit. */
export const MAX_LEASE_TTL_MS = 9_000_000_000_000;

const LEASE = 1;
const TIME = 2;
const KEPT_LEASE = 3;

export function writeLifetime(sink: ByteSink, lifetime: Lifetime): void {
  sink.writeByte(lifetime.type === 'lease' ? LEASE : TIME);
  sink.writeCount(lifetime.type === 'lease' ? lifetime.lease : lifetime.untilMs);
}

export function readLifetime(reader: ByteReader): Lifetime {
  const kind = reader.readByte();
  if (kind === LEASE) return { type: 'lease', lease: readPositive(reader) };
  if (kind !== TIME) return reader.refuse('unknown lifetime type');
  return { type: 'until', untilMs: reader.readCount() };
}

export function writeRequestedLifetime(sink: ByteSink, requested: RequestedLifetime): void {
  if (requested.type === 'keptLease') return sink.writeByte(KEPT_LEASE);
  sink.writeByte(requested.type === 'lease' ? LEASE : TIME);
  if (requested.type === 'lease') sink.writeCount(requested.lease);
  else writeTtl(sink, requested.ttlMs);
}

export function readRequestedLifetime(reader: ByteReader): RequestedLifetime {
  const kind = reader.readByte();
  if (kind === LEASE) return { type: 'lease', lease: readPositive(reader) };
  if (kind === KEPT_LEASE) return { type: 'keptLease' };
  if (kind !== TIME) return reader.refuse('unknown lifetime type');
  return { type: 'ttl', ttlMs: readTtl(reader) };
}

/** Throws if the duration is not a whole number of milliseconds or exceeds `maxMs`. */
export function writeTtl(sink: ByteSink, ttlMs: number, maxMs = MAX_TTL_MS): void {
  if (ttlMs < 1 || ttlMs > maxMs) throw new Error(`TTL must be 1 to ${maxMs} ms, got ${ttlMs}`);
  sink.writeCount(ttlMs);
}

export function readTtl(reader: ByteReader, maxMs = MAX_TTL_MS): number {
  const ttlMs = readPositive(reader);
  return ttlMs <= maxMs ? ttlMs : reader.refuse('TTL is too long');
}

export function readPositive(reader: ByteReader): number {
  const count = reader.readCount();
  return count > 0 ? count : reader.refuse('expected a positive number, got 0');
}
