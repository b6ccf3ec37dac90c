/** Common interface of peer requests. Each is one frame, and so is each response. */
import type { Buffer } from 'node:buffer';
import type { z } from 'zod';
import type { Allocate } from '../../runtime/scratch.ts';
import { isObject } from '../../runtime/json-object.ts';
import { refuse } from './json-checks.ts';
import { HEX_128, parseWith } from './value-schemas.ts';

export interface RequestKind<Request, Response> {
  readonly path: string;
  /** Type of the request's body. */
  readonly type: string;
  /** Encodes a request. The response must echo the nonce, which ties it to this request. */
  encodeRequest(nonce: string, request: Request): string;
  /** Throws `Malformed` if the request is invalid, as `parseResponse` does for a response. */
  parseRequest(value: unknown): { readonly nonce: string; readonly request: Request };
  /** Encodes a response, truncated to `maxBytes` if its kind allows truncation. */
  encodeResponse(
    nonce: string,
    response: Response,
    maxBytes: number,
    allocate?: Allocate,
  ): string | Buffer;
  parseResponse(value: unknown, nonce: string, request: Request): Response;
  /** Present if the responses are streamed (fetch-stream.ts). */
  readonly stream?: {
    /** Set if the bytes of a response are valid only until the next one is asked for. */
    readonly reusesMemory?: true;
    /** The request that follows this response; `undefined` if the response is the last. */
    next(request: Request, response: Response): Request | undefined;
  };
}

/** Builds a request parser. `schema` describes the body, excluding `type` and `nonce`. */
export function requestParser<Request>(expectedType: string, schema: z.ZodType<Request>) {
  return (value: unknown): { readonly nonce: string; readonly request: Request } => {
    const { type, nonce, ...fields } = isObject(value) ? value : refuse('not an object');
    if (type !== expectedType) refuse('unexpected request type');
    return { nonce: parseWith(HEX_128, nonce), request: parseWith(schema, fields) };
  };
}

/** Builds a response parser. `schema` describes the body, excluding `nonce`. */
export function responseParser<Response>(schema: z.ZodType<Response>) {
  return (value: unknown, expectedNonce: string): Response => {
    const { nonce, ...fields } = isObject(value) ? value : refuse('not an object');
    if (nonce !== expectedNonce) refuse('nonce does not match the request');
    return parseWith(schema, fields);
  };
}
