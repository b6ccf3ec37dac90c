/** What etcd's Go client does with everything that the port can end a call with. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, constants, type OutgoingHttpHeaders } from 'node:http2';
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WATCH_HOLD_MS } from '../../../src/api/outage.ts';
import { CODE, FAILURES } from '../../../src/etcd/failures.ts';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf, type MethodName } from '../../../src/etcd/protocol/methods.ts';
import { bytes, type ServedPort, servePort } from '../served-port.ts';
import { eventually } from '../../support/until.ts';

interface Status {
  readonly code: number;
  readonly text: string;
}

/** grpc-go's `http2ErrConvTab`. Any other reset is `Internal`. */
const CODE_OF_RESET: Readonly<Record<number, number>> = {
  [constants.NGHTTP2_FLOW_CONTROL_ERROR]: CODE.resourceExhausted,
  [constants.NGHTTP2_REFUSED_STREAM]: CODE.unavailable,
  [constants.NGHTTP2_CANCEL]: CODE.canceled,
  [constants.NGHTTP2_ENHANCE_YOUR_CALM]: CODE.resourceExhausted,
  [constants.NGHTTP2_INADEQUATE_SECURITY]: CODE.permissionDenied,
};
const REFUSED = `reset ${constants.NGHTTP2_REFUSED_STREAM}`;

/** retry_interceptor.go and retry.go, and grpc-go's own retry of a stream that was refused. */
function retriesWrite({ code, text }: Status): boolean {
  const messages =
    /user name is empty|invalid auth token|revision of auth store is old|there is no/;
  return (
    code === CODE.canceled ||
    code === CODE.deadlineExceeded ||
    text === REFUSED ||
    messages.test(text)
  );
}

/** watch.go. The client goes by a message that it knows, whatever code comes with it. */
function reopensStream({ code, text }: Status): boolean {
  const isKnown = text === FAILURES.noLeader.text || text === FAILURES.tooManyRequests.text;
  return (code === CODE.unavailable || code === CODE.internal) && !isKnown;
}

const LARGE = 'x'.repeat(1_000_000);
const PUT = binaryCodecOf('PutRequest').frame({ key: bytes('a'), prev_kv: true });
const STREAMS = {
  Watch: binaryCodecOf('WatchRequest').frame({ create_request: { key: bytes('a') } }),
  LeaseKeepAlive: binaryCodecOf('LeaseKeepAliveRequest').frame({ ID: 5 }),
};
const AS_APP = { token: 'secret-app' };
const RULES = [
  { allow: 'write', leases: true },
  { allow: 'read', keys: '' },
] as const;

/** Reads nothing until `ended` is called. */
function open({ url }: ServedPort, name: MethodName, headers: OutgoingHttpHeaders = {}) {
  const session = connect(url).on('error', () => undefined);
  onTestFinished(() => destroySoon(session));
  const head = { ':method': 'POST', ':path': grpcPathOf(name), 'content-type': 'application/grpc' };
  const stream = session.request({ ...head, ...headers }).on('error', () => undefined);
  const status = new Promise<Status>((resolve) => {
    const look = ({ 'grpc-status': code, 'grpc-message': text }: Record<string, unknown>): void => {
      if (code !== undefined) resolve({ code: Number(code), text: String(text) });
    };
    stream.on('response', look).on('trailers', look);
    stream.on('close', () => {
      const { rstCode } = stream;
      resolve({ code: CODE_OF_RESET[rstCode] ?? CODE.internal, text: `reset ${rstCode}` });
    });
  });
  const ended = (): Promise<Status> => {
    stream.resume();
    return status;
  };
  return { session, stream, ended };
}

async function cutSlowReaders(port: ServedPort): Promise<void> {
  await eventually(
    async () => (await port.metric('unsent_bytes')) >= LARGE.length,
    'an unread response',
  );
  await eventually(async () => {
    port.time.ms += 60_001;
    return (await port.metric('unsent_bytes')) === 0;
  }, 'the cut');
}

