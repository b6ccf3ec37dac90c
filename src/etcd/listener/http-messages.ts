/** What requests and responses of HTTP/1.1 and of HTTP/2 have in common, and whole responses to them. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Failure } from '../failures.ts';
import type { BodyReader } from '../http2/stream.ts';

/** The bytes that the client sends. Some may still arrive after `pause`. */
export interface Body {
  read(reader: BodyReader): void;
  pause(): unknown;
  resume(): unknown;
  /** Only in HTTP/2. */
  makeLongLived?(): void;
}

export interface HttpRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** Stands for the connection in the intake and in the memory budget. */
  readonly connection: object;
  readonly body: Body;
}

export type ResponseHeaders = Readonly<Record<string, string | number>>;

export interface HttpResponse {
  readonly headersSent: boolean;
  /** `null` while the response to an earlier request of the connection is not sent. */
  readonly socket: object | null;
  writeHead(status: number, headers: ResponseHeaders): unknown;
  write(piece: Uint8Array | string, done: () => void): unknown;
  end(text: string, done?: () => void): unknown;
  on(event: 'close' | 'socket', listener: () => void): unknown;
  destroy(): unknown;
}

export const JSON_TYPE = 'application/json';

export function writeHead(
  response: HttpResponse,
  status: number,
  body: string,
  headers: ResponseHeaders = {},
): void {
  response.writeHead(status, {
    'content-type': JSON_TYPE,
    'content-length': Buffer.byteLength(body),
    ...headers,
  });
}

export function errorJson({ code, text }: Failure): string {
  return JSON.stringify({ error: text, message: text, code });
}
