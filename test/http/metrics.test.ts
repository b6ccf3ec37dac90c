/** `GET /metrics`, in the text format of Prometheus. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { notice, reasonFields, warningFields, withNote } from '../../src/notices/notice.ts';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call } from './raw-client.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp();
});
afterEach(() => http.server.close());

async function metrics(): Promise<ReadonlyMap<string, number>> {
  const response = await call(http.port, 'GET', '/metrics');
  expect(response.status).toBe(200);
  expect(response.headers.get('content-type')).toContain('text/plain; version=0.0.4');
  const lines = response.body.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const space = line.lastIndexOf(' ');
      return [line.slice(0, space), Number(line.slice(space + 1))];
    }),
  );
}

test('shows the state of the replica and the statuses of its responses', async () => {
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'x' });
  await call(http.port, 'GET', '/v1/kv/none');
  await call(http.port, 'GET', '/v1/kv/none');
  const told = await metrics();
  expect(told.get('synod_leader')).toBe(1);
  expect(told.get('synod_revision')).toBe(1);
  expect(told.get('synod_http_answers_total{status="201"}')).toBe(1);
  expect(told.get('synod_http_answers_total{status="404"}')).toBe(2);
  expect(told.get('synod_member_reachable{member="3"}')).toBe(1);
  expect(told.get('synod_peer_refusals_total{reason="badMac"}')).toBe(3);
  expect(told.get('synod_peer_refusals_total{reason="wrongCluster"}')).toBe(1);
  expect(told.get('process_resident_memory_bytes')).toBeGreaterThan(1_000_000);
});

test('counters grow, and are not counted twice when they are read again', async () => {
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'x' });
  await metrics();
  const { body } = await call(http.port, 'GET', '/metrics');
  const typed = [...body.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(([, name, type]) => [name, type]);
  expect(typed.length).toBeGreaterThan(0);
  for (const [name, type] of typed) {
    const other = name === 'synod_request_duration_seconds' ? 'histogram' : 'gauge';
    expect([name, type]).toEqual([name, name?.endsWith('_total') ? 'counter' : other]);
  }
  expect(body).toContain('synod_http_answers_total{status="201"} 1\n');
});

test('each code is exported once, and a leader that has stopped itself leads no more', async () => {
  const note = notice('backup_missing');
  const status = {
    ...http.replica.status(),
    ...reasonFields([notice('stopped')]),
    ...warningFields([
      ...['a', 'b'].map((name) => notice('token_expired', { name })),
      withNote(notice('upgrade_ready', { level: 8, newest: 9 }), note),
    ]),
  };
  http.replica.status = () => status;
  const told = await metrics();
  expect([...told].filter(([name]) => name.includes('{code='))).toEqual([
    ['synod_not_ready{code="stopped"}', 1],
    ['synod_warning{code="token_expired"}', 1],
    ['synod_warning{code="upgrade_ready"}', 1],
    ['synod_warning{code="backup_missing"}', 1],
  ]);
  expect(told.get('synod_leader')).toBe(0);
});

test('all values are current at each request', async () => {
  expect((await metrics()).get('synod_ready')).toBe(1);
  http.replica.ready = false;
  http.replica.leaderId = 2;
  const told = await metrics();
  expect([told.get('synod_ready'), told.get('synod_leader')]).toEqual([0, 0]);
});

test('a probe of a replica that is not ready is no failed request', async () => {
  http.replica.ready = false;
  expect((await call(http.port, 'GET', '/readyz')).status).toBe(503);
  expect((await call(http.port, 'OPTIONS', '/')).status).toBe(503);
  expect((await metrics()).has('synod_http_answers_total{status="503"}')).toBe(false);
});
