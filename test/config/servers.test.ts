/**
 * The files in `config` with which Synod runs on servers: units for systemd, and a manifest for
 * Kubernetes.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { loadConfig } from '../../src/config/config.ts';
import { UNDO_HISTORY } from '../../src/config/undo-history.ts';
import { makeFolder } from '../support/pipe.ts';

const SECONDS = /^(\d+)$/;

function settingOf(unit: string, name: string): string | undefined {
  const text = readFileSync(`config/${unit}.service`, 'utf8');
  return new RegExp(`^${name}=(.*)$`, 'm').exec(text)?.[1];
}

describe('for systemd,', () => {
  const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;

  test.for(['synod', 'synod-backup'])('%s.service is valid', (unit, { skip }) => {
    skip(!hasSystemd, 'systemd-analyze is not installed');
    const folder = makeFolder();
    const file = path.join(folder, `${unit}.service`);
    // It looks for the command, which is not installed here.
    const text = readFileSync(`config/${unit}.service`, 'utf8');
    writeFileSync(file, text.replace('ExecStart=synod ', `ExecStart=${process.execPath} `));
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', file], {
      encoding: 'utf8',
    });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });

  test('install.sh knows the units of this version, so that the next one can replace them', () => {
    for (const unit of ['synod', 'synod-backup']) {
      const { stdout } = spawnSync('cksum', [`config/${unit}.service`], { encoding: 'utf8' });
      expect(readFileSync('config/install.sh', 'utf8')).toContain(`${stdout.split(' ')[0]}\\ *`);
    }
  });

  test('install.sh has the version of the package', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
    expect(readFileSync('config/install.sh', 'utf8')).toContain(`\nscript_version=${version}\n`);
  });

  test('a replica has time to stop, and stays down only if its configuration is wrong', () => {
    const [, stopSeconds] = SECONDS.exec(settingOf('synod', 'TimeoutStopSec') ?? '') ?? [];
    expect(1000 * Number(stopSeconds)).toBeGreaterThan(defaultCloseMs() + 2000);
    expect(settingOf('synod', 'Restart')).toBe('always');
    expect(settingOf('synod', 'RestartPreventExitStatus')).toBe('2');
  });
});

function defaultCloseMs(): number {
  const members = [{ id: 1, peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' }];
  const env = {
    SYNOD_REPLICA_ID: '1',
    SYNOD_DATA_DIR: '/data',
    SYNOD_MEMBERS: JSON.stringify(members),
  };
  const loaded = loadConfig({ flags: [], env });
  if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
  return loaded.config.timing.closeMs;
}

const named = { metadata: z.object({ name: z.string() }) };
const variable = z.object({
  name: z.string(),
  value: z.string().optional(),
  valueFrom: z
    .object({
      fieldRef: z.object({ fieldPath: z.string() }),
      configMapKeyRef: z.object({ name: z.string(), key: z.string(), optional: z.literal(true) }),
    })
    .partial()
    .optional(),
});
const manifest = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('ConfigMap'), ...named, data: z.record(z.string(), z.string()) }),
  z.object({
    kind: z.literal('Service'),
    ...named,
    spec: z.object({
      clusterIP: z.string().optional(),
      publishNotReadyAddresses: z.boolean().optional(),
      ports: z.array(z.object({ name: z.string(), port: z.number() })),
    }),
  }),
  z.object({
    kind: z.literal('PodDisruptionBudget'),
    ...named,
    spec: z.object({ maxUnavailable: z.number() }),
  }),
  z.object({
    kind: z.literal('StatefulSet'),
    ...named,
    spec: z.object({
      serviceName: z.string(),
      replicas: z.number(),
      podManagementPolicy: z.string(),
      updateStrategy: z.object({ type: z.string() }),
      ordinals: z.object({ start: z.number() }),
      template: z.object({
        spec: z.object({
          terminationGracePeriodSeconds: z.number(),
          containers: z.tuple([
            z.object({
              env: z.array(variable),
              lifecycle: z.object({
                preStop: z.object({
                  exec: z.object({ command: z.tuple([z.literal('sleep'), z.string()]) }),
                }),
              }),
            }),
          ]),
        }),
      }),
    }),
  }),
]);
type Manifest = z.infer<typeof manifest>;

describe('for Kubernetes,', () => {
  const parts = parseAllDocuments(readFileSync('config/kubernetes.yaml', 'utf8')).map((part) => {
    if (part.errors.length > 0) throw part.errors[0];
    return manifest.parse(part.toJS());
  });
  function partOf<Kind extends Manifest['kind']>(kind: Kind, name = 'synod') {
    const found = parts.find(
      (part): part is Extract<Manifest, { kind: Kind }> =>
        part.kind === kind && part.metadata.name === name,
    );
    if (found === undefined) throw new Error(`no ${kind}`);
    return found;
  }
  const set = partOf('StatefulSet');
  const [container] = set.spec.template.spec.containers;
  const ids = Array.from(
    { length: set.spec.replicas },
    (_, index) => set.spec.ordinals.start + index,
  );
  const text = partOf('ConfigMap', 'synod-config').data['config.json'] ?? '';

  test.each(ids)('the one configuration is valid for pod %i', (id) => {
    const file = path.join(makeFolder(), 'config.json');
    const secrets = /"(?:secret|adminToken)File": "\/etc\/synod\/secrets\/.*",\n/g;
    expect(text.match(secrets)).toHaveLength(2);
    writeFileSync(file, text.replaceAll(secrets, ''));
    const ofPod = new Map([["metadata.labels['apps.kubernetes.io/pod-index']", String(id)]]);
    const variables = container.env.map(({ name, value, valueFrom }) => {
      return [name, value ?? ofPod.get(valueFrom?.fieldRef?.fieldPath ?? '')];
    });
    const env = {
      ...Object.fromEntries(variables),
      SYNOD_CONFIG: file,
      SYNOD_SECRET: 'a secret for this test',
      SYNOD_ADMIN_TOKEN: 'a-token-for-this-test',
    };
    const loaded = loadConfig({ flags: [], env });
    if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
    const { listen, members, replicaId } = loaded.config;
    expect(replicaId).toBe(id);
    expect(loaded.config).toMatchObject(UNDO_HISTORY);
    const onlyTls = { allowPlainText: false };
    expect(loaded.config.tls).toMatchObject({ client: onlyTls, peer: onlyTls });
    expect(JSON.stringify(container.env)).not.toContain('http://');
    const hosts = ids.map((member) => `synod-${member}.${set.spec.serviceName}`);
    expect(members).toEqual(
      hosts.map((host, index) => ({
        id: ids[index],
        peerUrl: `https://${host}:${listen.peer.port}`,
        clientUrl: `https://${host}:${listen.client.port}`,
      })),
    );
  });

  test('replicas find each other before they are ready, and clients find those that are', () => {
    const peers = partOf('Service', set.spec.serviceName);
    expect(peers.spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
    const clients = partOf('Service');
    expect(clients.spec).not.toHaveProperty('publishNotReadyAddresses');
    expect(clients.spec.ports).toEqual([expect.objectContaining({ port: 7600 })]);
  });

  test('pods start together, and an update restarts them only as the disruption budget allows', () => {
    expect(set.spec.podManagementPolicy).toBe('Parallel');
    expect(set.spec.updateStrategy.type).toBe('OnDelete');
    const script = 'config/kubernetes-update.sh';
    expect(readFileSync(script, 'utf8')).toMatch(/^(?![^]*\bdelete\b)[^]*\/eviction"/);
    const { status, stderr } = spawnSync('sh', [script, '--help'], { encoding: 'utf8' });
    expect([status, stderr]).toEqual([2, `usage: sh ${script} [NAMESPACE]\n`]);
  });

  test('the script creates the ConfigMap that turns founding off', () => {
    const { name, key } =
      container.env.find((one) => one.name === 'SYNOD_MAY_FOUND')?.valueFrom?.configMapKeyRef ?? {};
    expect(readFileSync('config/kubernetes-update.sh', 'utf8')).toContain(
      `create configmap ${name} --from-literal=${key}=false`,
    );
  });

  test('one pod at a time is evicted, and has time to hand leadership over', () => {
    expect(partOf('PodDisruptionBudget').spec.maxUnavailable).toBe(1);
    const { terminationGracePeriodSeconds: graceSeconds } = set.spec.template.spec;
    const [, drainSeconds] = container.lifecycle.preStop.exec.command;
    const stopMs = 1000 * (graceSeconds - Number(drainSeconds));
    expect(stopMs).toBeGreaterThan(defaultCloseMs() + 2000);
  });
});
