import { expect, test } from 'vitest';
import { startStore } from '../../client/store.ts';
import { ADMIN_TOKEN, servePort } from '../../etcd/served-port.ts';

test('a health check is not counted as load', async () => {
  const { api, url } = await startStore();
  for (const path of ['/readyz', '/livez', '/v1/cluster']) await (await fetch(url + path)).text();
  expect(api.callerLoads.of(undefined).requests).toBe(1);
});

test('an etcd login is anonymous only if it fails', async () => {
  const { ask, createToken, url } = await servePort({ isGuarded: true });
  await createToken({ name: 'app', rules: [] });
  await ask('Check', {});
  await ask('Authenticate', { name: 'app', password: 'secret-app' });
  await expect(ask('Authenticate', { name: 'app', password: 'x' })).rejects.toThrow('failed');
  const scraped = await fetch(`${url}/metrics`, { headers: { authorization: ADMIN_TOKEN } });
  const metrics = await scraped.text();
  expect(metrics).toMatch(/^synod_caller_requests_total.*"app"} 1$/m);
  expect(metrics).toMatch(/^synod_caller_requests_total.*"\(anonymous\)"} 1$/m);
});
