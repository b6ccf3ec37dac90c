/** The body of a request may arrive together with the headers, after them, or in pieces. */
import { afterEach, expect, test } from 'vitest';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call, openSocket, parseResponse, sendRaw } from './raw-client.ts';

let http: HttpFixture;
afterEach(() => http.server.close());

const PAUSE_MS = 5;
const VALUE = `${'\0\xff\r\n'.repeat(5)}end`;
const HEAD = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\n';
const SIZED = `${HEAD}Content-Length: ${VALUE.length}\r\n\r\n`;
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const LONG = 'v'.repeat(200_000);

test.each([
  ['with the headers', VALUE, [SIZED + VALUE]],
  ['after the headers', VALUE, [SIZED, VALUE]],
  ['in part with the headers', VALUE, [SIZED + VALUE.slice(0, 7), VALUE.slice(7)]],
  ['a byte at a time', VALUE, [SIZED, ...VALUE.split('')]],
  ['in one chunk', VALUE, [`${CHUNKED}17\r\n${VALUE}\r\n0\r\n\r\n`]],
  [
    'in two chunks',
    VALUE,
    [`${CHUNKED}7\r\n${VALUE.slice(0, 7)}\r\n`, `10\r\n${VALUE.slice(7)}\r\n0\r\n\r\n`],
  ],
  ['in many packets', LONG, [`${HEAD}Content-Length: ${LONG.length}\r\n\r\n${LONG}`]],
])('a value that arrives %s is stored byte for byte', async (_, value, pieces) => {
  http = await startHttp();
  const socket = await openSocket(http.port);
  socket.setNoDelay(true);
  const answered = new Promise<string>((resolve) => {
    socket.once('data', (bytes) => resolve(bytes.toString('latin1')));
  });
  for (const piece of pieces) {
    socket.write(Buffer.from(piece, 'latin1'));
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  expect(parseResponse(await answered, false, false)?.status).toBe(201);
  socket.destroy();
  expect((await call(http.port, 'GET', '/v1/kv/a')).body).toBe(value);
  expect(http.server.load()).toEqual({ requests: 0, bodyBytes: 0, unsentBytes: 0 });
});

test('the connection stays open if a body is refused only after it has arrived', async () => {
  http = await startHttp({ valueBytes: 10 });
  const body = '{"this":"is no transaction"}';
  const headers = `Content-Type: application/json\r\nContent-Length: ${body.length}`;
  const head = `POST /v1/txn HTTP/1.1\r\nHost: a\r\n${headers}\r\n\r\n`;
  const refused = await sendRaw(http.port, head + body);
  expect(refused).toMatchObject({ status: 400, isClosed: false });
  expect(refused.headers.get('connection')).toBe('keep-alive');
});
