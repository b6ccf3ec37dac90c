/** The jobs on backups, leases, locks, access and the cluster itself. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { grantLease } from '../daily/workloads.ts';
import { many } from '../turns/site.ts';
import { at, expectAt, expectThat, textAt } from '../turns/turn-clients.ts';
import { type Bed, type Job, VALUE_BYTES } from './bed.ts';

/** The members of a restored cluster that is never started. */
const ALONE = '[{"id":1,"peerUrl":"http://127.0.0.1:7601","clientUrl":"http://127.0.0.1:7600"}]';

const HOUR = { ttl: '1h' };
const NAME = Buffer.from('one');
const RULES = [{ allow: 'read', keys: 'app/' }] as const;

function remove(b: Bed, name: string): void {
  rmSync(join(b.directory, name), { recursive: true, force: true });
}

async function saveBackup(b: Bed, keys: number): Promise<void> {
  await b.share(keys);
  remove(b, 'saved');
  await (b.system.name === 'synod' ? b.synod('backup saved') : b.etcdctl('snapshot save saved'));
}

function expectWhole(bytes: number, keys: number): void {
  expectThat(bytes > keys * VALUE_BYTES, true, 'a whole backup');
}

function backupJobs(keys: number): readonly Job[] {
  const sizes = [keys];
  return [
    {
      what: 'back up # keys',
      sizes,
      setUp: (b, n) => b.share(n),
      before: (b) => remove(b, 'saved'),
      http: async (b, n) => expectWhole((await b.http.bytes('GET /v1/snapshot')).length, n),
      port: async (_, b, n) => {
        let bytes = 0;
        await b.stream('Snapshot', {}, (part) => {
          bytes += Number(at(part, 'blob.length'));
          return Number(at(part, 'remaining_bytes')) === 0;
        });
        expectWhole(bytes, n);
      },
      cli: (b) => b.synod('backup saved'),
      etcdctl: (b) => b.etcdctl('snapshot save saved'),
    },
    {
      what: 'verify a backup of # keys',
      sizes,
      setUp: saveBackup,
      cli: (b) => b.synod('backup verify saved'),
      etcdctl: (b) => b.run(['etcdutl', 'snapshot', 'status', 'saved']),
    },
    {
      what: 'restore # keys',
      sizes,
      setUp: saveBackup,
      before: (b) => remove(b, 'restored'),
      cli: (b) => b.synod(`restore saved --replica-id 1 --members ${ALONE} --data-dir restored`),
      etcdctl: (b) => b.run(['etcdutl', 'snapshot', 'restore', 'saved', '--data-dir', 'restored']),
    },
  ];
}

/** These come first, while the stores hold nothing else: etcd's backup includes its history. */
export const BACKUP_JOBS: readonly Job[] = [100, 100_000].flatMap(backupJobs);

/** Leaves a lease with `count` new keys in `id`. */
async function leaseKeys(b: Bed, count: number): Promise<void> {
  b.renew();
  b.id = await grantLease(b.grpc);
  await b.write(count, { lease: b.id });
}

const hex = (b: Bed): string => b.id.toString(16);