describe('a write', () => {
  test('is retried only after a failure of its token, or of a call that waits', () => {
    const retried = Object.entries(FAILURES).filter(([, failure]) => retriesWrite(failure));
    expect(retried.map(([name]) => name)).toEqual(['deadlineExceeded', 'noToken', 'invalidToken']);
  });

  test('is not retried if its response is cut off', async () => {
    const port = await servePort();
    await port.put('a', LARGE);
    const { ended, stream } = open(port, 'Put');
    stream.end(PUT);
    await cutSlowReaders(port);
    const status = await ended();
    expect([status.code, retriesWrite(status)]).toEqual([CODE.internal, false]);
  });

  test('is not retried if its deadline passes at the replica first', async () => {
    const port = await servePort();
    await port.put('a');
    port.time.runs = false;
    const { ended, stream } = open(port, 'Put', { 'grpc-timeout': '100m' });
    stream.end(PUT);
    await port.untilMetric('request_bytes', PUT.length);
    port.time.ms += 1000;
    port.isolate();
    port.time.runs = true;
    const status = await ended();
    expect([status.code, retriesWrite(status)]).toEqual([CODE.unavailable, false]);
  });

  test('is neither reset nor disowned by a GOAWAY if the port closes over it', async () => {
    const port = await servePort();
    await port.put('a');
    port.time.runs = false;
    const frames: Buffer[] = [];
    const relay = await relayTo(port, (chunk) => void frames.push(chunk));
    const { ended, stream } = open({ ...port, url: `http://${relay.address}` }, 'Put');
    stream.end(PUT);
    await port.untilMetric('request_bytes', PUT.length);
    const closed = port.close();
    port.time.ms += 3_600_000;
    await Promise.all([closed, ended()]);
    const sent = Buffer.concat(frames);
    const [resets, lastStreams] = [new Set<number>(), new Set<number>()];
    for (let at = 0; at < sent.length; at += 9 + sent.readUIntBE(at, 3)) {
      if (sent[at + 3] === 3) resets.add(sent.readUInt32BE(at + 9));
      if (sent[at + 3] === 7) lastStreams.add(sent.readUInt32BE(at + 9));
    }
    expect([...resets].filter((code) => code in CODE_OF_RESET)).toEqual([]);
    expect([...lastStreams]).toEqual([2 ** 31 - 1, 1]);
  });
});

/** The text after which the client opens the stream again, if it does. */
async function reopenedAt({ ended }: ReturnType<typeof open>): Promise<string> {
  const status = await ended();
  return reopensStream(status) ? status.text : `given up at code ${status.code}`;
}

