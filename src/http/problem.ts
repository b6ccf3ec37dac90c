/**
 * HTTP error responses, as RFC 9457 problem details. They never contain a value from the store.
 *
 * Validation code throws a `Problem`, and `HttpExchange.attempt` turns it into the response.
 * Asynchronous callbacks call `refuse` instead. `Problem` does not extend `Error`, because
 * capturing a stack trace would cost more than the rest of a 404.
 */
import type { Notice } from '../notices/notice.ts';

/** The HTTP status and title for each error code. */
const KINDS = {
  malformed_request: [400, 'The request is not valid HTTP'],
  http_version: [400, 'This version of HTTP is not supported'],
  invalid_host: [400, 'The Host header is missing or invalid'],
  invalid_header: [400, 'A header is invalid'],
  invalid_target: [400, 'The request target is invalid'],
  invalid_key: [400, 'The key is invalid'],
  key_too_long: [400, 'The key is too long'],
  unknown_parameter: [400, 'The query parameter is unknown'],
  repeated_parameter: [400, 'A query parameter appears more than once'],
  invalid_parameter: [400, 'A query parameter is invalid'],
  invalid_condition: [400, 'A condition is invalid'],
  invalid_cursor: [400, 'The cursor is not valid for this request'],
  future_revision: [400, 'The store has not reached this revision yet'],
  invalid_body: [400, 'This request must not have a body'],
  invalid_json: [400, 'The JSON in the body is invalid'],
  not_supported: [400, 'This request does not support that'],
  unauthorized: [401, 'A valid token is required'],
  forbidden: [403, 'The token does not allow this'],
  lease_expired: [404, 'The lease does not exist or has expired'],
  lock_free: [404, 'No client holds the lock'],
  key_not_found: [404, 'The key does not exist'],
  token_not_found: [404, 'The token does not exist'],
  user_not_found: [404, 'The user does not exist'],
  quota_not_found: [404, 'The quota does not exist'],
  destination_not_found: [404, 'The backup destination does not exist'],
  slot_not_found: [404, 'The log has nothing in this slot'],
  route_not_found: [404, 'There is no such path'],
  method_not_allowed: [405, 'This path does not support the method'],
  request_timeout: [408, 'The request did not arrive in time'],
  transfer_refused: [409, 'Leadership was not transferred'],
  membership_refused: [409, 'The membership was not changed'],
  access_refused: [409, 'Access control was not changed'],
  level_too_low: [409, 'The level of the cluster is too low for this request'],
  key_absent: [409, 'The key whose value or lifetime should be kept does not exist'],
  lease_exists: [409, 'A lease with this id exists'],
  token_exists: [409, 'A token with this name exists'],
  too_many_tokens: [409, 'There are too many tokens'],
  too_many_quotas: [409, 'There are too many quotas'],
  too_many_destinations: [409, 'There are too many backup destinations'],
  lock_held: [409, 'Another client holds the lock'],
  not_a_number: [409, 'The value is not a number'],
  wrong_type: [409, 'The value does not fit the type of the key'],
  ambiguous_time: [409, 'The time matches several revisions'],
  compacted: [410, 'This part of the history is no longer kept'],
  condition_failed: [412, 'The condition does not hold'],
  stale_fence: [412, 'The fencing token is not current'],
  guards_failed: [412, 'A guard does not hold'],
  value_too_large: [413, 'The body is too large'],
  too_many_keys: [413, 'The request would change too many keys'],
  too_many_scanned: [413, 'The transaction would scan too many keys'],
  transaction_too_large: [413, 'The transaction has too many parts'],
  result_too_large: [413, 'The transaction would read too much'],
  unsupported_media_type: [415, 'The content type is not supported'],
  content_encoding: [415, 'Encoded bodies are not supported'],
  expectation_failed: [417, 'The expectation is not supported'],
  foreign_host: [421, 'This host name is not allowed for browsers'],
  idempotency_mismatch: [422, 'The `Idempotency-Key` was used for a different request'],
  // Not 409 or 413: released clients take those as proof that no earlier attempt will be applied.
  quota_exceeded: [422, 'The write would exceed a quota'],
  too_many_requests: [429, 'The token has sent too many requests'],
  headers_too_large: [431, 'The headers are too large'],
  internal: [500, 'The replica failed to process the request'],
  no_leader: [503, 'No leader is known'],
  overloaded: [503, 'The replica is overloaded'],
  deadline: [503, 'The request timed out before anything was done'],
  lock_queue_full: [503, 'Too many clients are waiting for the lock'],
  too_many_leases: [503, 'There are too many leases'],
  idempotency_full: [503, 'No more responses can be stored for retries'],
  too_stale: [503, 'The data of this replica is too old'],
  not_ready: [503, 'The replica is not ready'],
  removed: [503, 'The replica is no longer a member of the cluster'],
  closing: [503, 'The replica is shutting down'],
  disk_full: [507, 'The disks are nearly full'],
  memory_full: [507, 'The memory is nearly full'],
  timed_out: [504, 'The request timed out; it may still be applied'],
  interrupted: [504, 'The replica was interrupted; the request may have been applied'],
  leader_lost: [504, 'The leader did not respond; the request may have been applied'],
  stepped_down: [504, 'The leader stepped down; the request may still be applied'],
} as const satisfies Record<string, readonly [number, string]>;

export type ProblemCode = keyof typeof KINDS;

