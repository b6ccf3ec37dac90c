/** Clients that are slow, send too much or connect too often, while others are still served. */
import type { Socket } from 'node:net';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { until } from '../../support/until.ts';
import { call, openSocket, parseResponse, sendRaw } from '../raw-client.ts';

let http: HttpFixture;
let sockets: Socket[];

beforeEach(() => {
  sockets = [];
});
afterEach(async () => {
  for (const socket of sockets) socket.destroy();
  http.replica.release();
  await until(() => {
    const { requests, bodyBytes, unsentBytes } = http.server.load();
    return requests === 0 && bodyBytes === 0 && unsentBytes === 0;
  });
  await http.server.close();
});

async function open(bytes = ''): Promise<Socket> {
  const socket = await openSocket(http.port, bytes);
  sockets.push(socket);
  return socket;
}

/** Everything that arrives until the connection ends. */
function receiveAll(socket: Socket): Promise<string> {
  let text = '';
  socket.setEncoding('latin1');
  socket.on('data', (chunk: string) => {
    text += chunk;
  });
  return new Promise((resolve) => {
    socket.once('close', () => resolve(text));
  });
}

async function isServed(): Promise<boolean> {
  const put = await call(http.port, 'PUT', '/v1/kv/alive', { body: 'v' });
  const get = await call(http.port, 'GET', '/v1/kv/alive');
  return put.status < 300 && get.body === 'v';
}

test('headers that arrive a byte at a time get a 408 within the time for headers', async () => {
  http = await startHttp({ headersMs: 400 });
  const socket = await open('GET /v1/kv/a HTTP/1.1\r\nHost: a\r\nX: ');
  const received = receiveAll(socket);
  const drip = setInterval(() => socket.write('x'), 20);
  expect(await isServed()).toBe(true);
  const response = parseResponse(await received, true, false);
  clearInterval(drip);
  expect(response?.status).toBe(408);
  expect(response?.body).toContain('"code":"request_timeout"');
});

test('a body that arrives a byte at a time gets a 408 and uses no slot', async () => {
  http = await startHttp({ headersMs: 300, receiveMs: 400 });
  const socket = await open('PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 9999\r\n\r\n');
  const received = receiveAll(socket);
  const drip = setInterval(() => socket.write('x'), 20);
  const response = parseResponse(await received, true, false);
  clearInterval(drip);
  expect(response?.status).toBe(408);
  expect(response?.body).toContain('"outcome":"not_applied"');
  expect(http.replica.writes).toBe(0);
  expect(await isServed()).toBe(true);
});

test('a connection that sends nothing is closed', async () => {
  http = await startHttp({ headersMs: 200 });
  const socket = await open();
  await receiveAll(socket);
  expect(socket.destroyed).toBe(true);
});

test('1,000 idle connections do not keep others from being served', async () => {
  http = await startHttp();
  await Promise.all(Array.from({ length: 1000 }, () => open()));
  expect(await isServed()).toBe(true);
});

test('above the limit, the oldest connection without a request is closed for a new one', async () => {
  http = await startHttp({ connections: 5 });
  const kept = await open();
  expect(await nextResponse(kept)).toContain('200 OK');
  const silent = await Promise.all(Array.from({ length: 12 }, () => open()));
  expect(await isServed()).toBe(true);
  expect(await nextResponse(kept)).toContain('200 OK');
  await until(() => silent.filter(({ destroyed }) => !destroyed).length <= 4);
  expect(http.reached).toContain('clientConnections');
});

test('above the limit, a new connection is closed if all others have sent a request', async () => {
  http = await startHttp({ connections: 2 });
  const kept = [await open(), await open()];
  for (const socket of kept) expect(await nextResponse(socket)).toContain('200 OK');
  await receiveAll(await open());
  for (const socket of kept) expect(await nextResponse(socket)).toContain('200 OK');
});

/** The response to one more request on that connection. */
function nextResponse(socket: Socket): Promise<string> {
  const response = new Promise<string>((resolve) => {
    socket.once('data', (bytes) => resolve(bytes.toString()));
  });
  socket.write('GET /livez HTTP/1.1\r\nHost: a\r\n\r\n');
  return response;
}

