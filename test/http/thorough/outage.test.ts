/** What becomes of waiting requests at a replica that stays unready. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { until } from '../../support/until.ts';
import { startHttp } from '../http-fixture.ts';
import { call } from '../raw-client.ts';

test.each(['other', 'require-leader'])(
  'an outage ends watches, long polls and waits for locks with `Prefer: %s`',
  async (Prefer) => {
    const { port, replica, server, url } = await startHttp();
    onTestFinished(() => server.close());
    const lock = () =>
      call(port, 'POST', '/v1/locks/job', {
        headers: { 'Content-Type': 'application/json', Prefer },
        body: '{"ttl":"600s","wait":"60s"}',
      });
    await call(port, 'PUT', '/v1/kv/a', { body: 'one' });
    await lock();
    const watch = await fetch(`${url}/v1/watch?key=a`, { headers: { Prefer } });
    const headers = { 'If-None-Match': '"1"', Prefer: `wait=60, ${Prefer}` };
    const waits = [call(port, 'GET', '/v1/kv/a', { headers }), lock()];
    await until(() => server.load().requests === 2);

    replica.ready = false;
    expect(await watch.text()).not.toContain('event:');
    expect(await Promise.all(waits)).toMatchObject([{ status: 503 }, { status: 409 }]);
  },
);

test('a wait for a lock does not spend its whole deadline on leaving the queue', async () => {
  const { port, replica, server } = await startHttp({ requestMs: 600_000 });
  onTestFinished(() => server.close());
  const lock = () =>
    call(port, 'POST', '/v1/locks/job', {
      headers: { 'Content-Type': 'application/json' },
      body: '{"ttl":"600s","wait":"60s"}',
    });
  await lock();
  const waiting = lock();
  await until(() => server.load().requests === 1);
  const write = vi.spyOn(replica, 'write').mockImplementation((_, __, done) => {
    done({ type: 'unknown', reason: 'deadline' });
  });
  replica.ready = false;
  expect(await waiting).toMatchObject({ status: 504 });
  expect(write.mock.calls).toMatchObject([
    [{ givesBack: false }, { deadlineMs: 1_000 }, expect.anything()],
    [{ givesBack: true }, { deadlineMs: 600_000 }, expect.anything()],
  ]);
});

test('a watch that is opened in an outage outlasts it, unless it requires a leader', async () => {
  const { port, replica, server, url } = await startHttp();
  onTestFinished(() => server.close());
  const watch = (headers = {}) => fetch(`${url}/v1/watch?key=a&since=0`, { headers });
  await call(port, 'PUT', '/v1/kv/b', { body: 'one' });
  const earlier = await watch();
  replica.ready = false;
  await earlier.text();
  const waiting = await watch();
  const refused = await watch({ Prefer: 'require-leader' });
  expect(await refused.json()).toMatchObject({ code: 'not_ready' });
  // The next check for an outage ends this long poll.
  const headers = { 'If-None-Match': '"1"', Prefer: 'wait=60' };
  expect(await call(port, 'GET', '/v1/kv/b', { headers })).toMatchObject({ status: 503 });

  replica.ready = true;
  await call(port, 'PUT', '/v1/kv/a', { body: 'two' });
  let text = '';
  for await (const chunk of waiting.body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('"two"')) break;
  }
  expect(text).toContain('"two"');
});

test('a watch that is opened in an outage ends if the outage goes on', async () => {
  const { replica, server, url } = await startHttp({ watchHoldMs: 20 });
  onTestFinished(() => server.close());
  replica.ready = false;
  const watch = await fetch(`${url}/v1/watch?key=a&since=0`);
  expect([watch.status, await watch.text()]).toEqual([200, 'id: 0\n\n']);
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
