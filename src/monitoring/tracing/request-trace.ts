/** A request's place in a distributed trace. The ports know tracing only through this file. */
import type { IncomingHttpHeaders } from 'node:http';
import type { WriteStep, WriteTimer } from '../../replica/outcomes.ts';

/** The client's span, from the headers of W3C Trace Context. */
export interface TraceParent {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
  readonly state: string | undefined;
}

/** Names from the server's own tables, so that no key can get into a span. */
export type TracedRequest =
  | {
      readonly port: 'client';
      readonly method: string;
      readonly route: string;
      readonly scheme: string;
    }
  | { readonly port: 'etcd'; readonly method: string };

export type Step = WriteStep | 'queue' | 'confirm read';

export interface RequestSpan extends WriteTimer {
  readonly traceId: string;
  /** Ends the current step, and begins this one. */
  begin(step: Step): void;
  endStep(): void;
  /** `status` is an HTTP status or a gRPC code, by the port; `undefined` without a response. */
  end(status: number | undefined): void;
}

export interface Tracer {
  /** Returns `undefined` if the request is not sampled. */
  start(request: TracedRequest, parent: TraceParent | undefined): RequestSpan | undefined;
}

export interface RequestTrace {
  readonly id: string;
  /** Present if this replica exports the request's spans. */
  readonly span: RequestSpan | undefined;
}

/** Versions after 00 may append fields. Ids of all zeros are invalid. */
const TRACEPARENT =
  /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(?:$|-)/;

/** The standard requires that an invalid header is ignored, and the request served. */
export function traceParentIn(headers: IncomingHttpHeaders): TraceParent | undefined {
  const header = headers['traceparent'];
  if (typeof header !== 'string') return undefined;
  const [, traceId, spanId = '', flags = ''] = TRACEPARENT.exec(header) ?? [];
  if (traceId === undefined) return undefined;
  const state = headers['tracestate']?.toString();
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16), state };
}

export function traceOf(
  parent: TraceParent | undefined,
  span: RequestSpan | undefined,
): RequestTrace | undefined {
  const id = (span ?? parent)?.traceId;
  return id === undefined ? undefined : { id, span };
}
