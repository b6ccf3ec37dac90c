/** Warns of tokens that clients use at this replica and that expire soon or have expired. */
import type { ReplicaApi } from '../../host/api.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import { gauge, type MetricTable } from '../../monitoring/metrics/metrics.ts';
import type { KnownToken } from './known-token.ts';

interface Tokens {
  currentOf(token: KnownToken): KnownToken | undefined;
  storedOf(token: KnownToken): KnownToken | undefined;
}

interface Use {
  readonly token: KnownToken;
  readonly atMs: number;
}

/** The warning covers this last share of a secret's life, and at most a week. */
const WARNED_SHARE = 0.25;
const MAX_WARNED_MS = 7 * 86_400_000;
const MAX_NAMED_TOKENS = 20;
/** How long the warning about an expired secret outlasts its last refusal. */
const REFUSED_MS = 600_000;

export class ExpiringTokens {
  readonly #access: Tokens;
  readonly #replica: Pick<ReplicaApi, 'clusterTimeMs'>;
  /** The last use of each secret that expires, in cluster time, by the secret's hash. */
  readonly #uses = new Map<string, Use>();
  /** The last refusal of each expired secret. */
  readonly #refusals = new Map<string, Use>();
  /** The secrets of open watches. A renewal can give any of them an expiry. */
  readonly #watching = new Map<string, { readonly token: KnownToken; watches: number }>();

  constructor(access: Tokens, replica: Pick<ReplicaApi, 'clusterTimeMs'>) {
    this.#access = access;
    this.#replica = replica;
  }

  noteUse(token: KnownToken): void {
    if (token.expiry === undefined) return;
    this.#uses.set(token.hash, { token, atMs: this.#replica.clusterTimeMs() });
  }

  noteRefusal(expired: KnownToken): void {
    this.#refusals.set(expired.hash, { token: expired, atMs: this.#replica.clusterTimeMs() });
  }

  /** Counts the secret as in use until the returned function is called. */
  noteWatch(token: KnownToken): () => void {
    const open = this.#watching.get(token.hash) ?? { token, watches: 0 };
    this.#watching.set(token.hash, open);
    open.watches += 1;
    return () => {
      open.watches -= 1;
      if (open.watches === 0) this.#watching.delete(token.hash);
    };
  }

  /** The texts name no time, because each new text is logged. */
  get warnings(): readonly Notice[] {
    const soonest = [...this.#expiring()].toSorted((a, b) => a.untilMs - b.untilMs);
    return [
      ...Array.from(this.#refused(), refusedWarning),
      ...soonest.map(({ token }) => expiringWarning(token)),
    ].slice(0, MAX_NAMED_TOKENS);
  }

  /** Without the names of tokens, since an open probe port shows the metrics to anybody. */
  get metrics(): MetricTable {
    return {
      synod_tokens_expiring: gauge(
        'Secrets of tokens that are in use at this replica and expire soon or have expired.',
        () => [...this.#expiring(), ...this.#refused()].length,
      ),
    };
  }

  *#refused(): Iterable<KnownToken> {
    const sinceMs = this.#replica.clusterTimeMs() - REFUSED_MS;
    for (const [hash, { atMs, token }] of this.#refusals) {
      if (atMs > sinceMs && this.#access.storedOf(token) !== undefined) yield token;
      else this.#refusals.delete(hash);
    }
  }

  /** Also forgets the secrets that are no longer valid. */
  *#expiring(): Iterable<{ readonly token: KnownToken; readonly untilMs: number }> {
    const nowMs = this.#replica.clusterTimeMs();
    const uses = new Map(this.#uses);
    for (const [hash, { token }] of this.#watching) uses.set(hash, { token, atMs: nowMs });
    for (const [hash, use] of uses) {
      const token = this.#access.currentOf(use.token);
      if (token?.expiry === undefined) {
        this.#uses.delete(hash);
        continue;
      }
      const { ttlMs, untilMs } = token.expiry;
      const fromMs = untilMs - Math.min(ttlMs * WARNED_SHARE, MAX_WARNED_MS);
      // Any use of the newest secret counts, since a nightly job is silent for long. A replaced
      // secret is meant to expire, so only a late use counts.
      const isDue = (token.isReplaced === true ? use.atMs : nowMs) >= fromMs;
      if (isDue) yield { token, untilMs };
    }
  }
}

function expiringWarning({ isReplaced, name }: KnownToken): Notice {
  return notice(isReplaced === true ? 'old_secret_expiring' : 'token_expiring', { name });
}

function refusedWarning({ isReplaced, name }: KnownToken): Notice {
  return notice(isReplaced === true ? 'old_secret_expired' : 'token_expired', { name });
}