export type Json =
  | string
  | number
  | boolean
  | null
  | Notice
  | readonly Json[]
  | { readonly [name: string]: Json | undefined };

interface ProblemOptions {
  /** Extra fields for the error's JSON body. */
  readonly extra?: Readonly<Record<string, Json>>;
  /** Extra response headers, as a flat array of names and values. */
  readonly headers?: readonly string[];
  /**
   * Set to hide cluster details from the caller. The response omits the revision and the leader,
   * and uses this request id, because the usual sequential ids reveal the request count.
   */
  readonly privateId?: string;
}

const RETRY_AFTER_S = '1';

export class Problem {
  readonly status: number;
  readonly title: string;
  readonly code: ProblemCode;
  readonly detail: string;
  readonly extra: Readonly<Record<string, Json>>;
  readonly headers: readonly string[];
  readonly #options: ProblemOptions;

  constructor(code: ProblemCode, detail: string, options: ProblemOptions = {}) {
    [this.status, this.title] = KINDS[code];
    this.code = code;
    this.detail = detail;
    this.#options = options;
    this.extra = options.extra ?? {};
    const retry = this.status === 503 ? ['Retry-After', RETRY_AFTER_S] : [];
    this.headers = [...retry, ...(options.headers ?? [])];
  }

  get privateId(): string | undefined {
    return this.#options.privateId;
  }

  /** Returns a copy of the problem whose response hides cluster details. */
  privately(privateId: string): Problem {
    return new Problem(this.code, this.detail, { ...this.#options, privateId });
  }

  /** Returns a copy of the problem with extra JSON fields. */
  with(extra: Readonly<Record<string, Json>>): Problem {
    const options = { ...this.#options, extra: { ...this.extra, ...extra } };
    return new Problem(this.code, this.detail, options);
  }

  withDetail(detail: string): Problem {
    return new Problem(this.code, detail, this.#options);
  }

  /** Whether the write may have been applied. */
  get outcome(): 'not_applied' | 'unknown' {
    return this.status === 504 || this.status === 500 ? 'unknown' : 'not_applied';
  }

  /** Whether a retry may succeed and is safe, even if the request is not idempotent. */
  get retryable(): boolean {
    const { code, status } = this;
    return status === 503 || status === 429 || status === 408 || code === 'lock_held';
  }
}

/** An error whose `code` has several causes, which `reasonCode` tells apart. */
export function problemOf(
  code: ProblemCode,
  reasonCode: Notice,
  options: Pick<ProblemOptions, 'headers'> = {},
): Problem {
  return new Problem(code, reasonCode.text, { ...options, extra: { reasonCode } });
}

/** Narrows a caught value to a `Problem`. Anything else is a bug, and is rethrown. */
export function asProblem(thrown: unknown): Problem {
  if (thrown instanceof Problem) return thrown;
  throw thrown;
}

export const PROBLEM_TYPE = 'application/problem+json';

/** HTTP error statuses that leave it unknown whether an earlier attempt of a write was applied. */
const UNDECIDED: ReadonlySet<number> = new Set([408, 429, 503, 507]);

/** Serializes a `Problem` as JSON. An `Idempotency-Key` makes even a 504 safe to retry. */
export function renderProblem(
  problem: Problem,
  requestId: string,
  leader: string | undefined,
  hasIdempotencyKey = false,
): string {
  // A quota's refusal is not stored, so a delayed attempt may still find room.
  const isUndecided =
    hasIdempotencyKey && (UNDECIDED.has(problem.status) || problem.code === 'quota_exceeded');
  return JSON.stringify({
    type: `urn:synod:problem:${problem.code}`,
    title: problem.title,
    status: problem.status,
    detail: problem.detail,
    code: problem.code,
    outcome: isUndecided ? 'unknown' : problem.outcome,
    ...(isUndecided ? { attempt: problem.outcome } : {}),
    retryable: problem.retryable || (hasIdempotencyKey && problem.status === 504),
    requestId,
    leader: leader ?? null,
    ...problem.extra,
  });
}

/** The subject and unit of each limit, for error messages. */
const LIMITED: Readonly<Record<string, readonly [what: string, unit: string]>> = {
  chunkExtensionBytes: ['the body', 'bytes of chunk extensions'],
  contentTypeBytes: ['the `Content-Type`', 'bytes'],
  headerFields: ['the request', 'headers'],
  jsonBytes: ['the body', 'bytes'],
  keyBytes: ['the key', 'bytes'],
  queryParameters: ['the query', 'parameters'],
  resultBytes: ['the result of the transaction', 'bytes'],
  transactionBytes: ['the body', 'bytes'],
  transactionParts: ['the transaction', 'guards and actions'],
  transactionRanges: ['the transaction', 'guards and actions on a range'],
  valueBytes: ['the value', 'bytes'],
};

export function tooLarge(
  code: ProblemCode,
  limit: string,
  max: number,
  actual: number,
  options: ProblemOptions & { readonly place?: string } = {},
): Problem {
  const { place, ...rest } = options;
  const [what, unit] = LIMITED[limit] ?? ['the request', limit];
  const whose = place === undefined ? what : `${what} of \`${place}\``;
  const detail = `${whose} has ${actual} ${unit}; at most ${max} are allowed (\`${limit}\`)`;
  return new Problem(code, detail, {
    ...rest,
    extra: { limit, max, actual },
  });
}

export function kindOf(code: ProblemCode): readonly [status: number, title: string] {
  return KINDS[code];
}
