import { constants, createServer, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import { connect, type Socket } from 'node:net';

import { afterEach, describe, expect, it } from 'vitest';

import { GrpcConnection } from '../../../scripts/bench/grpc.ts';
import { resetSoon } from '../../../src/cli/keys/copy/http2-teardown.ts';

const METHOD = '/etcdserverpb.KV/Put';
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
const EMPTY_MESSAGE = Buffer.alloc(5);

interface IncomingCall {
  readonly headers: object;
  readonly body: Buffer;
}

function succeed(stream: ServerHttp2Stream): void {
  stream.respond(HEADERS, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.end(EMPTY_MESSAGE);
}

function call(connection: GrpcConnection, message: Buffer): Promise<boolean> {
  return new Promise((resolve) => connection.call(message, resolve));
}

describe('the gRPC client', () => {
  let server: Http2Server | undefined;
  let socket: Socket | undefined;
  let received: IncomingCall[] = [];

  afterEach(async () => {
    socket?.destroy();
    await new Promise((resolve) => server?.close(resolve));
    received = [];
  });

  async function open(answer: (stream: ServerHttp2Stream) => void): Promise<GrpcConnection> {
    // Small windows, so that long messages need several of them.
    const listening = createServer({ settings: { initialWindowSize: 1_000 } });
    server = listening;
    listening.on('stream', (stream, headers) => {
      const parts: Buffer[] = [];
      stream.on('data', (part: Buffer) => parts.push(part));
      stream.on('end', () => {
        received.push({ headers, body: Buffer.concat(parts) });
        answer(stream);
      });
    });
    await new Promise<void>((resolve) => listening.listen(0, '127.0.0.1', resolve));
    const address = listening.address();
    const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
    socket = connect({ host: '127.0.0.1', port });
    return new GrpcConnection(socket, { host: 'etcd:2379', method: METHOD });
  }

  it('sends each message with the headers of gRPC', async () => {
    const connection = await open(succeed);
    for (const message of [Buffer.from('one'), Buffer.from('two')]) {
      expect(await call(connection, message)).toBe(true);
    }
    expect(received.map(({ body }) => body.toString('latin1'))).toEqual([
      '\0\0\0\0\u0003one',
      '\0\0\0\0\u0003two',
    ]);
    for (const { headers } of received) {
      expect(headers).toMatchObject({
        ':method': 'POST',
        ':scheme': 'http',
        ':path': METHOD,
        ':authority': 'etcd:2379',
        'content-type': 'application/grpc',
        te: 'trailers',
      });
    }
  });

  it('sends long messages of several calls as far as the windows of the server allow', async () => {
    const connection = await open(succeed);
    const messages = [1, 2, 3].map((fill) => Buffer.alloc(100_000, fill));
    expect(await Promise.all(messages.map((one) => call(connection, one)))).toEqual([
      true,
      true,
      true,
    ]);
    const bodies = received.map(({ body }) => body.subarray(EMPTY_MESSAGE.length));
    bodies.sort((a, b) => a.compare(b));
    expect(Buffer.concat(bodies).equals(Buffer.concat(messages))).toBe(true);
  });

  it('reports calls that are answered without a message, or reset, as failed', async () => {
    const connection = await open((stream) => {
      if (received.length === 1)
        stream.respond({ ...HEADERS, 'grpc-status': '8' }, { endStream: true });
      else resetSoon(stream, constants.NGHTTP2_CANCEL);
    });
    expect(await call(connection, EMPTY_MESSAGE)).toBe(false);
    expect(await call(connection, EMPTY_MESSAGE)).toBe(false);
  });
});