const LEASES: readonly Job[] = [
  {
    what: 'list # leases',
    sizes: [10, 250],
    setUp: async (b, n) => {
      const present = Number(at(await b.grpc.ask('LeaseLeases', {}), 'leases.length'));
      await many(n - present, 32, () => grantLease(b.grpc));
    },
    http: async (b, n) =>
      expectAt(await b.http.json(`GET /v1/leases?limit=${n}`), 'items.length', n),
    port: async (p, _, n) => expectAt(await p.ask('LeaseLeases', {}), 'leases.length', n),
    client: (b, limit) => b.client.leases.list({ limit }),
    cli: (b, n) => b.synod('leases', n + 1),
    etcdctl: (b, n) => b.etcdctl('lease list', n + 1),
  },
  {
    what: 'grant a lease',
    http: (b) => b.http.json('POST /v1/leases', { body: HOUR }),
    port: (p) => p.ask('LeaseGrant', { TTL: 3_600 }),
    client: (b) => b.client.leases.grant('1h'),
    cli: (b) => b.synod('lease grant 1h', 1),
    etcdctl: (b) => b.etcdctl('lease grant 3600', 1),
  },
  {
    what: 'renew a lease with # keys',
    sizes: [2, 1_000],
    setUp: leaseKeys,
    http: (b) => b.http.json(`POST /v1/leases/${b.id}/keepalive`),
    port: (p, b) => p.ask('LeaseKeepAlive', { ID: b.id }),
    client: (b) => b.client.leases.keepAlive(`${b.id}`),
    cli: (b) => b.synod(`lease renew ${b.id}`),
    etcdctl: (b) => b.etcdctl(`lease keep-alive --once ${hex(b)}`),
  },
  {
    what: 'show a lease with # keys',
    sizes: [2, 1_000],
    setUp: leaseKeys,
    http: async (b, n) => expectAt(await b.http.json(`GET /v1/leases/${b.id}`), 'keys.length', n),
    port: async (p, b, n) =>
      expectAt(await p.ask('LeaseTimeToLive', { ID: b.id, keys: true }), 'keys.length', n),
    client: (b) => b.client.leases.get(`${b.id}`),
    cli: (b) => b.synod(`lease show ${b.id}`),
    etcdctl: (b) => b.etcdctl(`lease timetolive --keys ${hex(b)}`),
  },
  {
    what: 'revoke a lease with # keys',
    sizes: [2, 1_000],
    before: leaseKeys,
    http: (b) => b.http.json(`DELETE /v1/leases/${b.id}`),
    port: (p, b) => p.ask('LeaseRevoke', { ID: b.id }),
    client: (b) => b.client.leases.revoke(`${b.id}`),
    cli: (b) => b.synod(`lease revoke ${b.id}`),
    etcdctl: (b) => b.etcdctl(`lease revoke ${hex(b)}`),
  },
  {
    what: 'register a service, and leave',
    port: async (p, b) => {
      const ID = await grantLease(b.grpc);
      await p.ask('Put', { key: NAME, value: NAME, lease: ID });
      await p.ask('LeaseRevoke', { ID });
    },
    client: async (b) => (await b.client.register('web/1', 'here')).release(),
  },
];

const LOCKS: readonly Job[] = [
  {
    what: 'take and release a lock, with its lease',
    http: async (b) => {
      const fence = textAt(await b.http.json('POST /v1/locks/one', { body: HOUR }), 'fence');
      await b.http.bytes('DELETE /v1/locks/one', { headers: { fence: `one=${fence}` } });
    },
    port: async (p, b) => {
      const ID = await grantLease(b.grpc);
      await p.ask('Lock', { name: NAME, lease: ID });
      await p.ask('LeaseRevoke', { ID });
    },
    client: async (b) => (await b.client.lock('one')).release(),
    cli: (b) => b.synod('lock one -- true'),
    etcdctl: (b) => b.etcdctl('lock one true'),
  },
  {
    what: 'win an election, and resign',
    port: async (p, b) => {
      const ID = await grantLease(b.grpc);
      await p.ask('Campaign', { name: Buffer.from('chief'), lease: ID, value: NAME });
      await p.ask('LeaseRevoke', { ID });
    },
    client: async (b) => (await b.client.elect('chief', 'me')).release(),
  },
  {
    what: 'list # locks',
    sizes: [10, 250],
    setUp: (b, n) => {
      b.renew();
      return many(n, 32, (one) => b.http.json(`POST /v1/locks/${b.key(one)}`, { body: HOUR }));
    },
    http: async (b, n) =>
      expectAt(await b.http.json(`GET /v1/locks?prefix=${b.prefix}&limit=${n}`), 'items.length', n),
    client: (b, limit) => b.client.locks.list({ prefix: b.prefix, limit }),
    cli: (b, n) => b.synod(`locks ${b.prefix}`, n + 1),
  },
];

