/** What all writes have in common: a fence, and a key under which they can be retried. */
import { encodeName } from './names.ts';
import type { CallOptions, Request } from './requests.ts';

/** A lock's name and the number that its holder got. */
export interface Fence {
  readonly name: string;
  readonly number: number;
}

export interface WriteOptions extends CallOptions {
  /** The write is executed only while this is the current fence of its lock. */
  readonly fence?: Fence | undefined;
  /**
   * Each write gets a key of its own, so that it can be retried without taking effect twice. Give
   * one to retry a write of an earlier call. With `false` there is none, and the write is not
   * retried once it may have happened.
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
  const { fence, signal, timeoutMs, trace } = options;
  const idempotencyKey = options.idempotencyKey ?? true;
  const isRetryable = idempotencyKey !== false;
  const isContinued = isRetryable && idempotencyKey !== true;
  const query = { ...parts.query, ...(trace !== undefined && { trace }) };
  const headers = { ...parts.headers, ...(fence !== undefined && fenceHeader(fence)) };
  const retries = { idempotencyKey, isRetryable, isContinued };
  return { ...parts, method, path, query, headers, signal, timeoutMs, ...retries };
}

export function fenceHeader({ name, number }: Fence): { readonly fence: string } {
  return { fence: `${encodeName(name)}=${number}` };
}
