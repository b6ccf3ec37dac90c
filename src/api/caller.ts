/**
 * Who has sent a request, on either port: what it may do, whether it still may, and its lines in the
 * audit. A token can be changed or revoked while its request is served, so every question is about
 * the rules that it has now. A port only finds the secret in the request, and maps a `Denial` to its
 * own error.
 *
 * This replica may be behind, and not know of a new token or of wider rules. So before a port refuses
 * a caller, it calls `catchUp` and asks again.
 */
import { randomUUID } from 'node:crypto';
import { certificateProblemOf, clientNameOf } from '../certificates/client-certificates.ts';
import { mayDo } from '../kv/access/access-check.ts';
import type { Sender } from '../kv/access/access-operations.ts';
import { ADMIN_RULES, mayReadRange, readableParts, type Rules } from '../kv/access/rules.ts';
import type { KeyRange } from '../kv/key-range.ts';
import type { Operation } from '../kv/operation.ts';
import type { AccessControl, KnownToken } from './access/access-control.ts';
import type { AuditedRequest } from './access/audit.ts';
import { auditedName, namesIn, namesInRefused } from './access/audited-names.ts';
import type { ApiContext } from './api-context.ts';

/** A permission check that a request must pass, such as `mayReadLeases`. */
export type Right = (rules: Rules) => boolean;

/** Why a caller is not served. With `tokensUnknown`, this replica cannot judge the token yet. */
export type Denial =
  | { readonly type: 'noToken' | 'invalidToken' | 'tokensUnknown' | 'forbidden' }
  /** The caller sent no token, and its certificate is invalid or names no user or token. */
  | { readonly type: 'badCertificate' | 'unknownName'; readonly why: string }
  | { readonly type: 'overRate'; readonly ratePerSecond: number; readonly waitS: number };

export interface Origin {
  /** What the request has sent as its token. */
  readonly secret: string | undefined;
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** The name of the request in the audit; `undefined` if the port does not know it. */
  readonly operation: string | undefined;
}

/** What a line of the audit is about: a write, or the names of keys, locks, leases or members. */
export type Subject = Operation | readonly string[];

type AuditedResult = Pick<AuditedRequest, 'status' | 'revision' | 'isReplayed'>;

/** A permission check that every valid token passes. */
export const anyRules: Right = () => true;

/** Whether the rules allow anything on any key. It can be asked before a request is read. */
export const hasKeys: Right = (rules) => rules.some((rule) => 'keys' in rule || 'range' in rule);

/** The right to propose this command. It is checked again when the command is applied. */
export function mayPropose(command: Parameters<typeof mayDo>[1]): Right {
  // A command that names no key, such as the deletion of an empty range, breaks no rule. A token
  // without rules must not take a slot of the log even with that.
  return (rules) => rules.length > 0 && mayDo(rules, command);
}

type Api = Pick<ApiContext, 'access' | 'audit' | 'catchUp' | 'onLimit'>;

export class Caller {
  readonly #api: Api;
  readonly #origin: Origin;
  /** Whether access control was on when the request arrived, or when it last caught up. */
  #wasOn = false;
  #token: KnownToken | undefined;
  #requestId: string | undefined;
  #admittedFor: Right = anyRules;
  #admittedWith: Rules | undefined;
  #needs: Set<Right> | undefined;

  constructor(api: Api, origin: Origin) {
    this.#api = api;
    this.#origin = origin;
    this.#identify();
  }

