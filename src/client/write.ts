/** Options common to all writes: a note, a fencing token and an idempotency key. */
import type { NoteOptions } from './authorship.ts';
import { encodeName } from './names.ts';
import type { CallOptions, Request } from './requests.ts';

/** A fencing token: a lock's name and the number issued to its holder. */
export interface Fence {
  readonly name: string;
  readonly number: number;
}

export interface WriteOptions extends CallOptions, NoteOptions {
  /** A fencing token. The write is applied only if the token's holder still has the lock. */
  readonly fence?: Fence | undefined;
  /**
   * By default each write gets a fresh idempotency key, so a retry cannot apply it twice. Pass your
   * own to retry a write from an earlier call. With `false` no key is sent, and the write is not
   * retried once it may have been applied.
   */
  readonly idempotencyKey?: string | false | undefined;
}

export interface TracedOptions extends WriteOptions {
  /** Adds `trace` to the result: what happened to the write, and when. */
  readonly trace?: boolean | undefined;
}

export type WriteParts = Pick<Request, 'attemptMs' | 'body' | 'headers' | 'query' | 'waitMs'>;

export function writeRequest(
  method: string,
  path: string,
  options: TracedOptions,
  parts: WriteParts = {},
): Request {
  const { fence, note, signal, timeoutMs, trace } = options;
  const idempotencyKey = options.idempotencyKey ?? true;
  const isRetryable = idempotencyKey !== false;
  const isContinued = isRetryable && idempotencyKey !== true;
  const query = {
    ...parts.query,
    ...(note !== undefined && { note }),
    ...(trace !== undefined && { trace }),
  };
  const headers = { ...parts.headers, ...(fence !== undefined && fenceHeader(fence)) };
  // Without a key no retry can follow, so giving up early would gain nothing.
  const isPatient = !isRetryable && parts.waitMs === undefined;
  const retries = { idempotencyKey, isRetryable, isContinued, isPatient };
  return { ...parts, method, path, query, headers, signal, timeoutMs, ...retries };
}

export function fenceHeader({ name, number }: Fence): { readonly fence: string } {
  return { fence: `${encodeName(name)}=${number}` };
}
