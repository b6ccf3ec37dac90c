import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { text as readAll } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { bytes, servePort } from '../served-port.ts';

const PUT = Buffer.from(binaryCodecOf('PutRequest').frame({ key: bytes('a') }));
const WATCH = binaryCodecOf('WatchRequest').frame({ create_request: { key: bytes('a') } });

function sessionTo(url: string): ClientHttp2Session {
  const session = connect(url).on('error', () => undefined);
  onTestFinished(() => destroySoon(session));
  return session;
}

function open(
  session: ClientHttp2Session,
  path: string,
  headers: OutgoingHttpHeaders = {},
): ClientHttp2Stream {
  const head = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...headers };
  return session.request(head).on('error', () => undefined);
}

/** The code and the text. */
function statusOf(stream: ClientHttp2Stream): Promise<string> {
  return new Promise((resolve) => {
    const look = ({
      'grpc-status': code,
      'grpc-message': message = '',
    }: Record<string, unknown>): void => {
      if (typeof code === 'string') resolve(`${code} ${String(message)}`.trim());
    };
    stream.on('response', look).on('trailers', look).resume();
  });
}

function prefixed(flag: number, body: Uint8Array, length = body.length): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, body]);
}

test('a bad request gets an error, and the connection continues', async () => {
  const { url, untilMetric } = await servePort();
  const session = sessionTo(url);
  const gzip = { 'grpc-encoding': 'gzip' };
  const cases: readonly (readonly [Buffer, OutgoingHttpHeaders, RegExp])[] = [
    [Buffer.alloc(0), {}, /^3 .*exactly one request/],
    [Buffer.concat([PUT, PUT]), {}, /^3 .*exactly one request/],
    [PUT.subarray(0, -1), {}, /^3 .*incomplete/],
    [prefixed(0, Buffer.of(0x0a, 0x7f)), {}, /^3 .*not a valid message/],
    [prefixed(0, Buffer.of(), 2 ** 32 - 1), {}, /^3 etcdserver: request is too large/],
    [prefixed(1, gzipSync(Buffer.alloc(2_000_000))), gzip, /^3 etcdserver: request is too large/],
    [prefixed(1, PUT), gzip, /^3 .*not a valid message/],
    [prefixed(1, PUT), { 'grpc-encoding': 'snappy' }, /^12 /],
    [PUT, { 'grpc-timeout': 'soon' }, /^3 .*grpc-timeout/],
    [PUT, { ':path': '/etcdserverpb.KV/Nothing' }, /^12 /],
    [prefixed(1, gzipSync(PUT.subarray(5))), gzip, /^0$/],
    [PUT, { 'grpc-timeout': '99999999H' }, /^0$/],
  ];
  for (const [body, headers, status] of cases) {
    expect(await statusOf(open(session, grpcPathOf('Put'), headers).end(body))).toMatch(status);
  }
  await untilMetric('requests', 0);
  await untilMetric('request_bytes', 0);
  await untilMetric('calls_total{method="Put",code="0"}', 2);
});

test('a request may arrive byte by byte, and any number of pings is answered', async () => {
  const session = sessionTo((await servePort()).url);
  const stream = open(session, grpcPathOf('Put'));
  await once(session, 'connect');
  for (const byte of PUT) {
    stream.write(Buffer.of(byte));
    expect(await new Promise((resolve) => session.ping(resolve))).toBeNull();
  }
  expect(await statusOf(stream.end())).toBe('0');
});

