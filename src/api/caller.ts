/**
 * The sender of a request on either port: its identity, its permissions and its audit entries. A
 * token can be changed or revoked mid-request, so every check uses the token's current rules. A
 * port only extracts the secret from the request, and maps a `Denial` to its own error.
 *
 * A lagging replica may not have applied a new token or wider rules yet. So before a port refuses a
 * caller, it calls `catchUp` and checks again. The signature of a new JWT is verified there too.
 */
import { randomUUID } from 'node:crypto';
import { certificateProblemOf, clientNameOf } from '../certificates/client-certificates.ts';
import type { StoreReader } from '../storage/state/state.ts';
import type { Sender } from '../kv/access/access-operations.ts';
import { coversLease } from '../kv/access/foreign-leases.ts';
import type { Rates } from '../kv/access/rates.ts';
import { ADMIN_RULES, mayReadRange, readableParts, type Rules } from '../kv/access/rules.ts';
import type { KeyRange } from '../kv/key-range.ts';
import { keyFromText } from '../kv/key.ts';
import type { Lease } from '../kv/leases/lease-records.ts';
import type { Operation } from '../kv/operation.ts';
import { type Notice, notice } from '../notices/notice.ts';
import type { AccessControl } from './access/access-control.ts';
import { expiryNotice, type KnownToken } from './access/known-token.ts';
import type { AuditedRequest } from './access/audit.ts';
import { auditedName, namesIn, namesInRefused } from '../monitoring/audited-names.ts';
import { missingRight, naming, type Right } from './access/rights.ts';
import { writtenBytes } from './access/written-bytes.ts';
import type { ApiContext } from './api-context.ts';
import type { SentJwt } from './jwt/sent-jwt.ts';
import type { Tally } from '../monitoring/metrics/caller-load.ts';
import type { RequestTrace } from '../monitoring/tracing/request-trace.ts';

/** Why a request is denied. After `tokensUnknown` and `jwtUnchecked`, it should be retried. */
export type Denial =
  | { readonly type: 'noToken' | 'invalidToken' | 'tokensUnknown' | 'jwtUnchecked' }
  /** The caller sent no token, and its certificate is invalid or names no user or token. */
  | { readonly type: 'badCertificate' | 'unknownName'; readonly why: string }
  | { readonly type: 'expiredToken' | 'forbidden' | 'closed'; readonly why: Notice }
  | {
      readonly type: 'overRate';
      readonly limit: keyof Rates;
      readonly max: number;
      readonly waitS: number;
    };

export interface Origin {
  /** The token secret or the JWT sent with the request. */
  readonly secret: string | undefined;
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** The operation's name for the audit log; `undefined` for an unrecognized request. */
  readonly operation: string | undefined;
  readonly trace?: RequestTrace | undefined;
  /** Set for a health check or a scrape, which counts as load only if it has a token. */
  readonly isProbe?: boolean | undefined;
}

/** The subject of an audit entry: a write, or the names of keys, locks, leases or members. */
export type Subject = Operation | readonly string[];

type AuditedResult = Pick<
  AuditedRequest,
  'status' | 'revision' | 'isReplayed' | 'note' | 'process'
>;

/** A permission check that every valid token passes. */
export const anyRules: Right = () => true;

/** Whether the rules grant access to any key. Can be checked before the request is parsed. */
export const hasKeys: Right = (rules) => rules.some((rule) => 'keys' in rule || 'range' in rule);

type Api = Pick<ApiContext, 'access' | 'audit' | 'callerLoads' | 'catchUp' | 'onLimit'>;

export class Caller {
  readonly #api: Api;
  readonly #origin: Origin;
  readonly #jwt: SentJwt | undefined;
  /** Whether access control was on when the caller was identified: on arrival or in `catchUp`. */
  #wasOn = false;
  #hasFailedToCatchUp = false;
  #token: KnownToken | undefined;
  #login: KnownToken | undefined;
  #requestId: string | undefined;
  #admittedFor: Right = anyRules;
  #admittedWith: Rules | undefined;
  #needs: Set<Right> | undefined;

  constructor(api: Api, origin: Origin) {
    this.#api = api;
    this.#origin = origin;
    this.#jwt = api.access.jwtIn(origin.secret);
    this.#identify();
  }

