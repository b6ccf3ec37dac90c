/** Fastify's router finds the routes, and leaves the variable part of a path as it was sent. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type HttpFixture, startHttp } from './http-fixture.ts';
import { call } from './raw-client.ts';

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp();
});
afterAll(() => http.server.close());

test.each([
  ['a%2Fb', 'a/b'],
  ['a%2541', 'a%41'],
  ['%23%3F;a', '#?;a'],
  ['/a//../b/', '/a//../b/'],
  [':a*', ':a*'],
  ['k'.repeat(1000), 'k'.repeat(1000)],
])('the key in path %# is decoded exactly once', async (sent, key) => {
  const { body } = await call(http.port, 'PUT', `/v1/kv/${sent}`, { body: '' });
  expect(JSON.parse(body)).toMatchObject({ key });
});

test.each([
  ['keepalive', 'keepalive'],
  ['a/b', 'a/b'],
  ['a%2Fkeepalive', 'a/keepalive'],
  ['a/keepalive/b', 'a/keepalive/b'],
])('the lock %s is acquired and renewed', async (sent, name) => {
  const json = { headers: { 'Content-Type': 'application/json' }, body: '{"ttl":"10s"}' };
  const held = JSON.parse((await call(http.port, 'POST', `/v1/locks/${sent}`, json)).body);
  expect(held).toMatchObject({ name });
  const fenced = { headers: { Fence: `${sent}=${held.fence}` } };
  const renewed = await call(http.port, 'POST', `/v1/locks/${sent}/keepalive`, fenced);
  expect(JSON.parse(renewed.body)).toMatchObject({ name, remaining: '10s' });
});

test.each([
  ['GET', '/v1/%6bv/a', 404, undefined],
  ['GET', '/v1/%zz', 404, undefined],
  ['GET', '/v1/leases/', 404, undefined],
  ['POST', '/v1/leases//keepalive', 404, undefined],
  ['GET', '/v1/history', 404, undefined],
  ['PUT', '/v1/history?key64=YQ', 405, 'GET, HEAD'],
  ['GET', '/v1/locks/a/b/keepalive', 405, 'POST'],
  ['HEAD', '/v1/watch', 405, 'GET'],
  ['PROPFIND', '/v1/txn', 405, 'POST'],
])('%s %s has no route', async (method, target, status, allow) => {
  const response = await call(http.port, method, target);
  expect([response.status, response.headers.get('allow')]).toEqual([status, allow]);
});
