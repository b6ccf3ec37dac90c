/** The headers of a gRPC call, as clients other than Go's send them. */
import { once } from 'node:events';
import { connect, type OutgoingHttpHeaders } from 'node:http2';
import { expect, test } from 'vitest';
import { ADMIN_TOKEN, bytes, servePort } from '../served-port.ts';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';

test.each<[OutgoingHttpHeaders, number, number]>([
  [{ token: [ADMIN_TOKEN, 'wrong'] }, 200, 1],
  [{ token: ['wrong', ADMIN_TOKEN] }, 200, 0],
  [{ 'content-type': 'application/grpc+proto' }, 200, 1],
  [{ 'content-type': 'application/grpc-web+proto' }, 415, 0],
  [{ 'content-type': 'application/grpc-web-text' }, 415, 0],
  [{ 'content-type': 'application/grpc+json' }, 415, 0],
])('a put with %j gets %i and writes %i keys', async (headers, status, keys) => {
  const { ask, url } = await servePort({ isGuarded: true });
  const admin = { token: ADMIN_TOKEN };
  const session = connect(url);
  const stream = session.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Put',
    'content-type': 'application/grpc',
    ...admin,
    ...headers,
  });
  const [response] = await once(
    stream.end(Buffer.of(0, 0, 0, 0, 3, 10, 1, 97)).resume(),
    'response',
  );
  destroySoon(session);
  const { count } = await ask('Range', { key: bytes('a') }, admin);
  expect([response[':status'], count]).toEqual([status, keys]);
});
