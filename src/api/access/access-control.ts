/**
 * The tokens that this replica knows, their rate limits, and its allowed host names. Both ports
 * share one instance. While access control is off, no request needs a token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IssuedToken } from '../../kv/access/access-records.ts';
import { ADMIN, ADMIN_RULES, isTokenName, type Token } from '../../kv/access/rules.ts';
import { keyFromText } from '../../kv/key.ts';
import { rulesOfUser, USER_MARK } from '../../kv/access/users.ts';
import type { Access } from '../../host/access.ts';
import type { ReplicaApi } from '../../host/api.ts';
import type { Clock } from '../deadline.ts';
import { OwnNames } from './own-names.ts';
import { RateLimits } from './rate-limits.ts';

/**
 * An access token, or a user treated as one. Only stored tokens have an `issuedRevision`; the admin
 * token comes from the configuration.
 */
export type KnownToken = Token & Pick<Partial<IssuedToken>, 'issuedRevision'>;

export interface AccessOptions {
  readonly replica: Pick<ReplicaApi, 'access' | 'status'>;
  readonly clock: Clock;
  /**
   * The admin token from the configuration, which has every permission. If it is set, every request
   * needs a token, unless an admin has turned access control off.
   */
  readonly adminToken?: string | undefined;
  /** Host names that browsers may use for this replica, besides the members' (own-names.ts). */
  readonly hostNames?: readonly string[] | undefined;
}

/** Lookup tables for tokens and users, rebuilt after each access change. */
interface Index {
  readonly tokens: Access['tokens'];
  /** All tokens by name, plus the users that have been looked up so far. */
  readonly byName: Map<string, KnownToken>;
  /** User names, by the hash of the user's token. */
  readonly users: ReadonlyMap<string, string>;
}

export class AccessControl {
  readonly #names: OwnNames;
  readonly #known: Access;
  readonly #admin: KnownToken | undefined;
  readonly #rates: RateLimits;
  #index: Index | undefined;

  constructor({ adminToken, clock, hostNames, replica }: AccessOptions) {
    this.#names = new OwnNames(replica, hostNames);
    this.#known = replica.access();
    this.#rates = new RateLimits(clock);
    if (adminToken !== undefined) {
      this.#admin = { name: ADMIN, hash: hashOfToken(adminToken), rules: ADMIN_RULES };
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

  /**
   * Whether the tokens are loaded. Until they are, no token may be reported as invalid, because its
   * client would stop retrying.
   */
  get knowsTokens(): boolean {
    return this.#known.knowsTokens;
  }

  /** Calls `changed` whenever this replica applies a change to tokens or access control. */
  onChange(changed: () => void): void {
    this.#known.onChange(() => {
      this.#rates.keep(new Set([...this.#known.tokens.values()].map(({ name }) => name)));
      changed();
    });
  }

  /** The token that has this secret, if there is one. */
  tokenWith(secret: string | undefined): KnownToken | undefined {
    if (secret === undefined) return undefined;
    const hash = hashOfToken(secret);
    const admin = this.#admin;
    if (admin !== undefined && timingSafeEqual(Buffer.from(hash), Buffer.from(admin.hash))) {
      return admin;
    }
    // The lookup's timing depends only on the hash, which does not help to guess a token.
    const token = this.#known.tokens.get(hash);
    const user = token === undefined ? this.#indexed.users.get(hash) : undefined;
    return user === undefined ? token : this.#named(USER_MARK + user);
  }

  /** The user, or else the token, named by a certificate's common name. Never the admin token. */
  tokenNamed(commonName: string | undefined): KnownToken | undefined {
    const name = keyFromText(commonName ?? '') ?? '';
    return this.#named(USER_MARK + name) ?? (isTokenName(name) ? this.#named(name) : undefined);
  }

  /**
   * Why a browser request to these host names is refused; `undefined` if it is allowed. A request
   * with a valid token may use any host name, because a malicious page cannot know a token.
   */
  refusalOfHosts(hosts: readonly string[], socket: object, secret?: string): string | undefined {
    const refusal = this.#names.refusalOf(hosts, socket);
    return refusal === undefined || this.tokenWith(secret) !== undefined ? undefined : refusal;
  }

  /** Charges a request to the rate limit. Returns 0 if allowed, else the seconds to wait. */
  countRequest(token: KnownToken): number {
    return this.#rates.take(token);
  }

  /** Charges a stream message to the rate limit. Returns how many ms the next one must wait. */
  countMessage(token: KnownToken): number {
    return this.#rates.borrow(this.currentOf(token) ?? token);
  }

  /** The current version of a token; `undefined` if it has been revoked. */
  currentOf(token: KnownToken): KnownToken | undefined {
    if (token === this.#admin) return token;
    const now = this.#named(token.name);
    return now?.issuedRevision === token.issuedRevision ? now : undefined;
  }

  get #indexed(): Index {
    const { tokens, users } = this.#known;
    if (this.#index?.tokens === tokens) return this.#index;
    const hashes = [...users].flatMap(([name, { password }]) =>
      password === undefined ? [] : [[password.hash, name] as const],
    );
    const byName = new Map(Array.from(tokens.values(), (token) => [token.name, token]));
    this.#index = { tokens, byName, users: new Map(hashes) };
    return this.#index;
  }

  #named(name: string): KnownToken | undefined {
    const { byName } = this.#indexed;
    const known = byName.get(name);
    if (known !== undefined || !name.startsWith(USER_MARK)) return known;
    const user = this.#known.users.get(name.slice(USER_MARK.length));
    if (user === undefined) return undefined;
    const { issuedRevision, password } = user;
    const token = {
      name,
      hash: password?.hash ?? '',
      issuedRevision,
      rules: rulesOfUser(user, this.#known.roles),
    };
    byName.set(name, token);
    return token;
  }
}

export function hashOfToken(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
