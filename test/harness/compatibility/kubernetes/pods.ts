/**
 * `config/kubernetes.yaml` on a node with a real kubelet, whose control plane has Synod as its store. It
 * needs root, and runs itself again in new namespaces for the network, mounts and processes.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../../../../src/client/client.ts';
import { startChild } from '../../../../src/dev/processes/child.ts';
import { findProgram, outputOf } from '../programs.ts';
import { eventually, type Part, type Sandbox } from '../sandbox.ts';
import { type ApiServer, startApiServer, startControllers } from './api-server.ts';
import { CNI_PLUGINS, isolate, NODE, startNode } from './node.ts';
import { startSynod } from './stores.ts';

const MANIFEST = 'config/kubernetes.yaml';
const PROGRAMS = [
  'unshare',
  'ip',
  'iptables',
  'containerd',
  'ctr',
  'runc',
  'coredns',
  'kubectl',
  'kubelet',
  'kube-proxy',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
];
const NEXT_IMAGE = 'registry.example/synod:next';
const WRITERS = 4;

export const PODS: Part = {
  missing: ({ image }) => [
    ...PROGRAMS.filter((name) => findProgram(name) === undefined),
    ...(existsSync(join(CNI_PLUGINS, 'bridge')) ? [] : ['containernetworking-plugins']),
    ...(process.getuid?.() === 0 ? [] : ['the rights of root']),
    ...(image === undefined ? ['an image (--image)'] : []),
  ],
  async run(sandbox) {
    if (process.env['SYNOD_IS_UNSHARED'] === '1' && process.pid === 1) return runPods(sandbox);
    const namespaces = [
      '--net',
      '--mount',
      '--pid',
      '--ipc',
      '--uts',
      '--fork',
      '--kill-child',
      '--mount-proc',
    ];
    const again = [
      process.execPath,
      process.argv[1] ?? '',
      'pods',
      '--image',
      sandbox.options.image ?? '',
    ];
    const environment = { ...process.env, SYNOD_IS_UNSHARED: '1' };
    await sandbox.checks.run('config/kubernetes.yaml runs on a kubelet', async () => {
      const child = startChild('unshare', [...namespaces, ...again], {
        environment,
        output: (line) => sandbox.checks.note(line),
      });
      assert.equal(await child.ended, 0);
    });
    return undefined;
  },
};

async function runPods(sandbox: Sandbox): Promise<void> {
  await isolate();
  const { urls } = await startSynod(sandbox);
  const operator = join(sandbox.directory, 'synod-cluster', 'operator');
  const api = await startApiServer(sandbox, 'api', [
    `--etcd-servers=${urls.join(',')}`,
    `--etcd-cafile=${operator}/ca.crt`,
    `--etcd-certfile=${operator}/kube-apiserver.crt`,
    `--etcd-keyfile=${operator}/kube-apiserver.key`,
    '--kubelet-preferred-address-types=InternalIP',
  ]);
  await startControllers(sandbox, api, 'api');
  const [, name = ''] = /image: (\S+)/.exec(readFileSync(MANIFEST, 'utf8')) ?? [];
  await startNode(sandbox, api, { file: sandbox.options.image ?? '', names: [name, NEXT_IMAGE] });
  const run = (command: string): Promise<string> =>
    outputOf(
      'env',
      [`KUBECONFIG=${api.kubeconfig}`, `HOME=${sandbox.directory}`, 'sh', '-ec', command],
      '',
      600_000,
    );
  sandbox.atEnd(() =>
    run('kubectl delete statefulset synod --ignore-not-found --cascade=foreground'),
  );
  const areReady = () =>
    eventually(
      'three ready pods',
      async () => (await run('kubectl get pods')).match(/ 1\/1 +Running/g)?.length === 3,
    );
  const token = randomBytes(32).toString('hex');
  let service = '';
  const underLoad = (disturb: () => Promise<unknown>) =>
    counting(service, token, async () => [await disturb(), await areReady()]);
  await sandbox.checks.runInOrder({
    async 'the pods start, and kubectl exec shows their status'() {
      for (const number of [1, 2, 3, 4]) await addVolume(sandbox, api, number);
      await run(
        `kubectl create secret generic synod --from-literal=secret=${randomBytes(32).toString('hex')} --from-literal=admin-token=${token}`,
      );
      await run(`kubectl apply -f ${MANIFEST}`);
      await areReady();
      assert.match(await run('kubectl exec synod-1 -- synod status'), /leader/);
      service = `http://${await run("kubectl get service synod -o 'jsonpath={.spec.clusterIP}'")}:7600`;
    },
    'a rolling update under load': () =>
      underLoad(async () => {
        await run(
          `kubectl set image statefulset/synod synod=${NEXT_IMAGE}; sh config/kubernetes-update.sh`,
        );
        assert.equal(
          await run("kubectl get pods -o 'jsonpath={.items[*].spec.containers[0].image}'"),
          Array(3).fill(NEXT_IMAGE).join(' '),
        );
      }),
    "the leader's pod is deleted under load": () =>
      underLoad(async () => {
        const { leader } = JSON.parse(await run('kubectl exec synod-1 -- synod status --json'));
        await run(`kubectl delete pod synod-${leader}`);
      }),
    'a lost volume is replaced under load': () =>
      underLoad(async () => {
        const volume = await run("kubectl get pvc data-synod-3 -o 'jsonpath={.spec.volumeName}'");
        const [, lose = '', replace = ''] =
          /```sh lost-volume\n(.*?)\n# .*?\n(.*?)```/s.exec(
            readFileSync('docs/guide/containers.md', 'utf8'),
          ) ?? [];
        await run(lose);
        rmSync(join(sandbox.directory, volume), { recursive: true });
        await eventually('the advice in its log', async () =>
          (await run('kubectl logs synod-3')).includes('members replace 3 3'),
        );
        await run(replace);
      }),
  });
}

async function addVolume({ directory }: Sandbox, api: ApiServer, number: number): Promise<void> {
  const name = `volume-${number}`;
  mkdirSync(join(directory, name));
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [NODE] };
  await api.expect(201, 'POST', '/api/v1/persistentvolumes', {
    metadata: { name },
    spec: {
      capacity: { storage: '20Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: join(directory, name) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  });
}

/** Clients increment a counter through the Service meanwhile. None may fail, and the sum must be exact. */
async function counting(
  service: string,
  token: string,
  disturb: () => Promise<unknown>,
): Promise<string> {
  const client = connect(service, { token });
  const key = randomBytes(8).toString('hex');
  const seen = { writes: 0, longestMs: 0, isOver: false };
  const write = async (): Promise<void> => {
    while (!seen.isOver) {
      const fromMs = performance.now();
      await client.increment(key, 1);
      seen.writes += 1;
      seen.longestMs = Math.max(seen.longestMs, performance.now() - fromMs);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  try {
    await eventually(
      'the Service',
      async () => (await fetch(`${service}/readyz`, { signal: AbortSignal.timeout(1000) })).ok,
    );
    await Promise.all([
      disturb().finally(() => (seen.isOver = true)),
      ...Array.from({ length: WRITERS }, write),
    ]);
    assert.equal(await client.getJson(key), seen.writes);
    return `${seen.writes} writes, no error, the longest ${Math.round(seen.longestMs)} ms`;
  } finally {
    seen.isOver = true;
    await client.close();
  }
}
