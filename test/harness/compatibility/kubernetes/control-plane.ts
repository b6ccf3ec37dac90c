/** The API server of Kubernetes, with Synod as its store. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { fetchWith } from '../../../src/client/tls.ts';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import type { ReplicaCluster } from '../processes/replica-cluster.ts';
import { findProgram } from './programs.ts';
import { eventually, LIMIT_MS, type Part, type Sandbox, urlsOf } from './sandbox.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const metadata = z.object({ resourceVersion: z.string(), continue: z.string().optional() });
const versioned = z.looseObject({ metadata });
const listed = z.object({ metadata, items: z.array(z.unknown()) });

type Ask = (method: string, path: string, json?: object) => Promise<Response>;

export const KUBERNETES: Part = {
  missing: () => ['kube-apiserver'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const cluster = await sandbox.startSynod();
    const ask = await startApiServer(sandbox, cluster);
    const expecting = async (status: number, ...request: Parameters<Ask>): Promise<string> => {
      const response = await ask(...request);
      const text = await response.text();
      assert.equal(response.status, status, text);
      return text;
    };
    const create = async (name: string, data = {}) =>
      versioned.parse(JSON.parse(await expecting(201, 'POST', MAPS, { metadata: { name }, data })));
    const isReady = () => eventually('readiness', () => expecting(200, 'GET', '/readyz'));

    await sandbox.checks.runInOrder({
      async 'kube-apiserver becomes ready'() {
        await isReady();
        await eventually('namespace', () => expecting(200, 'GET', '/api/v1/namespaces/default'));
      },
      async 'kube-apiserver creates, updates and deletes, and refuses a stale update'() {
        const { resourceVersion } = (await create('one', { large: 'x'.repeat(1_000_000) }))
          .metadata;
        const update = { metadata: { name: 'one', resourceVersion }, data: { a: '1' } };
        await expecting(200, 'PUT', `${MAPS}/one`, update);
        await expecting(409, 'PUT', `${MAPS}/one`, update);
        await expecting(409, 'POST', MAPS, { metadata: { name: 'one' } });
        await expecting(200, 'DELETE', `${MAPS}/one`);
        await expecting(404, 'GET', `${MAPS}/one`);
      },
      async 'kube-apiserver lists in pages at one revision'() {
        for (let at = 0; at < 25; at += 1) await create(`page-${at}`);
        const sizes: number[] = [];
        let next: string | undefined = '';
        while (next !== undefined) {
          const text = await expecting(200, 'GET', `${MAPS}?limit=10&continue=${next}`);
          const page = listed.parse(JSON.parse(text));
          await create(`page-later-${sizes.push(page.items.length)}`);
          next = page.metadata.continue;
        }
        assert.deepEqual(sizes, [10, 10, 5]);
      },
      async "kube-apiserver writes and watches after Synod's leader is killed"() {
        const { resourceVersion } = (await create('before')).metadata;
        const watch = await ask('GET', `${MAPS}?watch&resourceVersion=${resourceVersion}`);
        await (await cluster.leader()).kill();
        await cluster.leader();
        await isReady();
        await create('after');
        let text = '';
        for await (const chunk of watch.body ?? []) {
          text += Buffer.from(chunk).toString();
          if (text.includes('\n')) break;
        }
        assert.match(text, /"type":"ADDED".*"name":"after"/);
      },
    });
  },
};

async function startApiServer(sandbox: Sandbox, cluster: ReplicaCluster): Promise<Ask> {
  const fileOf = (name: string): string => join(sandbox.directory, name);
  const token = randomBytes(16).toString('hex');
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(fileOf('account.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  writeFileSync(fileOf('tokens.csv'), `${token},admin,admin,system:masters\n`);
  const [port] = await freePorts(1);
  const server = sandbox.start('kube-apiserver', [
    `--etcd-servers=${urlsOf(cluster).join(',')}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--secure-port=${port}`,
    `--cert-dir=${sandbox.directory}`,
    `--token-auth-file=${fileOf('tokens.csv')}`,
    '--authorization-mode=RBAC',
    '--service-cluster-ip-range=10.0.0.0/24',
    '--service-account-issuer=https://127.0.0.1',
    `--service-account-key-file=${fileOf('account.key')}`,
    `--service-account-signing-key-file=${fileOf('account.key')}`,
  ]);
  sandbox.atEnd(async () => writeFileSync(fileOf('kube-apiserver.log'), server.text()));
  await server.printed(/Serving securely/);
  const send = fetchWith({ ca: readFileSync(fileOf('apiserver.crt'), 'utf8') });
  return (method, path, json) =>
    send(`https://127.0.0.1:${port}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      signal: AbortSignal.timeout(LIMIT_MS),
      ...(json !== undefined && { body: JSON.stringify(json) }),
    });
}
