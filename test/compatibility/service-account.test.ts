/**
 * Follows "Sign in as a service account" of docs/guide/containers.md with Helm and a real
 * kube-apiserver. There is no kubelet, so the steps of the init container and of the Job run here,
 * with the credentials of their accounts.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { connect } from '../../src/client/client.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { ownApiServer } from '../../src/kubernetes/api-server.ts';
import { applyAccess } from '../../src/kubernetes/declared-access.ts';
import { ReleaseObjects } from '../../src/kubernetes/release-objects.ts';
import { parsePlan, releaseSchema } from '../../src/kubernetes/release.ts';
import { PodReplicas } from '../../src/kubernetes/replicas.ts';
import { withServiceAccounts } from '../../src/kubernetes/service-accounts.ts';
import { Checks } from '../harness/compatibility/checks.ts';
import { startApiServer } from '../harness/compatibility/kubernetes/api-server.ts';
import { Operator } from '../harness/compatibility/kubernetes/operator.ts';
import { findProgram } from '../harness/compatibility/programs.ts';
import { Sandbox } from '../harness/compatibility/sandbox.ts';
import { layOutCluster } from '../support/cluster.ts';
import { ProjectedToken } from '../support/projected-token.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';

const ADMIN = 'a'.repeat(43);
const TTL_MS = 6_000;
const FIRST_ARG = '.spec.template.spec.initContainers[0].args[0]';
/** No JWT of Kubernetes lasts less than ten minutes, so SIGUSR2 sets the replica's date ahead. */
const LATER = `const { now } = Date;
process.on('SIGUSR2', () => (Date.now = () => now() + 600_000));`;

function block(label: string): string {
  const page = readFileSync('docs/guide/containers.md', 'utf8');
  return new RegExp(`^\`{3}yaml ${label}\n(.*?)^\`{3}`, 'ms').exec(page)?.[1] ?? '';
}

