/**
 * Exports spans with the OpenTelemetry SDK. It is loaded only if an endpoint is set, and registers
 * only a logger globally: every span gets its parent explicitly.
 */
import {
  type Context,
  createTraceState,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  trace,
  type Tracer as SdkTracer,
} from '@opentelemetry/api';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { defaultResource, resourceFromAttributes } from '@opentelemetry/resources';
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  type Sampler,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { z } from 'zod';
import type { TracingSettings } from '../../config/tracing-variables.ts';
import { AddressBook } from '../../transport/address-book.ts';
import { NameLookup } from '../../transport/name-lookup.ts';
import { SYSTEM_TIMERS } from '../../transport/timers.ts';
import { counter, type MetricTable } from '../metrics/metrics.ts';
import { RecordedRequest } from './recorded-request.ts';
import type { RequestSpan, TracedRequest, TraceParent, Tracer } from './request-trace.ts';

interface OtlpTracerOptions {
  readonly settings: TracingSettings;
  readonly replicaId: number;
  readonly version: string;
  readonly warn: (text: string) => void;
}

const WARNING_EVERY_MS = 60_000;
const DOUBLED_PATH = '/v1/traces/v1/traces';
const MAX_REASON_LENGTH = 200;
const REJECTION = z.object({
  rejectedSpans: z.coerce.number().int().positive(),
  errorMessage: z.string().catch(''),
});

export class OtlpTracer implements Tracer {
  /** The server sets this. A replica has no cluster until it has founded or joined one. */
  clusterId: () => string | undefined = () => undefined;
  readonly metrics: MetricTable = {
    synod_dropped_spans_total: counter(
      'Spans that were lost, because the export failed, was rejected, or had a full queue.',
      () => this.#dropped,
    ),
  };
  readonly #options: OtlpTracerOptions;
  readonly #processor: BatchSpanProcessor;
  #current: { readonly clusterId: string; readonly tracer: SdkTracer } | undefined;
  /** Node's own lookup would take a thread from the disk while the DNS server is silent. */
  readonly #addresses = new AddressBook({ find: new NameLookup().find, timers: SYSTEM_TIMERS });
  readonly #warnedAtMs = { queue: -Infinity, export: -Infinity };
  /** The length of the SDK's queue, which would drop single spans of a request, and silently. */
  #queued = 0;
  #dropped = 0;
  #isFailing = false;

  constructor(options: OtlpTracerOptions) {
    const { settings } = options;
    this.#options = options;
    this.#processor = new BatchSpanProcessor({
      exporter: this.#exporter(settings),
      maxQueueSize: settings.queueSpans,
      maxExportBatchSize: settings.batchSpans,
      scheduledDelayMillis: settings.delayMs,
      exportTimeoutMillis: settings.batchTimeoutMs,
    });
    onRejection((spans, reason) =>
      this.#drop(spans, 'export', `the collector rejected them (${reason}). See its log`),
    );
  }

  /** A provider's resource cannot change, so a new one follows when the cluster becomes known. */
  get tracer(): SdkTracer {
    const clusterId = this.clusterId() ?? 'none';
    if (this.#current?.clusterId === clusterId) return this.#current.tracer;
    const { replicaId, settings, version } = this.#options;
    const resource = resourceFromAttributes({
      'service.name': 'synod',
      'service.version': version,
      'service.instance.id': `${clusterId}-${replicaId}`,
      'synod.replica.id': `${replicaId}`,
      ...settings.resource,
    });
    const provider = new TracerProvider({
      resource: defaultResource().merge(resource),
      sampler: samplerOf(settings.sampler),
      spanProcessors: [this.#processor],
    });
    this.#current = { clusterId, tracer: provider.getTracer('synod', version) };
    return this.#current.tracer;
  }

  start(request: TracedRequest, parent: TraceParent | undefined): RequestSpan | undefined {
    const span = new RecordedRequest(this, request, contextOf(parent));
    return span.isRecording ? span : undefined;
  }

  reserve(spans: number): boolean {
    const fits = this.#queued + spans <= this.#options.settings.queueSpans;
    if (fits) this.#queued += spans;
    else this.#drop(spans, 'queue', 'the queue is full. Check the collector, or sample fewer');
    return fits;
  }

  /** Exports the queued spans. Waits at most `waitMs`, and not at all if the last export failed. */
  async close(waitMs: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise((done) => (timer = setTimeout(done, this.#isFailing ? 0 : waitMs)));
    // The exporter's callback logs a failure.
    await Promise.race([late, this.#processor.shutdown().catch(() => undefined)]);
    clearTimeout(timer);
    this.#addresses.close();
  }

  #exporter({ headers, protocol, timeoutMs, tls, url }: TracingSettings): SpanExporter {
    const Exporter = protocol === 'http/json' ? JsonExporter : ProtobufExporter;
    const httpAgentOptions = { keepAlive: true, lookup: this.#addresses.lookup, ...tls };
    const exporter = new Exporter({ url, headers, httpAgentOptions, timeoutMillis: timeoutMs });
    // The whole path is not logged, because it may hold a secret.
    const { origin, pathname } = new URL(url);
    const advice = pathname.endsWith(DOUBLED_PATH)
      ? `Its path ends in ${DOUBLED_PATH}: remove /v1/traces from OTEL_EXPORTER_OTLP_ENDPOINT`
      : 'Check that it serves OTLP over HTTP';
    return {
      shutdown: () => exporter.shutdown(),
      export: (spans, done) => {
        this.#queued -= spans.length;
        exporter.export(spans, (result) => {
          const { error } = result;
          this.#isFailing = error !== undefined;
          if (error !== undefined)
            this.#drop(
              spans.length,
              'export',
              `the export to ${origin} failed (${reasonOf(error)}). ${advice}`,
            );
          done(result);
        });
      },
    };
  }

  #drop(spans: number, cause: 'queue' | 'export', why: string): void {
    const nowMs = performance.now();
    this.#dropped += spans;
    if (nowMs - this.#warnedAtMs[cause] < WARNING_EVERY_MS) return;
    this.#warnedAtMs[cause] = nowMs;
    this.#options.warn(`tracing drops spans (${this.#dropped} so far): ${why}`);
  }
}

/** The SDK reports the spans that a collector rejects with status 200 only to its logger. */
function onRejection(rejected: (spans: number, reason: string) => void): void {
  const log = (message: string, json: unknown): void => {
    if (message !== 'Received Partial Success response:' || typeof json !== 'string') return;
    const { data } = REJECTION.safeParse(JSON.parse(json));
    if (data === undefined) return;
    rejected(data.rejectedSpans, data.errorMessage.slice(0, MAX_REASON_LENGTH) || 'no reason');
  };
  diag.setLogger({ error: log, warn: log, info: log, debug: log, verbose: log }, DiagLogLevel.WARN);
}

/** The error for a host with several addresses has only a code. */
function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  return message === '' ? `${code}` : message;
}

function samplerOf({ followsParent, ratio }: TracingSettings['sampler']): Sampler {
  const root = ratio === 1 ? new AlwaysOnSampler() : new TraceIdRatioBasedSampler(ratio);
  return followsParent ? new ParentBasedSampler({ root }) : root;
}

function contextOf(parent: TraceParent | undefined): Context {
  if (parent === undefined) return ROOT_CONTEXT;
  const { spanId, state, traceFlags, traceId } = parent;
  const traceState = createTraceState(state);
  return trace.setSpanContext(ROOT_CONTEXT, {
    traceId,
    spanId,
    traceFlags,
    traceState,
    isRemote: true,
  });
}
