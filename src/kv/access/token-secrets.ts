/**
 * The secrets of a token, and when they expire. A secret has expired once the cluster time of an
 * applied slot reaches its end, so all replicas agree on the slot. An expired token stays in the
 * state until a new one needs its place: its refusals can say why, and it can be renewed.
 */
import type { Part, SharedMap } from '../shared-map.ts';
import type { TokenRenew } from './access-operations.ts';

export interface Expiry {
  /** The whole time to live. For a replaced secret, it counts from the renewal. */
  readonly ttlMs: number;
  /** The cluster time from which the secret is refused. */
  readonly untilMs: number;
}

export interface Secret {
  readonly hash: string;
  /** The revision at which the secret was issued, on creation or by a renewal. */
  readonly issuedRevision: number;
  /** Absent if the secret never expires. */
  readonly expiry?: Expiry | undefined;
}

/** A token's newest secret, with those that renewals have left valid for a while. */
export interface Secrets extends Secret {
  /** Newest first. Each has an expiry. */
  readonly replaced?: readonly Secret[] | undefined;
}

interface TokenEnd {
  readonly name: string;
  /** When its last secret expires. */
  readonly endMs: number;
}

interface Ends {
  readonly first: TokenEnd;
  /** When each secret expires, ascending. */
  readonly secretsMs: readonly number[];
}

/** Cached for each part of the map of tokens, so that a change looks only at its own part. */
const ENDS = new WeakMap<Part<Secrets>, Ends>();

/** More than one, so that repeating a renewal whose response was lost spares the secret in use. */
export const MAX_REPLACED_SECRETS = 4;

export function expiryAfter(ttlMs: number | undefined, timeMs: number): Expiry | undefined {
  return ttlMs === undefined ? undefined : { ttlMs, untilMs: timeMs + ttlMs };
}

export function hasExpired({ expiry }: Pick<Secret, 'expiry'>, timeMs: number): boolean {
  return expiry !== undefined && expiry.untilMs <= timeMs;
}

/** A renewal keeps the token's TTL unless it names one, and never extends an older secret. */
export function renewedSecrets(
  token: Secrets,
  { hash, overlapMs = 0, ttlMs = token.expiry?.ttlMs }: TokenRenew,
  { issuedRevision, timeMs }: { readonly issuedRevision: number; readonly timeMs: number },
): Secrets {
  const replaced = secretsOf(token)
    .map((old): Secret => {
      const leftMs = (old.expiry?.untilMs ?? Infinity) - timeMs;
      const expiry = expiryAfter(Math.min(overlapMs, leftMs), timeMs);
      return { hash: old.hash, issuedRevision: old.issuedRevision, expiry };
    })
    .filter((old) => !hasExpired(old, timeMs))
    .slice(0, MAX_REPLACED_SECRETS);
  return { hash, issuedRevision, expiry: expiryAfter(ttlMs, timeMs), replaced };
}

/** The first cluster time after `timeMs` at which a secret expires; `Infinity` if none will. */
export function nextExpiryMs(tokens: SharedMap<Secrets>, timeMs: number): number {
  const nextOf = (part: Part<Secrets>) => endsOf(part).secretsMs.find((ms) => ms > timeMs);
  return Math.min(...tokens.parts.map((part) => nextOf(part) ?? Infinity));
}

/** The token whose last secret expired first, if any has. Ties go by name, alike on all replicas. */
export function longestExpired(tokens: SharedMap<Secrets>, timeMs: number): string | undefined {
  const { endMs, name } = tokens.parts.map((part) => endsOf(part).first).reduce(earlier);
  return endMs <= timeMs ? name : undefined;
}

function endsOf(part: Part<Secrets>): Ends {
  const known = ENDS.get(part);
  if (known !== undefined) return known;
  const secretsMs: number[] = [];
  let first: TokenEnd = { name: '', endMs: Infinity };
  for (const [name, token] of part) {
    const own = secretsOf(token).map(({ expiry }) => expiry?.untilMs ?? Infinity);
    secretsMs.push(...own.filter((ms) => ms < Infinity));
    first = earlier(first, { name, endMs: Math.max(...own) });
  }
  const ends = { first, secretsMs: secretsMs.toSorted((a, b) => a - b) };
  ENDS.set(part, ends);
  return ends;
}

function earlier(a: TokenEnd, b: TokenEnd): TokenEnd {
  return b.endMs < a.endMs || (b.endMs === a.endMs && b.name < a.name) ? b : a;
}

function secretsOf(token: Secrets): readonly Secret[] {
  return [token, ...(token.replaced ?? [])];
}