  /**
   * The caller's token as first resolved; `undefined` if it has no valid one, or access control is
   * off. A request that arrived before access control was turned on needs its token from then on.
   */
  get token(): KnownToken | undefined {
    if (!this.#wasOn && this.#access.isOn) this.#token ??= this.sentToken;
    // A JWT outlasts a renewal of its token's secret.
    if (this.#jwt !== undefined) return (this.#token = this.#currentOfJwt ?? this.#token);
    // A password change revokes the user's token, but not the user's certificate.
    const byCertificate = this.#origin.secret === undefined ? this.#token : undefined;
    if (byCertificate && !this.#access.currentOf(byCertificate))
      this.#token = this.sentToken ?? byCertificate;
    return this.#token;
  }

  /** Whether the caller lacks a required token, and so may use only public routes. */
  get isStranger(): boolean {
    return this.#wasOn && this.#token === undefined;
  }

  /** Whether a token that this replica does not know may be valid, since `catchUp` has failed. */
  get mayHaveNewToken(): boolean {
    return this.#hasFailedToCatchUp && this.hasCredentials && this.token === undefined;
  }

  get hasSentSecret(): boolean {
    return this.#origin.secret !== undefined;
  }

  get hasSentJwt(): boolean {
    return this.#jwt !== undefined;
  }

  /** Whether the caller's JWT is neither accepted nor refused yet. */
  get isUnchecked(): boolean {
    return this.#jwt?.judge().type === 'unchecked';
  }

  /** Whether the caller sent a token, valid or not, or a certificate with a name. */
  get hasCredentials(): boolean {
    const { secret, socket } = this.#origin;
    return (secret ?? clientNameOf(socket)) !== undefined;
  }

  /**
   * The token sent with the request, if currently valid, even while access control is off. A
   * request without a token acts as the user named in its client certificate.
   */
  get sentToken(): KnownToken | undefined {
    if (this.#jwt !== undefined) return this.#access.tokenOf(this.#jwt);
    const { secret, socket } = this.#origin;
    return secret === undefined
      ? this.#access.tokenNamed(clientNameOf(socket))
      : this.#access.tokenWith(secret);
  }

  /** The token that the request's secret, JWT or certificate stands for, if it has expired. */
  get expiredToken(): KnownToken | undefined {
    if (this.#jwt !== undefined) return this.#access.expiredTokenOf(this.#jwt);
    const { secret, socket } = this.#origin;
    return this.#access.expiredToken(secret, clientNameOf(socket));
  }

  /** The counters of the load that this caller makes. */
  get load(): Tally {
    const { callerLoads } = this.#api;
    const token = this.#login ?? (this.isStranger ? this.expiredToken : this.#token);
    if (token === undefined && this.#origin.isProbe === true) return callerLoads.unreported;
    return callerLoads.of(token?.name);
  }

  get trace(): RequestTrace | undefined {
    return this.#origin.trace;
  }

  get address(): string | undefined {
    return this.#origin.socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '');
  }

  /** The current version of the caller's token; `undefined` if there is none or it was revoked. */
  get currentToken(): KnownToken | undefined {
    const { token } = this;
    return token && (this.#jwt === undefined ? this.#access.currentOf(token) : this.#currentOfJwt);
  }

  /** The caller's current access rules; `undefined` while the request needs no token. */
  get rules(): Rules | undefined {
    if (this.token === undefined && !this.#access.isOn) return undefined;
    return this.currentToken?.rules ?? [];
  }

  /** The identity attached to a write, so that its rights are checked again when it is applied. */
  get sender(): Sender | undefined {
    const { token } = this;
    if (token === undefined) return undefined;
    const { issuedRevision, name } = token;
    if (issuedRevision === undefined) return { name };
    const subject = token.subject && keyFromText(token.subject);
    return subject ? { name, issuedRevision, subject } : { name, issuedRevision };
  }

  /** The request's id. Random, because a counter would reveal other clients' request volume. */
  get requestId(): string {
    return (this.#requestId ??= randomUUID());
  }

  /** Whether the caller's changes are recorded in the audit log. */
  get isAudited(): boolean {
    return this.token !== undefined || this.isStranger || this.#api.audit.isConfigured;
  }

  /** Why the caller is denied. If its token is missing or revoked, it should authenticate again. */
  get denial(): Denial {
    return this.denialOf(this.#admittedFor);
  }

  /** Like `denial`, after a check that is not the one of `admit`. */
  denialOf(right: Right): Denial {
    if (this.isUnchecked) return { type: 'jwtUnchecked' };
    if (this.#jwt?.judge().type === 'expired')
      return { type: 'expiredToken', why: notice('jwt_expired') };
    const { expiredToken } = this;
    if (expiredToken !== undefined)
      return { type: 'expiredToken', why: expiryNotice(expiredToken) };
    if (this.token === undefined && this.#origin.secret === undefined) {
      const why = this.#access.obstacle;
      return why === undefined ? denialWithoutToken(this.#origin.socket) : { type: 'closed', why };
    }
    const rules = this.currentToken?.rules;
    if (rules === undefined) return { type: 'invalidToken' };
    return { type: 'forbidden', why: missingRight(right, rules) };
  }

  /** Whether `admit` would refuse the caller because of its token or its rules. */
  isInDoubt(right: Right): boolean {
    // Also while access control is off: the token scopes idempotency keys, and may be needed soon.
    return this.isStranger || this.isUnchecked || !this.has(right);
  }

  /**
   * Calls `done` when this replica has caught up, or cannot. The caller is then identified afresh,
   * so `done` must authorize it again: it may now lack a valid token.
   */
  catchUp(done: () => void): void {
    const catchUp = (): void =>
      this.#api.catchUp.wait((hasFailed) => {
        this.#hasFailedToCatchUp = hasFailed;
        this.#identify();
        done();
      });
    if (this.#jwt === undefined) catchUp();
    else this.#jwt.check(this.address ?? '', catchUp);
  }

  /** This caller as if it had sent `password` in place of its secret, if that is a JWT. */
  withJwt(password: string): Caller | undefined {
    const login = new Caller(this.#api, { ...this.#origin, secret: password });
    return login.hasSentJwt ? login : undefined;
  }

  /**
   * Catches up, then calls `done` with whether to retry a forbidden write. Such a write had no
   * effect, whether it was denied locally or when applied. `judged` is the token that was denied.
   */
  recheckRights(
    right: Right,
    judged: KnownToken | undefined,
    done: (isAllowed: boolean) => void,
  ): void {
    this.catchUp(() => done(this.token !== judged && this.has(right)));
  }

  /** Authorizes a non-public request on arrival, and charges it to the token's rate limit. */
  admit(right: Right): Denial | undefined {
    const { token } = this;
    this.#admittedFor = right;
    this.#admittedWith = token?.rules;
    if (token === undefined) {
      if (!this.isStranger) return undefined;
      if (!this.#access.knowsTokens && this.hasCredentials) return { type: 'tokensUnknown' };
      return this.denial;
    }
    const mayExpire = token.expiry !== undefined || this.hasSentJwt;
    if (mayExpire && this.currentToken === undefined) return this.denial;
    const waitS = this.#access.countRequest(token);
    if (waitS > 0) return this.#overRate(token, 'ratePerSecond', waitS);
    return right(token.rules)
      ? undefined
      : { type: 'forbidden', why: missingRight(right, token.rules) };
  }

  /** Charges a write to the token's rate in bytes, or denies it. */
  admitWrite(operation: Operation, store: StoreReader | undefined, note = ''): Denial | undefined {
    const token = this.currentToken;
    if (token?.bytesPerSecond === undefined) return undefined;
    const waitS = this.#access.countBytes(token, writtenBytes(operation, store), note.length);
    return waitS > 0 ? this.#overRate(token, 'bytesPerSecond', waitS) : undefined;
  }

  /** Charges a stream message to the rate limit. Returns how many ms the next one must wait. */
  countMessage(): number {
    return this.token === undefined ? 0 : this.#access.countMessage(this.token);
  }

  /** Counts a login as load of the token or user that it has proved to be. Grants no rights. */
  countAs(token: KnownToken | undefined): void {
    this.#login = token;
  }

  /** Counts an open watch until the returned function is called. */
  countWatch(): () => void {
    const { load, token } = this;
    // A certificate or a JWT does not depend on the token's secret.
    const usesSecret = token !== undefined && this.hasSentSecret && !this.hasSentJwt;
    const release = usesSecret ? this.#access.expiring.noteWatch(token) : undefined;
    load.watches += 1;
    return () => {
      load.watches -= 1;
      release?.();
    };
  }

  has(right: Right): boolean {
    const { rules } = this;
    return rules === undefined || right(rules);
  }

  /** The check for one lease, which depends on who the caller is. */
  rightToLease(allow: 'read' | 'write', lease: Lease): Right {
    return naming(
      (rules) => coversLease({ rules, createdRevision: this.token?.createdRevision }, allow, lease),
      () => ({ allow, leases: true }),
    );
  }

  /** Registers a permission that a stream or wait must keep. Returns an unregister function. */
  needs(right: Right): () => void {
    (this.#needs ??= new Set()).add(right);
    return () => this.#needs?.delete(right);
  }

  /** Requires a stream's caller to keep read access to the keys in `range` that it can read now. */
  needsReadable(range: KeyRange): void {
    const parts = readableParts(this.rules ?? ADMIN_RULES, range);
    this.needs((rules) => parts.every((part) => mayReadRange(rules, part) === 'all'));
  }

  /**
   * Whether the caller has lost its token, the permission checked by `admit`, or one registered
   * with `needs`. A lagging replica may apply an access change long after it was made.
   */
  hasLostAccess(): boolean {
    if (this.isStranger || this.rules === undefined) return false;
    const rules = this.currentToken?.rules;
    if (rules === undefined) return true;
    if (rules !== this.#admittedWith && !this.#admittedFor(rules)) return true;
    return this.#needs !== undefined && ![...this.#needs].every((right) => right(rules));
  }

  /** Writes the audit entry for an attempted change, whether or not it succeeded. */
  recordChange(subject: Subject, result: AuditedResult): void {
    const names = 'type' in subject ? namesIn(subject) : subject;
    this.#api.audit.record(this.#audited(names, result));
  }

  /** Records a request that was refused because of its token, for the audit and for warnings. */
  recordRefusal(subject: Subject, status: number): void {
    const { expiredToken } = this;
    if (expiredToken !== undefined) this.#access.expiring.noteRefusal(expiredToken);
    const names = 'type' in subject ? namesInRefused(subject) : subject;
    this.#api.audit.recordRefusal({
      jwtRefused: this.#whyJwtFails,
      ...this.#audited(names, { status }),
    });
  }

  get #access(): AccessControl {
    return this.#api.access;
  }

  /** A request ends if new rules map its JWT to another token than the one that it began with. */
  get #currentOfJwt(): KnownToken | undefined {
    const now = this.sentToken;
    return now?.name === this.#token?.name ? now : undefined;
  }

  get #whyJwtFails(): string | undefined {
    const verdict = this.#jwt?.judge();
    if (verdict?.type !== 'accepted') return verdict?.why;
    if (this.sentToken !== undefined) return undefined;
    const what = this.expiredToken === undefined ? 'does not exist' : 'has expired';
    return `its rule names the token "${verdict.token}", which ${what}`;
  }

  #overRate(token: KnownToken, limit: keyof Rates, waitS: number): Denial {
    this.#api.onLimit(limit);
    return { type: 'overRate', limit, max: token[limit] ?? 0, waitS };
  }

  /** Resolves the caller's token. A token revoked mid-request is kept for auditing and errors. */
  #identify(): void {
    this.#wasOn = this.#access.isOn;
    this.#token = this.#wasOn ? (this.sentToken ?? this.#token) : undefined;
  }

  #audited(names: readonly string[], result: AuditedResult): AuditedRequest {
    const { operation } = this.#origin;
    // Changing tokens requires a token even while access control is off.
    const { createdRevision: tokenCreatedRevision, name } =
      this.token ?? this.sentToken ?? this.expiredToken ?? {};
    const token = name === undefined ? undefined : auditedName(name);
    const { address: client, requestId, trace } = this;
    const subject = this.#token?.subject ?? this.#jwt?.judge().subject;
    return {
      requestId,
      traceId: trace?.id,
      client,
      token,
      tokenCreatedRevision,
      subject,
      operation,
      names,
      ...result,
    };
  }
}

function denialWithoutToken(socket: object): Denial {
  const [name, problem] = [clientNameOf(socket), certificateProblemOf(socket)];
  if (name !== undefined) {
    const why = `the client certificate is for ${JSON.stringify(name)}, which is not a known user or token`;
    return { type: 'unknownName', why };
  }
  if (problem === undefined) return { type: 'noToken' };
  return { type: 'badCertificate', why: `the client certificate is refused: ${problem}` };
}
