/** Request and response interfaces shared by HTTP/1.1 and HTTP/2, with response helpers. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Failure } from '../failures.ts';
import type { BodyReader } from '../http2/stream.ts';

/** A request body. Some bytes may still arrive after `pause`. */
export interface Body {
  read(reader: BodyReader): void;
  pause(): unknown;
  resume(): unknown;
  /** Exempts the request from the limit on concurrent streams. HTTP/2 only. */
  makeLongLived?(): void;
}

export interface HttpRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** Identifies the connection for request scheduling and for the memory budget. */
  readonly connection: object;
  readonly body: Body;
}

export type ResponseHeaders = Readonly<Record<string, string | number>>;

export interface HttpResponse {
  readonly headersSent: boolean;
  /** The socket, or `null` while an earlier pipelined response is still being sent. */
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
    'cross-origin-resource-policy': 'same-origin',
    ...headers,
  });
}

export function errorJson({ code, text }: Failure): string {
  return JSON.stringify({ error: text, message: text, code });
}
