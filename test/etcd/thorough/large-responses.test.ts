/** Responses that are sent in pieces, the memory that they take, and the limits of a read. */
import { once } from 'node:events';
import { type ClientHttp2Stream, connect } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { buffer, text as readAll } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf, PREFIX_BYTES } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf, type MethodName, METHODS } from '../../../src/etcd/protocol/methods.ts';
import { liveBufferBytes } from '../../support/live-memory.ts';
import { bytes, type Request, type ServedPort, servePort, text } from '../served-port.ts';

const ALL = { key: bytes('k'), range_end: bytes('l') };
const ALL_JSON = { key: 'aw==', range_end: 'bA==' };
const BIG = { key: bytes('k') };
const BIG_BYTES = 200_000;
const BUDGET_BYTES = 2_000_000;
const WAIT = { limitMs: 30_000, everyMs: 2 };

/** Keys `k1000` and on, in one revision. Their values are in the opposite order. */
async function fill(port: ServedPort, count: number): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, at) => `k${1000 + at}`);
  const whenMet = keys.map((key, at) => {
    const value = bytes(`${9999 - at}`.repeat(100));
    return { type: 'put', key, value, contentType: 'text/plain' } as const;
  });
  await port.write({ type: 'transaction', guards: [], whenMet });
  return keys;
}

/** A connection whose streams are not read until the test does it. */
function clientOf({ url }: ServedPort) {
  const session = connect(url).on('error', () => undefined);
  onTestFinished(() => destroySoon(session));
  return <Name extends MethodName>(name: Name, request: Request<Name>): ClientHttp2Stream => {
    const head = {
      ':method': 'POST',
      ':path': grpcPathOf(name),
      'content-type': 'application/grpc',
    };
    const { frame } = binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request);
    return session
      .request(head)
      .on('error', () => undefined)
      .end(frame(request));
  };
}

/** The most memory that the budget has counted since. */
function peakOf({ capacity: { memory } }: ServedPort): () => number {
  let maxBytes = 0;
  const count = memory.count.bind(memory);
  vi.spyOn(memory, 'count').mockImplementation((...change) => {
    count(...change);
    maxBytes = Math.max(maxBytes, memory.bytes);
  });
  return () => maxBytes;
}

function untilFree({ capacity }: ServedPort): Promise<boolean> {
  return waitFor(async () => capacity.memory.bytes === 0 || undefined, {
    what: 'free memory',
    ...WAIT,
  });
}

test('a large range arrives whole: sorted, filtered, in a transaction and as JSON', async () => {
  const port = await servePort({ limits: { unsentBytes: 100_000 } });
  const keys = await fill(port, 900);
  await port.put('k1400', '0');
  const keysOf = async (request: Request<'Range'>): Promise<string[]> =>
    (await port.ask('Range', { ...ALL, ...request })).kvs.map(({ key }) => text(key));
  const older = keys.filter((key) => key !== 'k1400');
  const { revision = 0 } = (await port.ask('Range', BIG)).header ?? {};
  expect(
    await Promise.all([
      keysOf({}),
      keysOf({ sort_target: 4, sort_order: 1, keys_only: true }),
      keysOf({ sort_order: 2, limit: 300, max_mod_revision: revision - 1 }),
    ]),
  ).toEqual([keys, ['k1400', ...older.toReversed()], older.toReversed().slice(0, 300)]);
  const json = await (await port.post('/v3/kv/range', JSON.stringify(ALL_JSON))).json();
  expect(json).toMatchObject({ count: '900', kvs: keys.map((key) => ({ key: btoa(key) })) });
  const success = [{ request_range: ALL }, { request_delete_range: { ...ALL, prev_kv: true } }];
  const [read, deleted] = (await port.ask('Txn', { success })).responses;
  expect(deleted?.response_delete_range?.prev_kvs).toHaveLength(900);
  expect(read?.response_range?.kvs).toHaveLength(900);
  await untilFree(port);
});

test('watches of a large revision wait for memory, and get it in one message before the next', async () => {
  const port = await servePort({ limits: { unsentBytes: 100_000 } });
  await fill(port, 900);
  const peak = peakOf(port);
  const line = z.object({ result: z.object({ events: z.array(z.unknown()).default([]) }) });
  const watch = async (): Promise<number[]> => {
    const request = JSON.stringify({ create_request: { ...ALL_JSON, start_revision: 1 } });
    let all = '';
    for await (const chunk of (await port.post('/v3/watch', request)).body ?? []) {
      all += text(chunk);
      if (all.split('\n').length === 3) await port.put('k');
      if (all.split('\n').length > 3) break;
    }
    return all.split('\n', 2).map((one) => line.parse(JSON.parse(one)).result.events.length);
  };
  for (const [created, events] of await Promise.all([watch(), watch(), watch()]))
    expect([created, events]).toEqual([0, expect.toSatisfy((count: number) => count >= 900)]);
  expect(peak()).toBeLessThan(1_200_000);
  await untilFree(port);
});

