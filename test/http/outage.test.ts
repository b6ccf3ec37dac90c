/** What becomes of waiting requests at a replica that stays unready. */
import { expect, onTestFinished, test } from 'vitest';
import { until } from '../support/until.ts';
import { startHttp } from './http-fixture.ts';
import { call } from './raw-client.ts';

test('an outage ends the watches and waits that require a leader, and no others', async () => {
  const { port, replica, server } = await startHttp();
  onTestFinished(() => server.close());
  const watch = (Prefer: string) =>
    fetch(`http://127.0.0.1:${port}/v1/watch?key=a`, { headers: { Prefer } });
  const poll = (Prefer: string) =>
    call(port, 'GET', '/v1/kv/a', { headers: { 'If-None-Match': '"1"', Prefer } });
  const lock = () =>
    call(port, 'POST', '/v1/locks/job', {
      headers: { 'Content-Type': 'application/json', Prefer: 'require-leader' },
      body: '{"ttl":"600s","wait":"60s"}',
    });
  await call(port, 'PUT', '/v1/kv/a', { body: 'one' });
  await lock();
  const leaving = {
    watch: await watch('require-leader'),
    poll: poll('wait=60, require-leader'),
    lock: lock(),
  };
  const staying = { watch: await watch('other'), poll: poll('wait=60') };
  await until(() => server.load().requests === 3);

  replica.ready = false;
  expect(await leaving.watch.text()).not.toContain('event:');
  expect(await leaving.poll).toMatchObject({ status: 503 });
  expect(await leaving.lock).toMatchObject({ status: 409 });
  expect(await (await watch('require-leader')).json()).toMatchObject({ code: 'not_ready' });

  replica.ready = true;
  expect((await watch('require-leader')).status).toBe(200);
  await call(port, 'PUT', '/v1/kv/a', { body: 'two' });
  expect(await staying.poll).toMatchObject({ body: 'two' });
  await server.close();
  expect(await staying.watch.text()).toContain('"two"');
});

test('a page of another origin may read that the replica is ready, and nothing else', async () => {
  const { port, server } = await startHttp();
  onTestFinished(() => server.close());
  const readable: string[] = [];
  for (const path of ['/readyz', '/readyz?verbose', '/livez', '/v1/cluster']) {
    const { headers } = await call(port, 'GET', path, {
      headers: { Origin: 'http://127.0.0.1:1' },
    });
    if (headers.has('access-control-allow-origin')) readable.push(path);
  }
  expect(readable).toEqual(['/readyz']);
});