test('HTTP/1.1 is recognized although its first letter, that of PRI, comes alone', async () => {
  const { number, untilMetric } = await servePort();
  const socket = connectTcp(number, '127.0.0.1');
  socket.write('P');
  await untilMetric('connections', 1);
  socket.write('OST /v3/auth/status HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  expect(await readAll(socket)).toMatch(/^HTTP\/1.1 200 [^]*"header"/);
});

test('requests that are arriving have limits on their number, memory and time', async () => {
  const port = await servePort({ limits: { inFlightRequests: 2, heldBodyBytes: 1000 } });
  const session = sessionTo(port.url);
  const begin = (length: number): Promise<string> => {
    const stream = open(session, grpcPathOf('Put'));
    stream.write(prefixed(0, Buffer.alloc(length - 5), 5000));
    return statusOf(stream);
  };
  const first = begin(600);
  await port.untilMetric('request_bytes', 600);
  expect(await begin(600)).toBe('8 etcdserver: too many requests');
  const second = begin(100);
  await port.untilMetric('request_bytes', 700);
  await expect(port.put('a')).rejects.toThrow('8 etcdserver: too many requests');
  port.time.ms += 30_001;
  expect(await Promise.all([first, second])).toEqual(
    Array(2).fill(expect.stringMatching(/^14 .*too long/)),
  );
  await port.untilMetric('request_bytes', 0);
  expect((await port.put('a')).header?.revision).toBe(2);
  expect(port.reached).toContain('inFlightRequests');
  expect(port.reached).toContain('heldBodyBytes');
});

test('a client that does not read loses its call, and one that has gone leaves nothing', async () => {
  const port = await servePort({ limits: { streams: 1 } });
  await port.put('a', 'x'.repeat(200_000));
  const session = sessionTo(port.url);
  open(session, grpcPathOf('Range')).end(binaryCodecOf('RangeRequest').frame({ key: bytes('a') }));
  await port.untilMetric('calls_total{method="Range",code="0"}', 1);
  expect(await port.metric('unsent_bytes')).toBeGreaterThan(200_000);
  port.time.ms += 60_001;
  await port.untilMetric('unsent_bytes', 0);

  open(session, grpcPathOf('Watch')).write(WATCH);
  await port.untilMetric('streams', 1);
  await expect(port.ask('Watch', {})).rejects.toThrow('14 etcdserver: too many requests');
  destroySoon(session);
  await port.untilMetric('streams', 0);
  await port.untilMetric('connections', 1);
  expect(port.reached).toContain('streams');
});

test('clients that cancel their calls as they say goodbye leave no connection behind', async () => {
  const port = await servePort();
  // The watches now wait for the first revision, so the port leaves their requests unread.
  port.time.runs = false;
  for (const [path, waiting] of [
    [grpcPathOf('Put'), 0],
    [grpcPathOf('Watch'), 2],
    [grpcPathOf('UserAdd'), 0],
    ['/v3/kv/put', 0],
    ['/v3/watch', 2],
    ['/version', 0],
  ] as const) {
    const session = sessionTo(port.url);
    await once(session, 'remoteSettings');
    const type = { 'content-type': path.includes('.') ? 'application/grpc' : 'application/json' };
    const streams = [open(session, path, type), open(session, path, type)];
    for (const stream of streams) stream.write(PUT.subarray(0, 3));
    await new Promise((answered) => session.ping(answered));
    await port.untilMetric('streams', waiting);
    destroySoon(streams[0]);
    setImmediate(() => session.goaway());
    destroySoon(streams[1]);
    await new Promise((sent) => setImmediate(sent));
    destroySoon(session);
    await port.untilMetric('connections', 0);
    expect([await port.metric('requests'), await port.metric('streams')]).toEqual([0, 0]);
  }
});

/** Waits for the port's next periodic check, from which it counts the time without a leader. */
async function missesLeader({ outage }: Awaited<ReturnType<typeof servePort>>): Promise<void> {
  const asked = vi.spyOn(outage, 'isOn', 'get');
  await expect.poll(() => asked, { timeout: 30_000 }).toHaveBeenCalled();
}

test('a stream ends at its deadline, and without a leader only if it needs one', async () => {
  const port = await servePort();
  const session = sessionTo(port.url);
  const watch = async (headers: OutgoingHttpHeaders) => {
    const stream = open(session, grpcPathOf('Watch'), headers);
    const status = statusOf(stream);
    await once(stream.end(WATCH), 'data');
    return { status };
  };
  const [timed, needy] = [
    await watch({ 'grpc-timeout': '1S' }),
    await watch({ hasleader: 'true' }),
  ];
  await watch({});
  port.isolate();
  await missesLeader(port);
  port.time.ms += 1001;
  expect(await needy.status).toBe('14 etcdserver: no leader');
  expect(await timed.status).toBe('4 context deadline exceeded');
  expect(await port.metric('streams')).toBe(1);
});

test('a watch that needs a leader ends with "no leader", even if an outage is noticed first', async () => {
  const port = await servePort();
  const stream = open(sessionTo(port.url), grpcPathOf('Watch'), { hasleader: 'true' });
  const status = statusOf(stream);
  await once(stream.end(WATCH), 'data');
  port.isolate();
  while (!port.outage.isOn) port.outage.check();
  await missesLeader(port);
  port.time.ms += 1001;
  expect(await status).toBe('14 etcdserver: no leader');
});

test('a watch that needs a leader can be opened during an election, but not later', async () => {
  const port = await servePort();
  const session = sessionTo(port.url);
  const watch = () => open(session, grpcPathOf('Watch'), { hasleader: 'true' }).end(WATCH);
  await port.put('a');
  port.isolate();
  const early = watch();
  const status = statusOf(early);
  expect(await Promise.race([once(early, 'data').then(() => 'created'), status])).toBe('created');
  port.time.ms += 900;
  expect(await status).toBe('14 etcdserver: no leader');
  expect(await statusOf(watch())).toBe('14 etcdserver: no leader');
});

test('closing ends the streams, and answers a write in flight', async () => {
  const port = await servePort();
  const stream = open(sessionTo(port.url), grpcPathOf('Watch'));
  const status = statusOf(stream);
  await once(stream.end(WATCH), 'data');
  port.time.runs = false;
  const written = port.put('b');
  await port.untilMetric('requests', 1);
  const closed = port.close();
  expect(await status).toBe('14 etcdserver: server stopped');
  port.time.runs = true;
  expect((await written).header?.revision).toBe(2);
  await closed;
});

test('closing tells a client to go away, and refuses a call that crossed the notice', async () => {
  const port = await servePort();
  const session = sessionTo(port.url);
  const held = open(session, grpcPathOf('Put'));
  held.write(PUT.subarray(0, 3));
  await port.untilMetric('requests', 1);
  const crossing = open(session, grpcPathOf('Put')).end(PUT).resume();
  const ended = new Promise((resolve) => crossing.on('close', resolve));
  const [notice, closed] = [once(session, 'goaway'), port.close()];
  expect((await notice)[0]).toBe(0);
  await ended;
  expect(crossing.rstCode).toBe(constants.NGHTTP2_REFUSED_STREAM);
  expect(await statusOf(held.end(PUT.subarray(3)))).toBe('0');
  await closed;
});

test('the health check knows the services, and needs no token', async () => {
  const port = await servePort({ isGuarded: true });
  const check = async (service: string) => (await port.ask('Check', { service })).status;
  const watch = (service: string): number[] => {
    const statuses: number[] = [];
    open(sessionTo(port.url), '/grpc.health.v1.Health/Watch')
      .end(binaryCodecOf('HealthCheckRequest').frame({ service }))
      .on('data', (message: Buffer) => statuses.push(message.readUInt8(6)));
    return statuses;
  };
  const watched = ['', 'etcdserverpb.KV', 'nothing'].map(watch);
  await expect.poll(() => watched, { timeout: 30_000 }).toEqual([[1], [1], [3]]);
  await expect(check('nothing')).rejects.toThrow('5 unknown service');
  await port.createToken({ name: 'any', rules: [] });
  port.isolate();
  expect([await check(''), await check('etcdserverpb.KV')]).toEqual([1, 2]);
  await expect.poll(() => watched, { timeout: 30_000 }).toEqual([[1], [1, 2], [3]]);
  expect(await port.metric('streams')).toBe(3);
});

test('a connection may have 512 calls, beside any number that last', async () => {
  const port = await servePort();
  const session = sessionTo(port.url);
  expect((await once(session, 'remoteSettings'))[0].maxConcurrentStreams).toBe(512);
  await port.put('a');
  for (let count = 0; count < 1100; count += 1) open(session, grpcPathOf('Watch'));
  expect(await statusOf(open(session, grpcPathOf('Put')).end(PUT))).toBe('0');
  expect(await port.metric('streams')).toBe(1100);
  expect(session.remoteSettings.maxConcurrentStreams).toBeLessThanOrEqual(1100 + 512);
});

test('a connection with too many pipelined requests is closed, and leaves nothing', async () => {
  const port = await servePort({ limits: { pipelinedRequests: 3 } });
  port.time.runs = false;
  const request =
    'POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 14\r\n\r\n{"key":"YQ=="}';
  const socket = connectTcp(port.number, '127.0.0.1');
  socket.write(request.repeat(4));
  await port.untilMetric('requests', 4);
  socket.write(request);
  expect(await readAll(socket)).toBe('');
  await port.untilMetric('requests', 0);
  expect(port.reached).toContain('pipelinedRequests');
});