describe.each(['Watch', 'LeaseKeepAlive'] as const)('a %s stream is opened again', (name) => {
  const request = STREAMS[name];

  test.each([{ streams: 1 }, { inFlightRequests: 0 }, { heldBodyBytes: 1 }])(
    'with the limit %o',
    async (limits) => {
      const port = await servePort({ limits });
      if ('streams' in limits) open(port, name);
      await port.untilMetric('streams', limits.streams ?? 0);
      const call = open(port, name);
      call.stream.write(request);
      expect(await reopenedAt(call)).toContain('too many requests');
    },
  );

  test('when its token is over its rate, or loses a right, but not when it is removed', async () => {
    const port = await servePort({ isGuarded: true });
    await port.createToken({ name: 'app', rules: RULES, ratePerSecond: 1 });
    const first = open(port, name, AS_APP);
    await port.untilMetric('streams', 1);
    expect(await reopenedAt(open(port, name, AS_APP))).toContain('too many requests');
    first.stream.write(request);
    await once(first.stream, 'readable');
    await port.write({ type: 'tokenChange', name: 'app', rules: [{ allow: 'read', keys: 'b' }] });
    expect(await reopenedAt(first)).toContain('rules of the token');
    await port.write({ type: 'tokenChange', name: 'app', rules: RULES });
    port.time.ms += 1000;
    const last = open(port, name, AS_APP);
    await port.untilMetric('streams', 1);
    await port.write({ type: 'tokenDelete', name: 'app' });
    const { code, text } = FAILURES.invalidToken;
    expect(await last.ended()).toEqual({ code, text });
    expect(port.reached).toContain('ratePerSecond');
  });

  test('when access control begins, so that its client can sign in', async () => {
    const port = await servePort();
    const call = open(port, name);
    await port.untilMetric('streams', 1);
    await port.ask('UserAdd', { name: 'root', password: 'r' });
    await port.ask('UserGrantRole', { user: 'root', role: 'root' });
    await port.ask('AuthEnable', {});
    expect(await reopenedAt(call)).toContain('has been enabled');
  });

  test('when a request stalls, and when the port closes', async () => {
    const port = await servePort();
    const [stalled, idle] = [open(port, name), open(port, name)];
    stalled.stream.write(request.subarray(0, 3));
    await port.untilMetric('streams', 2);
    await eventually(async () => {
      port.time.ms += 30_001;
      return (await port.metric('streams')) === 1;
    }, 'the end');
    expect(await reopenedAt(stalled)).toContain('too long');
    void port.close();
    expect(await reopenedAt(idle)).toContain('stopped');
  });

  test('while the replica starts, however long that takes', async () => {
    const port = await servePort({ isGuarded: true });
    await port.createToken({ name: 'app', rules: RULES });
    const host = port.cluster.host(port.id);
    vi.spyOn(host, 'briefStatus').mockReturnValue(undefined);
    vi.spyOn(host, 'leader').mockReturnValue(undefined);
    vi.spyOn(host.access(), 'knowsTokens', 'get').mockReturnValue(false);
    port.time.ms += 60_000;
    const clock = setInterval(() => (port.time.ms += 1000), 10);
    onTestFinished(() => clearInterval(clock));
    for (const token of [AS_APP.token, 'not-read-yet'])
      expect(await reopenedAt(open(port, name, { token, hasleader: 'true' }))).toContain(
        'starting',
      );
  });
});

test('a watch without `hasleader` is opened again in an outage, and a lock keeps waiting', async () => {
  const port = await servePort();
  await port.ask('Lock', { name: bytes('job') });
  open(port, 'Lock').stream.end(binaryCodecOf('LockRequest').frame({ name: bytes('job') }));
  const first = open(port, 'Watch');
  first.stream.write(STREAMS.Watch);
  await port.untilMetric('streams', 2);
  port.isolate();
  await eventually(() => {
    port.outage.check();
    return port.outage.isOn;
  }, 'the outage');
  expect(await reopenedAt(first)).toContain('use another');
  const second = open(port, 'Watch');
  second.stream.write(STREAMS.Watch);
  await port.untilMetric('streams', 2);
  port.time.ms += WATCH_HOLD_MS;
  expect(await reopenedAt(second)).toContain('use another');
  expect(await port.metric('streams')).toBe(1);
});

test('calls that come while the replica starts wait for it, and the health check does not', async () => {
  const port = await servePort({ isGuarded: true });
  await port.createToken({ name: 'app', rules: [{ allow: 'write', keys: '' }] });
  const host = port.cluster.host(port.id);
  const spies = [
    vi.spyOn(host, 'briefStatus').mockReturnValue(undefined),
    vi.spyOn(host.access(), 'knowsTokens', 'get').mockReturnValue(false),
  ];
  const large = port.ask('Put', { key: Buffer.from('a'), value: Buffer.alloc(1_000_000) }, AS_APP);
  const json = port.post('/v3/kv/put', '{"key":"Yg=="}', AS_APP);
  const watch = port.post('/v3/watch', '{"create_request":{"key":"Yg=="}}', AS_APP);
  expect((await port.ask('Check', {})).status).toBe(1);
  await eventually(async () => (await port.metric('request_bytes')) > 60_000, 'the first bytes');
  for (const spy of spies) spy.mockRestore();
  expect((await large).header?.revision).toBeGreaterThan(1);
  expect((await json).status).toBe(200);
  const events = (await watch).body?.getReader();
  expect(Buffer.from((await events?.read())?.value ?? []).toString()).toContain('"created":true');
  await events?.cancel();
});

