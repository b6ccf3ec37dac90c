/**
 * What a request may contain and how it is answered, as data. Each route defines its operation next
 * to its handler. The handler checks requests against it, and `/openapi.json` is generated from it,
 * so that the documentation cannot differ from what the server does.
 */
import type { z } from 'zod';
import type { HttpLimits } from './limits.ts';
import type { AnswerField, RequestField } from './openapi/header-fields.ts';
import type { ProblemCode } from './problem.ts';
import type { Parameters } from './request/query.ts';

export type Tag =
  | 'Keys'
  | 'Lists'
  | 'Transactions'
  | 'Watches'
  | 'Leases'
  | 'Locks'
  | 'Access'
  | 'Cluster'
  | 'Log'
  | 'Server';

export type RequestBody =
  | { readonly type: 'bytes'; readonly about: string; readonly limit: keyof HttpLimits }
  | { readonly type: 'json'; readonly schema: z.ZodType; readonly limit: keyof HttpLimits };

/** Content by media type: one JSON value, one JSON value a line, text, or bytes. */
export type Content =
  | { readonly type: 'json' | 'lines'; readonly schema: z.ZodType }
  | { readonly type: 'text'; readonly about: string }
  | { readonly type: 'bytes'; readonly about: string };

export interface Answer {
  readonly about: string;
  readonly fields?: readonly AnswerField[];
  /** Headers that only some answers with this status have. */
  readonly optionalFields?: readonly AnswerField[];
  readonly content?: Readonly<Record<string, Content>>;
}

/** A request that succeeds, for the documentation and its tests. */
export interface Example {
  /** Including the question mark. */
  readonly query?: string;
  /** The variable part of the path. */
  readonly rest?: string;
  readonly fields?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The answer is a stream that only the client ends. */
  readonly endless?: true;
}

export interface Operation {
  readonly id: string;
  readonly tag: Tag;
  readonly summary: string;
  readonly about: string;
  readonly query: Parameters;
  /** The request headers that the operation supports. */
  readonly fields: readonly RequestField[];
  readonly body?: RequestBody;
  /** Successful answers by status. */
  readonly answers: Readonly<Record<number, Answer>>;
  /** The codes of the problems that can occur. */
  readonly problems: readonly ProblemCode[];
  /** Headers that a problem with this status may have. */
  readonly problemFields?: Readonly<Record<number, readonly AnswerField[]>>;
  readonly example: Example;
}

type Codes = readonly ProblemCode[];

/** Groups of problems. `OF_ANY` can occur for any request. */
export const OF_ANY = [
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

/** For any request except the probes. */
const OF_LOAD = ['overloaded'] as const satisfies Codes;

export const OF_NO_BODY = ['invalid_body'] as const satisfies Codes;

export const OF_BODY = ['value_too_large', 'request_timeout'] as const satisfies Codes;

export const OF_JSON = [
  ...OF_BODY,
  'invalid_json',
  'unsupported_media_type',
] as const satisfies Codes;

export const OF_KEY = ['invalid_key', 'key_too_long'] as const satisfies Codes;

export const OF_CONDITION = ['invalid_condition', 'condition_failed'] as const satisfies Codes;

/** For a write that is not about a single key, and therefore refuses conditions. */
export const OF_UNSUPPORTED_CONDITION = ['invalid_condition'] as const satisfies Codes;

/** Nothing was done. */
export const NOT_DONE = [
  ...OF_LOAD,
  'no_leader',
  'deadline',
  'not_ready',
  'removed',
  'closing',
] as const satisfies Codes;

/** The write may have been applied. */
export const OUTCOME_UNKNOWN = [
  'timed_out',
  'interrupted',
  'leader_lost',
  'stepped_down',
] as const satisfies Codes;

export const OF_READ = [
  ...OF_ANY,
  ...OF_NO_BODY,
  ...NOT_DONE,
  'too_stale',
] as const satisfies Codes;

export const OF_WRITE = [
  ...OF_ANY,
  ...OF_UNSUPPORTED_CONDITION,
  ...NOT_DONE,
  ...OUTCOME_UNKNOWN,
  'idempotency_mismatch',
  'stale_fence',
  'idempotency_full',
] as const satisfies Codes;

/** For a read that this replica answers from its own data, without asking the others. */
export const OF_LOCAL_READ = [...OF_ANY, ...OF_NO_BODY, ...OF_LOAD] as const satisfies Codes;

export const READ_FIELDS = ['Max-Staleness', 'Min-Revision', 'Prefer'] as const;

export const WRITE_FIELDS = ['Fence', 'Idempotency-Key', 'Prefer'] as const;

/** For a write to a single key. */
export const KEY_WRITE_FIELDS = ['If-Match', 'If-None-Match', ...WRITE_FIELDS] as const;

/** The headers that say how consistent a read was. */
export const CONSISTENCY_FIELDS = ['Synod-Consistency', 'Synod-Staleness'] as const;

export const NDJSON = 'application/x-ndjson';

/** For examples. */
export const JSON_TYPE = { 'Content-Type': 'application/json' } as const;
