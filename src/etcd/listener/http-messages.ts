/** What requests and responses of HTTP/1.1 and of HTTP/2 have in common, and whole responses to them. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import type { Failure } from '../failures.ts';

export interface HttpRequest extends Readable {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: { readonly remoteAddress?: string | undefined };
  /** Only in HTTP/2. */
  readonly stream?: { readonly session: object | undefined };
}

export interface HttpResponse {
  readonly headersSent: boolean;
  /** `null` while the response to an earlier request of the connection is not sent. */
  readonly socket: object | null;
  writeHead(status: number, headers: OutgoingHttpHeaders): unknown;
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
  headers: OutgoingHttpHeaders = {},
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
