/**
 * The tokens that this replica knows, their rates, and its names. Both ports use the same object. While access
 * control is off, nobody is asked for a token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IssuedToken } from '../../kv/access/access-records.ts';
import { ADMIN, ADMIN_RULES, type Token } from '../../kv/access/rules.ts';
import type { Access } from '../../host/access.ts';
import type { ReplicaApi } from '../../host/api.ts';
import type { Clock } from '../deadline.ts';
import { OwnNames } from './own-names.ts';
import { RateLimits } from './rate-limits.ts';

/** That of the admin is not in the store, so it was never issued. */
export type KnownToken = Token & Pick<Partial<IssuedToken>, 'issuedRevision'>;

export interface AccessOptions {
  readonly replica: Pick<ReplicaApi, 'access' | 'status'>;
  readonly clock: Clock;
  /**
   * The token that may do everything, from the configuration. If there is one, every request needs
   * a token, unless an admin has turned access control off.
   */
  readonly adminToken?: string | undefined;
  /** Under which browsers may use this replica, beside those of the members (own-names.ts). */
  readonly hostNames?: readonly string[] | undefined;
}

export class AccessControl {
  readonly #names: OwnNames;
  readonly #known: Access;
  readonly #admin: KnownToken | undefined;
  readonly #rates: RateLimits;

  constructor({ adminToken, clock, hostNames, replica }: AccessOptions) {
    this.#names = new OwnNames(replica, hostNames);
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
  tokenWith(secret: string | undefined): KnownToken | undefined {
    if (secret === undefined) return undefined;
    const hash = hashOf(secret);
    const admin = this.#admin;
    if (admin !== undefined && timingSafeEqual(Buffer.from(hash), Buffer.from(admin.hash))) {
      return admin;
    }
    // How long this takes depends on the hash only, from which nobody can guess a token.
    return this.#known.tokens.get(hash);
  }

  /**
   * Why a browser may not use this replica under these `hosts`, or `undefined`. A web page cannot know
   * a token, so whoever has one may use any name.
   */
  refusalOfHosts(hosts: readonly string[], socket: object, secret?: string): string | undefined {
    const refusal = this.#names.refusalOf(hosts, socket);
    return refusal === undefined || this.tokenWith(secret) !== undefined ? undefined : refusal;
  }

  /** Counts a request and returns 0, or returns how many seconds the token has to wait. */
  countRequest(token: KnownToken): number {
    return this.#rates.take(token);
  }

  /** Counts a message of a stream. Returns for how many ms the stream must take no other. */
  countMessage(token: KnownToken): number {
    return this.#rates.borrow(this.currentOf(token) ?? token);
  }

  /** The token as it is now; `undefined` if it has been revoked. */
  currentOf(token: KnownToken): KnownToken | undefined {
    if (token === this.#admin) return token;
    return this.#known.tokens.get(token.hash);
  }

  /** Whether the token still exists and has the same rules. */
  isUnchanged(token: KnownToken): boolean {
    const now = this.currentOf(token);
    return now === token || (now !== undefined && hasSameRules(now, token));
  }
}

function hasSameRules(a: KnownToken, b: KnownToken): boolean {
  return JSON.stringify(a.rules) === JSON.stringify(b.rules);
}

function hashOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