test.each([
  ['Range', BIG],
  ['Range', ALL],
  ['Txn', { success: [{ request_put: { key: bytes('x') } }, { request_range: BIG }] }],
] as const)(
  'unread responses of %s stay within the budget, and all arrive when they are read',
  async (name, request) => {
    const port = await servePort({ limits: { unsentBytes: 4 * BUDGET_BYTES } });
    await port.put('k', 'v'.repeat(BIG_BYTES));
    const peak = peakOf(port);
    const open = clientOf(port);
    const streams = Array.from({ length: 60 }, () => open(name, request));
    await waitFor(
      async () =>
        (await port.metric('requests')) +
          (await port.metric(`calls_total{method="${name}",code="0"}`)) ===
          60 || undefined,
      { what: 'all requests', ...WAIT },
    );
    expect((await port.ask('Range', BIG)).kvs[0]?.value).toHaveLength(BIG_BYTES);
    const responses = await Promise.all(streams.map((stream) => buffer(stream)));
    for (const response of responses)
      expect(response.length).toBe(PREFIX_BYTES + response.readUInt32BE(1));
    expect(Math.min(...responses.map(({ length }) => length))).toBeGreaterThan(BIG_BYTES);
    expect(peak()).toBeLessThan(1.5 * BUDGET_BYTES);
    await untilFree(port);
  },
);

test('unread streams of ranges stay within the budget too', async () => {
  const port = await servePort({ limits: { unsentBytes: 4 * BUDGET_BYTES } });
  await port.put('k', 'v'.repeat(BIG_BYTES));
  const peak = peakOf(port);
  const open = clientOf(port);
  const streams = Array.from({ length: 60 }, () => open('RangeStream', BIG));
  await port.untilMetric('requests', 0);
  await port.ask('Range', BIG);
  const responses = await Promise.all(streams.map((stream) => buffer(stream)));
  expect(Math.min(...responses.map(({ length }) => length))).toBeGreaterThan(BIG_BYTES);
  expect(peak()).toBeLessThan(1.5 * BUDGET_BYTES);
  await untilFree(port);
});

test('many connections that do not read make room for one that does', async () => {
  const port = await servePort({ limits: { unsentBytes: BUDGET_BYTES } });
  await port.put('k', 'v'.repeat(BIG_BYTES));
  const peak = peakOf(port);
  const streams = Array.from({ length: 10 }, () => clientOf(port)('Range', BIG));
  await Promise.all(streams.map((stream) => once(stream, 'response')));
  const response = port.ask('Range', BIG);
  await port.untilMetric('requests', 1);
  port.time.ms += 1001;
  expect((await response).kvs[0]?.value).toHaveLength(BIG_BYTES);
  expect(peak()).toBeLessThan(BUDGET_BYTES + 1.1 * BIG_BYTES);
  await untilFree(port);
});

function post(more: string): string {
  return `POST /v3/kv/range HTTP/1.1\r\nHost: 127.0.0.1\r\n${more}Content-Length: 14\r\n\r\n{"key":"aw=="}`;
}

test('pipelined requests hold one response at a time', async () => {
  const port = await servePort();
  await port.put('k', 'v'.repeat(BIG_BYTES));
  const peak = peakOf(port);
  const socket = connectTcp(port.number, '127.0.0.1');
  socket.write(post('').repeat(9) + post('Connection: close\r\n'));
  expect((await readAll(socket)).match(/"count":"1"/g)).toHaveLength(10);
  expect(peak()).toBeLessThan(2.1 * BIG_BYTES);
});

/** Each of them looks at all keys. */
function sorts(count: number): Request<'Txn'> {
  const one = { request_range: { ...ALL, sort_order: 2, limit: 1, serializable: true } };
  return { success: Array.from({ length: count }, () => one) };
}

test('a long read ends at `requestMs` or at the deadline of its client; a modest one may be slow', async () => {
  const port = await servePort({ limits: { rangeBytes: 500_000 } });
  await fill(port, 600);
  const store = port.cluster.store(port.id);
  const page = store.page.bind(store);
  const pages = vi.spyOn(store, 'page').mockImplementation((...read) => {
    port.time.ms += 3000;
    page(...read);
  });
  expect((await port.ask('Txn', sorts(1))).responses).toHaveLength(1);
  await expect(port.ask('Txn', sorts(100))).rejects.toThrow('14 etcdserver: request timed out');
  const ask = (timeout: string) =>
    port.post(
      '/v3/kv/txn',
      JSON.stringify({
        success: [1, 2, 3].map((limit) => ({
          request_range: { ...ALL_JSON, sort_order: 2, limit },
        })),
      }),
      { 'grpc-timeout': timeout },
    );
  expect([(await ask('4S')).status, (await ask('40S')).status]).toEqual([503, 200]);
  expect(pages.mock.calls.length).toBeLessThan(25);
  await untilFree(port);
});

test('a read has a budget of keys', async () => {
  const port = await servePort({ limits: { requestMs: 2 } });
  await fill(port, 600);
  const ask = (count: number) => port.ask('Txn', sorts(count));
  expect((await ask(3)).responses).toHaveLength(3);
  await expect(ask(4)).rejects.toThrow(/^8 .*too many keys/);
});

test('a read that waits for memory does not hold its value', async () => {
  const reads = 100;
  const port = await servePort({
    limits: { unsentBytes: BUDGET_BYTES, requestMs: 3_600_000, sendMs: 3_600_000 },
  });
  await port.put('k', 'x'.repeat(BIG_BYTES));
  const { memory } = port.capacity;
  // As if the cache were large enough for the value.
  vi.spyOn(port.cluster.store(port.id), 'isInMemory').mockReturnValue(true);
  vi.spyOn(memory, 'admits').mockReturnValue(false);
  const waits = vi.spyOn(memory, 'wait');
  const send = clientOf(port);
  const before = await liveBufferBytes();
  for (let sent = 1; sent <= reads; sent += 1) {
    send('Range', BIG);
    await waitFor(() => waits.mock.calls.length === sent || undefined, { what: 'wait', ...WAIT });
  }
  expect((await liveBufferBytes()) - before).toBeLessThan((reads * BIG_BYTES) / 4);
});
