import { writeFileSync } from 'node:fs';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import type { ClusterLoad } from '../../src/client/client.ts';
import { layOutCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const TOKEN = 'a'.repeat(43);
const VALUE = 'v'.repeat(100_000);
const PATIENT = { timeout: 30_000, interval: 250 };

function ask(token: string, url: string, init: RequestInit = {}): Promise<Response> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return fetch(url, { headers, ...init });
}

function post(json: object): RequestInit {
  return { method: 'POST', body: JSON.stringify(json) };
}

test('the load of tokens and users is summed over both ports of all replicas', async () => {
  const cluster = await layOutCluster({ etcd: true });
  for (const replica of cluster.replicas) {
    replica.environment = { SYNOD_ADMIN_TOKEN: TOKEN };
    replica.start();
  }
  for (const { clientUrl } of cluster.replicas)
    await eventually(async () => (await ask(TOKEN, `${clientUrl}/v1/kv/a`)).status === 404);
  const [one, two, three] = [cluster.replica(1), cluster.replica(2), cluster.replica(3)];
  const web = post({ name: 'web', rules: [{ allow: 'write', keys: 'a' }] });
  const made = await ask(TOKEN, `${one.clientUrl}/v1/access/tokens`, web);
  const { token }: { token: string } = JSON.parse(await made.text());
  await ask(TOKEN, `${one.etcdUrl}/v3/auth/user/add`, post({ name: 'zoë', password: 'pw' }));
  await ask(TOKEN, `${one.etcdUrl}/v3/auth/user/grant`, post({ user: 'zoë', role: 'root' }));
  /** Bytes are in units of `VALUE`. */
  const loadOf = async (caller: string): Promise<object | undefined> => {
    const response = await ask(TOKEN, `${one.clientUrl}/v1/cluster/load`);
    const { callers }: ClusterLoad = JSON.parse(await response.text());
    const row = callers.find(({ name }) => name === caller);
    if (row === undefined) return undefined;
    const { receivedBytes, refusals, requests, sentBytes } = row.total;
    const [received, sent] = [receivedBytes, sentBytes].map((n) => Math.floor(n / VALUE.length));
    return { requests, refusals, received, sent, watches: row.watches };
  };

  const leaving = new AbortController();
  onTestFinished(() => leaving.abort());
  const { signal } = leaving;
  const watchRequest = { signal, ...post({ create_request: { key: btoa('a') } }) };
  const watches = [
    await ask(token, `${two.clientUrl}/v1/watch?prefix=a`, { signal }),
    await ask(token, `${three.etcdUrl}/v3/watch`, watchRequest),
  ];
  for (const watch of watches) watch.text().catch(() => undefined);
  const responses = [
    await ask(token, `${one.clientUrl}/v1/kv/a`),
    await ask(token, `${one.clientUrl}/v1/kv/a`, { method: 'PUT', body: VALUE }),
    await ask(token, `${one.clientUrl}/v1/kv/a`),
    await ask(token, `${two.clientUrl}/v1/kv/b`),
    await ask(token, `${two.etcdUrl}/v3/kv/put`, post({ key: btoa('b') })),
  ];
  expect(responses.map(({ status }) => status)).toEqual([404, 201, 200, 403, 403]);
  const etcd = new Etcd3({ hosts: one.etcdUrl, auth: { username: 'zoë', password: 'pw' } });
  onTestFinished(() => closeSoon(etcd));
  await etcd.put('c').value(VALUE);
  await etcd.get('c');
  await expect
    .poll(() => loadOf('web'), PATIENT)
    .toEqual({ requests: 7, refusals: 2, received: 1, sent: 3, watches: 2 });
  await expect
    .poll(() => loadOf('user:zoë'), PATIENT)
    .toEqual({ requests: 3, refusals: 0, received: 1, sent: 1, watches: 0 });
  const monitor = post({ name: 'monitor', rules: [{ allow: 'read', cluster: true }] });
  const issued = await ask(TOKEN, `${two.clientUrl}/v1/access/tokens`, monitor);
  const { token: withoutAccess }: { token: string } = JSON.parse(await issued.text());
  for (const url of [two.clientUrl, two.etcdUrl]) {
    const nameless = await ask(withoutAccess, `${url}/metrics`);
    expect(nameless.status).toBe(200);
    expect(await nameless.text()).not.toContain('caller=');
    const metrics = await (await ask(TOKEN, `${url}/metrics`)).text();
    expect(metrics).toContain('synod_caller_refusals_total{caller="web"} 2');
    expect(metrics).toContain('synod_caller_watches{caller="web"} 1');
  }
  leaving.abort();
  await expect.poll(() => loadOf('web'), PATIENT).toMatchObject({ watches: 0, refusals: 2 });

  await Promise.all([two.kill(), three.kill()]);
  await expect.poll(() => loadOf('web'), PATIENT).toMatchObject({ requests: 3 });
  const tokenFile = `${temporaryFolder()}/admin.token`;
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 });
  const synod = new SynodCommand([one.clientUrl], { SYNOD_TOKEN_FILE: tokenFile });
  expect(await synod.run(['load'])).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^CALLER\tREQUESTS\/S.*\nweb\t\d+\.\d\t/s),
    stderr: expect.stringContaining('replica 3 is not included: it does not answer'),
  });
  expect((await synod.run(['load', '--total'])).stdout).toContain('\nweb\t3\t0\t100000\t');
});
