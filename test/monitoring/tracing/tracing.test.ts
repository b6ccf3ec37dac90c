import { trace } from '@opentelemetry/api';
import { expect, test } from 'vitest';
import { OtlpTracer } from '../../../src/monitoring/tracing/otlp-tracer.ts';
import { MAX_STEPS } from '../../../src/monitoring/tracing/recorded-request.ts';
import { traceParentIn } from '../../../src/monitoring/tracing/request-trace.ts';
import { tracingOf } from '../../../src/config/tracing-variables.ts';
import { startCollector } from '../../support/otlp-collector.ts';
import { eventually } from '../../support/until.ts';

const IDS = `${'a'.repeat(32)}-${'b'.repeat(16)}`;
const GET = { port: 'client', method: 'GET', route: '/v1/kv', scheme: 'http' } as const;
const ENDPOINT = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1/base/' };
const FOREVER_MS = 3_600_000;

async function setUp(env: NodeJS.ProcessEnv) {
  const collector = await startCollector();
  const { settings } = tracingOf({ OTEL_EXPORTER_OTLP_ENDPOINT: collector.url, ...env });
  if (settings === undefined) throw new Error('tracing is off');
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const tracer = new OtlpTracer({ settings, replicaId: 2, version: '1.0.0', warn });
  const dropped = () => tracer.metrics['synod_dropped_spans_total']?.read()[0]?.[1];
  return { collector, dropped, tracer, warnings };
}

test.each([
  [`00-${IDS}-01`, true],
  [`01-${IDS}-00-more`, true],
  [`00-${IDS}-01-more`, false],
  [`00-${IDS}-01, 00-${IDS}-01`, false],
  [`ff-${IDS}-01`, false],
  [`00-${IDS.toUpperCase()}-01`, false],
  [`00-${IDS.replaceAll('a', '0')}-01`, false],
  [`00-${IDS.replaceAll('b', '0')}-01`, false],
])('the traceparent %s is valid: %s', (traceparent, isValid) => {
  expect(traceParentIn({ traceparent }) !== undefined).toBe(isValid);
});

