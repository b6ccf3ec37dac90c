/**
 * Sends a request, failing over from replica to replica until one can serve it.
 *
 * Idempotent requests are retried: reads, and writes with an `Idempotency-Key`. Any other write is
 * retried only if the previous attempt definitely had no effect.
 */
import {
  DECIDED,
  type Failed,
  failureOf,
  isDecided,
  noAnswer,
  refusalOf,
  unsent,
} from './attempt.ts';
import { Causes } from './cause.ts';
import { Cutoff, pause } from './cutoff.ts';
import { Debts } from './debts.ts';
import { Endpoints } from './endpoints.ts';
import { Aborted, errorOf, type Outcome } from './errors.ts';
import type { Key } from './names.ts';
import { OverdueAttempts, type Tried } from './overdue-attempts.ts';
import { Patience, ReadinessProbes } from './readiness-probes.ts';
import { BufferedResponse, StreamedResponse } from './responses.ts';
import { TokenRotation } from './token-rotation.ts';
import type { PlainRequest, PlainResponse, Transport } from './transport.ts';

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

export interface CallOptions {
  /** Aborts the call. */
  readonly signal?: AbortSignal | undefined;
  /** The total timeout across all attempts. Defaults to the one passed to `connect`. */
  readonly timeoutMs?: number | undefined;
}

export interface Request extends CallOptions {
  readonly method: string;
  /** The percent-encoded path, without the query. */
  readonly path: string;
  /** Query parameters. `true` sends one without a value; `false` and `undefined` omit it. */
  readonly query?: Query | undefined;
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  /** Whether the request is idempotent, and so safe to retry. */
  readonly isRetryable: boolean;
  /** Marks a request that changes nothing, whatever its method. */
  readonly isRead?: boolean | undefined;
  /** The idempotency key. `true` generates one per call, shared by all of its attempts. */
  readonly idempotencyKey?: string | boolean | undefined;
  /** Set if an earlier call may have taken effect, as when the caller reuses an idempotency key. */
  readonly isContinued?: boolean | undefined;
  /** The timeout of the first attempt. It doubles with each retry. */
  readonly attemptMs?: number | undefined;
  /** How long the server may block, for example waiting for a lock. Added to the timeouts. */
  readonly waitMs?: number | undefined;
  /** Marks a stream that the caller resumes elsewhere, so it is cut if its replica is not ready. */
  readonly isResumable?: boolean | undefined;
  /** Marks a stream that the caller reopens, so it is cut when there is a new token. */
  readonly followsToken?: boolean | undefined;
  /** Marks a wait that the caller begins again after `TokenEnded`, which it gets in place of a retry. */
  readonly outlivesToken?: boolean | undefined;
  /** Lets an attempt use the call's whole remaining timeout once it has connected. */
  readonly isPatient?: boolean | undefined;
  /** An HTTP status of 300 or above to treat as a result rather than a failure. */
  readonly expectedStatus?: number | undefined;
  /** Aborts the request as soon as `close` is called, instead of after lock holders clean up. */
  readonly endsFirst?: boolean | undefined;
}

export interface RequestsOptions {
  readonly transport: Transport;
  /** Closes the transport when the client closes. */
  readonly close: (() => void) | undefined;
  readonly timeoutMs: number;
  readonly token: string | (() => string | Promise<string>) | undefined;
  readonly tokenGraceMs: number | undefined;
  readonly tokenTimeoutMs: number | undefined;
  readonly hasCertificate: boolean;
}

