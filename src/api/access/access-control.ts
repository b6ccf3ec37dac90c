/**
 * The tokens that this replica knows, their rates, and its names. Both ports use the same object. While access
 * control is off, nobody is asked for a token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IssuedToken } from '../../kv/access/access-records.ts';
import { ADMIN, ADMIN_RULES, type Token } from '../../kv/access/rules.ts';
import type { Access } from '../../host/access.ts';
import type { ReplicaApi } from '../../host/api.ts';
import { OwnNames } from './own-names.ts';
import { RateLimits } from './rate-limits.ts';

/** The token of a request. That of the admin is not in the store. */
export type Caller = Token & Pick<Partial<IssuedToken>, 'issuedRevision'>;

/** Whoever sends no valid token to a public route. */
export const NOBODY: Caller = { name: '', hash: '', rules: [] };

interface AccessOptions {
  readonly replica: Pick<ReplicaApi, 'access' | 'status'>;
  readonly hostNames?: readonly string[] | undefined;
  readonly adminToken: string | undefined;
  readonly clock: { nowMs(): number };
}

export class AccessControl {
  readonly names: OwnNames;
  readonly #known: Access;
  readonly #admin: Caller | undefined;
  readonly #rates: RateLimits;

  constructor({ adminToken, clock, hostNames, replica }: AccessOptions) {
    this.names = new OwnNames(replica, hostNames);
    this.#known = replica.access();
    this.#rates = new RateLimits(clock);
    if (adminToken !== undefined) {
      this.#admin = { name: ADMIN, hash: hashOf(adminToken), rules: ADMIN_RULES };
    }
  }

  /** Whether the configuration of this replica has an admin token. */
  get hasAdmin(): boolean {
    return this.#admin !== undefined;
  }

  /** Whether requests need a token. */
  get isOn(): boolean {
    return this.#known.isOn;
  }

  /** Until it does, a replica must not call a token invalid: its client would give up. */
  get knowsTokens(): boolean {
    return this.#known.knowsTokens;
  }

  /** Calls `changed` when this replica has applied a change of a token or of access control. */
  onChange(changed: () => void): void {
    this.#known.onChange(() => {
      this.#rates.keep(new Set([...this.#known.tokens.values()].map(({ name }) => name)));
      changed();
    });
  }

  /** The token that has this secret, if there is one. */
  tokenWith(text: string): Caller | undefined {
    const hash = hashOf(text);
    const admin = this.#admin;
    if (admin !== undefined && timingSafeEqual(Buffer.from(hash), Buffer.from(admin.hash))) {
      return admin;
    }
    // How long this takes depends on the hash only, from which nobody can guess a token.
    return this.#known.tokens.get(hash);
  }

  /** Counts a request and returns 0, or returns how many seconds the token has to wait. */
  countRequest(token: Caller): number {
    return this.#rates.take(token);
  }

  /** Counts a message of a stream. Returns for how many ms the stream must take no other. */
  countMessage(token: Caller): number {
    return this.#rates.borrow(this.currentOf(token) ?? token);
  }

  /** The token as it is now; `undefined` if it has been revoked. */
  currentOf(token: Caller): Caller | undefined {
    if (token === NOBODY || token === this.#admin) return token;
    return this.#known.tokens.get(token.hash);
  }

  /** Whether the token still exists and has the same rules. */
  isUnchanged(token: Caller): boolean {
    const now = this.currentOf(token);
    return now === token || (now !== undefined && hasSameRules(now, token));
  }
}

/** What is left of a token that has been revoked. */
export function withoutRules(token: Caller): Caller {
  return { ...token, rules: [] };
}

function hasSameRules(a: Caller, b: Caller): boolean {
  return JSON.stringify(a.rules) === JSON.stringify(b.rules);
}

function hashOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
