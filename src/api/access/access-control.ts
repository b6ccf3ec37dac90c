/**
 * The tokens that this replica knows, their rate limits, and its allowed host names. Both ports
 * share one instance. While access control is off, no request needs a token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { ratesOf } from '../../kv/access/rates.ts';
import { ADMIN, ADMIN_RULES, isTokenName } from '../../kv/access/rules.ts';
import { hasExpired, type Secret } from '../../kv/access/token-secrets.ts';
import { keyFromText } from '../../kv/key.ts';
import { rulesOfUser, type User, USER_MARK } from '../../kv/access/users.ts';
import type { Access } from '../../host/access.ts';
import type { ReplicaApi } from '../../host/api.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import type { Clock } from '../../runtime/clock.ts';
import { heldJwt, type Jwts, type JwtVerdict, type SentJwt } from '../jwt/sent-jwt.ts';
import { ExpiringTokens } from './expiring-tokens.ts';
import type { KnownToken } from './known-token.ts';
import { OwnNames } from './own-names.ts';
import { RateLimits } from './rate-limits.ts';

export interface AccessOptions {
  readonly replica: Pick<ReplicaApi, 'access' | 'clusterTimeMs' | 'status'>;
  readonly clock: Clock;
  /**
   * The admin token from the configuration, which has every permission. If it is set, every request
   * needs a token, unless an admin has turned access control off.
   */
  readonly adminToken?: string | undefined;
  readonly jwts?: Jwts | undefined;
  /** Host names that browsers may use for this replica, besides the members' (own-names.ts). */
  readonly hostNames?: readonly string[] | undefined;
}

export class AccessControl {
  readonly expiring: ExpiringTokens;
  readonly #names: OwnNames;
  readonly #known: Access;
  readonly #admin: KnownToken | undefined;
  readonly #rates: RateLimits;
  readonly #byteRates: RateLimits;
  readonly #jwts: Jwts | undefined;
  readonly #listeners: (() => void)[] = [];
  /** A JWT's token stays the same object until it changes, because callers compare it. */
  readonly #ofJwts = new WeakMap<SentJwt, { stored: KnownToken; token: KnownToken }>();
  /** Counts the reviews that have checked the open requests. */
  #reviews = 0;
  /** Tokens as seen through a replaced secret, and users as tokens. They stay the same objects too. */
  readonly #ofSecrets = new WeakMap<Secret, KnownToken>();
  readonly #ofUsers = new WeakMap<User, { roles: Access['roles']; token: KnownToken }>();