const KEY_BYTES = 16;
const ATTEMPT_MS = 2_000;
const MAX_ATTEMPT_MS = 60_000;
/** A large write takes longer to send and to apply, so its attempts get more time. */
const BODY_BYTES_PER_MS = 128;
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 500;
/** A retry with less time would only turn a refused write into one that may have happened. */
const MIN_RETRY_MS = 20;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** A wrong date must neither silence a watch for good nor overflow a timer. */
const MAX_RETRY_AFTER_MS = 300_000;
/** The maximum time to retry: the server remembers an `Idempotency-Key` for ten minutes. */
const RETRIED_MS = 480_000;
/** How often one call is retried with a newer token. A function may return another every time. */
const NEWER_TOKENS = 3;
/** A replica refuses a token within 2 s. If it takes longer, it had accepted the token at first. */
const REFUSAL_MS = 2_500;
/** A JWT ends by itself, at a time that its issuer and a replica read from different clocks. */
const JWT_GRACE_MS = 10_000;
const JWT = /^\s*[\w-]+\.[\w-]+\.[\w-]+\s*$/;
/** Error codes for which a retry would fail in the same way. */
const HOPELESS: ReadonlySet<string> = new Set(['certificate', 'no_tls']);
/** HTTP statuses of transient failures: a retry may succeed later, or at another replica. */
const TEMPORARY: ReadonlySet<number | undefined> = new Set([
  undefined,
  408,
  429,
  500,
  502,
  503,
  504,
]);

interface Outgoing {
  readonly endpoint: string;
  readonly authorization: string | undefined;
  readonly sentAtMs: number;
  readonly cutoff: Cutoff;
}

type Endings = readonly (AbortSignal | undefined)[];

type Read<T> = (response: PlainResponse, sent: Outgoing) => Promise<T>;

interface Attempt<T> {
  readonly endpoint: string;
  readonly headers: PlainRequest['headers'];
  readonly limitMs: number;
  /** Extra time granted to an attempt that has already connected when its timeout expires. */
  readonly extraMs: number;
  /** Set if the server may block. */
  readonly patience: Patience | undefined;
  readonly read: Read<T>;
  readonly endings: Endings;
}

/** A lease or a lock that has not been released. */
export interface Holder {
  /** Aborts the holder's signal. */
  notify(code: 'released' | 'client_closed'): void;
  /** A release of its own must not overtake this one, whose caller would get `LeaseLost`. */
  releaseAfter(request: Promise<unknown>): void;
  close(): Promise<void>;
}

/** The token was valid when a wait began, and has expired or was revoked since. */
export class TokenEnded extends Error {}

