import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { liveBufferBytes } from '../../support/live-memory.ts';
import { startHttp } from '../http-fixture.ts';

const CLIENTS = 40;
const HELD_BYTES = 800_000;

test('a refused body takes no memory while its client is still sending', async () => {
  const http = await startHttp({ heldBodyBytes: HELD_BYTES, lingerMs: 60_000 });
  onTestFinished(() => http.server.close());
  const part = Buffer.alloc(HELD_BYTES + 1);
  const before = await liveBufferBytes();
  for (let client = 0; client < CLIENTS; client += 1) {
    const socket = connect(http.port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    socket.write('PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n');
    socket.write(part);
    expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 503/);
  }
  expect((await liveBufferBytes()) - before).toBeLessThan((CLIENTS * HELD_BYTES) / 4);
});