test.each([
  { OTEL_EXPORTER_OTLP_ENDPOINT: '', OTEL_SERVICE_NAME: 'a' },
  { OTEL_SDK_DISABLED: 'TRUE', OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' },
  { OTEL_TRACES_EXPORTER: 'none' },
])('%o turns tracing off quietly', (env) => {
  expect(tracingOf({ ...ENDPOINT, ...env })).toEqual({ warnings: [] });
});

test.each([
  ['OTEL_EXPORTER_OTLP_ENDPOINT', ''],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'secret:4318'],
  ['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'grpc'],
  ['OTEL_EXPORTER_OTLP_HEADERS', 'Authorization: secret=='],
  ['OTEL_EXPORTER_OTLP_COMPRESSION', 'zstd'],
  ['OTEL_EXPORTER_OTLP_TIMEOUT', '5s'],
  ['OTEL_EXPORTER_OTLP_CLIENT_KEY', 'secret'],
  ['OTEL_RESOURCE_ATTRIBUTES', 'a=%'],
  ['OTEL_TRACES_EXPORTER', 'zipkin'],
  ['OTEL_TRACES_SAMPLER', 'xray'],
  ['OTEL_TRACES_SAMPLER_ARG', '10%'],
  ['OTEL_BSP_MAX_QUEUE_SIZE', '1000000'],
  ['OTEL_SDK_DISABLED', '1'],
])('%s=%s turns tracing off with a warning', (name, value) => {
  const others = { OTEL_TRACES_EXPORTER: 'otlp', OTEL_TRACES_SAMPLER: 'traceidratio' };
  const choice = tracingOf({ ...ENDPOINT, ...others, [name]: value });
  expect(choice).toEqual({ warnings: [expect.stringContaining(name)] });
  expect(choice.warnings[0]).not.toContain('secret');
});

test('only the general endpoint gets a path, and a variable without effect is named', () => {
  expect(tracingOf(ENDPOINT).settings?.url).toBe('http://127.0.0.1:1/base/v1/traces');
  const url = 'http://127.0.0.1:1/own';
  const env = { ...ENDPOINT, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: url, OTEL_PROPAGATORS: 'b3' };
  expect(tracingOf(env)).toMatchObject({
    settings: { url },
    warnings: [expect.stringContaining('OTEL_PROPAGATORS')],
  });
});

test.each([
  ['', [true, false, true]],
  ['always_on', [true, true, true]],
  ['always_off', [false, false, false]],
  ['traceidratio', [false, false, false]],
  ['parentbased_always_off', [false, false, true]],
  ['parentbased_traceidratio', [false, false, true]],
])('the sampler "%s" takes no, an unsampled and a sampled parent: %j', async (name, taken) => {
  const { tracer } = await setUp({ OTEL_TRACES_SAMPLER: name, OTEL_TRACES_SAMPLER_ARG: '0' });
  const spans = ['', `00-${IDS}-00`, `00-${IDS}-01`].map((traceparent) =>
    tracer.start(GET, traceParentIn({ traceparent })),
  );
  expect(spans.map((span) => span !== undefined)).toEqual(taken);
});

test.each(['protobuf', 'json'])('closing exports what is queued, in %s', async (encoding) => {
  const { collector, tracer } = await setUp({
    OTEL_EXPORTER_OTLP_PROTOCOL: `http/${encoding}`,
    OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Basic%20YQ==',
    OTEL_RESOURCE_ATTRIBUTES: 'service.name=other, zone=a%2Cb',
    OTEL_SERVICE_NAME: 'config',
  });
  expect(trace.getTracer('global').startSpan('a').isRecording()).toBe(false);
  const span = tracer.start(GET, traceParentIn({ traceparent: `00-${IDS}-01`, tracestate: 'a=1' }));
  for (let step = 0; step < 2 * MAX_STEPS; step += 1) span?.begin('confirm read');
  span?.end(503);
  await tracer.close(FOREVER_MS);
  expect(collector.spans.slice(MAX_STEPS)).toMatchObject([
    { name: 'GET /v1/kv', parentSpanId: 'b'.repeat(16), traceState: 'a=1', status: { code: 2 } },
  ]);
  const [sent] = collector.exports;
  expect(sent?.request.headers['content-type']).toContain(encoding);
  expect(sent?.request.headers.authorization).toBe('Basic YQ==');
  expect(sent?.request.headers['user-agent']).toContain('OTLP');
  expect(sent?.resource).toMatchObject({ 'service.name': 'config', zone: 'a,b' });
  expect(Object.keys(sent?.resource ?? {}).join()).not.toMatch(/host|process/);
});

test('a hanging collector fills a bounded queue, with one warning', async () => {
  const { collector, dropped, tracer, warnings } = await setUp({
    OTEL_EXPORTER_OTLP_TIMEOUT: '500',
  });
  collector.status = 'hang';
  for (let request = 0; request < 3000; request += 1) tracer.start(GET, undefined)?.end(200);
  expect(dropped()).toBe(3000 - 2048 - 512);
  expect(warnings).toEqual([expect.stringContaining('the queue is full')]);
  await tracer.close(FOREVER_MS);
  await eventually(() => dropped() === 3000);
});

test('failed exports are counted and logged once, and the export resumes', async () => {
  const { collector, dropped, tracer, warnings } = await setUp({ OTEL_BSP_MAX_QUEUE_SIZE: '1' });
  collector.status = 401;
  for (const count of [1, 2, 3]) {
    tracer.start(GET, undefined)?.end(200);
    await eventually(() => dropped() === count);
  }
  collector.status = 200;
  tracer.start(GET, undefined)?.end(200);
  await eventually(() => collector.spans.length === 4);
  expect(warnings).toEqual([expect.stringContaining(`${collector.url} failed (Unauthorized)`)]);
});

test.each([
  ['json', '{"partialSuccess":{"rejectedSpans":"2","errorMessage":"old"}}'],
  ['protobuf', '\n\u0007\b\u0002\u0012\u0003old'],
])('spans that a reply in %s rejects are counted and logged', async (encoding, reply) => {
  const { collector, dropped, tracer, warnings } = await setUp({
    OTEL_EXPORTER_OTLP_PROTOCOL: `http/${encoding}`,
  });
  collector.reply = reply;
  for (let request = 0; request < 3; request += 1) tracer.start(GET, undefined)?.end(200);
  await tracer.close(FOREVER_MS);
  expect([dropped(), ...warnings]).toEqual([2, expect.stringContaining('rejected them (old)')]);
});

test('a failed export names a doubled /v1/traces, but not the rest of the path', async () => {
  const collector = await startCollector();
  collector.status = 404;
  const { tracer, warnings } = await setUp({
    OTEL_EXPORTER_OTLP_ENDPOINT: `${collector.url}/secret/v1/traces`,
  });
  tracer.start(GET, undefined)?.end(200);
  await tracer.close(FOREVER_MS);
  expect(warnings).toEqual([expect.stringContaining('/v1/traces/v1/traces: remove')]);
  expect(warnings[0]).not.toContain('secret');
});

test('a ratio without its sampler gets a warning that names the sampler', () => {
  const { warnings } = tracingOf({ ...ENDPOINT, OTEL_TRACES_SAMPLER_ARG: '0.1' });
  expect(warnings).toEqual([expect.stringContaining('=parentbased_traceidratio')]);
});

test("only the server's own failures have an error.type", async () => {
  const { collector, tracer } = await setUp({ OTEL_TRACES_SAMPLER: 'always_on' });
  for (const status of [404, 503]) tracer.start(GET, undefined)?.end(status);
  for (const code of [5, 14]) tracer.start({ port: 'etcd', method: 'a/b' }, undefined)?.end(code);
  await tracer.close(FOREVER_MS);
  const types = collector.spans.map(({ attributes }) => attributes?.['error.type']);
  expect(types).toEqual([undefined, '503', undefined, 'UNAVAILABLE']);
});
