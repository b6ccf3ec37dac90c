/** etcdctl against Synod: the Go client over gRPC, with its own locks and elections. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { connect } from '../../../src/client/client.ts';
import type { ReplicaCluster } from '../processes/replica-cluster.ts';
import { findProgram, outputOf, runProgram } from './programs.ts';
import { startSingleEtcd } from './single-etcd.ts';
import {
  addressesOf,
  eventually,
  type Part,
  type Sandbox,
  type Started,
  urlsOf,
} from './sandbox.ts';

const headed = z.object({ header: z.object({ revision: z.number() }) });

/** Each command is a line of words. */
export class Etcdctl {
  readonly #sandbox: Sandbox;
  readonly #flags: readonly string[];

  constructor(sandbox: Sandbox, addresses: readonly string[], ...flags: readonly string[]) {
    this.#sandbox = sandbox;
    const times = ['--dial-timeout=20s', '--command-timeout=20s'];
    this.#flags = [`--endpoints=${addresses.join(',')}`, ...times, ...flags];
  }

  /** The lines that are not empty. */
  async lines(command: string, input = ''): Promise<readonly string[]> {
    const text = await outputOf('etcdctl', this.#args(command), input);
    return text.split('\n').filter((line) => line !== '');
  }

  async prints(command: string, ...expected: readonly string[]): Promise<void> {
    assert.deepEqual(await this.lines(command), expected);
  }

  /** Looks at both outputs. */
  async says(command: string, pattern: RegExp, { isOk = true } = {}): Promise<void> {
    const ran = await runProgram('etcdctl', this.#args(command));
    assert.match(ran.stdout + ran.stderr, pattern);
    assert.equal(ran.isOk, isOk, `${command}: ${ran.stderr}`);
  }

  refuses(command: string, pattern: RegExp): Promise<void> {
    return this.says(command, pattern, { isOk: false });
  }

  async json<T>(command: string, schema: z.ZodType<T>): Promise<T> {
    return schema.parse(JSON.parse((await this.lines(`${command} -w json`)).join('')));
  }

  async revisionOf(command: string): Promise<number> {
    return (await this.json(command, headed)).header.revision;
  }

  async grant(seconds: number): Promise<string> {
    return (await this.lines(`lease grant ${seconds}`))[0]?.split(' ')[1] ?? '';
  }

  async hasKeys(prefix: string, count: number): Promise<void> {
    const list = () => this.lines(`get ${prefix} --prefix --keys-only`);
    await eventually(`${count} keys in ${prefix}`, async () => (await list()).length === count);
  }

  start(command: string): Started {
    return this.#sandbox.start('etcdctl', this.#args(command));
  }

  #args(command: string): readonly string[] {
    return [...this.#flags, ...command.split(' ')];
  }
}

export const ETCDCTL: Part = {
  missing: () => ['etcdctl'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const cluster = await sandbox.startSynod();
    const ctl = new Etcdctl(sandbox, addressesOf(cluster));
    const checks = {
      ...keyChecks(ctl),
      ...coordinationChecks(ctl),
      ...clusterChecks(sandbox, ctl, cluster),
    };
    for (const [name, check] of Object.entries(checks)) {
      await sandbox.checks.run(`etcdctl ${name}`, check);
    }
    const back = 'etcdctl make-mirror, from Synod to etcd';
    if (findProgram('etcd') === undefined) sandbox.checks.skip(back, 'etcd is not installed');
    else await sandbox.checks.run(back, () => mirror(sandbox, ctl));
    await cluster.close();
    await sandbox.checks.run('etcdctl with a user', () => withUser(sandbox));
  },
};

export function keyChecks(ctl: Etcdctl) {
  return {
    async 'put, get'() {
      for (const pair of ['k/a 3', 'k/b 1', 'k/c 世界']) await ctl.prints(`put ${pair}`, 'OK');
      await ctl.prints('put k/b 2 --prev-kv', 'OK', 'k/b', '1');
      await ctl.prints('get k/c', 'k/c', '世界');
      await ctl.prints('get k/a k/c', 'k/a', '3', 'k/b', '2');
      await ctl.prints('get k/b --from-key --keys-only', 'k/b', 'k/c');
      await ctl.prints('get k/ --prefix --sort-by=VALUE --order=ASCEND --limit=1', 'k/b', '2');
      await ctl.prints('get absent');
    },
    async del() {
      for (const key of ['d/a', 'd/b', 'd/c']) await ctl.prints(`put ${key} 1`, 'OK');
      await ctl.prints('del d/a --prev-kv', '1', 'd/a', '1');
      await ctl.prints('del d/ --prefix', '2');
      await ctl.prints('del d/ --prefix', '0');
    },
    async txn() {
      const create = 'create("t") = "0"\n\nput t first\n\nget t\n\n';
      assert.deepEqual(await ctl.lines('txn', create), ['SUCCESS', 'OK']);
      assert.deepEqual(await ctl.lines('txn', create), ['FAILURE', 't', 'first']);
      const swap = 'value("t") = "first"\nversion("t") < "2"\n\ndel t\nput u 1\n\n\n';
      assert.deepEqual(await ctl.lines('txn', swap), ['SUCCESS', '1', 'OK']);
    },
    async watch() {
      const watch = ctl.start(
        `watch w/ --prefix --prev-kv --rev=${await ctl.revisionOf('put w/a 1')}`,
      );
      await watch.printed(/^PUT\nw\/a\n1$/);
      await ctl.prints('put w/a 2', 'OK');
      await ctl.prints('del w/a', '1');
      await watch.printed(/^PUT\nw\/a\n1\nPUT\nw\/a\n1\nw\/a\n2\nDELETE\nw\/a\n2\nw\/a\n$/);
    },
    async compaction() {
      const [old, now] = [await ctl.revisionOf('put c 1'), await ctl.revisionOf('put c 2')];
      await ctl.prints(`get c --rev=${old}`, 'c', '1');
      await ctl.prints(`compaction ${now}`, `compacted revision ${now}`);
      await ctl.prints(`get c --rev=${now}`, 'c', '2');
      await ctl.refuses(`get c --rev=${old}`, /required revision has been compacted/);
      await ctl.refuses(`watch c --rev=${old}`, /required revision has been compacted/);
      await ctl.refuses(`compaction ${now + 1000}`, /is a future revision/);
    },
  };
}

function coordinationChecks(ctl: Etcdctl) {
  return {
    async lease() {
      const id = await ctl.grant(600);
      await ctl.prints(`put l/a 1 --lease=${id}`, 'OK');
      await ctl.says(`lease timetolive ${id} --keys`, /TTL\(600s\), remaining\(\d+s\).*\[l\/a\]/);
      await ctl.prints(`lease keep-alive --once ${id}`, `lease ${id} keepalived with TTL(600)`);
      await ctl.prints('lease list', 'found 1 leases', id);
      await ctl.prints(`lease revoke ${id}`, `lease ${id} revoked`);
      await ctl.prints('get l/a');
      await ctl.refuses(`put l/a 1 --lease=${id}`, /requested lease not found/);
    },
    async 'lease keep-alive, and the end of a lease'() {
      const id = await ctl.grant(5);
      const keeper = ctl.start(`lease keep-alive ${id}`);
      await ctl.prints(`put l/b 1 --lease=${id}`, 'OK');
      // Five renewals take longer than the lease would live without them.
      await keeper.printed(/(keepalived with TTL\(5\)[^]*){5}/);
      await ctl.prints('get l/b', 'l/b', '1');
      keeper.signal('SIGKILL');
      await ctl.hasKeys('l/b', 0);
    },
    async lock() {
      const first = ctl.start('lock mutex');
      await first.printed(/^mutex\/[0-9a-f]+$/m);
      const second = ctl.start('lock mutex echo mine');
      await ctl.hasKeys('mutex/', 2);
      assert.equal(second.text(), '');
      first.signal('SIGINT');
      await second.printed(/^mine$/);
      await ctl.hasKeys('mutex/', 0);
    },
    async elect() {
      const anna = ctl.start('elect mayor anna');
      await anna.printed(/anna/);
      const [observer, berta] = [ctl.start('elect --listen mayor'), ctl.start('elect mayor berta')];
      await observer.printed(/anna/);
      await ctl.hasKeys('mayor/', 2);
      assert.equal(berta.text(), '');
      anna.signal('SIGINT');
      await berta.printed(/berta/);
      await observer.printed(/anna[^]*berta/);
      berta.signal('SIGINT');
      await ctl.hasKeys('mayor/', 0);
    },
  };
}

function clusterChecks(sandbox: Sandbox, ctl: Etcdctl, cluster: ReplicaCluster) {
  const leaders = async (): Promise<readonly number[]> => {
    const schema = z.array(z.object({ Status: z.object({ leader: z.number() }) }));
    return (await ctl.json('endpoint status', schema)).map(({ Status }) => Status.leader);
  };
  return {
    async 'member list'() {
      const member = z.object({ ID: z.number(), clientURLs: z.array(z.string()) });
      const { members } = await ctl.json('member list', z.object({ members: z.array(member) }));
      const expected = cluster.replicas.map((one) => ({
        ID: one.id,
        clientURLs: [one.etcdUrl],
      }));
      assert.deepEqual(members, expected);
      await ctl.refuses('member remove 3', /\/v1\/cluster\/members/);
    },
    async 'endpoint status'() {
      const { id } = await cluster.leader();
      assert.deepEqual(await leaders(), [id, id, id]);
    },
    // Clients up to 3.4 send such an endpoint whole as `:authority`.
    'endpoint status of a URL': () =>
      new Etcdctl(sandbox, urlsOf(cluster)).says('endpoint status', /(3\.5\.30[^]*){3}/),
    'endpoint health': () => ctl.says('endpoint health', /(is healthy[^]*){3}/),
    async 'endpoint hashkv'() {
      const schema = z.array(z.object({ HashKV: headed.extend({ hash: z.number() }) }));
      const hashAt = async (revision: number) => {
        const all = await eventually(`hashes at revision ${revision}`, async () => {
          const responses = (await ctl.json('endpoint hashkv', schema)).map(({ HashKV }) => HashKV);
          return responses.every(({ header }) => header.revision === revision) && responses;
        });
        const hashes = new Set(all.map(({ hash }) => hash));
        assert.equal(hashes.size, 1);
        return hashes;
      };
      const before = await hashAt(await ctl.revisionOf('put h 1'));
      assert.notDeepEqual(await hashAt(await ctl.revisionOf('put h 2')), before);
    },
    async 'alarm, defrag'() {
      await ctl.prints('alarm list');
      await ctl.prints('alarm disarm');
      await ctl.says('defrag', /(Finished defragmenting[^]*){3}/);
    },
    async 'move-leader'() {
      const id = (await cluster.followers())[0]?.id;
      await ctl.says(`move-leader ${id}`, /Leadership transferred/);
      await eventually('new leader', async () => (await leaders()).every((one) => one === id));
    },
    async 'watch, while its replica is killed'() {
      const leader = await cluster.leader();
      const others = (await cluster.followers()).map((one) => new URL(one.etcdUrl).host);
      const watch = ctl.start(`watch f --rev=${await ctl.revisionOf('put f 1')}`);
      await watch.printed(/^PUT\nf\n1$/);
      // The client picks one of the replicas, so each is killed in turn.
      for (const replica of [leader, ...(await cluster.followers())]) {
        await replica.kill();
        await cluster.start();
      }
      await new Etcdctl(sandbox, others).prints('put f 2', 'OK');
      await watch.printed(/^PUT\nf\n1\n(?:\{.*\n)*PUT\nf\n2$/);
    },
  };
}

/** The way back that docs/guide/etcd.md describes. */
async function mirror(sandbox: Sandbox, synod: Etcdctl): Promise<string> {
  const server = await startSingleEtcd(sandbox.directory);
  sandbox.atEnd(() => server.stop());
  const { host } = new URL(server.url);
  const etcd = new Etcdctl(sandbox, [host]);
  synod.start(`make-mirror ${host}`);
  await etcd.hasKeys('k/', 3);
  await synod.prints('del k/a', '1');
  await synod.prints('put moved yes', 'OK');
  await etcd.hasKeys('moved', 1);
  const all = await synod.lines('get  --prefix');
  assert.deepEqual(await etcd.lines('get  --prefix'), all);
  return `${all.length / 2} keys are equal`;
}

async function withUser(sandbox: Sandbox): Promise<void> {
  const token = randomBytes(32).toString('hex');
  const adminTokenFile = join(sandbox.directory, 'admin.token');
  writeFileSync(adminTokenFile, token, { mode: 0o600 });
  const cluster = await sandbox.startSynod('secured', { adminTokenFile });
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  for (const url of urls) {
    await eventually('access control', async () => (await fetch(`${url}/v1/kv/a`)).status === 401);
  }
  const admin = connect(urls, { token });
  sandbox.atEnd(() => admin.close());
  const made = await admin.request('POST', '/v1/access/tokens', {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'web', rules: [{ allow: 'write', keys: 'app/' }] }),
  });
  const secret = z.object({ token: z.string() }).parse(made.json()).token;
  const as = (...flags: readonly string[]) => new Etcdctl(sandbox, addressesOf(cluster), ...flags);
  const web = as(`--user=web:${secret}`);
  const watch = web.start(`watch app/a --rev=${await web.revisionOf('put app/a 1')}`);
  await watch.printed(/^PUT\napp\/a\n1$/);
  await as(`--user=admin:${token}`).prints('get app/a', 'app/a', '1');
  await web.refuses('put other 1', /permission denied/);
  await as('--user=web:wrong').refuses('get app/a', /authentication failed/);
  await as().refuses('get app/a', /user name is empty/);
}
