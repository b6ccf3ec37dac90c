/**
 * docs/guide/containers.md on a node with a real kubelet, whose control plane has Synod as its store. It
 * needs root, and runs itself again in new namespaces for the network, mounts and processes.
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { startChild } from '../../../../src/dev/processes/child.ts';
import { findProgram } from '../programs.ts';
import type { Part, Sandbox } from '../sandbox.ts';
import { type ApiServer, startApiServer, startControllers } from './api-server.ts';
import { chartSteps } from './chart-steps.ts';
import { manifestSteps } from './manifest-steps.ts';
import { ADDRESS, CNI_PLUGINS, importReleasedImage, isolate, NODE, startNode } from './node.ts';
import { guideImage, NEXT_IMAGE, Operator } from './operator.ts';
import { releasedSteps } from './released-steps.ts';
import { startSynod } from './stores.ts';
import { subchartSteps } from './subchart-steps.ts';

const PROGRAMS = [
  'unshare',
  'ip',
  'iptables',
  'containerd',
  'ctr',
  'runc',
  'coredns',
  'helm',
  'rclone',
  'age-keygen',
  'kubectl',
  'kubelet',
  'kube-proxy',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
];
/** A volume is never used twice, so deleting its claim loses its data. */
const VOLUMES = 40;

/** Each runs in the namespace of its name. */
export const STORIES = {
  chart: chartSteps,
  subchart: subchartSteps,
  released: releasedSteps,
  manifest: manifestSteps,
};

export const PODS: Part = {
  missing: ({ image, releasedImage }) => [
    ...PROGRAMS.filter((name) => findProgram(name) === undefined),
    ...(existsSync(join(CNI_PLUGINS, 'bridge')) ? [] : ['containernetworking-plugins']),
    ...(process.getuid?.() === 0 ? [] : ['the rights of root']),
    ...(image === undefined ? ['an image (--image)'] : []),
    ...[image, releasedImage].flatMap((file) =>
      file === undefined || existsSync(file) ? [] : `the image ${file}`,
    ),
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
    const { image = '', releasedImage, story } = sandbox.options;
    const again = [
      process.execPath,
      process.argv[1] ?? '',
      'pods',
      '--image',
      image,
      ...(releasedImage === undefined ? [] : ['--released-image', releasedImage]),
      ...(story === undefined ? [] : ['--story', story]),
    ];
    if (releasedImage === undefined && (story ?? 'released') === 'released')
      sandbox.checks.skip('pods: the upgrade of a released chart', 'it needs --released-image');
    const environment = { ...process.env, SYNOD_IS_UNSHARED: '1' };
    await sandbox.checks.run('the guide runs on a kubelet', async () => {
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
  const { kubeconfig } = await startKubernetes(sandbox);
  await startS3(sandbox);
  symlinkSync(resolve('config'), join(sandbox.directory, 'config'));
  cpSync('examples/helm', join(sandbox.directory, 'examples/helm'), { recursive: true });
  const { releasedImage, story } = sandbox.options;
  for (const [namespace, stepsOf] of Object.entries(STORIES)) {
    if (story !== undefined && story !== namespace) continue;
    if (namespace === 'released') {
      if (releasedImage === undefined) continue;
      await importReleasedImage(sandbox, releasedImage);
    }
    const operator = new Operator(sandbox.directory, kubeconfig, namespace);
    await operator.enterNamespace();
    await sandbox.checks.runInOrder(stepsOf(operator));
    if (sandbox.checks.hasFailed) await operator.saveLogs();
    await operator.run('kubectl delete statefulsets,deployments,jobs --all --cascade=foreground');
  }
}

async function startKubernetes(sandbox: Sandbox): Promise<ApiServer> {
  await isolate();
  const { urls } = await startSynod(sandbox);
  const operator = join(sandbox.directory, 'synod-cluster', 'operator');
  const api = await startApiServer(
    sandbox,
    'api',
    [
      `--etcd-servers=${urls.join(',')}`,
      `--etcd-cafile=${operator}/ca.crt`,
      `--etcd-certfile=${operator}/kube-apiserver.crt`,
      `--etcd-keyfile=${operator}/kube-apiserver.key`,
      '--kubelet-preferred-address-types=InternalIP',
      '--endpoint-reconciler-type=lease',
    ],
    ADDRESS,
  );
  await startControllers(sandbox, api, 'api');
  await startNode(sandbox, api, {
    file: sandbox.options.image ?? '',
    names: [guideImage(), NEXT_IMAGE],
  });
  for (let number = 1; number <= VOLUMES; number += 1) await addVolume(sandbox, api, number);
  return api;
}

/** Serves the guide's bucket, and writes its `s3.env`. */
async function startS3(sandbox: Sandbox): Promise<void> {
  const folder = join(sandbox.directory, 's3');
  mkdirSync(join(folder, 'backups'), { recursive: true });
  writeFileSync(
    `${folder}.env`,
    `AWS_ENDPOINT_URL=http://${ADDRESS}:9000\nAWS_ACCESS_KEY_ID=synod\nAWS_SECRET_ACCESS_KEY=secret\n`,
  );
  const flags = [`--addr=${ADDRESS}:9000`, '--auth-key=synod,secret', '--config='];
  await sandbox.start('rclone', ['serve', 's3', folder, ...flags], 's3').printed(/Starting s3/);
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
