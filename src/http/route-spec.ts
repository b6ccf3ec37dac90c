/**
 * Declarative specs of each route's inputs and responses, each kept next to its handler. Requests
 * are validated against the specs and `/openapi.json` is generated from them, so the documentation
 * cannot drift from the server.
 */
import type { z } from 'zod';
import type { HttpLimits } from './limits.ts';
import type { ResponseHeader, RequestHeader } from './openapi/headers.ts';
import type { ProblemCode } from './problem.ts';

export type Tag =
  | 'Keys'
  | 'Lists'
  | 'Transactions'
  | 'Watches'
  | 'Leases'
  | 'Locks'
  | 'Access'
  | 'Quotas'
  | 'Cluster'
  | 'Log'
  | 'Server';

export type Method = (typeof METHODS)[number];

/** The methods that at least one path supports. */
export const METHODS = ['GET', 'HEAD', 'PUT', 'DELETE', 'POST', 'OPTIONS'] as const;

/** The right that a request needs while access control is on (access/route-rule.ts). */
export type RouteRule =
  /** The route needs no token. */
  | 'anyone'
  /** The route needs no token, but `?verbose` needs the right to read the cluster. */
  | 'status'
  | 'anyToken'
  /** `readKey`, `writeKey`, `readLock` and `useLock` apply to the key or lock in the path. */
  | 'readKey'
  | 'writeKey'
  | 'readLock'
  | 'useLock'
  /** Multi-key routes need access to at least one key. Their handlers check the actual keys. */
  | 'readKeys'
  | 'transact'
  | 'writeKeys'
  | 'readLocks'
  | 'readLeases'
  | 'useLeases'
  | 'readCluster'
  | 'writeCluster'
  | 'readAccess'
  | 'writeAccess';

/** The `*` or `:name` in the pattern of a route. A pattern has at most one. */
export interface PathParameter {
  readonly name: string;
  readonly description: string;
  readonly schema: Readonly<Record<string, unknown>>;
  /** Whether this path parameter may contain slashes, like a `*` wildcard. */
  readonly hasSlashes?: true;
  /** Whether `?key64=BASE64URL` may replace the path's trailing `/*`. */
  readonly hasKey64?: true;
}

interface Described {
  /** The description for `/openapi.json`. */
  readonly description: string;
  /** Whether the query parameter is mandatory. */
  readonly required?: true;
}

export type Parameter = Described &
  /** A flag that `confirms` a risk is refused as `name=`, which an unset variable leaves. */
  (
    | { readonly type: 'flag'; readonly confirms?: true }
    /** An integer parameter. `max` is a number, or the name of a limit in `HttpLimits`. */
    | { readonly type: 'whole'; readonly min: number; readonly max: number | keyof HttpLimits }
    | { readonly type: 'duration' }
    /** A byte string parameter, such as a key or a key prefix. */
    | { readonly type: 'bytes' }
    | { readonly type: 'choice'; readonly values: readonly string[] }
    /** A parameter that takes a comma-separated list of the allowed `values`. */
    | { readonly type: 'choices'; readonly values: readonly string[] }
    | { readonly type: 'text' }
  );

export type Parameters = Readonly<Record<string, Parameter>>;

export type RequestBody =
  | { readonly type: 'bytes'; readonly description: string; readonly limit: keyof HttpLimits }
  | { readonly type: 'json'; readonly schema: z.ZodType; readonly limit: keyof HttpLimits };

/** The format of a request or response body: JSON, NDJSON, plain text or raw bytes. */
export type Content =
  | { readonly type: 'json' | 'lines'; readonly schema: z.ZodType }
  | { readonly type: 'text'; readonly description: string }
  | { readonly type: 'bytes'; readonly description: string };

export interface ResponseSpec {
  readonly description: string;
  readonly headers?: readonly ResponseHeader[];
  /** Headers that only some responses with this status have. */
  readonly optionalHeaders?: readonly ResponseHeader[];
  readonly content?: Readonly<Record<string, Content>>;
}

export function jsonResponse(schema: z.ZodType, description: string): ResponseSpec {
  return { description, content: { 'application/json': { type: 'json', schema } } };
}

/** A valid example request, shown in the API documentation and run by its tests. */
export interface Example {
  /** The example's query string, including the question mark. */
  readonly query?: string;
  /** The value of the path parameter in the example. */
  readonly rest?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Whether the response streams until the client disconnects. */
  readonly endless?: true;
}

