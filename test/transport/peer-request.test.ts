/** One request to a peer: its connection, its limits, and how it ends. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import type { LookupFunction, Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { failureText, type PeerRequest, postToPeer } from '../../src/transport/peer-request.ts';
import { until } from '../support/until.ts';
import { chunk, RawServer, WELCOME } from './raw-peer.ts';

const lookup: LookupFunction = (_name, _options, found) =>
  queueMicrotask(() => found(null, [{ address: '127.0.0.1', family: 4 }]));

/** `onRequest` gets the first bytes of each connection. */
async function serverWith(onRequest: (socket: Socket, text: string) => void): Promise<URL> {
  const server = new RawServer((socket) =>
    socket.once('data', (bytes: Buffer) => onRequest(socket, bytes.toString('latin1'))),
  );
  const url = new URL('/path', await server.listen());
  onTestFinished(() => server.close());
  return url;
}

function post(url: URL, more: Partial<PeerRequest> = {}) {
  const events: unknown[] = [];
  const abort = postToPeer(url, {
    lookup,
    body: Buffer.from('hello\n'),
    onStatus: (status) => events.push(status),
    onData: (piece) => events.push(piece.toString()),
    onEnd: (error) => events.push(error === undefined ? 'end' : failureText(error)),
    ...more,
  });
  return { events, abort };
}

test('it uses our name lookup, and reports the final response only', async () => {
  let request = '';
  const url = await serverWith((socket, text) => {
    request = text;
    socket.end('HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi');
  });
  url.hostname = 'peer.invalid';
  const { events } = post(url);
  await until(() => events.length === 3);
  expect(events).toEqual([200, 'hi', 'end']);
  expect(request).toMatch(`POST /path HTTP/1.1\r\nhost: ${url.host}\r\nconnection: close\r\n`);
});

test('a response that is cut off is a closed connection', async () => {
  const head = WELCOME.replace('\r\n', '\r\nConnection: close\r\n');
  const url = await serverWith((socket) => socket.end(`${head}${chunk('hi').toString()}`));
  const { events } = post(url);
  await until(() => events.length === 3);
  expect(events).toEqual([200, 'hi', 'connection closed']);
});

test('a response that is too long fails before it ends', async () => {
  const url = await serverWith((socket) => socket.write(`${WELCOME}${chunk('12345').toString()}`));
  const { events } = post(url, { maxResponseBytes: 4 });
  await until(() => events.length === 2);
  expect(events).toEqual([200, 'Response content exceeded max size']);
});

test('an abort during the TLS handshake closes the connection, and reports nothing', async () => {
  let accepted: Socket | undefined;
  const url = await serverWith((socket) => (accepted = socket));
  url.protocol = 'https:';
  let steps = 0;
  const { abort, events } = post(url, { onConnected: () => (steps += 1) });
  await until(() => accepted !== undefined);
  abort();
  if (accepted !== undefined) await once(accepted, 'close');
  expect({ events, steps }).toEqual({ events: [], steps: 1 });
});
