/** The span of one sampled request. Its steps become child spans when the request ends. */
import {
  ROOT_CONTEXT,
  type Context,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  type Tracer,
} from '@opentelemetry/api';
import type { RequestSpan, Step, TracedRequest } from './request-trace.ts';

interface Recorder {
  readonly tracer: Tracer;
  /** Reserves room in the export queue. Returns false if these spans must be dropped. */
  reserve(spans: number): boolean;
}

/** Times are those of `performance.now()`, like the replica's clock. */
interface TimedStep {
  readonly name: Step | 'log sync';
  readonly fromMs: number;
}

/** A stream or a wait can take steps without end. */
export const MAX_STEPS = 32;
/** The gRPC codes that OpenTelemetry's conventions count as errors of the server. */
const SERVER_ERRORS: ReadonlySet<number> = new Set([2, 4, 12, 13, 14, 15]);
const GRPC_STATUSES = [
  'OK',
  'CANCELLED',
  'UNKNOWN',
  'INVALID_ARGUMENT',
  'DEADLINE_EXCEEDED',
  'NOT_FOUND',
  'ALREADY_EXISTS',
  'PERMISSION_DENIED',
  'RESOURCE_EXHAUSTED',
  'FAILED_PRECONDITION',
  'ABORTED',
  'OUT_OF_RANGE',
  'UNIMPLEMENTED',
  'INTERNAL',
  'UNAVAILABLE',
  'DATA_LOSS',
  'UNAUTHENTICATED',
];

export class RecordedRequest implements RequestSpan {
  readonly #recorder: Recorder;
  readonly #port: TracedRequest['port'];
  readonly #span: Span;
  readonly #steps: (TimedStep & { readonly toMs: number })[] = [];
  /** One offset to the wall clock for all spans of the request, so that they line up exactly. */
  readonly #offsetMs: number;
  #current: TimedStep | undefined;

  constructor(recorder: Recorder, request: TracedRequest, parent: Context) {
    const startTime = Date.now();
    const { attributes, name } = described(request);
    const options = { kind: SpanKind.SERVER, attributes, startTime };
    this.#offsetMs = startTime - performance.now();
    this.#recorder = recorder;
    this.#port = request.port;
    this.#span = recorder.tracer.startSpan(name, options, parent);
  }

  get isRecording(): boolean {
    return this.#span.isRecording();
  }

  get traceId(): string {
    return this.#span.spanContext().traceId;
  }

  begin(name: Step): void {
    this.endStep();
    this.#current = { name, fromMs: performance.now() };
  }

  endStep(): void {
    if (this.#current !== undefined) this.#add(this.#current);
    this.#current = undefined;
  }

  synced(fromMs: number): void {
    this.#add({ name: 'log sync', fromMs });
  }

  end(status: number | undefined): void {
    this.endStep();
    const endMs = performance.now();
    if (!this.isRecording || !this.#recorder.reserve(1 + this.#steps.length)) return;
    const parent = trace.setSpan(ROOT_CONTEXT, this.#span);
    for (const { fromMs, name, toMs } of this.#steps) {
      const startTime = this.#offsetMs + fromMs;
      this.#recorder.tracer.startSpan(name, { startTime }, parent).end(this.#offsetMs + toMs);
    }
    if (status !== undefined) this.#setStatus(status);
    this.#span.end(this.#offsetMs + endMs);
  }

  #add({ fromMs, name }: TimedStep): void {
    if (this.#steps.length < MAX_STEPS) this.#steps.push({ name, fromMs, toMs: performance.now() });
  }

  #setStatus(status: number): void {
    const isHttp = this.#port === 'client';
    this.#span.setAttribute(isHttp ? 'http.response.status_code' : 'rpc.grpc.status_code', status);
    const name = (isHttp ? undefined : GRPC_STATUSES[status]) ?? `${status}`;
    // The conventions have renamed this attribute twice, and collectors follow each version.
    if (!isHttp)
      this.#span.setAttributes({ 'rpc.status_code': name, 'rpc.response.status_code': name });
    if (isHttp ? status >= 500 : SERVER_ERRORS.has(status))
      this.#span.setStatus({ code: SpanStatusCode.ERROR }).setAttribute('error.type', name);
  }
}

function described(request: TracedRequest): { name: string; attributes: Record<string, string> } {
  const { method } = request;
  if (request.port === 'etcd')
    return {
      name: method,
      attributes: { 'rpc.system': 'grpc', 'rpc.system.name': 'grpc', 'rpc.method': method },
    };
  const attributes = {
    'http.request.method': method,
    'http.route': request.route,
    'url.scheme': request.scheme,
  };
  return { name: `${method} ${request.route}`, attributes };
}
