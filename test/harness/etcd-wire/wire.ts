/**
 * A way to reach one port that speaks etcd's API: by gRPC or by JSON. A wire never repeats a
 * request, and tells a request that was never sent from one that may have arrived. Messages have
 * the form of etcd's JSON on both wires.
 */
import type { Credentials } from './credentials.ts';
import type { Rpc } from './rpcs.ts';

export const ETCD_APIS = ['grpc', 'json'] as const;
export type EtcdApi = (typeof ETCD_APIS)[number];

export interface Exchange {
  readonly rpc: Rpc;
  readonly message: object;
  /** Ends the exchange. */
  readonly signal: AbortSignal;
  /** The deadline that the server is told. */
  readonly deadlineMs?: number;
  /** A further request that gRPC sends again and again. JSON sends only the first request. */
  readonly repeated?: { readonly message: object; readonly everyMs: number };
}

export interface Wire {
  /**
   * Yields the responses. Throws `StatusError` or `NotSent`, and any other error if the connection
   * breaks or the signal aborts.
   */
  exchange(exchange: Exchange): AsyncIterable<unknown>;
  close(): Promise<void>;
}

export interface WireOptions {
  /** Never opens a second connection, so that all responses come from the same process. */
  readonly connectsOnce?: boolean;
  readonly credentials?: Credentials;
}

export const CONNECT_MS = 1_000;

/** The server answered with an error. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  /** A status code of gRPC. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** There was no connection, so no byte of the request has left. */
export class NotSent extends Error {
  override readonly name = 'NotSent';
}

/** The server's response is not one of this API. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

export function toBytes(text: string): string {
  return Buffer.from(text).toString('base64');
}

export function toText(bytes: string): string {
  return Buffer.from(bytes, 'base64').toString();
}

/** The `range_end` of all keys with this prefix, which must end in a character of ASCII. */
export function endOfPrefix(prefix: string): string {
  const last = prefix.charCodeAt(prefix.length - 1);
  return toBytes(prefix.slice(0, -1) + String.fromCharCode(last + 1));
}
