/** What an operator of etcd does beyond keys: users, snapshots, probes and metrics. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { Etcdctl } from './etcdctl.ts';
import { findProgram, outputOf, runProgram } from './programs.ts';
import { addressesOf, type Part, type Sandbox, urlsOf } from './sandbox.ts';
import { startSingleEtcd } from './single-etcd.ts';

const CLI = resolve('dist/src/cli/main.js');
const ETCD_LEASE = '694da2b5b562db5f';

/** The first word is the user, whose password is its name. */
const USER_COMMANDS = `- auth enable
- user add root:root
- auth enable
- get a
root role list
root user add anna:anna
root user add anna:anna
root user add bert --no-password
root role add app
root role add app
root role grant-permission app readwrite app/ --prefix
root role grant-permission app read m p
root role grant-permission app write w
root role grant-permission app read z --from-key
root role grant-permission app read p m
root role grant-permission none read a
root role get app
root user grant-role anna app
root user grant-role anna none
root user get anna --detail
root user list
anna put app/a 1
anna get app/ --prefix
anna get m p
anna get m q
anna put m 1
anna put w 1
anna put w 2 --prev-kv
anna get w
anna del w
anna get zz --from-key
anna user get anna
anna user get root
anna role get app
anna role list
anna compaction 1
anna lock app/job true
anna lock job true
root role revoke-permission app app/ --prefix
root role revoke-permission app app/ --prefix
anna get app/a
root user revoke-role anna none
root role delete app
root user get anna
root user delete root
root role delete root
root user revoke-role root root
root user delete anna
anna get app/a
root auth disable
- get app/a
- lease timetolive ${ETCD_LEASE}
- lease keep-alive ${ETCD_LEASE}
- lease revoke ${ETCD_LEASE}
- put a 1 --lease=${ETCD_LEASE}`.split('\n');

/** All that etcd's dashboard and alerts use and docs/guide/etcd.md does not name as missing. */
const METRICS = [
  'etcd_server_has_leader',
  'etcd_server_leader_changes_seen_total',
  'etcd_mvcc_db_total_size_in_bytes',
  'etcd_disk_wal_fsync_duration_seconds_bucket',
  'etcd_network_peer_round_trip_time_seconds_bucket',
  'etcd_network_client_grpc_received_bytes_total',
  'etcd_network_client_grpc_sent_bytes_total',
  'grpc_server_started_total',
  'grpc_server_handled_total',
  'grpc_server_handling_seconds_bucket',
  'process_resident_memory_bytes',
];

const PROBES = [
  '/livez?verbose',
  '/readyz?verbose',
  '/readyz/non_learner',
  '/health?serializable=true',
  '/version',
];
const NON_LEARNER = '[+]non_learner ok';

export const ETCD_TOOLS: Part = {
  missing: () => ['etcd', 'etcdctl', 'promtool'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const { checks } = sandbox;
    const cluster = await sandbox.startSynod('synod', { limits: { etcdTxnOperations: 10_000 } });
    const etcd = await startSingleEtcd(sandbox.directory);
    sandbox.atEnd(() => etcd.stop());
    const [url = ''] = urlsOf(cluster);
    await checks.run(
      'etcdctl user, role, auth and lease print what they print with etcd',
      async () => {
        assert.deepEqual(
          await transcriptOf(addressesOf(cluster).join()),
          (await transcriptOf(etcd.url)).map(withGuardedCompaction),
        );
        return `${USER_COMMANDS.length} commands`;
      },
    );
    await checks.run('a Txn of 10,000 operations, with limits.etcdTxnOperations', async () => {
      const puts = Array.from({ length: 10_000 }, (_, at) => `put many/${at} 1\n`).join('');
      assert.equal((await new Etcdctl(sandbox, [url]).lines('txn', `\n${puts}\n\n`))[0], 'SUCCESS');
    });
    await checks.run('etcdctl snapshot save, synod backup verify and synod restore', () =>
      saveAndRestore(sandbox, url),
    );
    await checks.run('the probes respond as those of etcd', () => compareProbes(url, etcd.url));
    await checks.run(
      "/metrics has the names of etcd's dashboard and alerts, and promtool reads it",
      async () => {
        const text = await (await fetch(`${(await cluster.leader()).etcdUrl}/metrics`)).text();
        assert.deepEqual(
          METRICS.filter((name) => !new RegExp(`^${name}[{ ]`, 'm').test(text)),
          [],
        );
        // It also has advice on names, such as etcd's gauges that end in _total.
        assert.doesNotMatch(
          (await runProgram('promtool', ['check', 'metrics'], text)).stderr,
          /error/,
        );
      },
    );
  },
};

/** etcd 3.5.16, which Debian 13 has, lets any user compact. Synod must refuse, as 3.5.30 does. */
function withGuardedCompaction(line: string): string {
  return line.replace(
    /^(anna compaction 1:) compacted .*/,
    '$1 Error: etcdserver: permission denied',
  );
}

async function compareProbes(synod: string, etcd: string): Promise<void> {
  // etcd 3.5.16 lacks the check non_learner. Then Synod must respond as 3.5.30 does.
  const isOld = !(await linesAt(`${etcd}/readyz?verbose`)).includes(NON_LEARNER);
  for (const path of PROBES) {
    let expected = await linesAt(etcd + path);
    if (isOld && path === '/readyz?verbose') expected = [...expected, NON_LEARNER].toSorted();
    if (isOld && path === '/readyz/non_learner') expected = ['', 'ok'];
    assert.deepEqual(await linesAt(synod + path), expected);
  }
}

async function linesAt(url: string): Promise<readonly string[]> {
  const text = await (await fetch(url)).text();
  return text
    .replace(/3\.5\.\d+/, '')
    .split('\n')
    .toSorted();
}

async function transcriptOf(endpoints: string): Promise<readonly string[]> {
  const printed: string[] = [];
  for (const line of USER_COMMANDS) {
    const [user, ...words] = line.split(' ');
    const login = user === '-' ? [] : [`--user=${user}:${user}`];
    const { stderr, stdout } = await runProgram('etcdctl', [
      `--endpoints=${endpoints}`,
      ...login,
      ...words,
    ]);
    printed.push(`${line}: ${stdout}${stderr.replaceAll(/^\{"level".*\n/gm, '')}`);
  }
  return printed;
}

async function saveAndRestore({ directory }: Sandbox, url: string): Promise<string> {
  const file = join(directory, 'snapshot.db');
  await outputOf('etcdctl', [`--endpoints=${url}`, 'snapshot', 'save', file]);
  assert.match(await outputOf('node', [CLI, 'backup', 'verify', file]), /10,001 keys/);
  const member = JSON.stringify([
    { id: 1, peerUrl: 'http://127.0.0.1:1', clientUrl: 'http://127.0.0.1:2' },
  ]);
  const restored = await outputOf('node', [
    CLI,
    'restore',
    file,
    '--replica-id=1',
    `--members=${member}`,
    `--data-dir=${join(directory, 'restored')}`,
  ]);
  assert.match(restored, /10,001 keys/);
  return '10,001 keys';
}
