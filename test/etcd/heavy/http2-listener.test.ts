/** The port on its own HTTP/2, with bytes that no library would send, and with many cancellations. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { text as readAll } from 'node:stream/consumers';
import { Client, credentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { closeSoon, destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { FRAME, SETTING } from '../../../src/etcd/http2/frames.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import {
  cancel,
  data,
  END,
  framesIn,
  headers,
  OPENING,
  type Pair,
  settings,
} from '../../harness/http2/client-frames.ts';
import { damagedBytes } from '../../harness/http2/damage.ts';
import { HeaderWriter } from '../../harness/http2/header-writer.ts';
import { RandomStreams } from '../../harness/simulator/random.ts';
import { bytes, type ServedPort, servePort } from '../served-port.ts';

const CALLS = [
  [grpcPathOf('Put'), binaryCodecOf('PutRequest').frame({ key: bytes('a') })],
  [grpcPathOf('Range'), binaryCodecOf('RangeRequest').frame({ key: bytes('large') })],
  [
    grpcPathOf('Watch'),
    binaryCodecOf('WatchRequest').frame({ create_request: { key: bytes('a') } }),
  ],
  ['/v3/kv/range', bytes('{"key":"bGFyZ2U="}')],
  ['/v3/watch', bytes('{"create_request":{"key":"YQ=="}}')],
  ['/version', bytes('')],
] as const;

function pairsOf(path: string, ...more: readonly Pair[]): readonly Pair[] {
  const type = path.includes('.') ? 'application/grpc' : 'application/json';
  const head = { ':method': 'POST', ':scheme': 'http', ':path': path, 'content-type': type };
  return [[':authority', 'http://127.0.0.1:2379'], ...Object.entries(head), ...more];
}

/** The header blocks of the first stream, up to its end. Responses have no Huffman code. */
async function blocksFor({ number }: ServedPort, ...frames: readonly Buffer[]): Promise<string> {
  const socket = connect(number, '127.0.0.1');
  socket.write(Buffer.concat([OPENING, ...frames]));
  let received = Buffer.of();
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk]);
    const blocks = framesIn(received).frames.filter(({ type }) => type === FRAME.headers);
    if (blocks.some(({ flags }) => flags & END)) {
      return blocks
        .map(({ payload }) => payload.toString('latin1').replaceAll(/[^ -~]+/g, ' '))
        .join('');
    }
  }
  return 'closed';
}

function same(message: Buffer): Buffer {
  return message;
}

test('a URL as :authority is served, and a refusal names its cause to gRPC and to JSON', async () => {
  const port = await servePort();
  const [[path, put]] = CALLS;
  const large: Pair = ['a', 'x'.repeat(16_200)];
  expect(await blocksFor(port, headers(1, 0, pairsOf(path)), data(1, END, put))).toMatch(
    /grpc-status 0$/,
  );
  expect(await blocksFor(port, headers(1, END, pairsOf(path, ['A', 'b'])))).toMatch(
    /grpc-status 13 .*"A" is not a valid header name/,
  );
  expect(await blocksFor(port, headers(1, END, pairsOf(path, large)))).toMatch(
    /grpc-status 8 .*more than 16384 bytes/,
  );
  expect(await blocksFor(port, headers(1, END, pairsOf('/v3/kv/put', large)))).toMatch(
    /^ 431 .*more than 16384 bytes/,
  );
});

test('JSON has streams, errors and HEAD over HTTP/2 too', async () => {
  const session = connectHttp2((await servePort()).url);
  onTestFinished(() => destroySoon(session));
  const ask = async (method: string, path: string, body?: string): Promise<string> => {
    const stream = session.request({ ':method': method, ':path': path });
    if (body !== undefined) stream.end(body);
    return `${(await once(stream, 'response'))[0][':status']} ${await readAll(stream)}`;
  };
  expect(await ask('POST', '/v3/lease/keepalive', '{"ID":5}{"ID":6}')).toMatch(
    /^200 .*"5"}}\n.*"6"}}\n$/,
  );
  expect(await ask('POST', '/v3/kv/put', '{}')).toMatch(/^400 .*key is not provided/);
  expect(await ask('GET', '/version')).toMatch(/^200 {"etcdserver"/);
  expect(await ask('HEAD', '/version')).toBe('200 ');
});

test('a response that is no call counts against the budget too, and must be read in time', async () => {
  const port = await servePort();
  const socket = connect(port.number, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  const get = Object.entries({ ':method': 'GET', ':scheme': 'http', ':path': '/metrics' });
  socket.write(
    Buffer.concat([OPENING, settings([SETTING.initialWindowSize, 0]), headers(1, END, get)]),
  );
  await expect.poll(() => port.capacity.memory.bytes, { timeout: 30_000 }).toBeGreaterThan(1000);
  port.time.ms += 60_001;
  await port.untilMetric('unsent_bytes', 0);
});

test('grpc-js may cancel any number of streams beside one that lasts', async () => {
  const port = await servePort();
  const client = new Client(`127.0.0.1:${port.number}`, credentials.createInsecure());
  onTestFinished(() => closeSoon(client));
  const watch = async () => {
    const call = client.makeServerStreamRequest(grpcPathOf('HealthWatch'), same, same, Buffer.of());
    await once(
      call.on('error', () => undefined),
      'data',
    );
    return call;
  };
  await watch();
  for (let round = 0; round < 6; round += 1) {
    const calls = await Promise.all(Array.from({ length: 200 }, watch));
    setImmediate(() => calls.forEach((call) => call.cancel()));
    await port.untilMetric('streams', 1);
  }
  expect(await port.metric('calls_total{method="HealthWatch",code="1"}')).toBe(1200);
});

test('connections with damaged frames leave nothing behind', async () => {
  const port = await servePort();
  await port.put('large', 'x'.repeat(200_000));
  for (let seed = 0; seed < 100; seed += 1) {
    const random = new RandomStreams(seed).of('port');
    const writer = new HeaderWriter(random);
    const frames = [1, 3, 5, 7, 9, 11].flatMap((id) => {
      const [path, body] = random.pick(CALLS);
      const rest = [data(id, random.pick([0, END, END]), body), cancel(id)];
      return [...writer.frames(id, 0, pairsOf(path)), ...rest.slice(0, random.pick([0, 1, 1, 2]))];
    });
    const socket = connect(port.number, '127.0.0.1').on('error', () => undefined);
    socket.write(
      Buffer.concat([
        OPENING,
        ...frames.map((one) => (random.chance(0.1) ? damagedBytes(random, one) : one)),
      ]),
    );
    socket.once('data', () => (random.chance(0.5) ? socket.end() : socket.resetAndDestroy()));
    await new Promise((closed) => socket.on('close', closed));
  }
  await port.untilMetric('connections', 1);
  for (const name of ['requests', 'streams', 'request_bytes', 'unsent_bytes'])
    await port.untilMetric(name, 0);
  await expect.poll(() => port.capacity.memory.bytes, { timeout: 30_000 }).toBe(0);
  expect(await port.metric('calls_total{method="Watch",code="1"}')).toBeGreaterThan(20);
});