test('a client that never reads its responses is disconnected, and holds one response at a time', async () => {
  http = await startHttp({ idleSocketMs: 500, requestMs: 100 });
  await call(http.port, 'PUT', '/v1/kv/big', { body: 'v'.repeat(1_000_000) });
  const socket = await open('GET /v1/kv/big HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(1000));
  socket.pause();
  await until(() => http.server.load().unsentBytes > 0);
  expect(await isServed()).toBe(true);
  await until(() => http.server.load().unsentBytes === 0);
  expect(http.replica.readOptions.length).toBeLessThan(50);
});

test('a connection that is reset in the middle of a body uses no slot', async () => {
  http = await startHttp();
  for (let i = 0; i < 20; i += 1) {
    const socket = await open('PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 99\r\n\r\nabc');
    socket.resetAndDestroy();
  }
  expect(await isServed()).toBe(true);
  expect(http.replica.writes).toBe(1);
});

test('the server keeps serving after a connection is reset during a write', async () => {
  http = await startHttp();
  http.replica.isHeld = true;
  const socket = await open('PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\nabc');
  await until(() => http.replica.writes === 1);
  socket.resetAndDestroy();
  http.replica.release();
  expect(await isServed()).toBe(true);
});

test('1,000 pipelined requests are answered in order', async () => {
  http = await startHttp();
  const requests = Array.from(
    { length: 1000 },
    (_, i) => `PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n${i % 10}`,
  );
  const last = 'GET /v1/kv/a HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
  const text = await receiveAll(await open(requests.join('') + last));
  const versions = [...text.matchAll(/"version":(\d+)/g)].map((match) => Number(match[1]));
  expect(versions).toEqual(Array.from({ length: 1000 }, (_, i) => i + 1));
  expect(text.endsWith('\r\n\r\n9')).toBe(true);
});

test('other work runs between pipelined requests that are answered at once', async () => {
  http = await startHttp();
  const get = 'GET /v1/kv/a?consistency=local HTTP/1.1\r\nHost: a\r\n';
  const read = http.replica.read.bind(http.replica);
  let [inTurn, most] = [0, 0];
  http.replica.read = (...args) => {
    if (inTurn === 0) setImmediate(() => (inTurn = 0));
    inTurn += 1;
    most = Math.max(most, inTurn);
    for (const untilMs = performance.now() + 1; performance.now() < untilMs;);
    read(...args);
  };
  const text = await receiveAll(
    await open(`${`${get}\r\n`.repeat(99)}${get}Connection: close\r\n\r\n`),
  );
  expect(text.match(/HTTP\/1\.1 404/g)).toHaveLength(100);
  expect(most).toBeLessThan(20);
});

test('too many pipelined requests end the connection', async () => {
  http = await startHttp({ pipelinedRequests: 10 });
  http.replica.isHeld = true;
  const put = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv';
  expect(await receiveAll(await open(put.repeat(20)))).toBe('');
  http.replica.release();
  expect(await isServed()).toBe(true);
  expect(http.reached).toContain('pipelinedRequests');
});

test('a pipelined request whose body is invalid is refused in its turn', async () => {
  http = await startHttp();
  const put = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\n';
  const requests = `${put}Content-Length: 1\r\n\r\nv${put}Transfer-Encoding: chunked\r\n\r\nzz\r\n`;
  const text = await receiveAll(await open(requests));
  expect(text.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 201', 'HTTP/1.1 400']);
  expect(http.server.load().requests).toBe(0);
});

test('an earlier request is answered before invalid input behind it is refused', async () => {
  http = await startHttp();
  http.replica.isHeld = true;
  const put = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv';
  const received = receiveAll(await open(`${put.repeat(3)}rubbish\r\n\r\n`));
  await until(() => http.replica.writes === 1);
  http.replica.release();
  const statuses = [...(await received).matchAll(/HTTP\/1\.1 (\d+)/g)].map((match) => match[1]);
  expect(statuses).toEqual(['201', '200', '200', '400']);
  expect(http.replica.writes).toBe(3);
});

test('the connection stays open after a refused request whose body has a limited length', async () => {
  http = await startHttp();
  const bad = 'PUT /v1/kv/a?x HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody';
  const good = 'GET /livez HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
  const text = await receiveAll(await open(bad + good));
  const statuses = [...text.matchAll(/HTTP\/1\.1 (\d+)/g)].map((match) => match[1]);
  expect(statuses).toEqual(['400', '200']);
});

test('a body that is too large is refused before it has arrived', async () => {
  http = await startHttp();
  const head = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 100000000\r\n\r\n';
  const announced = await sendRaw(http.port, head);
  expect(announced.status).toBe(413);
  expect(announced.headers.get('connection')).toBe('close');
  const chunk = `10000\r\n${'v'.repeat(65_536)}\r\n`;
  const endless = await sendRaw(
    http.port,
    `PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${chunk.repeat(100)}`,
  );
  expect(endless.status).toBe(413);
  const actual = Number(/"actual":(\d+)/.exec(endless.body)?.[1]);
  expect(actual).toBeGreaterThan(1_048_576);
  expect(actual).toBeLessThanOrEqual(1_048_576 + 65_536);
  expect(http.replica.writes).toBe(0);
});

function expecting(length: number): string {
  const headers = `Host: a\r\nExpect: 100-continue\r\nContent-Length: ${length}\r\n`;
  return `PUT /v1/kv/a HTTP/1.1\r\n${headers}\r\n`;
}

test('100-continue is sent for a body that is needed, but not for one that is refused', async () => {
  http = await startHttp();
  const socket = await open(expecting(2));
  const first = await new Promise((resolve) => {
    socket.once('data', (bytes) => resolve(bytes.toString()));
  });
  expect(first).toBe('HTTP/1.1 100 Continue\r\n\r\n');
  socket.write('ab');
  await until(() => http.replica.writes === 1);
  const refused = await sendRaw(http.port, expecting(2_000_000));
  expect([refused.status, refused.continued]).toEqual([413, false]);
});

test('requests above the limit get a 503 and are not applied, while probes still work', async () => {
  http = await startHttp({ inFlightRequests: 3 });
  http.replica.isHeld = true;
  const put = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv';
  for (let i = 0; i < 3; i += 1) await open(put);
  await until(() => http.replica.writes === 3);
  const refused = await call(http.port, 'PUT', '/v1/kv/b', { body: 'v' });
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([503, '1']);
  expect(refused.body).toContain('"code":"overloaded"');
  expect((await call(http.port, 'GET', '/livez')).status).toBe(200);
  http.replica.release();
  expect(await isServed()).toBe(true);
  expect(http.reached).toContain('inFlightRequests');
});

test('the memory for bodies is limited, and released after the response', async () => {
  http = await startHttp({ heldBodyBytes: 250_000 });
  http.replica.isHeld = true;
  const body = 'v'.repeat(100_000);
  const put = `PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n${body}`;
  await open(put);
  const second = await open(put);
  await until(() => http.replica.writes === 2);
  const refused = await call(http.port, 'PUT', '/v1/kv/b', { body });
  expect([refused.status, refused.body]).toMatchObject([503, expect.stringMatching('overloaded')]);
  second.resetAndDestroy();
  http.replica.release();
  for (let i = 0; i < 5; i += 1) {
    expect((await call(http.port, 'PUT', '/v1/kv/b', { body })).status).toBeLessThan(300);
  }
  expect(http.reached).toContain('heldBodyBytes');
});

test('the memory for an unfinished body is released when its connection closes', async () => {
  http = await startHttp({ heldBodyBytes: 150_000, inFlightRequests: 2 });
  const head = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 200000\r\n\r\n';
  for (let i = 0; i < 5; i += 1) {
    const socket = await open(head + 'v'.repeat(100_000));
    socket.resetAndDestroy();
  }
  const body = 'v'.repeat(140_000);
  let status = 0;
  const endMs = performance.now() + 5000;
  while (status !== 201 && performance.now() < endMs) {
    ({ status } = await call(http.port, 'PUT', '/v1/kv/b', { body }));
  }
  expect(status).toBe(201);
});

test('the memory for unread responses is limited: clients that do not read make room for one that does', async () => {
  http = await startHttp({ unsentBytes: 4_000_000, requestMs: 30_000 });
  await call(http.port, 'PUT', '/v1/kv/big', { body: 'v'.repeat(1_048_576) });
  for (let i = 0; i < 8; i += 1) {
    const socket = await open('GET /v1/kv/big HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(40));
    socket.pause();
  }
  const { memory } = http.api.capacity;
  let maxBytes = 0;
  const look = setInterval(() => (maxBytes = Math.max(maxBytes, memory.bytes)), 1);
  onTestFinished(() => clearInterval(look));
  await until(() => http.server.load().unsentBytes > 4_000_000);
  expect(await isServed()).toBe(true);
  expect((await call(http.port, 'GET', '/v1/kv/big')).status).toBe(200);
  // One response may overdraw the budget.
  expect(maxBytes).toBeLessThan(4_000_000 + 1_048_576);
  for (const socket of sockets) socket.resume();
  await until(() => sockets.some(({ destroyed }) => destroyed));
  expect(http.reached).toContain('unsentBytes');
});

test('closing responds to the requests in flight, and closes idle connections', async () => {
  http = await startHttp();
  const idle = await open('GET /livez HTTP/1.1\r\nHost: a\r\n\r\n');
  await new Promise((resolve) => {
    idle.once('data', resolve);
  });
  http.replica.isHeld = true;
  const busy = await open('PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv');
  const received = receiveAll(busy);
  await until(() => http.replica.writes === 1);
  const closed = http.server.close();
  await receiveAll(idle);
  await expect(openSocket(http.port)).rejects.toThrow('ECONNREFUSED');
  http.replica.release();
  expect(await received).toMatch(/^HTTP\/1\.1 201 Created[\s\S]*Connection: close/);
  await closed;
});

test('closing does not wait for ever', async () => {
  http = await startHttp({ drainMs: 200 });
  http.replica.isHeld = true;
  const busy = await open('PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv');
  const received = receiveAll(busy);
  await until(() => http.replica.writes === 1);
  await http.server.close();
  expect(await received).toBe('');
});