export interface RouteSpec {
  readonly id: string;
  readonly tag: Tag;
  readonly summary: string;
  readonly description: string;
  readonly access: RouteRule;
  /** Marks a health check, which is served even under overload and over HTTP/1.0. */
  readonly isProbe?: true;
  readonly isServedUnderOverload?: true;
  /** Whether the route's requests are counted in the statistics of `GET /v1/traffic`. */
  readonly isTraffic?: true;
  /** Marks a read whose response the client writes back. */
  readonly plansWrites?: true;
  readonly pathParameter?: PathParameter;
  readonly query: Parameters;
  /** The request headers that the route supports. */
  readonly headers: readonly RequestHeader[];
  readonly body?: RequestBody;
  /** Successful responses by status. */
  readonly responses: Readonly<Record<number, ResponseSpec>>;
  /** The error codes that the route can return. */
  readonly problems: readonly ProblemCode[];
  /** Optional headers of the route's error responses, by HTTP status. */
  readonly problemHeaders?: Readonly<Record<number, readonly ResponseHeader[]>>;
  readonly example: Example;
}

/** A registered HTTP route: its method, path and spec. */
export interface Route {
  readonly method: Method;
  /** The path in OpenAPI syntax, such as `/v1/kv/{key}`. */
  readonly path: string;
  readonly spec: RouteSpec;
}

/** Whether no write depends on the request's parameters. */
export function onlyReads({ method, spec }: Route): boolean {
  return (method === 'GET' || method === 'HEAD') && spec.plansWrites !== true;
}

type Codes = readonly ProblemCode[];

/** The error codes that any request can get. */
export const COMMON_PROBLEMS = [
  'malformed_request',
  'http_version',
  'invalid_host',
  'foreign_host',
  'invalid_header',
  'invalid_target',
  'not_supported',
  'unknown_parameter',
  'repeated_parameter',
  'invalid_parameter',
  'content_encoding',
  'expectation_failed',
  'headers_too_large',
] as const satisfies Codes;

/** Overload errors, which any request except a health check can get. */
const LOAD_PROBLEMS = ['overloaded'] as const satisfies Codes;

export const NO_BODY_PROBLEMS = ['invalid_body'] as const satisfies Codes;

export const BODY_PROBLEMS = ['value_too_large', 'request_timeout'] as const satisfies Codes;

export const JSON_PROBLEMS = [
  ...BODY_PROBLEMS,
  'invalid_json',
  'unsupported_media_type',
] as const satisfies Codes;

export const KEY_PROBLEMS = ['invalid_key', 'key_too_long'] as const satisfies Codes;

export const CONDITION_PROBLEMS = [
  'invalid_condition',
  'condition_failed',
] as const satisfies Codes;

/** The error for `If-Match` or `If-None-Match` on a write that is not about a single key. */
export const UNSUPPORTED_CONDITION_PROBLEMS = ['invalid_condition'] as const satisfies Codes;

/** Errors that guarantee that the request was not applied. */
export const NOT_DONE = [
  ...LOAD_PROBLEMS,
  'no_leader',
  'deadline',
  'not_ready',
  'removed',
  'closing',
] as const satisfies Codes;

/** Errors after which the write may or may not have been applied. */
export const OUTCOME_UNKNOWN = [
  'timed_out',
  'interrupted',
  'leader_lost',
  'stepped_down',
] as const satisfies Codes;

export const READ_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...NO_BODY_PROBLEMS,
  ...NOT_DONE,
  'too_stale',
] as const satisfies Codes;

export const WRITE_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...UNSUPPORTED_CONDITION_PROBLEMS,
  ...NOT_DONE,
  ...OUTCOME_UNKNOWN,
  'idempotency_mismatch',
  'stale_fence',
  'idempotency_full',
] as const satisfies Codes;

/** Errors of a read that this replica serves from its own data, without asking the others. */
export const LOCAL_READ_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...NO_BODY_PROBLEMS,
  ...LOAD_PROBLEMS,
] as const satisfies Codes;

export const READ_HEADERS = ['Max-Staleness', 'Min-Revision', 'Prefer'] as const;

export const WRITE_HEADERS = ['Fence', 'Idempotency-Key', 'Prefer'] as const;

/** Request headers that a single-key write supports. */
export const KEY_WRITE_HEADERS = ['If-Match', 'If-None-Match', ...WRITE_HEADERS] as const;

/** Response headers that report a read's consistency. */
export const CONSISTENCY_HEADERS = ['Synod-Consistency', 'Synod-Staleness'] as const;

export const NDJSON = 'application/x-ndjson';

/** The `Content-Type` header for example requests with a JSON body. */
export const JSON_TYPE = { 'Content-Type': 'application/json' } as const;

/** The `Content-Type` of our own text. Without a charset, some clients read it as Latin-1. */
export const UTF8_TYPES = {
  text: 'text/plain; charset=utf-8',
  events: 'text/event-stream; charset=utf-8',
  lines: `${NDJSON}; charset=utf-8`,
} as const;
