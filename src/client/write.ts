/** What all writes have in common: a fence, and a key under which they can be repeated. */
import { encodeName } from './names.ts';
import type { CallOptions, Request } from './requests.ts';

/** A lock's name and the number that its holder got. */
export interface Fence {
  readonly name: string;
  readonly number: number;
}

export interface WriteOptions extends CallOptions {
  /** The write is carried out only while this is the current fence of its lock. */
  readonly fence?: Fence | undefined;
  /**
   * Each write gets a key of its own, so that it can be repeated without taking effect twice. Give
   * one to repeat a write of an earlier call. With `false` there is none, and the write is not
   * repeated once it may have happened.
   */
  readonly idempotencyKey?: string | false | undefined;
}

export type WriteParts = Pick<Request, 'attemptMs' | 'body' | 'headers' | 'query' | 'waitMs'>;

const KEY_BYTES = 16;

export function writeRequest(
  method: string,
  path: string,
  options: WriteOptions,
  parts: WriteParts = {},
): Request {
  const { fence, idempotencyKey, signal, timeoutMs } = options;
  const key = idempotencyKey ?? newKey();
  const headers = {
    ...parts.headers,
    ...(key === false ? {} : { 'idempotency-key': key }),
    ...(fence === undefined ? {} : fenceHeader(fence)),
  };
  const isRepeatable = key !== false;
  const isContinued = isRepeatable && key === idempotencyKey;
  return { ...parts, method, path, headers, signal, timeoutMs, isRepeatable, isContinued };
}

export function fenceHeader({ name, number }: Fence): { readonly fence: string } {
  return { fence: `${encodeName(name)}=${number}` };
}

/** `crypto.randomUUID` would need a page that was loaded over TLS. */
function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