const CLUSTER: readonly Job[] = [
  {
    what: 'print the version',
    cli: (b) => b.synod('version'),
    etcdctl: (b) => b.etcdctl('version'),
  },
  {
    what: 'status',
    http: (b) => b.http.json('GET /v1/cluster'),
    port: (p) => p.ask('Status', {}),
    client: (b) => b.client.cluster.status(),
    cli: (b) => b.synod('status'),
    etcdctl: (b) => b.etcdctl('endpoint status --cluster', 3),
  },
  {
    what: 'members',
    port: async (p) => expectAt(await p.ask('MemberList', {}), 'members.length', 3),
    cli: (b) => b.synod('members'),
    etcdctl: (b) => b.etcdctl('member list', 3),
  },
  {
    what: 'health',
    http: (b) => b.http.bytes('GET /readyz'),
    port: (_, b) => b.plain.bytes('GET /health'),
    client: (b) => b.client.maintenance.health(),
    cli: (b) => b.synod('health'),
    etcdctl: (b) => b.etcdctl('endpoint health --cluster'),
  },
  {
    what: 'metrics',
    http: (b) => b.http.bytes('GET /metrics'),
    port: (_, b) => b.plain.bytes('GET /metrics'),
    client: (b) => b.client.maintenance.metrics(),
    cli: (b) => b.synod('metrics'),
  },
  {
    what: 'the load of each caller',
    http: (b) => b.http.json('GET /v1/cluster/load'),
    client: (b) => b.client.cluster.load(),
    cli: (b) => b.synod('load'),
  },
  {
    what: 'show # slots of the log',
    sizes: [10, 100],
    setUp: async (b, n) => {
      b.renew();
      await many(n, 1, () => b.write(1));
      b.id = (await b.client.cluster.status()).appliedUpTo;
    },
    http: (b, n) => b.http.json(`GET /v1/log?from=${b.id - n + 1}&to=${b.id}`),
    client: (b, n) => b.client.maintenance.log({ from: b.id - n + 1, to: b.id }),
    cli: (b, n) => b.synod(`log ${b.id - n + 1}..${b.id}`),
  },
  {
    what: 'set and delete a quota on # keys',
    sizes: [10, 20_000],
    setUp: (b, n) => b.share(n, { isText: true }),
    http: async (b) => {
      await b.http.json(`PUT /v1/quotas?prefix=${b.prefix}`, { body: { maxKeys: 1e6 } });
      await b.http.json(`DELETE /v1/quotas?prefix=${b.prefix}`);
    },
    client: async (b) => {
      await b.client.quotas.set(b.prefix, { maxKeys: 1e6 });
      await b.client.quotas.delete(b.prefix);
    },
  },
  {
    what: 'add and remove a token or role',
    http: async (b) => {
      await b.admin.http.json('POST /v1/access/tokens', { body: { name: 'one', rules: RULES } });
      await b.admin.http.json('DELETE /v1/access/tokens/one');
    },
    port: async (_, b) => {
      await b.admin.json.ask('RoleAdd', { name: 'one' });
      await b.admin.json.ask('RoleDelete', { role: 'one' });
    },
    client: async (b) => {
      await b.admin.client.auth.tokenAdd({ name: 'one', rules: RULES });
      await b.admin.client.auth.tokenDelete('one');
    },
  },
  {
    what: 'list # tokens or roles',
    sizes: [10, 500],
    setUp: (b, n) =>
      many(n, 32, async (one) => {
        const name = `r${n}-${one}`;
        await b.admin.json.ask('RoleAdd', { name });
        if (b.system.name === 'synod') await b.admin.client.auth.tokenAdd({ name, rules: RULES });
      }),
    http: (b) => b.http.json('GET /v1/access'),
    port: (p) => p.ask('RoleList', {}),
    client: (b) => b.client.auth.status(),
    cli: (b) => b.synod('access'),
    etcdctl: (b) => b.etcdctl('role list'),
  },
  {
    what: 'compact # changes',
    sizes: [10, 5_000],
    before: async (b, n) => {
      b.prefix = 'compacted/';
      await b.write(n);
      b.id = await b.revision();
    },
    leavesWork: true,
    http: (b) => b.http.json('POST /v1/compact', { body: { revision: b.id } }),
    port: (p, b) => p.ask('Compact', { revision: b.id }),
    client: (b) => b.client.compact(b.id),
    cli: (b) => b.synod(`compact ${b.id}`),
    etcdctl: (b) => b.etcdctl(`compact ${b.id}`),
  },
];

export const CLUSTER_JOBS: readonly Job[] = [...LEASES, ...LOCKS, ...CLUSTER];
