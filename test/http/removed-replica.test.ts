/** A removed replica that still runs must not hold on to the clients of a load balancer. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { startLoadBalancer } from '../support/load-balancer.ts';
import { type HttpFixture, startHttp } from './http-fixture.ts';

async function start(): Promise<HttpFixture> {
  const http = await startHttp({ keepAliveMs: 600_000 });
  onTestFinished(() => http.server.close());
  return http;
}

test('a client with one address moves on from a removed replica without an error', async () => {
  const [old, other] = [await start(), await start()];
  const store = connect([await startLoadBalancer(() => (old.replica.removed ? other : old).url)]);
  onTestFinished(() => store.close());
  await Promise.all([store.get('a'), store.get('a')]);
  old.replica.removed = true;
  old.replica.read = (_, done) => done({ type: 'refused', reason: 'removed' });
  await store.get('a');
  expect(other.replica.readOptions).not.toEqual([]);
});

test('a removed replica closes idle connections', async () => {
  const { port, replica } = await start();
  const socket = createConnection(port, '127.0.0.1');
  socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
  expect(String(await once(socket, 'data'))).toContain('Keep-Alive');
  replica.removed = true;
  await once(socket, 'close');
});

test('a removed replica gives no linearizable view of the members', async () => {
  const { replica, url } = await start();
  replica.plannedGrants.push({ type: 'refused', reason: 'removed' });
  expect((await fetch(`${url}/v1/cluster`)).status).toBe(200);
  const refused = await fetch(`${url}/v1/cluster?linearizable`);
  expect(await refused.json()).toMatchObject({ code: 'removed' });
  expect(replica.readOptions).toMatchObject([{ consistency: 'linearizable' }]);
});

test('a removed replica, which hears of no revoked token, does not serve its log', async () => {
  const { replica, url } = await start();
  await fetch(`${url}/v1/kv/password`, { method: 'PUT', body: 'secret' });
  replica.removed = true;
  for (const path of ['/v1/log', '/v1/log/1'])
    expect(await (await fetch(url + path)).json()).toMatchObject({ status: 503, code: 'removed' });
});
