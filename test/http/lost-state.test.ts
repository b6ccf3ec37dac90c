/** A replica may drop its state, for a snapshot, between the grant of a read and the read itself. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { startHttp } from './http-fixture.ts';
import { call } from './raw-client.ts';

test.for(['/v1/history/a', '/v1/kv?prefix=a', '/v1/kv?prefix=a&count', '/v1/kv/a?revision=1'])(
  'GET %s is refused, and does not say that there is nothing',
  async (path) => {
    const { port, replica, server } = await startHttp();
    onTestFinished(() => server.close());
    await call(port, 'PUT', '/v1/kv/a', { body: 'one' });
    const read = replica.read.bind(replica);
    vi.spyOn(replica, 'status').mockReturnValue(replica.status());
    vi.spyOn(replica, 'revision', 'get').mockReturnValue(1);
    vi.spyOn(replica, 'read').mockImplementation((options, done) =>
      read(options, (grant) => {
        Object.assign(replica, { store: undefined });
        done(grant);
      }),
    );
    expect((await call(port, 'GET', path)).status).toBe(503);
  },
);
