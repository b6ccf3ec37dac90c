/** What a real replica responds to a change that names only some fields of a token. */
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { ADMIN_TOKEN, servePort } from '../etcd/served-port.ts';
import { startHttp } from '../http/http-fixture.ts';

/** The time of the simulated cluster runs fast. */
const LIMITS = { requestMs: 3_600_000 };

test.each([1, 2, 3])('replica %i responds with the token after the change', async (id) => {
  const { cluster } = await servePort({ limits: LIMITS, isGuarded: true });
  const http = await startHttp(LIMITS, { replica: cluster.host(id), adminToken: ADMIN_TOKEN });
  const client = connect(http.url, { token: ADMIN_TOKEN, timeoutMs: 60_000 });
  onTestFinished(() => client.close().then(() => http.server.close()));
  const wide = [{ allow: 'write', keys: 'app/' }] as const;
  const narrow = [{ allow: 'read', keys: 'app/web/' }] as const;
  await client.auth.tokenAdd({ name: 'web', rules: wide, ratePerSecond: 5 });
  expect(await client.auth.tokenUpdate('web', { rules: narrow })).toMatchObject({
    rules: narrow,
    ratePerSecond: 5,
  });
  expect(await client.auth.tokenUpdate('web', { ratePerSecond: 9 })).toMatchObject({
    rules: narrow,
    ratePerSecond: 9,
  });
});