export class Requests {
  /** The key of each election that this client has won and not released, with its lease. */
  readonly elections = new Map<Key, string>();
  readonly #endpoints: Endpoints;
  readonly #probes: ReadinessProbes;
  readonly #rotation: TokenRotation | undefined;
  readonly #options: RequestsOptions;
  readonly #closing = new AbortController();
  readonly #closed = new AbortController();
  readonly debts = new Debts(this.#closed.signal);
  /** End of the grace period for a rejected token. `undefined` while the token is accepted. */
  #graceEndsMs: number | undefined = 0;
  /** Held leases and locks, indexed so that a release request can be matched to its holder. */
  readonly #holders = new Map<string, Holder>();

  constructor(urls: readonly string[], options: RequestsOptions) {
    this.#endpoints = new Endpoints(urls);
    this.#probes = new ReadinessProbes(this.#endpoints, options.transport);
    const { token, transport } = options;
    this.#rotation = typeof token === 'function' ? new TokenRotation(token, transport) : undefined;
    this.#options = options;
  }

  get hasCredentials(): boolean {
    return this.#options.token !== undefined || this.#options.hasCertificate;
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  /** Aborts as soon as `close` is called. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Registers a lease or lock and the requests that release it. Returns an unregister function. */
  hold(holder: Holder, endings: readonly Request[]): () => void {
    const targets = endings.map(targetOf);
    for (const target of targets) this.#holders.set(target, holder);
    if (this.isClosed) queueMicrotask(() => void this.close());
    return () => {
      // Remove only our own entries: a lost lease's id may now belong to a new holder.
      for (const target of targets)
        if (this.#holders.get(target) === holder) this.#holders.delete(target);
    };
  }

  /** Notifies all holders, releases their leases and locks, and aborts in-flight requests. */
  async close(): Promise<void> {
    const reason = new Error('the client was closed');
    const holders = [...new Set(this.#holders.values())];
    this.#closing.abort(reason);
    for (const holder of holders) holder.notify('client_closed');
    await Promise.allSettled(holders.map((holder) => holder.close()));
    await this.debts.untilTried();
    this.#closed.abort(reason);
    this.#options.close?.();
  }

  #endOf({ endsFirst = false }: Request): AbortSignal {
    return (endsFirst ? this.#closing : this.#closed).signal;
  }

  /** Makes later requests go to another replica. */
  leave(endpoint: string): void {
    this.#endpoints.leave(endpoint, false);
  }

  /** Sends a request, and resolves when the whole response has arrived. */
  ask(request: Request): Promise<BufferedResponse> {
    const holder = request.method === 'DELETE' ? this.#holders.get(targetOf(request)) : undefined;
    holder?.notify('released');
    const response = this.#untilResponse(request, readWhole);
    holder?.releaseAfter(response);
    return response;
  }

  /** Opens a stream. Once the headers arrive, timeouts stop applying but the signal still does. */
  open(request: Request): Promise<StreamedResponse> {
    return this.#untilResponse(
      { endsFirst: true, ...request },
      (response, { authorization, cutoff, endpoint }) => {
        if (request.followsToken === true)
          this.#rotation?.guard(cutoff, { authorization, endpoint });
        cutoff.limit(undefined);
        return Promise.resolve(new StreamedResponse(endpoint, response, cutoff));
      },
    );
  }

  #untilResponse<T>(given: Request, read: Read<T>): Promise<T> {
    const request = withKey(given);
    // A wait for a lock has its own way to leave a replica, and must wait at only one.
    if (!hasKey(request) || canMove(request)) return this.#retry(request, read);
    const overdue = new OverdueAttempts<T>();
    return overdue.resultOf(this.#retry(request, read, overdue));
  }

  async #retry<T>(request: Request, read: Read<T>, overdue?: OverdueAttempts<T>): Promise<T> {
    const { isRetryable, signal, timeoutMs = this.#options.timeoutMs } = request;
    const { token, tokenTimeoutMs } = this.#options;
    const isWrite = isWriting(request);
    const isKeyed = hasKey(request);
    let untilMs = performance.now() + (isKeyed ? Math.min(timeoutMs, RETRIED_MS) : timeoutMs);
    let latestMs = untilMs + (request.waitMs ?? 0);
    let outcome: Outcome = request.isContinued === true ? 'unknown' : 'not_applied';
    const endings = [signal, this.#endOf(request), overdue?.signal];
    /** After this time, the server may have forgotten an attempt that took effect. */
    let forgottenMs = outcome === 'unknown' ? performance.now() + RETRIED_MS : Infinity;
    const awaitToken = async (asked: PromiseLike<unknown>): Promise<unknown> => {
      const beganMs = performance.now();
      const limitMs =
        tokenTimeoutMs === undefined
          ? Math.min(untilMs - beganMs, RETRIED_MS)
          : Math.min(tokenTimeoutMs, forgottenMs - beganMs, MAX_TIMER_MS);
      const text = await inTime(asked, { endings, outcome, limitMs });
      if (tokenTimeoutMs === undefined || untilMs === Infinity) return text;
      const waitedMs = Math.max(0, Math.min(performance.now() - beganMs, forgottenMs - untilMs));
      untilMs += waitedMs;
      latestMs += waitedMs;
      return text;
    };
    const currentToken = (): unknown => {
      const asked = typeof token === 'function' ? token() : token;
      return isPending(asked) ? awaitToken(asked) : asked;
    };
    let refusals = 0;
    const causes = new Causes();
    const patience = (request.waitMs ?? 0) > 0 ? new Patience(timeoutMs) : undefined;
    for (let tries = 1; ; tries += 1) {
      const asked = currentToken();
      const text = isPending(asked) ? await asked : asked;
      // Send nothing after an abort, including one that cut the backoff short.
      throwIfEnded(endings, outcome);
      const endpoint = this.#endpoints.current;
      const beganMs = performance.now();
      const wantedMs = attemptMs(request, tries, timeoutMs);
      const limitMs = Math.max(0, Math.min(wantedMs, untilMs - beganMs));
      const headers = headersOf(request, text);
      const leftMs = Math.min(untilMs - beganMs - limitMs, RETRIED_MS);
      const isPatient = request.isPatient === true || overdue !== undefined;
      const extraMs = isPatient ? Math.max(0, leftMs) : (request.waitMs ?? 0);
      const attempt = { endpoint, headers, limitMs, extraMs, patience, read, endings };
      const tried = await (overdue?.run((onOverdue) => this.#try(request, attempt, onOverdue)) ??
        this.#try(request, attempt));
      if (tried.type === 'succeeded') return tried.value;
      const { failed } = tried;
      const tookMs = performance.now() - beganMs;
      const wasShortened = limitMs < wantedMs;
      const cause = causes.add({ endpoint, failed, isWrite, tookMs, wasShortened });
      if (isWrite) outcome = outcomeOfAll(failed, outcome);
      if (outcome === 'unknown') forgottenMs = Math.min(forgottenMs, beganMs + RETRIED_MS);
      throwIfEnded(endings, outcome);
      const hasArrived = !failed.isSilent || failed.outcome !== 'not_applied';
      // Waiting for a lock does not count against the timeout, unless the cluster is silent.
      if (!failed.isSilent) patience?.heard();
      const silentMs = Math.min(tookMs, patience?.silentMs ?? 0);
      if (hasArrived) untilMs = Math.min(latestMs, untilMs + tookMs - silentMs);
      const hasWaited = (request.waitMs ?? 0) > 0 && tookMs > REFUSAL_MS;
      if (hasWaited && failed.status === 401) {
        this.#graceEndsMs = undefined;
        if (request.outlivesToken === true) throw new TokenEnded();
      }
      // A secret may end while its request is under way, above all during a wait for a lock.
      const mayBeOutdated = isRefusedToken(failed) && (refusals += 1) <= NEWER_TOKENS;
      const isTemporary =
        TEMPORARY.has(failed.status) ||
        this.#awaitsToken(failed, text) ||
        (mayBeOutdated && (await currentToken()) !== text);
      if (!isTemporary) throw errorOf({ ...failed, outcome });
      this.#endpoints.leave(endpoint, failed.isSilent);
      const wasEverywhere = tries >= this.#endpoints.all.length;
      const waitMs = wasEverywhere || failed.status === 429 ? pauseAfter(failed, tries) : 0;
      const mayRetry = isRetryable || failed.outcome === 'not_applied';
      const isHopeless = wasEverywhere && HOPELESS.has(failed.code);
      if (!mayRetry || isHopeless) throw errorOf({ ...cause, outcome });
      if (performance.now() + waitMs < untilMs) {
        if (waitMs === 0) continue;
        await pause(waitMs, ...endings);
        if (performance.now() + MIN_RETRY_MS <= untilMs) continue;
      } else if (failed.status === 429 && request.followsToken === true) {
        // A mirror reopens its stream right after a failure, which would defeat `Retry-After`.
        await pause(Math.max(0, untilMs - performance.now()), ...endings);
      }
      throwIfEnded(endings, outcome);
      throw errorOf({ ...(causes.response ?? cause), outcome });
    }
  }

  /** Whether to retry a 401. After a token is rotated, its file may take a moment to be updated. */
  #awaitsToken({ status }: Failed, refused: unknown): boolean {
    if (status !== 401) return false;
    const { token, tokenGraceMs } = this.#options;
    const isRenewed = typeof token === 'function' && JWT.test(String(refused));
    this.#graceEndsMs ??= performance.now() + (tokenGraceMs ?? (isRenewed ? JWT_GRACE_MS : 0));
    return performance.now() < this.#graceEndsMs;
  }

  async #try<T>(
    request: Request,
    attempt: Attempt<T>,
    onOverdue?: (failed: Failed) => void,
  ): Promise<Tried<T>> {
    const { body, expectedStatus, isContinued, method } = request;
    const { endings, endpoint, extraMs, headers, read } = attempt;
    // Build the URL outside `try`: a failure here is the caller's mistake.
    const url = `${endpoint}${request.path}${queryText(request.query)}`;
    const cutoff = new Cutoff(...endings);
    const longerMs = (): number => (unsent.has(cutoff.signal) ? 0 : extraMs);
    const unanswered = (limitMs: number) => {
      const wasOvertaken = this.#endpoints.hasAnsweredSince(endpoint, sent.sentAtMs);
      return { cutoff, endpoint, limitMs, wasOvertaken };
    };
    cutoff.limit(attempt.limitMs, () => {
      if (longerMs() > 0) onOverdue?.(noAnswer(unanswered(attempt.limitMs)));
      return longerMs();
    });
    if (canMove(request)) this.#probes.guard(endpoint, cutoff, attempt.patience);
    const { authorization } = headers;
    const sent = { endpoint, authorization, sentAtMs: performance.now(), cutoff };
    try {
      const options = { method, headers, body: bodyOf(body), signal: cutoff.signal } as const;
      const fetched = this.#options.transport(url, options);
      const response = await cutoff.race(fetched);
      this.#endpoints.noteAnswer(endpoint, sent.sentAtMs);
      this.#endpoints.follow(response.headers.get('synod-leader'));
      // Replicas never redirect, so a redirect counts as a failure.
      if (response.status < 300 || response.status === 304 || response.status === expectedStatus) {
        this.#graceEndsMs = undefined;
        return { type: 'succeeded', value: await read(response, sent) };
      }
      if (DECIDED.has(response.status)) this.#graceEndsMs = undefined;
      const refusal = await readWhole(response, sent);
      return { type: 'failed', failed: refusalOf(refusal, endpoint, isContinued !== true) };
    } catch (error) {
      cutoff.release();
      const limitMs = Math.min(
        attempt.limitMs + longerMs(),
        canMove(request) ? performance.now() - sent.sentAtMs : Infinity,
      );
      return { type: 'failed', failed: failureOf(error, unanswered(limitMs)) };
    }
  }
}

/** A write gets a 403 if its secret is revoked between its arrival and its slot. */
function isRefusedToken({ status }: Failed): boolean {
  return status === 401 || status === 403;
}

/** Whether a request may wait for long, and could do so at another replica. */
function canMove({ isResumable = false, isRetryable, waitMs = 0 }: Request): boolean {
  return isResumable || (isRetryable && waitMs > 0);
}

function targetOf({ headers, path }: Request): string {
  return `${path} ${headers?.['fence'] ?? ''}`;
}

function hasKey({ headers }: Request): boolean {
  return headers?.['idempotency-key'] !== undefined;
}

function withKey(request: Request): Request {
  const { headers, idempotencyKey = false } = request;
  if (idempotencyKey === false) return request;
  const key = idempotencyKey === true ? newKey() : idempotencyKey;
  return { ...request, headers: { ...headers, 'idempotency-key': key } };
}

/** Generates an idempotency key. Avoids `crypto.randomUUID`, which plain HTTP pages lack. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

function headersOf(request: Request, token: unknown): PlainRequest['headers'] {
  const headers = new Map<string, string>();
  for (const [name, value] of Object.entries(request.headers ?? {})) {
    if (value !== undefined) headers.set(name.toLowerCase(), value);
  }
  // This client can fail over, so ask a partitioned replica to fail fast.
  const prefer = headers.get('prefer');
  headers.set('prefer', prefer === undefined ? 'require-leader' : `${prefer}, require-leader`);
  if (typeof token === 'string') headers.set('authorization', `Bearer ${token.trim()}`);
  else if (token !== undefined) throw new TypeError('the function `token` must return a string');
  const isPlain = [...headers].every(
    ([name, text]) => /^[\w-]+$/.test(name) && /^[ -~]*$/.test(text),
  );
  // Leave unusual headers to `Headers`, which throws on invalid ones.
  return Object.fromEntries(isPlain ? headers : new Headers([...headers]));
}

function isPending(token: unknown): token is PromiseLike<unknown> {
  return typeof token === 'object' && token !== null && 'then' in token;
}

/** Awaits the token with a timeout, so a hung callback cannot delay reporting a lost lease. */
async function inTime(
  token: PromiseLike<unknown>,
  { endings, outcome, limitMs }: { endings: Endings; outcome: Outcome; limitMs: number },
): Promise<unknown> {
  const cutoff = new Cutoff(...endings);
  cutoff.limit(Math.max(0, limitMs));
  try {
    return await cutoff.race(Promise.resolve(token));
  } catch (error) {
    if (!cutoff.signal.aborted) throw error;
    throwIfEnded(endings, outcome);
    const detail = 'the function `token` did not return in time';
    throw errorOf({ code: 'no_token', detail, outcome, retryable: true });
  } finally {
    cutoff.release();
  }
}

function bodyOf(body: Request['body']): string | Uint8Array<ArrayBuffer> | null {
  if (body === undefined || typeof body === 'string') return body ?? null;
  return isUnshared(body) ? body : new Uint8Array(body);
}

/** A browser's `fetch` refuses bytes in memory that is shared with a worker. */
function isUnshared(bytes: Uint8Array): bytes is Uint8Array<ArrayBuffer> {
  return bytes.buffer instanceof ArrayBuffer;
}

async function readWhole(
  response: PlainResponse,
  { cutoff, sentAtMs }: Outgoing,
): Promise<BufferedResponse> {
  const body = new Uint8Array(await cutoff.race(response.arrayBuffer()));
  cutoff.release();
  return new BufferedResponse(response, body, sentAtMs);
}

export function isWriting({ isRead, method }: Pick<Request, 'isRead' | 'method'>): boolean {
  return isRead !== true && method !== 'GET' && method !== 'HEAD';
}

export function queryText(query: Query = {}): string {
  const parts = Object.entries(query).flatMap(([name, value]) => {
    if (value === undefined || value === false) return [];
    return value === true ? [name] : [`${name}=${encodeURIComponent(value)}`];
  });
  return parts.length === 0 ? '' : `?${parts.join('&')}`;
}

/** The time that a request gets for the size of its body. */
export function sizeMs(body: Request['body']): number {
  return Math.floor((body?.length ?? 0) / BODY_BYTES_PER_MS);
}

function attemptMs(request: Request, tries: number, timeoutMs: number): number {
  const sizedMs = ATTEMPT_MS + sizeMs(request.body);
  // Half of the call's time stays for another replica.
  const firstMs = request.attemptMs ?? Math.max(ATTEMPT_MS, Math.min(sizedMs, timeoutMs / 2));
  const longer = firstMs * 2 ** (tries - 1);
  return Math.min(longer, Math.max(MAX_ATTEMPT_MS, request.attemptMs ?? 0));
}

/** Exponential backoff with jitter, or the `Retry-After` of a 429 if that is longer. */
function pauseAfter({ retryAfterMs, status }: Failed, tries: number): number {
  const toldMs = status === 429 ? Math.min(retryAfterMs, MAX_RETRY_AFTER_MS) : 0;
  const maxMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (tries - 1));
  return Math.max(toldMs, maxMs * (0.5 + Math.random() / 2));
}

function outcomeOfAll(failed: Failed, before: Outcome): Outcome {
  const { outcome } = failed;
  if (before === 'not_applied' || outcome === 'applied') return outcome;
  return before === 'unknown' && isDecided(failed) ? outcome : before;
}

export function throwIfEnded(signals: Endings, outcome: Outcome): void {
  const ended = signals.find((signal) => signal?.aborted);
  if (ended === undefined) return;
  const detail =
    outcome === 'unknown'
      ? 'the call was aborted; the write may have happened'
      : 'the call was aborted';
  throw new Aborted({ code: 'aborted', detail, outcome, retryable: false, cause: ended.reason });
}
