/** What the client of the etcd port makes of errors, against servers that only give those. */
import { once } from 'node:events';
import { createServer as createJsonServer } from 'node:http';
import { createServer as createGrpcServer } from 'node:http2';
import type { Socket } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ETCD_APIS, type EtcdApi, type WireOptions } from '../../../etcd-wire/wire.ts';
import { freePorts } from '../../../../../src/dev/processes/ports.ts';
import { WrongResponse } from '../../client.ts';
import { PortClient } from '../../etcd/port-client.ts';
import { destroySoon } from '../../../../../src/cli/keys/copy/http2-teardown.ts';

type Behaviour = { readonly code: number; readonly message: string } | 'breaks' | 'is silent';

const PUT = { method: 'PUT', path: '/v1/kv/a', body: '1' } as const;

async function clientOf(via: EtcdApi, behaviour?: Behaviour, options: WireOptions = {}) {
  const [port = 0] = await freePorts(1);
  const client = new PortClient({ replica: 1, url: `http://127.0.0.1:${port}`, via }, options);
  onTestFinished(() => client.close());
  if (behaviour !== undefined) await serve(via, port, behaviour);
  return client;
}

async function serve(via: EtcdApi, port: number, behaviour: Behaviour): Promise<void> {
  const sockets: Socket[] = [];
  const breakAll = (): void => sockets.splice(0).forEach((socket) => destroySoon(socket));
  const answer = (send: (error: Exclude<Behaviour, string>) => void): void => {
    if (behaviour === 'breaks') breakAll();
    else if (behaviour !== 'is silent') send(behaviour);
  };
  const server =
    via === 'json'
      ? createJsonServer((_request, response) =>
          answer((error) => response.writeHead(500).end(JSON.stringify(error))),
        )
      : createGrpcServer().on('stream', (stream) => {
          stream.on('error', () => undefined);
          answer(({ code, message }) => {
            const status = { 'grpc-status': code, 'grpc-message': encodeURIComponent(message) };
            stream.respond(status, { endStream: true });
          });
        });
  server.on('connection', (socket: Socket) => sockets.push(socket));
  onTestFinished(() => {
    breakAll();
    server.close();
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
}

describe.each(ETCD_APIS)('over %s', (via) => {
  test.each([
    [14, 'no leader', 'fail'],
    [8, 'too many requests', 'fail'],
    [8, 'mvcc: database space exceeded', 'fail'],
    [5, 'requested lease not found', 'refused'],
    [14, 'request timed out', 'unknown'],
    [14, 'request timed out, possibly due to previous leader failure', 'unknown'],
    [14, 'server stopped', 'unknown'],
  ])('the error %i %s is %s', async (code, text, type) => {
    const client = await clientOf(via, { code, message: `etcdserver: ${text}` });
    expect(await client.ask(PUT)).toMatchObject({ type });
  });

  test('an error that no fault explains ends the run', async () => {
    const client = await clientOf(via, { code: 13, message: 'a bug' });
    await expect(client.ask(PUT)).rejects.toThrow(WrongResponse);
  });

  test('a request without a connection has failed', async () => {
    const client = await clientOf(via);
    expect(await client.ask(PUT)).toMatchObject({ type: 'fail' });
  });

  test('a request without a response is unknown', async () => {
    const client = await clientOf(via, 'is silent');
    expect(await client.call('put', { key: 'YQ==' }, 50)).toMatchObject({ type: 'unknown' });
  });

  test('a request whose connection breaks is unknown, and is not repeated', async () => {
    const client = await clientOf(via, 'breaks', { connectsOnce: true });
    expect(await client.ask(PUT)).toMatchObject({ type: 'unknown' });
    await expect.poll(async () => (await client.ask(PUT)).type).toBe('fail');
  });

  test("a request that etcd's API cannot express is not sent", async () => {
    const client = await clientOf(via);
    const repeatable = { ...PUT, headers: { 'idempotency-key': 'k' } };
    expect(() => client.ask(repeatable)).toThrow(/cannot express/);
  });
});
