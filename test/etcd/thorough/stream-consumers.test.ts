/** Streams, read by the rules of the programs that consume them: where each stops, and what it needs. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { bytes, type Request, type ServedPort, servePort, text } from '../served-port.ts';

/**
 * Reads a page as `GetList` of Kubernetes 1.37 does. It stops at the message that fills the page,
 * takes any further message to mean that more keys exist, and fails if an empty one promises more.
 */
async function kubernetesPage({ all }: ServedPort, request: Request<'RangeStream'>) {
  const parts = (await all('RangeStream', request)).flatMap((one) => one.range_response ?? []);
  const keys: string[] = [];
  for (const [at, { count, header, kvs, more }] of parts.entries()) {
    const hasMore = more || at < parts.length - 1;
    if (hasMore && kvs.length === 0) throw new Error('a message without keys promises more');
    keys.push(...kvs.map(({ key }) => text(key)));
    if (!hasMore || keys.length === request.limit)
      return { keys, count, hasMore, revision: request.revision || header?.revision };
  }
  throw new Error('the stream has no message');
}

test.each([
  { total: 1200, valueBytes: 1, limits: [0, 256, 500, 600, 1199, 1200, 1201] },
  { total: 4, valueBytes: 400_000, limits: [0, 1, 2, 3, 4] },
  { total: 0, valueBytes: 0, limits: [0, 500] },
])('Kubernetes pages through $total keys while they change', async (list) => {
  const port = await servePort({ limits: { transactionOperations: 2000, requestBytes: 2e6 } });
  const keys = Array.from({ length: list.total }, (_, at) => `k${1000 + at}`);
  const value = Buffer.alloc(list.valueBytes);
  await port.ask('Txn', {
    success: keys.map((key) => ({ request_put: { key: bytes(key), value } })),
  });
  for (const limit of list.limits) {
    const revision = (await port.ask('DeleteRange', { key: bytes('k9') })).header?.revision;
    let from = { key: bytes('k'), revision: 0 };
    const left = [...keys];
    do {
      const page = await kubernetesPage(port, { ...from, range_end: bytes('l'), limit });
      const count = left.length;
      const wanted = left.splice(0, limit || count);
      expect(page).toEqual({ keys: wanted, count, hasMore: left.length > 0, revision });
      from = { key: bytes(`${page.keys.at(-1)}\0`), revision: page.revision ?? 0 };
      await port.put('k9');
    } while (left.length > 0);
  }
});

/** Parses each HTTP chunk on its own, as Python's etcd3gw does. */
async function* jsonChunks({ number }: ServedPort, path: string, ...requests: object[]) {
  const body = requests.map((request) => JSON.stringify(request)).join('');
  const socket = connect(number, '127.0.0.1').setEncoding('latin1');
  onTestFinished(() => void socket.destroy());
  socket.write(
    `POST /v3/${path} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  let rest = '';
  let isBody = false;
  for await (const piece of socket) {
    const lines = `${rest}${piece}`.split('\r\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line === '0') return;
      if (isBody && !/^[\da-f]+$/.test(line)) yield JSON.parse(line).result;
      isBody ||= line === '';
    }
  }
}

test('in JSON, each message of each stream is one HTTP chunk', async () => {
  const port = await servePort();
  const value = Buffer.alloc(700_000);
  const kv = { value: value.toString('base64') };
  const range = { key: btoa('e/'), range_end: btoa('e0') };
  const whole = async (path: string, request: object) => {
    const messages = [];
    for await (const message of jsonChunks(port, path, request)) messages.push(message);
    return messages;
  };
  const watch = jsonChunks(port, 'watch', { create_request: range });
  expect((await watch.next()).value).toMatchObject({ created: true });
  await port.ask('LeaseGrant', { ID: 7, TTL: 100_000 });
  await port.ask('Campaign', { name: bytes('e'), lease: 7, value });
  // etcd3gw fails on `"created":false`.
  const header = expect.objectContaining({ revision: expect.any(String) });
  const events = [{ kv: expect.objectContaining(kv) }];
  expect((await watch.next()).value).toEqual({ header, events });
  const observe = jsonChunks(port, 'election/observe', { name: btoa('e') });
  expect((await observe.next()).value).toMatchObject({ header, kv });

  // Patroni and etcd3gw wait for the end of the body. To them, a lease without `TTL` has expired.
  expect(await whole('lease/keepalive', { ID: 7 })).toEqual([{ header, ID: '7', TTL: '100000' }]);
  expect(await whole('lease/keepalive', { ID: 8 })).toEqual([{ header, ID: '8' }]);

  await port.put('e/8');
  expect(await whole('kv/rangestream', { ...range, limit: 1 })).toMatchObject([
    { range_response: { header, kvs: [kv], count: '2', more: true } },
  ]);
  const parts = await whole('maintenance/snapshot', {});
  expect(parts.map(({ blob }) => atob(blob)).join('').length % 512).toBe(32);
  expect(parts.findIndex((part) => !part.remaining_bytes)).toBe(parts.length - 1);
});

test('a watch that is closed as jetcd does, by a cancel and a half-close, makes room for another', async () => {
  const port = await servePort({ limits: { streams: 2 } });
  const create = { create_request: { key: btoa('a') } };
  const kept = jsonChunks(port, 'watch', create);
  await kept.next();
  for (let count = 0; count < 3; count += 1) {
    const closed = jsonChunks(port, 'watch', create, { cancel_request: {} });
    expect((await closed.next()).value).toMatchObject({ created: true });
    expect((await closed.next()).value).toMatchObject({ canceled: true });
    await port.put('a');
    expect((await kept.next()).value).toMatchObject({ events: [{}] });
  }
});
