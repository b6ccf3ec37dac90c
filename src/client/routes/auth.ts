/** `client.auth`: access control, and its tokens. */
import { argument, fields, kind, options, TEXT, WHOLE } from '../arguments.ts';
import { nameSegment } from '../names.ts';
import { CALL, DURATION, READ, type ReadOptions } from '../options.ts';
import type { CallOptions, Request } from '../requests.ts';
import {
  ADMIN,
  adminChange,
  type AdminOptions,
  MATCH,
  type MatchOptions,
  type Tagged,
} from './admin-change.ts';
import { LIMIT } from './quotas.ts';
import { get, type Method, read, returning, route, type Traced } from './call.ts';

/**
 * An access rule: `allow` plus one field that names the resource. `keys` and `locks` are prefixes,
 * and `keys64` and `locks64` are their base64url forms.
 */
export interface Rule {
  /** `write` includes `read`. */
  readonly allow: 'read' | 'write';
  readonly keys?: string;
  readonly keys64?: string;
  readonly locks?: string;
  readonly locks64?: string;
  /** All leases, also those of other tokens. */
  readonly leases?: true;
  /** The leases that this token has created. */
  readonly ownLeases?: true;
  readonly cluster?: true;
  readonly access?: true;
}

export interface Rates {
  /** The rate limit, in requests per second to each replica. Unlimited by default. */
  readonly ratePerSecond?: number | undefined;
  /** The limit on written bytes per second at each replica. Unlimited by default. */
  readonly bytesPerSecond?: number | undefined;
}

export interface Permissions extends Rates {
  readonly rules: readonly Rule[];
}

/** A rate that is left out stays, and `null` removes the limit. */
export interface RatesChange {
  readonly ratePerSecond?: number | null | undefined;
  readonly bytesPerSecond?: number | null | undefined;
}

export interface PermissionsChange extends RatesChange {
  /** Replaces all rules. */
  readonly rules?: readonly Rule[] | undefined;
}

/** A user of the etcd-compatible API. */
export interface EtcdUser extends Rates {
  readonly name: string;
}

export type ListedUser = EtcdUser & Tagged;

export interface Token extends Permissions {
  readonly name: string;
}

export interface NewToken extends Token {
  /** The token expires after this time, such as `720h`. By default, it never does. */
  readonly ttl?: string | undefined;
  /** Declares the token with this secret: `synod_NAME_`, and 32 random bytes in base64url. */
  readonly declaredSecret?: string | undefined;
}

export interface ListedToken extends Token, Tagged {
  readonly createdRevision: number;
  /** The token was created with `declaredSecret`, as by the Helm chart. */
  readonly declared?: true;
  /** How long the token lasts after each renewal. Absent if it never expires. */
  readonly ttl?: string;
  readonly remaining?: string;
  readonly expired?: true;
  /** How much longer a secret that a renewal has replaced is valid. */
  readonly overlapRemaining?: string;
}

export interface AuthStatus {
  /** Whether clients need a token. */
  readonly enabled: boolean;
  readonly tokens: readonly ListedToken[];
  /** The `cursor` of the next page. */
  readonly next?: string;
}

/** An access rule, extended with fields that apply only to users of the etcd-compatible API. */
export interface OwnRule extends Rule {
  /** The keys from `start` (inclusive) to `end` (exclusive). */
  readonly range?: {
    readonly start?: string;
    readonly start64?: string;
    readonly end?: string;
    readonly end64?: string;
  };
  readonly withoutRead?: true;
  /** Limits the rule to leases whose keys are all writable by the user. */
  readonly ownKeysOnly?: true;
}

export interface OwnAccess extends Permissions {
  readonly rules: readonly OwnRule[];
  readonly enabled: boolean;
  /** The caller's name; `null` if access control is off. */
  readonly name: string | null;
  /** The subject of the caller's JWT, if it has sent one. */
  readonly subject?: string;
  /** The time until the caller's secret expires. Absent if it never does. */
  readonly remaining?: string;
}

interface AuthChanged extends Traced {
  readonly revision: number;
}

export interface IssuedToken extends AuthChanged {
  readonly name: string;
  /** The secret token that clients send. It is returned only this once. */
  readonly token: string;
}

interface RenewOptions extends MatchOptions {
  /** The new secret expires after this time. By default, the token's last `ttl` starts again. */
  readonly ttl?: string | undefined;
  /** Older secrets stay valid for this time, unless they expire earlier. */
  readonly overlap?: string | undefined;
}

