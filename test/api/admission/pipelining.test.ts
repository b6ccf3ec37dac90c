import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { FairQueue } from '../../../src/api/admission/fair-queue.ts';
import {
  closeFlooded,
  isClosing,
  PacedRequest,
  pacePipelined,
} from '../../../src/api/admission/pipelining.ts';
import { until } from '../../support/until.ts';

const REQUEST = `GET / HTTP/1.1\r\nHost: a\r\nFill: ${'x'.repeat(100)}\r\n\r\n`;
const IN_A_READ = Math.ceil((64 * 1024) / REQUEST.length);

/** Sends the requests in one write. Resolves when the server has closed the connection. */
async function flood(
  count: number,
  serve: (socket: Socket, request: IncomingMessage, response: ServerResponse) => void,
): Promise<void> {
  const server = createServer({ IncomingMessage: PacedRequest }, (request, response) =>
    serve(request.socket, request, response),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = z.object({ port: z.number() }).parse(server.address());
  const client = connect(port, '127.0.0.1');
  // A server that closes with unread requests resets the connection.
  client.on('error', () => client.destroy());
  client.resume().write(REQUEST.repeat(count));
  await new Promise((resolve) => server.on('connection', (socket) => socket.on('close', resolve)));
  client.destroy();
}

test('all pipelined requests arrive, at most two reads of them in a turn', async () => {
  const intake = new FairQueue();
  let [count, inTurn, most] = [0, 0, 0];
  await flood(5_000, (socket) => {
    count += 1;
    inTurn += 1;
    most = Math.max(most, inTurn);
    if (inTurn === 1) setImmediate(() => (inTurn = 0));
    pacePipelined(intake, socket, count);
    if (count === 5_000) socket.destroy();
  });
  expect(count).toBe(5_000);
  expect(most).toBeLessThanOrEqual(2 * IN_A_READ);
});

test('nothing more is read from a flooded connection, whoever resumes it', async () => {
  const intake = new FairQueue();
  let count = 0;
  await flood(20_000, (socket) => {
    count += 1;
    if (isClosing(socket)) return;
    closeFlooded(intake, socket);
    setImmediate(() => socket.resume());
  });
  expect(count).toBeLessThanOrEqual(IN_A_READ);
});

test('the queued requests of a closed connection are destroyed over several turns', async () => {
  let nowMs = 0;
  const intake = new FairQueue({ clock: { nowMs: () => (nowMs += 0.1) } });
  const waiting: IncomingMessage[] = [];
  const errors: string[] = [];
  await flood(1_000, (socket, request) => {
    pacePipelined(intake, socket, waiting.push(request));
    if (waiting.length < 1_000) return;
    request.on('error', ({ message }) => errors.push(message));
    closeFlooded(intake, socket);
  });
  expect(waiting.filter(({ destroyed }) => destroyed).length).toBeLessThan(100);
  await until(() => waiting.every(({ closed }) => closed));
  expect(errors).toEqual(['aborted']);
  expect(waiting.filter(({ errored }) => errored)).toHaveLength(1);
});
