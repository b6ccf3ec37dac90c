/**
 * The majority of a cluster is lost for good. The remaining data begins a new epoch that members of
 * the old cluster cannot join by accident.
 */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { clusterStatus } from '../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { contentOf } from '../recovery/directories.ts';
import { ClientLoad } from '../support/client-load.ts';
import { caughtUp, clientOf, clientsOf, startCluster } from '../support/cluster.ts';
import { folder, recover } from '../support/recover-command.ts';
import { findLosses } from '../support/write-workload.ts';

const LIMIT_MS = 20_000;
const REVISION_GAP = 1_000_000_000;
const LEFT = 1;
const CONFIG = z.looseObject({ dataDir: z.string() });

/** The same replica with another data directory. */
function inDirectory(cluster: ReplicaCluster, id: number, dataDir: string): ReplicaProcess {
  const { plan } = cluster.replica(id);
  const config: unknown = JSON.parse(readFileSync(plan.configFile, 'utf8'));
  const configFile = join(folder(), 'replica.json');
  writeFileSync(configFile, JSON.stringify({ ...CONFIG.parse(config), dataDir }));
  const command = [process.execPath, join('dist', 'src', 'main.js'), '--config', configFile];
  const changed = { ...plan, directory: dataDir, configFile, logFile: `${configFile}.log` };
  const replica = new ReplicaProcess(changed, command);
  onTestFinished(async () => {
    if (replica.isRunning()) await replica.kill();
  });
  return replica;
}

it('begins a new epoch with the only remaining directory, and fences the old one', async () => {
  const cluster = await startCluster();
  const clients = clientsOf(cluster);
  const load = new ClientLoad(clients, 'load/');
  await load.progress(60);
  const before = cluster.replica(LEFT).plan.directory;
  const whileRunning = await recover('--dir', before);
  expect([whileRunning.code, whileRunning.said]).toEqual([
    1,
    expect.stringContaining('is in use: a replica is running on it'),
  ]);
  // The survivor gets everything that was acknowledged so far, because all replicas catch up.
  await load.stop();
  await caughtUp(cluster);
  const { acknowledged } = load.writes;
  const highest = Math.max(...acknowledged.map(({ revision }) => revision));
  const late = clientOf(clients, await cluster.leader());
  const burst = Array.from({ length: 50 }, (_, at) => late.put(`late/${at}`, 'late'));
  await Promise.race(burst);
  await cluster.kill();
  await Promise.all(burst);
  rmSync(cluster.replica(2).plan.directory, { recursive: true });
  // This directory seems lost, and reappears later.
  const returned = join(folder(), 'data-3');
  cpSync(cluster.replica(3).plan.directory, returned, { recursive: true });
  rmSync(cluster.replica(3).plan.directory, { recursive: true });

  const content = contentOf(before);
  const report = await recover('--dir', before, '--slots');
  expect([report.code, report.said]).toEqual([0, expect.stringContaining('the best state is')]);
  expect(contentOf(before)).toEqual(content);
  const [, scratch = ''] = /making copies in (\S+),/.exec(report.said) ?? [];
  expect([scratch === '', existsSync(scratch)]).toEqual([false, false]);

  const fresh = inDirectory(cluster, LEFT, join(folder(), 'new'));
  const made = await recover('--dir', before, '--write', '--config', fresh.plan.configFile);
  expect([made.code, made.said]).toEqual([0, expect.stringContaining(`fenced: ${before}`)]);
  const [, clusterId = ''] = /new cluster ([0-9a-f]{32}), epoch 2/.exec(made.said) ?? [];
  const twice = await recover('--dir', before, '--write', '--config', fresh.plan.configFile);
  expect([twice.code, twice.said]).toEqual([1, expect.stringContaining('is not empty')]);
  const kept = contentOf(before);
  expect([...kept.keys()].filter((name) => !content.has(name))).toEqual([
    join(before, 'fenced.json'),
  ]);
  expect(content).toEqual(new Map([...kept].filter(([name]) => content.has(name))));

  fresh.start();
  await fresh.becomeReady(LIMIT_MS);
  const client = clientOf(clients, cluster.replica(LEFT));
  expect(await findLosses(client, acknowledged)).toEqual([]);
  const put = await client.put('load/new', 'new');
  expect(put.type === 'ok' && put.revision).toBeGreaterThan(highest + REVISION_GAP);

  const old = inDirectory(cluster, LEFT, before);
  old.start();
  expect(await old.child.ended).toBe(1);
  expect(old.wholeLog()).toContain(`made cluster ${clusterId} from it`);
  expect(old.wholeLog()).toMatch(/add it to that cluster with \\"synod members add/);

  const third = inDirectory(cluster, 3, returned);
  third.start();
  const isUp = (): Promise<true | undefined> =>
    clusterStatus(third.clientUrl).then((status) =>
      status?.role === 'follower' ? true : undefined,
    );
  await waitFor(isUp, { what: 'the old member', limitMs: LIMIT_MS });
  const { clientUrl, peerUrl } = third.plan;
  const added = await fetch(`${fresh.clientUrl}/v1/cluster/members`, {
    method: 'POST',
    body: JSON.stringify({ id: third.id, peerUrl, clientUrl }),
    headers: { 'content-type': 'application/json' },
  });
  expect([added.status, await added.text()]).toEqual([
    409,
    expect.stringContaining(`belongs to cluster`),
  ]);
  expect(await clusterStatus(third.clientUrl)).toMatchObject({ role: 'follower', leader: null });
  expect(await clusterStatus(fresh.clientUrl)).toMatchObject({
    role: 'leader',
    members: [{ id: LEFT }],
  });
  const again = await recover('--dir', before);
  expect([again.code, again.said]).toEqual([
    0,
    expect.stringContaining(`it is already fenced for cluster ${clusterId}`),
  ]);
});

it('saves the last write of a quiet cluster, which only the log has', async () => {
  const cluster = await startCluster();
  const clients = clientsOf(cluster);
  const leader = await cluster.leader();
  const client = clientOf(clients, leader);
  for (const value of ['first', 'last']) await client.put('key', value);
  await cluster.kill();
  const fresh = inDirectory(cluster, 1, join(folder(), 'new'));
  const made = await recover(
    '--dir',
    leader.plan.directory,
    '--write',
    '--config',
    fresh.plan.configFile,
  );
  expect([made.code, made.said]).toEqual([0, expect.stringContaining('possibly chosen')]);
  fresh.start();
  await fresh.becomeReady(LIMIT_MS);
  expect(await (await fetch(`${fresh.clientUrl}/v1/kv/key`)).text()).toBe('last');
});

it('refuses wrong arguments and directories with the reason', async () => {
  const place = folder();
  const refusals: readonly (readonly [readonly string[], number, string])[] = [
    [[], 2, 'name at least one data directory'],
    [['--dir', place, '--dir', join(place, '.')], 2, 'is given twice'],
    [['--dir', place, '--config', 'none'], 2, '--config: can only be used with --write'],
    [['--dir', place, '--write', '--config', join(place, 'none')], 2, 'configuration: '],
    [['--dir', join(place, 'none')], 1, 'not recovered: cannot read'],
    [['--dir', place], 1, 'does not show which replica and cluster it belongs to'],
  ];
  await Promise.all(
    refusals.map(async ([args, status, reason]) => {
      const { code, said } = await recover(...args);
      expect([code, said]).toEqual([status, expect.stringContaining(reason)]);
    }),
  );
});