  constructor({ adminToken, clock, hostNames, jwts, replica }: AccessOptions) {
    this.#jwts = jwts;
    this.expiring = new ExpiringTokens(this, replica);
    this.#names = new OwnNames(replica, hostNames);
    this.#known = replica.access();
    this.#rates = new RateLimits(clock, 'ratePerSecond');
    this.#byteRates = new RateLimits(clock, 'bytesPerSecond');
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

  /** Why access control cannot be turned off through this replica, or `undefined`. */
  get whyNotOff(): Notice | undefined {
    return this.#known.isExposed ? notice('access_must_stay') : undefined;
  }

  /** Why this replica asks for tokens although its cluster has access control off. */
  get obstacle(): Notice | undefined {
    return this.#known.obstacle;
  }

  /**
   * Whether the tokens are loaded. Until they are, no token may be reported as invalid, because its
   * client would stop retrying.
   */
  get knowsTokens(): boolean {
    return this.#known.knowsTokens;
  }

  /** Calls `changed` whenever a caller may have lost a right, also as a secret or JWT ends. */
  onChange(changed: () => void): void {
    this.#listeners.push(changed);
    this.#known.onChange(({ onlyAdds, removed }) => {
      for (const rates of [this.#rates, this.#byteRates]) rates.forget(removed);
      if (!onlyAdds) changed();
    });
  }

  /** Call it regularly. It keeps the issuers' keys fresh, and ends the streams of expired JWTs. */
  reviewJwts(): void {
    if (this.#jwts?.review() !== true) return;
    this.#reviews += 1;
    for (const changed of this.#listeners) changed();
  }

  /** The secret as the JWT of one request; `undefined` if it is none. An admin token may look like one. */
  jwtIn(secret: string | undefined): SentJwt | undefined {
    if (secret?.includes('.') !== true || this.#withSecret(secret) !== undefined) return undefined;
    const jwt = this.#jwts?.find(secret);
    return jwt && heldJwt(jwt, () => this.#reviews);
  }

  /** The valid token that a JWT stands for now, with its subject. Never the admin's or a user. */
  tokenOf(jwt: SentJwt): KnownToken | undefined {
    const verdict = jwt.judge();
    const stored = this.#unlessExpired(this.#namedIn(verdict));
    if (stored === undefined || verdict.type !== 'accepted') return undefined;
    const known = this.#ofJwts.get(jwt);
    if (known?.stored === stored) return known.token;
    const token = { subject: verdict.subject, ...stored };
    this.#ofJwts.set(jwt, { stored, token });
    return token;
  }

  /** The token that a JWT would stand for, if that token has expired. */
  expiredTokenOf(jwt: SentJwt): KnownToken | undefined {
    const token = this.#namedIn(jwt.judge());
    return token && hasExpired(token, this.#known.timeMs) ? token : undefined;
  }

  /** The valid token that has this secret, if there is one. */
  tokenWith(secret: string | undefined): KnownToken | undefined {
    return this.#unlessExpired(this.#withSecret(secret));
  }

  /** The user, or else the token, named by a certificate's common name. Never the admin token. */
  tokenNamed(commonName: string | undefined): KnownToken | undefined {
    return this.#unlessExpired(this.#withCommonName(commonName));
  }

  /** The expired token that has this secret or, without a secret, this common name. */
  expiredToken(secret: string | undefined, commonName?: string): KnownToken | undefined {
    const token =
      secret === undefined ? this.#withCommonName(commonName) : this.#withSecret(secret);
    return token && hasExpired(token, this.#known.timeMs) ? token : undefined;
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
    this.expiring.noteUse(token);
    return this.#rates.take(token);
  }

  /** Like `countRequest`, for the rate in written bytes. A note counts, but holds up no delete. */
  countBytes(token: KnownToken, bytes: number, noteBytes: number): number {
    const waitS = this.#byteRates.take(token, bytes);
    if (waitS === 0 && noteBytes > 0) this.#byteRates.borrow(token, noteBytes);
    return waitS;
  }

  /** Charges a stream message to the rate limit. Returns how many ms the next one must wait. */
  countMessage(token: KnownToken): number {
    const current = this.currentOf(token) ?? token;
    this.expiring.noteUse(current);
    return this.#rates.borrow(current);
  }

  /** The current version of a token; `undefined` if it has been revoked or has expired. */
  currentOf(token: KnownToken): KnownToken | undefined {
    return this.#unlessExpired(this.storedOf(token));
  }

  /** Like `currentOf`, but also returns a token that has expired. */
  storedOf(token: KnownToken): KnownToken | undefined {
    if (token === this.#admin) return token;
    const now = this.#named(token.name);
    const isNewest = now?.issuedRevision === token.issuedRevision;
    return isNewest ? now : this.#withReplaced(token.hash);
  }

  #unlessExpired(token: KnownToken | undefined): KnownToken | undefined {
    return token && hasExpired(token, this.#known.timeMs) ? undefined : token;
  }

  #withSecret(secret: string | undefined): KnownToken | undefined {
    if (secret === undefined) return undefined;
    const hash = hashOfToken(secret);
    const admin = this.#admin;
    if (admin !== undefined && timingSafeEqual(Buffer.from(hash), Buffer.from(admin.hash))) {
      return admin;
    }
    // The lookup's timing depends only on the hash, which does not help to guess a token.
    const token = this.#known.tokens.get(hash) ?? this.#withReplaced(hash);
    const user = token === undefined ? this.#known.signIns.get(hash)?.name : undefined;
    return user === undefined ? token : this.#named(USER_MARK + user);
  }

  #withCommonName(commonName: string | undefined): KnownToken | undefined {
    const name = keyFromText(commonName ?? '') ?? '';
    return this.#named(USER_MARK + name) ?? (isTokenName(name) ? this.#named(name) : undefined);
  }

  #namedIn(verdict: JwtVerdict): KnownToken | undefined {
    return verdict.type === 'accepted' ? this.#named(verdict.token) : undefined;
  }

  #withReplaced(hash: string): KnownToken | undefined {
    const token = this.#known.replaced.get(hash);
    const old = token?.replaced?.findLast((secret) => secret.hash === hash);
    if (token === undefined || old === undefined) return undefined;
    const known = this.#ofSecrets.get(old) ?? { isReplaced: true, ...token, ...old };
    this.#ofSecrets.set(old, known);
    return known;
  }

  #named(name: string): KnownToken | undefined {
    const { named, roles, users } = this.#known;
    if (!name.startsWith(USER_MARK)) return named.get(name);
    const user = users.get(name.slice(USER_MARK.length));
    if (user === undefined) return undefined;
    const known = this.#ofUsers.get(user);
    if (known?.roles === roles) return known.token;
    const { createdRevision, issuedRevision, password } = user;
    const token = {
      name,
      hash: password?.hash ?? '',
      issuedRevision,
      ...(createdRevision !== undefined && { createdRevision }),
      rules: rulesOfUser(user, roles),
      ...ratesOf(user),
    };
    this.#ofUsers.set(user, { roles, token });
    return token;
  }
}

export function hashOfToken(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
