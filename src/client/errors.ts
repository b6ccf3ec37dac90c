/**
 * The client's error classes. `outcome` says whether a write may have been applied, `retryable`
 * whether a retry may succeed, and `code` is the server's error code (docs/guide/http-api.md).
 */
import type { Author, LockClaim } from './authorship.ts';
import { isNotice, type Notice } from './notice.ts';

export type Outcome = 'not_applied' | 'applied' | 'unknown';

export interface Failure {
  readonly code: string;
  /** A human-readable explanation of the problem. */
  readonly detail: string;
  readonly outcome: Outcome;
  readonly retryable: boolean;
  /** The status of the response; `undefined` if there was none. */
  readonly status?: number | undefined;
  /** The revision of the store that the response reflects. */
  readonly revision?: number | undefined;
  /** All fields of the server's response. */
  readonly problem?: Readonly<Record<string, unknown>> | undefined;
  readonly cause?: unknown;
}

export class SynodError extends Error {
  override readonly name: string = 'SynodError';
  readonly code: string;
  readonly detail: string;
  readonly outcome: Outcome;
  readonly retryable: boolean;
  readonly status: number | undefined;
  readonly revision: number | undefined;
  readonly problem: Readonly<Record<string, unknown>>;

  constructor(failure: Failure) {
    super(failure.detail, failure.cause === undefined ? undefined : { cause: failure.cause });
    this.code = failure.code;
    this.detail = failure.detail;
    this.outcome = failure.outcome;
    this.retryable = failure.retryable;
    this.status = failure.status;
    this.revision = failure.revision;
    this.problem = failure.problem ?? {};
  }

  /** Which cause a refusal has, if its `code` has several (docs/guide/codes.md). */
  get reasonCode(): Notice | undefined {
    const { reasonCode } = this.problem;
    return isNotice(reasonCode) ? reasonCode : undefined;
  }
}

/** A write's condition failed, usually due to a concurrent write. Read again before retrying. */
export class ConditionFailed extends SynodError {
  override readonly name = 'ConditionFailed';

  /** The key's current revision; `undefined` for a missing key or a failed transaction. */
  get current(): number | undefined {
    const { current } = this.problem;
    return typeof current === 'number' ? current : undefined;
  }

  /** The zero-based indexes of the transaction guards that failed. */
  get failed(): readonly number[] {
    const { failed } = this.problem;
    return Array.isArray(failed) ? failed.filter((index) => typeof index === 'number') : [];
  }
}

/** Thrown when the token is missing or invalid (401), or lacks permission (403). */
export class NotAllowed extends SynodError {
  override readonly name = 'NotAllowed';
}

/** The requested history is no longer kept. Read the current state and continue from there. */
export class HistoryGone extends SynodError {
  override readonly name = 'HistoryGone';

  get oldestRevision(): number | undefined {
    const { oldestRevision } = this.problem;
    return typeof oldestRevision === 'number' ? oldestRevision : undefined;
  }
}

/** Thrown when another client holds the lock. */
export class LockHeld extends SynodError implements LockClaim {
  override readonly name = 'LockHeld';

  /** The token that holds the lock, if it is known. */
  get author(): Author | undefined {
    const { author } = this.problem;
    return isAuthor(author) ? author : undefined;
  }

  /** The `process` that the holder has named. */
  get process(): string | undefined {
    const named = this.problem['process'];
    return typeof named === 'string' ? named : undefined;
  }
}

function isAuthor(value: unknown): value is Author {
  return typeof value === 'object' && value !== null && 'type' in value;
}

/** Thrown when a lock or lease is no longer held. The former holder must stop its work. */
export class LeaseLost extends SynodError {
  override readonly name = 'LeaseLost';
}

/** Thrown when no attempt had any effect, so the call can be retried safely. */
export class Unavailable extends SynodError {
  override readonly name = 'Unavailable';
}

/** Thrown when a write's outcome is unknown: it may have been applied, or may be applied later. */
export class UnknownOutcome extends SynodError {
  override readonly name = 'UnknownOutcome';
}

/** Thrown when the caller's signal aborts the call. `cause` is the abort reason. */
export class Aborted extends SynodError {
  /** Matches the name of the platform's own abort errors. */
  override readonly name = 'AbortError';
}

/** Creates the error subclass that matches the failure's status and code. */
export function errorOf(failure: Failure): SynodError {
  const { code, outcome, status } = failure;
  if (code === 'stale_fence' || code === 'lease_expired') return new LeaseLost(failure);
  if (status === 412) return new ConditionFailed(failure);
  if (status === 401 || status === 403) return new NotAllowed(failure);
  if (status === 410) return new HistoryGone(failure);
  if (code === 'lock_held') return new LockHeld(failure);
  if (outcome === 'unknown') return new UnknownOutcome(failure);
  return failure.retryable || status === 507 ? new Unavailable(failure) : new SynodError(failure);
}
