/** The response to a request that stops halfway or exceeds a limit of Node's parser. */
import { once } from 'node:events';
import { afterEach, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { openSocket, sendRaw } from '../raw-client.ts';

let http: HttpFixture;

afterEach(() => http.server.close());

const CHUNKED = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n';

test('chunk extensions that are too large are refused with the limit', async () => {
  http = await startHttp();
  const response = await sendRaw(http.port, `${CHUNKED}2;${'e'.repeat(20_000)}\r\nab\r\n0\r\n\r\n`);
  expect([response.status, JSON.parse(response.body)]).toMatchObject([
    413,
    { code: 'value_too_large', limit: 'chunkExtensionBytes', max: 16_384, actual: 16_385 },
  ]);
  const allowed = `${CHUNKED}2;${'e'.repeat(16_000)}\r\nab\r\n0\r\n\r\n`;
  expect((await sendRaw(http.port, allowed)).status).toBe(201);
});

test.each([
  ['of a known length', 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc'],
  ['in chunks', `${CHUNKED}3\r\nabc\r\n`],
])(
  'a body %s that stops arriving gets its response before the whole request times out',
  async (_, bytes) => {
    http = await startHttp({ idleSocketMs: 100, requestMs: 100 });
    const response = await sendRaw(http.port, bytes);
    expect([response.status, JSON.parse(response.body)]).toMatchObject([
      408,
      { code: 'request_timeout', outcome: 'not_applied', retryable: true },
    ]);
    expect(response.headers.get('connection')).toBe('close');
    expect([http.replica.writes, http.server.load()]).toMatchObject([0, { requests: 0 }]);
  },
);

test('a connection that is idle between two requests is closed without a response', async () => {
  http = await startHttp({ keepAliveMs: 100 });
  const socket = await openSocket(http.port, 'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n');
  let received = '';
  socket.on('data', (bytes) => {
    received += bytes.toString();
  });
  await once(socket, 'close');
  expect(received.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 200']);
});

test('a connection with an answered request stays open longer than one without a request', async () => {
  http = await startHttp({ idleSocketMs: 100, requestMs: 100 });
  const request = 'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n';
  const used = await openSocket(http.port, request);
  const [first] = await once(used, 'data');
  expect(String(first)).toContain('\r\nKeep-Alive: timeout=60\r\n');
  const unused = await openSocket(http.port, '');
  await once(unused, 'close');
  used.write(request);
  const [second] = await once(used, 'data');
  expect(String(second)).toMatch(/^HTTP\/1\.1 200/);
  used.destroy();
});

test('a response before the end of a connection does not say how long it stays open', async () => {
  http = await startHttp();
  const bytes = 'GET /livez HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
  const { headers } = await sendRaw(http.port, bytes);
  expect([headers.get('connection'), headers.get('keep-alive')]).toEqual(['close', undefined]);
});
