import { randomBytes } from 'node:crypto';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../src/etcd/protocol/binary.ts';
import { layOutCluster } from '../support/cluster.ts';
import { type Collector, startCollector } from '../support/otlp-collector.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { SingleReplica } from '../processes/single-replica.ts';

const TOKEN = 'hidden'.repeat(10);
const PARENT = 'b'.repeat(16);
const PUT = { method: 'PUT', body: 'hidden' };
const ETCD_PUT = { method: 'POST', body: '{"key":"YQ=="}' };

function exportingTo({ url }: Collector): Record<string, string> {
  return { OTEL_EXPORTER_OTLP_ENDPOINT: url, OTEL_BSP_SCHEDULE_DELAY: '10' };
}

/** Sends a request in a new trace, and returns the trace's id. */
async function traced(url: string, init: RequestInit = {}, token = TOKEN): Promise<string> {
  const id = randomBytes(16).toString('hex');
  const headers = { authorization: `Bearer ${token}`, traceparent: `00-${id}-${PARENT}-01` };
  await (await fetch(url, { headers, ...init })).text();
  return id;
}

/** The request's name, its attributes and its steps, which must lie within it. */
async function spansOf({ spans }: Collector, id: string): Promise<object> {
  const find = () => spans.find((span) => span.traceId === id && span.parentSpanId === PARENT);
  await eventually(() => find() !== undefined);
  const { attributes, endTimeUnixNano = 0, name, spanId, startTimeUnixNano = 0 } = find() ?? {};
  expect(Math.abs(startTimeUnixNano / 1e6 - Date.now())).toBeLessThan(600_000);
  const steps = spans.filter((span) => span.parentSpanId === spanId);
  for (const step of steps) {
    expect(step.startTimeUnixNano).toBeGreaterThanOrEqual(startTimeUnixNano);
    expect(step.endTimeUnixNano).toBeLessThanOrEqual(endTimeUnixNano);
  }
  return { name, steps: steps.map((step) => step.name), ...attributes };
}

test('both ports export requests with their steps, and audit their trace ids', async () => {
  const collector = await startCollector();
  const replica = (await layOutCluster({ replicas: 1, etcd: true })).replica(1);
  replica.environment = {
    ...exportingTo(collector),
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    SYNOD_ADMIN_TOKEN: TOKEN,
  };
  replica.start();
  const key = `${replica.clientUrl}/v1/kv/hidden`;
  const headers = { authorization: `Bearer ${TOKEN}` };
  await eventually(async () => (await fetch(key, { headers, ...PUT })).ok);
  const steps = ['batch', 'log sync', 'replicate', 'apply'];
  const put = await traced(key, PUT);
  expect(await spansOf(collector, put)).toMatchObject({
    name: 'PUT /v1/kv/{key}',
    'url.scheme': 'http',
    steps,
  });
  expect(await spansOf(collector, await traced(key))).toMatchObject({ steps: ['confirm read'] });
  const refused = await traced(key, PUT, 'hidden-but-wrong');
  expect(await spansOf(collector, refused)).toMatchObject({ 'http.response.status_code': 401 });
  const range = await traced(`${replica.etcdUrl}/v3/kv/range`, ETCD_PUT);
  expect(await spansOf(collector, range)).toMatchObject({ steps: ['confirm read'] });

  const grpc = 'c'.repeat(32);
  const etcd = new Client(new URL(replica.etcdUrl).host, credentials.createInsecure());
  onTestFinished(() => closeSoon(etcd));
  const metadata = Metadata.fromHttp2Headers({
    ...headers,
    traceparent: `00-${grpc}-${PARENT}-01`,
  });
  const body = Buffer.from(binaryCodecOf('PutRequest').encode({ key: Buffer.from('hidden') }));
  await new Promise((done) =>
    etcd.makeUnaryRequest('/etcdserverpb.KV/Put', () => body, String, {}, metadata, done),
  );
  expect(await spansOf(collector, grpc)).toMatchObject({
    name: 'etcdserverpb.KV/Put',
    'rpc.grpc.status_code': 0,
    'rpc.status_code': 'OK',
    'rpc.system.name': 'grpc',
    steps,
  });
  for (const id of [put, refused, grpc])
    await eventually(() => new RegExp(`"audit":true.*"traceId":"${id}"`).test(replica.wholeLog()));
  expect(collector.exports.at(-1)?.resource['service.instance.id']).toMatch(/^\w{32}-1$/);
  expect(collector.exports[0]?.request.headers['content-encoding']).toBe('gzip');
  expect(collector.exports.filter(({ body }) => body.includes('hidden'))).toEqual([]);
});

test('a follower exports its forwarding, and slow requests are logged with their ids', async () => {
  const collector = await startCollector();
  const cluster = await layOutCluster({ etcd: true });
  const [one, two, three] = [cluster.replica(1), cluster.replica(2), cluster.replica(3)];
  for (const replica of [one, two]) replica.environment = exportingTo(collector);
  three.environment = { ...exportingTo(collector), OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
  await cluster.start();
  await eventually(async () => {
    for (const { clientUrl } of [one, two]) await fetch(`${clientUrl}/v1/kv/a`, PUT);
    return collector.spans.some(({ name }) => name === 'forward');
  });
  expect(collector.spans.filter(({ name }) => name.includes('readyz'))).toEqual([]);
  expect(three.wholeLog()).toContain('tracing is off: OTEL_EXPORTER_OTLP_PROTOCOL=grpc');

  await Promise.all([one.kill(), two.kill()]);
  const ids = await Promise.all([
    traced(`${three.clientUrl}/v1/kv/a`, PUT),
    traced(`${three.etcdUrl}/v3/kv/put`, ETCD_PUT),
  ]);
  for (const id of ids)
    await eventually(() => new RegExp(`"traceId":"${id}".*slow request`).test(three.wholeLog()));
});

test('a collector that never answers holds up neither requests nor the shutdown', async () => {
  const collector = await startCollector();
  collector.status = 'hang';
  const env = {
    ...exportingTo(collector),
    OTEL_EXPORTER_OTLP_TIMEOUT: '3600000',
    OTEL_BSP_MAX_QUEUE_SIZE: '20',
  };
  const replica = await new SingleReplica(makeFolder(), await freeBasePort(), { env }).ready();
  for (let write = 0; write < 20; write += 1)
    expect((await fetch(`${replica.clientUrl}/v1/kv/a`, PUT)).ok).toBe(true);
  await replica.says('tracing drops spans');
  const metrics = await (await fetch(`${replica.clientUrl}/metrics`)).text();
  expect(metrics).toMatch(/^synod_dropped_spans_total [1-9]/m);
  expect(await replica.stop()).toBe(0);
});
