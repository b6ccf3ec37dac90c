/** `synod import --from-consul` with a real Consul, which has TLS and access control. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { bareEnvironment, findProgram } from '../harness/compatibility/programs.ts';
import { startChild } from '../../src/dev/processes/child.ts';
import { freePorts, isFree, LOWEST_PORT } from '../../src/dev/processes/ports.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { TestCa } from '../support/certificates.ts';
import { startCluster } from '../support/cluster.ts';
import { storeAt, textsOf } from '../support/copy.ts';

const TOKEN = '11111111-2222-3333-4444-555555555555';
const MAX_FLAGS = '18446744073709551615';

async function startConsul(ca: TestCa) {
  const { caFile, certFile, keyFile } = await ca.certify();
  const [http, https, server] = await freePorts(3);
  // Gossip also needs the UDP port, which `freePorts` would hold as its lock.
  let gossip = LOWEST_PORT - 1;
  while (!(await isFree(gossip))) gossip -= 1;
  const config = {
    bind_addr: '127.0.0.1',
    ports: { http, https, server, serf_lan: gossip, serf_wan: -1, dns: -1, grpc: -1 },
    disable_update_check: true,
    connect: { enabled: false },
    ca_file: caFile,
    cert_file: certFile,
    key_file: keyFile,
    verify_incoming_https: true,
    primary_datacenter: 'dc1',
    acl: { enabled: true, default_policy: 'deny', tokens: { master: TOKEN, agent: TOKEN } },
  };
  const file = path.join(ca.folder, 'consul.json');
  writeFileSync(file, JSON.stringify(config));
  const options = { output: `${file}.log`, environment: bareEnvironment() };
  const child = startChild('consul', ['agent', '-dev', `-config-file=${file}`], options);
  onTestFinished(async () => {
    child.signal('SIGKILL');
    await child.ended;
  });
  const send = async (method: string, route: string, body = ''): Promise<unknown> => {
    const init = { method, headers: { 'x-consul-token': TOKEN }, body };
    const response = await fetch(`http://127.0.0.1:${http}/v1/${route}`, init);
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  };
  const create = () => send('PUT', 'session/create');
  const session = await waitFor(create, { what: 'session', limitMs: 60_000, everyMs: 200 });
  return {
    send,
    url: `https://127.0.0.1:${https}`,
    session: z.object({ ID: z.string() }).parse(session).ID,
  };
}

test('copies keys and flags from Consul, and catches up', async ({ skip }) => {
  skip(findProgram('consul') === undefined, 'consul is not installed');
  const ca = await TestCa.create();
  const { send, session, url } = await startConsul(ca);
  const { clientUrl } = (await startCluster({ replicas: 1 })).replica(1);
  const store = storeAt(clientUrl);
  const { caFile, certFile, keyFile } = await ca.certify();
  const copyWith = (token: string, ...args: readonly string[]) => {
    const file = path.join(ca.folder, 'token');
    writeFileSync(file, token);
    const tls = [`--from-cacert=${caFile}`, `--from-cert=${certFile}`, `--from-key=${keyFile}`];
    const source = [`--from-consul=${url}`, `--from-token-file=${file}`, ...tls];
    return new SynodCommand([clientUrl]).run(['import', ...source, ...args]);
  };
  await send('PUT', 'kv/app/');
  await send('PUT', `kv/app/${encodeURIComponent('世界 ?#%')}?flags=${MAX_FLAGS}`, '"Flags":7');
  await send('PUT', `kv/app/lock?acquire=${session}`, 'anna');
  await send('PUT', 'kv/other', '1');

  expect(await copyWith(TOKEN.replace('1', '9'))).toMatchObject({ status: 7 });
  expect((await copyWith(TOKEN, '--prefix=/app//')).stdout).toMatch(/^0 written/);
  expect((await copyWith(TOKEN, '--prefix=none')).stderr).toContain('Consul shows no keys');
  expect((await copyWith(TOKEN, '--prefix=app/世界 ?')).stdout).toMatch(/^1 written/);
  expect(await copyWith(TOKEN, '--prefix=app/')).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/"app\/lock"[^]*--leased skip[^]*no key was changed/),
  });
  expect((await copyWith(TOKEN, '--prefix=app/', '--leased=60s')).status).toBe(2);
  expect(await copyWith(TOKEN, '--prefix=app/', '--leased=skip')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('left out, because a session holds them: 1'),
  });
  expect(await store.get('app/lock')).toBeUndefined();
  expect((await copyWith(TOKEN, '--prefix=app/', '--leased=keep')).status).toBe(0);
  expect(await textsOf(store, '')).toEqual({
    'app/': '',
    'app/lock': 'anna',
    'app/世界 ?#%': '"Flags":7',
  });
  expect((await store.get('app/世界 ?#%'))?.contentType).toContain(`; flags=${MAX_FLAGS}`);

  // The anonymous token sees no key, which must not look like a reason to delete all copies.
  expect((await copyWith('anonymous', '--yes')).status).toBe(4);
  expect((await copyWith('anonymous', '--yes', '--allow-empty')).status).toBe(4);
  const Rules = 'key_prefix "app/" { policy = "read" } key "app/lock" { policy = "deny" }';
  await send('PUT', 'acl/policy', JSON.stringify({ Name: 'part', Rules }));
  const SecretID = TOKEN.replace('1', '8');
  await send('PUT', 'acl/token', JSON.stringify({ SecretID, Policies: [{ Name: 'part' }] }));
  expect(await copyWith(SecretID, '--yes')).toMatchObject({
    status: 4,
    stderr: expect.stringContaining('hiding them:\n  "app/lock"\n'),
  });
  expect(await store.count()).toBe(3);

  await send('DELETE', 'kv/app/lock');
  await send('PUT', 'kv/app/?flags=1');
  expect((await copyWith(TOKEN)).stdout).toMatch(/^2 written\t1 deleted\t1 unchanged\t0 leases/);
  expect(Object.keys(await textsOf(store, ''))).toEqual(['app/', 'app/世界 ?#%', 'other']);

  await send('DELETE', 'kv/?recurse');
  expect((await copyWith(TOKEN, '--yes')).status).toBe(4);
  expect((await copyWith(TOKEN, '--yes', '--allow-empty')).stdout).toMatch(/^0 written\t3 deleted/);
});
