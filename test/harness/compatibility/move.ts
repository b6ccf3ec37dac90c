/** The steps of docs/guide/etcd.md: a running Patroni moves from etcd to Synod, and back. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { allHaveRows, missingForPatroni, primaryOf, startMembers } from './patroni-members.ts';
import { findProgram, outputOf } from './programs.ts';
import { startSingleEtcd } from './single-etcd.ts';
import { addressesOf, eventually, type Part, type Sandbox } from './sandbox.ts';

const COMMAND = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));
const STARTED_AT = 'select pg_postmaster_start_time()';

export const MOVE: Part = {
  missing: () => [
    ...missingForPatroni(),
    ...['patronictl', 'etcd', 'etcdctl'].filter((name) => findProgram(name) === undefined),
  ],
  async run(sandbox) {
    const cluster = await sandbox.startSynod();
    const synod = addressesOf(cluster);
    const old = await startEtcd(sandbox);
    const members = await startMembers(sandbox, [old.host]);
    const primary = await primaryOf(members);
    await primary.sql('create table orders (id int)');
    await allHaveRows(members, 0);
    const startedAt = await primary.sql(STARTED_AT);
    let rows = 0;

    /** `copy` runs while no Patroni does. */
    const moveTo = async (hosts: readonly string[], copy: () => Promise<unknown>) => {
      await primary.control('pause', '--wait');
      await Promise.all(members.map((one) => one.stop()));
      await primary.sql(`insert into orders values (${(rows += 1)})`);
      await copy();
      const copied = await leaseOfLeaderKey(hosts);
      for (const member of members) member.start(hosts);
      await eventually('leader key that Patroni wrote itself', async () => {
        return ![undefined, copied].includes(await leaseOfLeaderKey(hosts));
      });
      await primary.control('resume', '--wait');
      assert.equal(await primaryOf(members), primary);
      assert.equal(await primary.sql(STARTED_AT), startedAt);
      await allHaveRows(members, rows);
    };

    await sandbox.checks.runInOrder({
      async 'Patroni moves from etcd to Synod, and keeps its primary'() {
        const endpoints = cluster.replicas.map(({ clientUrl }) => clientUrl).join(',');
        const args = [COMMAND, 'import', '--from-etcd', old.url, '--endpoints', endpoints];
        await outputOf(process.execPath, args);
        await moveTo(synod, async () => {
          await outputOf(process.execPath, [...args, '--yes']);
          await old.stop();
        });
      },
      async 'Patroni moves back to a new etcd, and keeps its primary'() {
        const { host } = await startEtcd(sandbox);
        const mirror = sandbox.start('etcdctl', [
          `--endpoints=${synod.join()}`,
          'make-mirror',
          host,
        ]);
        await moveTo([host], async () => {
          const hasNoLease = async () =>
            (await etcdctl(synod, 'lease', 'list')).startsWith('found 0 ');
          await eventually('end of all leases', hasNoLease);
          const all = ['get', '', '--prefix'];
          const expected = await etcdctl(synod, ...all);
          await eventually('equal keys', async () => (await etcdctl([host], ...all)) === expected);
          mirror.signal('SIGKILL');
          await cluster.kill();
        });
      },
    });
  },
};

async function startEtcd(sandbox: Sandbox) {
  const etcd = await startSingleEtcd(sandbox.directory);
  sandbox.atEnd(() => etcd.stop());
  return { ...etcd, host: new URL(etcd.url).host };
}

function etcdctl(hosts: readonly string[], ...args: readonly string[]): Promise<string> {
  return outputOf('etcdctl', [`--endpoints=${hosts.join()}`, ...args]);
}

/** `undefined` if there is no such key. */
async function leaseOfLeaderKey(hosts: readonly string[]): Promise<string | undefined> {
  const fields = await etcdctl(hosts, 'get', '/service/shop/leader', '-w', 'fields');
  return /"Lease" : (\d+)/.exec(fields)?.[1];
}
