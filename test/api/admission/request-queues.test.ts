import { once } from 'node:events';
import { connect } from 'node:http2';
import { expect, onTestFinished, test } from 'vitest';
import {
  PLACES,
  type Requester,
  type RequestQueues,
} from '../../../src/api/admission/request-queues.ts';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { bytes, type ServedPort, servePort, text } from '../../etcd/served-port.ts';
import { startHttp } from '../../http/http-fixture.ts';
import { put } from '../../replica/calm-world.ts';
import { eventually } from '../../support/until.ts';

const run = (step: () => void): void => step();

/** Takes all places for writes, until the returned function is called. */
function occupy(queues: RequestQueues): () => void {
  const ends: (() => void)[] = [];
  const replica: Requester['replica'] = {
    read: () => undefined,
    write: (_operation, _options, done) =>
      void ends.push(() => done({ type: 'notApplied', reason: 'deadline' })),
  };
  const by = { replica, connection: {}, heldBytes: 0, isOver: false, attempt: run };
  for (let at = 0; at < PLACES; at += 1) queues.write(by, put('a'), { deadlineMs: 1 }, () => {});
  return () => ends.forEach((end) => end());
}

/** Opens a connection, and returns a function that sends a put. Without a key, it stalls. */
function writerTo({ url }: ServedPort) {
  const session = connect(url);
  onTestFinished(() => destroySoon(session));
  const head = {
    ':method': 'POST',
    ':path': grpcPathOf('Put'),
    'content-type': 'application/grpc',
  };
  return (key?: string, timeout = '60S') => {
    const stream = session.request({ ...head, 'grpc-timeout': timeout }).resume();
    if (key !== undefined) stream.end(binaryCodecOf('PutRequest').frame({ key: bytes(key) }));
    let code: unknown;
    const note = (fields: Record<string, unknown>): void => void (code = fields['grpc-status']);
    stream.on('response', note).on('trailers', note);
    const isOpen = async () => {
      await once(session, 'remoteSettings');
      await new Promise((done) => session.ping(done));
    };
    return { isOpen, stream, code: once(stream, 'close').then(() => code) };
  };
}

test('a burst above the limit of the etcd port waits, while a quiet client reads and renews', async () => {
  const port = await servePort({ limits: { inFlightRequests: 400 } });
  const { queues } = port.capacity;
  await port.ask('LeaseGrant', { ID: 5, TTL: 100_000 });
  const free = occupy(queues);
  const burst = [];
  for (let client = 0; client < 6; client += 1) {
    const write = writerTo(port);
    burst.push(...Array.from({ length: 80 }, (_, at) => write(`${client}/${at}`).code));
    await eventually(() => queues.waiting >= 80, 'waiting writes');
  }
  expect((await port.ask('Range', { key: bytes('0/0') })).count).toBe(0);
  expect(await port.all('LeaseKeepAlive', { ID: 5 })).toMatchObject([{ TTL: 100_000 }]);
  expect(await port.metric('requests')).toBeLessThan(200);
  // A stalled request times out, and those of the connections that are not read do not.
  const stalled = writerTo(port)();
  await stalled.isOpen();
  port.time.ms += 30_001;
  expect(await stalled.code).toBe('14');
  free();
  expect(new Set(await Promise.all(burst))).toEqual(new Set(['0']));
  expect([...port.reached]).toEqual([]);
});

test('a waiting call lasts until its own deadline, and is not applied after that or a cancellation', async () => {
  const port = await servePort();
  const { queues } = port.capacity;
  await port.put('a');
  const free = occupy(queues);
  const write = writerTo(port);
  const [cancelled, late, patient] = [write('cancelled'), write('late', '1S'), write('patient')];
  await eventually(() => queues.waiting === 3, 'waiting writes');
  destroySoon(cancelled.stream);
  await eventually(() => queues.waiting === 2, 'the cancellation');
  port.time.ms += 10_000;
  expect(await late.code).toBe('14');
  free();
  expect(await patient.code).toBe('0');
  const { kvs } = await port.ask('Range', { key: bytes('b'), range_end: bytes('z') });
  expect(kvs.map(({ key }) => text(key))).toEqual(['patient']);
});

test('on the client port a write waits until its timeout, and reads pass it', async () => {
  const http = await startHttp();
  onTestFinished(() => http.server.close());
  const { queues } = http.api.capacity;
  const statusOf = async (method: string, path: string) =>
    (await fetch(`http://127.0.0.1:${http.port}/v1/kv/${path}`, { method })).status;
  const free = occupy(queues);
  expect(await statusOf('PUT', 'late?timeout=10ms')).toBe(503);
  const patient = statusOf('PUT', 'patient');
  await eventually(() => queues.waiting === 1, 'a waiting write');
  expect(await statusOf('GET', 'patient')).toBe(404);
  free();
  expect([await patient, await statusOf('GET', 'late')]).toEqual([201, 404]);
});