test.each(['RangeStream', 'Snapshot'] as const)(
  'a stop lets a %s finish, which is not retried after its first message',
  async (name) => {
    const port = await servePort();
    for (const key of ['a', 'b', 'c']) await port.put(key, LARGE);
    const [finite, watch] = [open(port, name), open(port, 'Watch')];
    finite.stream.end(
      binaryCodecOf('RangeRequest').frame({ key: bytes('a'), range_end: bytes('d') }),
    );
    await once(finite.stream, 'response');
    await port.untilMetric('streams', 2);
    const closed = port.close();
    expect(await watch.ended()).toSatisfy(reopensStream);
    expect(await finite.ended()).toMatchObject({ code: CODE.ok });
    watch.stream.end();
    await closed;
  },
);

test('the call that gets the token for a stream is retried under overload', async () => {
  const port = await servePort({ isGuarded: true, limits: { inFlightRequests: 0 } });
  await expect(port.ask('Authenticate', {})).rejects.toThrow(`14 ${FAILURES.busy.text}`);
});

/** Passes bytes on in both directions. `onChunk` sees those of the port. */
async function relayTo({ number }: ServedPort, onChunk: (chunk: Buffer, from: Socket) => void) {
  const server = createServer((near) => {
    const far = connectTcp(number, '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => undefined);
    near.pipe(far).on('close', () => near.end());
    far.on('data', (chunk: Buffer) => {
      near.write(chunk);
      onChunk(chunk, far);
    });
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // oxlint-disable-next-line no-unsafe-type-assertion -- it listens on TCP
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Runs etcdctl over a line that stalls in the first large response, until `resume`. */
async function stalledEtcdctl(port: ServedPort, args: readonly string[], input = '') {
  let stalled: Socket | undefined;
  const { address } = await relayTo(port, (chunk, from) => {
    if (chunk.length > 10_000) stalled ??= from.pause();
  });
  const child = spawn('etcdctl', ['--endpoints', address, '--command-timeout', '60s', ...args]);
  onTestFinished(() => void child.kill());
  const run = { output: '', closed: once(child, 'close'), resume: () => stalled?.resume() };
  for (const pipe of [child.stdout, child.stderr])
    pipe.on('data', (chunk: Buffer) => (run.output += chunk.toString()));
  child.stdin.end(input);
  return run;
}

const hasEtcdctl = spawnSync('etcdctl', ['version']).status === 0;
if (!hasEtcdctl) console.error('SKIPPED: etcdctl is missing');

describe.skipIf(!hasEtcdctl)('etcdctl on a slow line', () => {
  test('runs a transaction once', async () => {
    const port = await servePort();
    await port.put('large', LARGE);
    const run = await stalledEtcdctl(port, ['txn'], '\nput once v\nget large\n\n\n');
    await cutSlowReaders(port);
    run.resume();
    await run.closed;
    expect((await port.ask('Range', { key: bytes('once') })).kvs[0]?.version).toBe(1);
    // etcdctl 3.5.30 names the reset, and 3.5.16 the truncated message.
    expect(run.output).toMatch(/code = Internal desc = (.*INTERNAL_ERROR|unexpected EOF)/);
  });

  test('continues watching, and misses nothing', async () => {
    const port = await servePort();
    await port.put('a', LARGE);
    const run = await stalledEtcdctl(port, ['watch', 'a', '--rev', '1']);
    await cutSlowReaders(port);
    run.resume();
    await port.put('a', 'later');
    await eventually(() => /later\n|Error/.test(run.output), 'the end');
    expect(run.output.replace(LARGE, 'large')).toBe('PUT\na\nlarge\nPUT\na\nlater\n');
  });
});