async function startKubernetes(directory: string) {
  const sandbox = new Sandbox({ checks: new Checks(() => {}), directory, seed: 1, requests: 0 });
  onTestFinished(() => sandbox.close());
  const [url, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  sandbox.start('etcd', [
    `--data-dir=${join(directory, 'etcd')}`,
    `--initial-cluster=default=${peer}`,
    ...['listen-client-urls', 'advertise-client-urls'].map((name) => `--${name}=${url}`),
    ...['listen-peer-urls', 'initial-advertise-peer-urls'].map((name) => `--${name}=${peer}`),
  ]);
  const api = await startApiServer(sandbox, 'api', [`--etcd-servers=${url}`]);
  const operator = new Operator(directory, api.kubeconfig, 'prod');
  await operator.run(`kubectl create namespace prod
    kubectl config set-context --current --namespace prod`);
  const server = new URL(await operator.run(`kubectl config view -o 'jsonpath={..server}'`));
  const env = { KUBERNETES_SERVICE_HOST: server.hostname, KUBERNETES_SERVICE_PORT: server.port };
  const jwtOf = async (options: string) =>
    (await operator.run(`kubectl create token ${options}`)).trim();
  /** What the kubelet mounts in a pod of this account. */
  const mount = async (account: string): Promise<string> => {
    const folder = join(directory, account);
    mkdirSync(folder);
    cpSync(api.caFile, join(folder, 'ca.crt'));
    writeFileSync(join(folder, 'token'), await jwtOf(account), { mode: 0o644 });
    return folder;
  };
  return { api, env, jwtOf, mount, operator };
}

test('a service account signs in, is rotated, and is out once its token is removed', async ({
  skip,
}) => {
  skip(
    ['etcd', 'helm', 'kube-apiserver', 'kubectl'].some((name) => !findProgram(name)),
    'etcd, Helm or Kubernetes is not installed',
  );
  const directory = temporaryFolder();
  const { api, env, jwtOf, mount, operator } = await startKubernetes(directory);
  cpSync('config/helm', join(directory, 'chart'), { recursive: true });
  writeFileSync(join(directory, 'values.yaml'), `image: synod\n${block('account')}`);
  const notes = await operator.run('helm install synod ./chart -f values.yaml --no-hooks');
  await operator.run(`kubectl create configmap synod-cluster --from-literal=cluster=one
    kubectl create serviceaccount worker; kubectl create serviceaccount other`);
  const spec = parse(block('account-pod'));
  const pod = { metadata: { name: 'worker' }, spec };
  await api.expect(201, 'POST', '/api/v1/namespaces/prod/pods?fieldValidation=Strict', pod);
  const { audience } = spec.volumes[0].projected.sources[0].serviceAccountToken;
  expect(notes).toContain(`the audience ${audience},`);

  const release = releaseSchema.parse(JSON.parse(await operator.get('sts/synod', FIRST_ARG)));
  const { jwt } = withServiceAccounts(release, env, await mount('synod')).settings;
  const [adminTokenFile, later] = [join(directory, 'admin'), join(directory, 'later.mjs')];
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  writeFileSync(later, LATER);
  const settings = { adminTokenFile, jwt };
  const replica = (await layOutCluster({ replicas: 1, settings })).replica(1);
  replica.environment = { NODE_OPTIONS: `--import=${pathToFileURL(later).href}` };
  replica.start();
  const url = replica.clientUrl;
  const admin = connect(url, { token: ADMIN });
  onTestFinished(() => admin.close());
  await eventually(async () => (await admin.auth.self()).enabled);

  const asJob = ownApiServer(env, await mount('synod-apply'));
  const replicas = new PodReplicas({
    count: 1,
    memberOf: (id) => ({ id, clientUrl: url, peerUrl: url }),
    credentials: { token: ADMIN, secret: Buffer.alloc(0), ca: '', cert: '', key: '' },
    log: () => {},
  });
  const runJob = async (): Promise<void> => {
    const arg = await operator.get('job/synod-apply', FIRST_ARG.replace('initC', 'c'));
    const plan = parsePlan(arg);
    const pace = { say: () => {}, sleep: () => Promise.resolve(), isOverdue: () => false };
    const objects = new ReleaseObjects(asJob, plan);
    await applyAccess({ plan, objects, pace, connect: () => Promise.resolve(replicas) }, replicas);
  };
  const upgrade = async (values: string): Promise<void> => {
    await operator.run(`kubectl delete job synod-apply
      helm upgrade synod ./chart --reset-then-reuse-values --no-hooks --set '${values}'`);
    await runJob();
  };
  await runJob();
  expect(await operator.get('secrets -l owner!=helm', '.items')).toBe('[]');

  const ofPod = `worker --audience ${audience} --bound-object-kind Pod --bound-object-name worker`;
  const first = await jwtOf(`${ofPod} --duration 10m`);
  const token = new ProjectedToken(first);
  const store = connect(url, { token: () => readFileSync(token.file, 'utf8') });
  onTestFinished(() => store.close());
  expect(await store.auth.self()).toMatchObject({ name: 'worker' });
  const statusWith = async (text: string) =>
    (await fetch(`${url}/v1/access/self`, { headers: { authorization: `Bearer ${text}` } })).status;
  for (const wrong of ['worker', `other --audience ${audience}`])
    expect(await statusWith(await jwtOf(wrong))).toBe(401);

  const lock = await store.lock('jobs/one', { ttlMs: TTL_MS });
  const watch = store.watch({ prefix: 'jobs/' });
  const seen: unknown[] = [];
  const watching = (async () => {
    for await (const { item } of watch) seen.push(item?.text);
  })().catch((error: unknown) => error);
  await watch.ready;
  const written: string[] = [];
  const write = (text: string) => admin.put('jobs/step', text).then(() => written.push(text));
  await write('with the first');

  const next = await jwtOf(`${ofPod} --duration 1h`);
  replica.signal('SIGUSR2');
  await eventually(async () => (await statusWith(first)) === 401);
  await write('in between');
  token.replace(next);
  await upgrade('tokens.worker.read={cluster}');
  await store.cluster.status();
  // A key with the lock's TTL is gone once the lock would be, had it not been renewed.
  await admin.put('timer', '', { ttlMs: TTL_MS });
  await eventually(async () => (await admin.get('timer')) === undefined);
  await store.put('jobs/step', 'with the next', { fence: lock.fence });
  await eventually(() => seen.length > written.length);
  expect([seen, lock.signal.reason]).toEqual([[...written, 'with the next'], undefined]);

  await upgrade('tokens.worker=null');
  expect(await statusWith(next)).toBe(401);
  await write('too late');
  expect(await watching).toMatchObject({ name: 'NotAllowed', status: 401 });
  await eventually(() => lock.signal.aborted);
  expect(seen).not.toContain('too late');
});