  /**
   * The caller's token as first resolved; `undefined` if it has no valid one, or access control is
   * off. A request that arrived before access control was turned on needs its token from then on.
   */
  get token(): KnownToken | undefined {
    if (!this.#wasOn && this.#access.isOn) this.#token ??= this.sentToken;
    // A password change revokes the user's token, but not the user's certificate.
    const byCertificate = this.#origin.secret === undefined ? this.#token : undefined;
    if (byCertificate && !this.#access.currentOf(byCertificate))
      this.#token = this.sentToken ?? byCertificate;
    return this.#token;
  }

  /** Access control was on, and the request has no valid token. It may only use what is public. */
  get isStranger(): boolean {
    return this.#wasOn && this.#token === undefined;
  }

  get hasSentSecret(): boolean {
    return this.#origin.secret !== undefined;
  }

  /** Whether the caller sent a token, valid or not, or a certificate with a name. */
  get hasCredentials(): boolean {
    const { secret, socket } = this.#origin;
    return (secret ?? clientNameOf(socket)) !== undefined;
  }

  /**
   * The token of the request if it is valid now, even while access control is off. A request without
   * one acts as the user that its certificate names.
   */
  get sentToken(): KnownToken | undefined {
    const { secret, socket } = this.#origin;
    return secret === undefined
      ? this.#access.tokenNamed(clientNameOf(socket))
      : this.#access.tokenWith(secret);
  }

  get address(): string | undefined {
    return this.#origin.socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '');
  }

  /** The current version of the caller's token; `undefined` if there is none or it was revoked. */
  get currentToken(): KnownToken | undefined {
    return this.token && this.#access.currentOf(this.token);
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
    return issuedRevision === undefined ? { name } : { name, issuedRevision };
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
    if (this.token === undefined && this.#origin.secret === undefined)
      return denialWithoutToken(this.#origin.socket);
    return { type: this.currentToken === undefined ? 'invalidToken' : 'forbidden' };
  }

  /** Whether `admit` would refuse the caller because of its token or its rules. */
  isInDoubt(right: Right): boolean {
    return this.isStranger || !this.has(right);
  }

  /**
   * Calls `done` when this replica has caught up, or cannot. The caller is then identified afresh,
   * so `done` must authorize it again: it may now lack a valid token.
   */
  catchUp(done: () => void): void {
    this.#api.catchUp.wait(() => {
      this.#identify();
      done();
    });
  }

  /**
   * Catches up, then tells `done` whether to retry a write that was forbidden, here or in the log,
   * and so had no effect. `judged` is the value that `token` had when the write was denied.
   */
  recheckRights(
    right: Right,
    judged: KnownToken | undefined,
    done: (isAllowed: boolean) => void,
  ): void {
    this.catchUp(() => done(this.token !== judged && this.has(right)));
  }

  /** The first check of a request that is not public. It counts against the rate of the token. */
  admit(right: Right): Denial | undefined {
    const { token } = this;
    this.#admittedFor = right;
    this.#admittedWith = token?.rules;
    if (token === undefined) {
      if (!this.isStranger) return undefined;
      if (!this.#access.knowsTokens && this.hasCredentials) return { type: 'tokensUnknown' };
      return this.denial;
    }
    const waitS = this.#access.countRequest(token);
    if (waitS > 0) {
      this.#api.onLimit('ratePerSecond');
      return { type: 'overRate', ratePerSecond: token.ratePerSecond ?? 0, waitS };
    }
    return right(token.rules) ? undefined : { type: 'forbidden' };
  }

  /** Counts a further message of a stream. Returns how many ms the next one has to wait. */
  countMessage(): number {
    return this.token === undefined ? 0 : this.#access.countMessage(this.token);
  }

  has(right: Right): boolean {
    const { rules } = this;
    return rules === undefined || right(rules);
  }

  /** A stream or a wait depends on this right, until the returned function is called. */
  needs(right: Right): () => void {
    (this.#needs ??= new Set()).add(right);
    return () => this.#needs?.delete(right);
  }

  /** A stream depends on the right to all keys of the range that the caller may read now. */
  needsReadable(range: KeyRange): void {
    const parts = readableParts(this.rules ?? ADMIN_RULES, range);
    this.needs((rules) => parts.every((part) => mayReadRange(rules, part) === 'all'));
  }

  /**
   * Whether the caller has lost its token, the right for which it was admitted, or one that it
   * `needs`. A replica that is catching up may learn of a change long after it happened.
   */
  hasLostAccess(): boolean {
    if (this.isStranger || this.rules === undefined) return false;
    const rules = this.currentToken?.rules;
    if (rules === undefined) return true;
    if (rules !== this.#admittedWith && !this.#admittedFor(rules)) return true;
    return this.#needs !== undefined && ![...this.#needs].every((right) => right(rules));
  }

  /** Writes the audit entry for a change, whether it was made or not. */
  recordChange(subject: Subject, result: AuditedResult): void {
    const names = 'type' in subject ? namesIn(subject) : subject;
    this.#api.audit.record(this.#audited(names, result));
  }

  /** Writes the audit entry for a request that was refused because of its token. */
  recordRefusal(subject: Subject, status: number): void {
    const names = 'type' in subject ? namesInRefused(subject) : subject;
    this.#api.audit.recordRefusal(this.#audited(names, { status }));
  }

  get #access(): AccessControl {
    return this.#api.access;
  }

  /** Resolves the caller's token. One revoked meanwhile is kept, for the audit and for `denial`. */
  #identify(): void {
    this.#wasOn = this.#access.isOn;
    this.#token = this.#wasOn ? (this.sentToken ?? this.#token) : undefined;
  }

  #audited(names: readonly string[], result: AuditedResult): AuditedRequest {
    const { operation } = this.#origin;
    // A change of the tokens needs a token also while access control is off.
    const name = (this.token ?? this.sentToken)?.name;
    const token = name === undefined ? undefined : auditedName(name);
    return { requestId: this.requestId, client: this.address, token, operation, names, ...result };
  }
}

function denialWithoutToken(socket: object): Denial {
  const [name, problem] = [clientNameOf(socket), certificateProblemOf(socket)];
  if (name !== undefined) {
    const why = `the client certificate is for ${JSON.stringify(name)}, which is no user and no token`;
    return { type: 'unknownName', why };
  }
  if (problem === undefined) return { type: 'noToken' };
  return { type: 'badCertificate', why: `the client certificate is refused: ${problem}` };
}
