/** Teams that share a cluster of real replicas. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { importKeys } from '../../src/cli/keys/import.ts';
import { undo } from '../../src/cli/keys/undo/undo.ts';
import { type Client, connect, type SynodError } from '../../src/client/client.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { run } from '../cli/undo-commands.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { runPage } from '../commands/command-page.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const ADMIN = 'a'.repeat(43);
const PATIENT = { timeoutMs: 60_000 };

test('a team that writes without end stops at its quota, is named, and costs another no error', async () => {
  const adminTokenFile = path.join(temporaryFolder(), 'admin.token');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  const cluster = await layOutCluster({ settings: { adminTokenFile } });
  const [probePort] = await freePorts(1);
  cluster.replica(1).environment = {
    SYNOD_LISTEN_PROBE_PORT: `${probePort}`,
    SYNOD_LISTEN_PROBE_OPEN: 'true',
  };
  for (const replica of cluster.replicas) replica.start();
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const adminAt = (at: string | string[]): Client => connect(at, { token: ADMIN, ...PATIENT });
  for (const url of urls) await eventually(async () => (await adminAt(url).auth.status()).enabled);
  const admin = adminAt(urls);
  const team = async (name: string): Promise<Client> => {
    const { token } = await admin.auth.tokenAdd({
      name,
      rules: [{ allow: 'write', keys: `${name}/` }],
    });
    await admin.quotas.set(`${name}/`, { maxKeys: 100, maxBytes: null });
    return connect(urls, { token, ...PATIENT });
  };
  const [greedy, modest] = [await team('greedy'), await team('modest')];

  const flood = { isOn: true, sent: 0, errors: new Set<string>() };
  const writers = Array.from({ length: 8 }, async () => {
    while (flood.isOn)
      await greedy
        .put(`greedy/${flood.sent++}`, 'v')
        .catch(({ code }: SynodError) => flood.errors.add(code));
  });
  try {
    while (flood.sent < 300) await modest.put('modest/busy', `${flood.sent}`);
    await modest.put('modest/new', 'v');
    const synod = new SynodCommand(urls, { SYNOD_TOKEN_FILE: adminTokenFile });
    await eventually(async () =>
      /^CALLER.*\ngreedy\t\d+\t[1-9]/.test(await synod.output('load', '--total')),
    );
  } finally {
    flood.isOn = false;
    await Promise.all(writers);
  }
  expect([...flood.errors]).toEqual(['quota_exceeded']);
  expect((await greedy.kv.count({ prefix: 'greedy/' })).count).toBe(100);
  for (const replica of urls.map(adminAt)) {
    expect((await replica.quotas.list()).quotas).toMatchObject([{ keys: 100 }, { keys: 2 }]);
    expect(await replica.maintenance.metrics()).toContain('usage_ratio{prefix="greedy/*"} 1\n');
  }
  await eventually(async () =>
    (await admin.cluster.status()).warnings.some((text) => text.includes('80% used: "greedy/".')),
  );
  const open = await (await fetch(`http://127.0.0.1:${probePort}/metrics`)).text();
  expect(open).toContain('synod_quota_highest_usage_ratio 1\n');
  expect(open).not.toMatch(/greedy|modest/);
});

test('quotas and their usage are restored from a backup and from an archive', async () => {
  const { clientUrl } = (await startCluster({ replicas: 1 })).replica(1);
  const [client, synod] = [connect(clientUrl, PATIENT), new SynodCommand([clientUrl])];
  const [archive, backup] = [temporaryFolder(), path.join(temporaryFolder(), 'one.backup')];
  await client.quotas.set('a/', { maxKeys: 2, maxBytes: null });
  await client.put('a/1', 'base');
  await client.put('b/1', 'base');
  const follower = synod.start(['backup', '--follow', archive]);
  await follower.printed('new base');
  await client.put('a/2', 'log');
  // The archive's log has this write, so the replay must refuse it too.
  await expect(client.put('a/3', 'log')).rejects.toMatchObject({ code: 'quota_exceeded' });
  await client.quotas.set('b/', { maxKeys: null, maxBytes: 10 });
  follower.signal('SIGTERM');
  expect(await follower.ended).toMatchObject({ status: 0 });
  await synod.output('backup', backup);

  for (const source of [backup, archive]) {
    const cluster = await layOutCluster({ replicas: 1 });
    await synod.output('restore', source, '--config', cluster.replica(1).plan.configFile);
    await cluster.start();
    const restored = connect(cluster.replica(1).clientUrl, PATIENT);
    expect((await restored.quotas.list()).quotas).toMatchObject([
      { prefix: 'a/', maxKeys: 2, maxBytes: null, keys: 2, bytes: 13 },
      { prefix: 'b/', maxKeys: null, maxBytes: 10, keys: 1, bytes: 7 },
    ]);
    await expect(restored.put('a/3', '')).rejects.toMatchObject({ code: 'quota_exceeded' });
  }
});

test('the owner of a lease is restored from a backup and from an archive', async () => {
  const tokenFile = path.join(temporaryFolder(), 'admin.token');
  writeFileSync(tokenFile, ADMIN, { mode: 0o600 });
  const start = async (source?: string): Promise<string> => {
    const cluster = await layOutCluster({ replicas: 1, settings: { adminTokenFile: tokenFile } });
    const replica = cluster.replica(1);
    if (source !== undefined)
      await new SynodCommand([replica.clientUrl]).output(
        'restore',
        source,
        '--config',
        replica.plan.configFile,
      );
    replica.start();
    return replica.clientUrl;
  };
  const url = await start();
  const [admin, synod] = [connect(url, { token: ADMIN, ...PATIENT }), new SynodCommand([url])];
  const team = async (name: string) => {
    const { token } = await admin.auth.tokenAdd({
      name,
      rules: [{ allow: 'write', ownLeases: true }],
    });
    return { token, id: (await connect(url, { token, ...PATIENT }).leases.grant('1h')).id };
  };
  const [archive, backup] = [temporaryFolder(), path.join(temporaryFolder(), 'one.backup')];
  const inBase = await team('mail');
  const follower = synod.start(['backup', '--follow', archive, '--token-file', tokenFile]);
  await follower.printed('new base');
  const inLog = await team('shop');
  follower.signal('SIGTERM');
  await follower.ended;
  await synod.output('backup', backup, '--token-file', tokenFile);

  for (const source of [backup, archive]) {
    const restored = await start(source);
    for (const { id, token } of [inBase, inLog]) {
      const { leases } = connect(restored, { token, ...PATIENT });
      await leases.keepAlive(id);
      expect((await leases.list()).items).toMatchObject([{ id }]);
    }
  }
});

test('the commands of docs/guide/teams.md do what the page says', async () => {
  const { clientUrl } = (await startCluster({ replicas: 1 })).replica(1);
  const output = await runPage('teams', { SYNOD_ENDPOINTS: clientUrl }, 'docs/guide/teams.md');
  expect(output).toMatch(/shop\/\t0\tnone\t0\t104857600\t0%\t\d+\nshop\/carts\/\t0\t2000/);
});

test('import and undo stop at a quota, say how far they got, and can be finished', async () => {
  const { clientUrl } = (await startCluster({ replicas: 1 })).replica(1);
  const store = connect(clientUrl, PATIENT);
  const user = { endpoints: clientUrl };
  const limit = (maxKeys: number) => store.quotas.set('a/', { maxKeys, maxBytes: null });
  const file = path.join(temporaryFolder(), 'keys.jsonl');
  writeFileSync(
    file,
    Array.from({ length: 2600 }, (_, at) => `{"key":"a/${at}","value":"v"}\n`).join(''),
  );
  await limit(2550);
  expect(await run(user, importKeys, file, {})).toMatch(
    /^1: .*from line 2501 on.*the quota on "a\/".*2,500 keys of the file were written/s,
  );
  await limit(2600);
  expect(await run(user, importKeys, file, {})).toMatch(/^0: /);

  // Its undo is too large for one revision.
  writeFileSync(
    file,
    Array.from({ length: 5100 }, (_, at) => `{"key":"a/${at}","value":"v"}\n`).join(''),
  );
  await limit(5100);
  await run(user, importKeys, file, {});
  const { revision } = await store.kv.deleteRange({ prefix: 'a/' });
  const undone = (): Promise<string> => run(user, undo, `${revision}`, {});
  await limit(10);
  expect(await undone()).toMatch(/^1: .*nothing was changed: .*the quota on "a\/"/s);
  await limit(5050);
  expect(await undone()).toMatch(
    /^4: .*incomplete: stopped after 5,000 keys: .*the quota on "a\/"/s,
  );
  await limit(5100);
  expect(await undone()).toMatch(/^0: .*100 restored/s);
});