export type AuthMethods = {
  /**
   * Whether access control is on, and a page of the tokens.
   *
   * @example
   * const { enabled, tokens } = await store.auth.status();
   */
  readonly status: Method<typeof AUTH.status>;
  /**
   * What the token of this client may do.
   *
   * @example
   * const { name, rules } = await store.auth.self();
   */
  readonly self: Method<typeof AUTH.self>;
  /**
   * Turns access control on, so that clients need a token.
   *
   * @example
   * await store.auth.enable();
   */
  readonly enable: Method<typeof AUTH.enable>;
  /**
   * Turns access control off. The tokens are kept.
   *
   * @example
   * await store.auth.disable();
   */
  readonly disable: Method<typeof AUTH.disable>;
  /**
   * Creates a token. Its secret is returned only this once.
   *
   * @example
   * const { token } = await store.auth.tokenAdd({
   *   name: 'shop',
   *   rules: [{ allow: 'write', keys: 'shop/' }],
   * });
   */
  readonly tokenAdd: Method<typeof AUTH.tokenAdd>;
  /**
   * Changes a token's rules or rate limits. What you leave out stays, and `null` removes a limit.
   *
   * @example
   * const web = (await store.auth.status()).tokens.find(({ name }) => name === 'web');
   * const rules = [...(web?.rules ?? []), { allow: 'read', keys: 'config/' } as const];
   * await store.auth.tokenUpdate('web', { rules }, { ifMatch: web?.etag });
   */
  readonly tokenUpdate: Method<typeof AUTH.tokenUpdate>;
  /**
   * Gives a token a new secret. The old one is revoked at once, or after `overlap`.
   *
   * @example
   * const { token } = await store.auth.tokenRenew('web', { ttl: '720h', overlap: '1h' });
   */
  readonly tokenRenew: Method<typeof AUTH.tokenRenew>;
  /**
   * @example
   * await store.auth.tokenDelete('web');
   */
  readonly tokenDelete: Method<typeof AUTH.tokenDelete>;
  /**
   * The users of the etcd-compatible API, with their rate limits.
   *
   * @example
   * const { users } = await store.auth.userList();
   */
  readonly userList: Method<typeof AUTH.userList>;
  /**
   * Changes a user's rate limits. What you leave out stays, and `null` removes a limit.
   *
   * @example
   * const { users } = await store.auth.userList();
   * for (const { name } of users) await store.auth.userSetRates(name, { ratePerSecond: 50 });
   */
  readonly userSetRates: Method<typeof AUTH.userSetRates>;
};

const TOKENS = '/v1/access/tokens';
const USERS = '/v1/access/users';
const NAME = argument('the name', TEXT);
const RULES = { rules: kind('an array', Array.isArray) };
const RATE = { ratePerSecond: WHOLE, bytesPerSecond: WHOLE };
const CHANGED_RATE = { ratePerSecond: LIMIT, bytesPerSecond: LIMIT };
const CHANGE = options(ADMIN);

export const AUTH = {
  status: route(
    [options({ cursor: TEXT, ...READ })],
    (options?: ReadOptions & { readonly cursor?: string | undefined }) =>
      returning<AuthStatus>('tokens', read('/v1/access', options, { cursor: options?.cursor })),
  ),
  self: route([options(CALL)], (options?: CallOptions) =>
    returning<OwnAccess>('rules', get('/v1/access/self', options)),
  ),
  enable: route([CHANGE], (options?: AdminOptions) => turn(true, options)),
  disable: route([CHANGE], (options?: AdminOptions) => turn(false, options)),
  tokenAdd: route(
    [fields({ name: TEXT, ...RULES }, { ...RATE, ttl: DURATION, declaredSecret: TEXT }), CHANGE],
    (token: NewToken, options?: AdminOptions) =>
      returning<IssuedToken>(
        'token',
        adminChange({ method: 'POST', path: TOKENS, json: token }, options),
      ),
  ),
  tokenUpdate: route(
    [NAME, fields({}, { ...RULES, ...CHANGED_RATE }), options(MATCH)],
    (name: string, permissions: PermissionsChange, options?: MatchOptions) =>
      returning<Token & AuthChanged>('rules', partial(tokenPath(name), permissions, options)),
  ),
  tokenRenew: route(
    [NAME, options({ ttl: DURATION, overlap: DURATION, ...MATCH })],
    (name: string, options?: RenewOptions) => {
      const path = `${tokenPath(name)}/renew`;
      const query = { ttl: options?.ttl, overlap: options?.overlap };
      return returning<IssuedToken>('token', adminChange({ method: 'POST', path, query }, options));
    },
  ),
  tokenDelete: route([NAME, options(MATCH)], (name: string, options?: MatchOptions) =>
    returning<Omit<IssuedToken, 'token'>>(
      'name',
      adminChange({ method: 'DELETE', path: tokenPath(name) }, options),
    ),
  ),
  userList: route([options(READ)], (options?: ReadOptions) =>
    returning<{ readonly users: readonly ListedUser[] }>('users', read(USERS, options)),
  ),
  userSetRates: route(
    [NAME, fields({}, CHANGED_RATE), options(MATCH)],
    (name: string, rates: RatesChange, options?: MatchOptions) =>
      returning<EtcdUser & AuthChanged>(
        'name',
        partial(`${USERS}/${nameSegment('a user', name)}/rates`, rates, options),
      ),
  ),
};

function turn(enabled: boolean, options?: AdminOptions) {
  const request = adminChange({ method: 'PUT', path: '/v1/access', json: { enabled } }, options);
  return returning<AuthChanged & { readonly enabled: boolean }>('enabled', request);
}

function partial(path: string, json: object, options?: MatchOptions): Request {
  return adminChange({ method: 'PUT', path, json }, options);
}

function tokenPath(name: string): string {
  return `${TOKENS}/${nameSegment('a token', name)}`;
}
