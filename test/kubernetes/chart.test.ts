/** What `helm template` makes of config/helm. `npm run compatibility -- pods` runs it. */
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { UNDO_HISTORY } from '../../src/config/undo-history.ts';
import { parsePlan, type Plan } from '../../src/kubernetes/release.ts';
import { checkSettings } from '../../src/kubernetes/settings-check.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const containers = z.array(z.looseObject({ args: z.array(z.string()).default([]) }));
const manifestSchema = z.looseObject({
  kind: z.string(),
  metadata: z.looseObject({ name: z.string(), annotations: z.looseObject({}).default({}) }),
  spec: z
    .looseObject({ template: z.looseObject({ spec: z.looseObject({ containers }) }).optional() })
    .default({}),
  rules: z.array(z.looseObject({})).default([]),
});
type Manifests = Record<string, z.infer<typeof manifestSchema>>;

const EVERYTHING = [
  'etcd.enabled=true,serviceMonitor.enabled=true,serviceMonitor.labels.release=prometheus',
  'auth.existingSecret=own-auth,tls.existingSecret=own-tls,archive.to=s3://backups/prod',
  'restore.from=s3://backups/old,restore.to=220000000000001,restore.identitySecret=key',
  's3.existingSecret=s3,s3.env.AWS_REGION=eu-west-1,s3.serviceAccountAnnotations.role=backup',
  'tokens.web.read={keys:web/},networkPolicy.enabled=true',
].join();

function render(values = 'replicas=3'): Manifests {
  return template('synod', 'config/helm', `image=synod,${values}`);
}

function template(release: string, chart: string, values: string): Manifests {
  const args = [
    'template',
    release,
    chart,
    '--namespace=prod',
    '--kube-version=1.28.0',
    `--set=${values}`,
  ];
  const { status, stderr, stdout } = spawnSync('helm', args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
  const manifests = parseAllDocuments(stdout).map((part) => {
    expect(part.errors).toEqual([]);
    return manifestSchema.parse(part.toJS());
  });
  const byName = Object.fromEntries(
    manifests.map((one) => [`${one.kind}/${one.metadata.name}`, one]),
  );
  expect(Object.keys(byName)).toHaveLength(manifests.length);
  return byName;
}

/** A chart that depends on Synod under these aliases. */
function parentOf(aliases: readonly string[], values: object = {}): string {
  const parent = temporaryFolder();
  const dependencies = aliases.map((alias) => ({ name: 'synod', version: '*', alias }));
  const chart = { apiVersion: 'v2', name: 'two', version: '1.0.0', dependencies };
  writeFileSync(join(parent, 'Chart.yaml'), JSON.stringify(chart));
  writeFileSync(join(parent, 'values.yaml'), JSON.stringify(values));
  cpSync('config/helm', join(parent, 'charts/synod'), { recursive: true });
  return parent;
}

function planOf(manifests: Manifests, job = 'before', name = 'synod'): Plan {
  const [json = ''] =
    manifests[`Job/${name}-${job}`]?.spec.template?.spec.containers[0]?.args ?? [];
  return parsePlan(json);
}

function podOf(values: string): unknown {
  return render(values)['StatefulSet/synod']?.spec.template;
}

function read(file: string): string {
  return readFileSync(file, 'utf8');
}

test("the chart has the package's version, a copy of its alerts, and no stray file", () => {
  const { version } = JSON.parse(read('package.json'));
  expect(parse(read('config/helm/Chart.yaml'))).toMatchObject({ version, appVersion: version });
  expect(read('config/helm/prometheus-rules.yaml')).toBe(read('config/prometheus-rules.yaml'));
  const unused = readdirSync('config/helm').filter(
    (name) => !/^(Chart\.yaml|prometheus-rules\.yaml|templates|values\.)/.test(name),
  );
  expect(unused).toEqual([]);
});

const hasHelm = spawnSync('helm', ['version']).status === 0;
if (!hasHelm) console.error('SKIPPED: helm is missing, so the chart was not rendered');

describe.skipIf(!hasHelm)('rendered,', () => {
  test('the replicas get the variables for tracing, and no others through them', () => {
    const env = expect.arrayContaining([{ name: 'OTEL_TRACES_SAMPLER_ARG', value: '0.1' }]);
    const pod = podOf('tracing.env.OTEL_TRACES_SAMPLER_ARG=0.1,tracing.existingSecret=otel');
    expect(pod).toMatchObject({
      spec: { containers: [{ env, envFrom: [{ secretRef: { name: 'otel' } }] }] },
    });
    expect(() => render('tracing.env.SYNOD_CONFIG=a')).toThrow('SYNOD_CONFIG');
  });

  test.each([
    ['default', undefined],
    ['optional', EVERYTHING],
  ])('the %s values give valid settings', (_, values) => {
    const plan = planOf(render(values));
    checkSettings(plan, temporaryFolder());
    expect(plan.settings).toMatchObject({ ...UNDO_HISTORY, autoRejoin: true, mayFound: false });
  });

  test('a misspelled setting fails the check of the hook', () => {
    const plan = planOf(render('settings.limits.listItem=1'));
    expect(() => checkSettings(plan, temporaryFolder())).toThrow('"settings" is wrong');
  });

  test('the pod template changes with a setting, and not with the size or the archive', () => {
    const pod = podOf('replicas=3');
    expect(podOf('replicas=5,archive.to=s3://a,s3.existingSecret=s3')).toEqual(pod);
    expect(podOf('settings.log.level=debug')).not.toEqual(pod);
  });

  test('the manifests are the same each time, as Argo CD needs', () => {
    expect(render()).toEqual(render());
  });

  test('the Job that works is no hook of Helm, and a rollback has its own check', () => {
    const manifests = render(EVERYTHING);
    const jobs = ['before', 'before-rollback', 'apply', 'after'].map((job) => {
      const { annotations = {} } = manifests[`Job/synod-${job}`]?.metadata ?? {};
      return [
        annotations['helm.sh/hook'],
        annotations['argocd.argoproj.io/hook'],
        planOf(manifests, job).isRollback,
      ];
    });
    expect(jobs).toEqual([
      ['pre-install,pre-upgrade', 'PreSync', false],
      ['pre-rollback', 'Skip', true],
      [undefined, 'Sync', false],
      ['post-install,post-upgrade,post-rollback', 'Skip', false],
    ]);
    expect(planOf(manifests).restore.to).toBe('220000000000001');
  });

  test('with existing Secrets, every right but that to create the record names its objects', () => {
    const manifests = render(EVERYTHING);
    const rules = Object.values(manifests).flatMap((one) => one.rules);
    expect(rules.filter((rule) => !('resourceNames' in rule))).toEqual([
      { apiGroups: [''], resources: ['configmaps'], verbs: ['create'] },
    ]);
    expect(JSON.stringify(manifests)).not.toMatch(/synod-(auth|tls)/);
  });

  test('the alerts are those of config, for the job that the ServiceMonitor names', () => {
    const manifests = render(EVERYTHING);
    const rules = read('config/prometheus-rules.yaml').replace('job="synod"', 'job="prod/synod"');
    expect(manifests['PrometheusRule/synod']?.spec).toEqual(parse(rules));
    expect(manifests['ServiceMonitor/synod']).toMatchObject({
      metadata: { labels: { release: 'prometheus' } },
      spec: { endpoints: [{ port: 'metrics', relabelings: [{ replacement: 'prod/synod' }, {}] }] },
    });
  });

  test('the replicas share the workload identity of the archiver only for a restore', () => {
    const roles = [EVERYTHING, `${EVERYTHING},restore.from=,restore.to=`].map((values) => {
      const manifests = render(values);
      return ['synod', 'synod-archive'].map(
        (name) => manifests[`ServiceAccount/${name}`]?.metadata.annotations['role'],
      );
    });
    expect(roles).toEqual([
      ['backup', 'backup'],
      [undefined, 'backup'],
    ]);
  });

  test('a pod copies the CA only where it can change, and an application has a copy', () => {
    const values = ['tls.existingSecret=own', 'tokens.web.read={keys}'];
    const copiers = [...values, values.join()].map((one) => render(one)['Deployment/synod-ca']);
    expect(copiers.map((one) => one?.spec.template?.spec.containers[0]?.args)).toEqual([
      undefined,
      undefined,
      ['synod', 'own', 'synod-token-web'],
    ]);
  });

  test('a token with a service account has no Secret, unless it names one', () => {
    const own = 'tls.existingSecret=own';
    const values = `${own},tokens.web.read={keys},tokens.web.serviceAccount=shop`;
    const [without, manifests] = [render(own), render(values)];
    expect(Object.keys(manifests)).toEqual(Object.keys(without));
    for (const [name, { rules }] of Object.entries(manifests))
      expect(rules).toEqual(without[name]?.rules);
    expect(planOf(manifests).tokens['web']).not.toHaveProperty('secretName');
    const both = render(`${values},tokens.web.secretName=former`);
    expect(Object.keys(both)).toContain('ConfigMap/former');
    expect(planOf(both)).toMatchObject({
      tokens: { web: { secretName: 'former' } },
      signIn: { audience: 'synod.prod.svc', accounts: { web: 'shop' } },
    });
  });

  test('only a service account restarts the replicas, and gives them a token of their own', () => {
    const token = 'tokens.web.read={keys}';
    const values = `${token},tokens.web.serviceAccount=shop`;
    const mounts = expect.arrayContaining([expect.objectContaining({ name: 'account' })]);
    const withToken = { spec: { containers: [{ volumeMounts: mounts }] } };
    const [plain, pod] = [podOf('replicas=3'), podOf(values)];
    expect(plain).not.toMatchObject(withToken);
    expect(pod).toMatchObject(withToken);
    expect(podOf(`${token},tokens.web.serviceAccount=null`)).toEqual(plain);
    expect(podOf(`${values},tokens.web.rate=5,tokens.web.secretName=a`)).toEqual(pod);
    expect(podOf(`${token},tokens.web.serviceAccount=other`)).not.toEqual(pod);
  });

  test('the replicas have no rights to Secrets or pods', () => {
    expect(render(EVERYTHING)['Role/synod']?.rules.flatMap((rule) => rule['resources'])).toEqual([
      'configmaps',
      'statefulsets',
    ]);
  });

  test('the values are read as the CLI reads its options', () => {
    const token =
      'tokens.web.write={keys:$(HOME)/,leases:own},tokens.web.byteRate=1MiB,tokens.gone=null';
    const manifests = render(
      `${token},quotas[0].prefix=,quotas[0].bytes=5000000000,members.2.priority=1`,
    );
    const { members, quotas, tokens } = planOf(manifests);
    const rules = [
      { allow: 'write', keys: '$(HOME)/' },
      { allow: 'write', ownLeases: true },
    ];
    expect(tokens).toEqual({
      web: { name: 'web', secretName: 'synod-token-web', rules, bytesPerSecond: 2 ** 20 },
    });
    expect([quotas, members]).toEqual([
      [{ prefix: '', maxKeys: null, maxBytes: 5e9 }],
      { 2: { priority: 1 } },
    ]);
    expect(JSON.stringify(manifests)).not.toContain('$(HOME)');
  });

  test.each([
    ['tokens.web.read={keys},tokens.web.byteRate=0', 'tokens.web.byteRate: '],
    ['tokens.web.rate=5', 'a token needs 1 to'],
    ['tokens.admin.read={keys}', 'choose another name'],
    ['quotas[0].prefix=a', 'a quota needs'],
    ['quotas[0].prefix=a,quotas[0].bytes=5M', 'is not a size'],
  ])('the hook refuses %s', (values, hint) => {
    expect(() => planOf(render(values))).toThrow(
      expect.objectContaining({ hints: [expect.stringContaining(hint)] }),
    );
  });

  test('every pod gets labels, annotations, variables, volumes and the security context', () => {
    const extras = [
      'extraEnv[0].name=A',
      'extraVolumes[0].name=ca',
      'extraVolumeMounts[0].name=ca',
    ];
    const values = [
      EVERYTHING,
      'commonLabels.team=shop,commonPodAnnotations.mesh=none,securityContext.readOnlyRootFilesystem=false',
      ...['', 'archive.', 'hooks.'].map(
        (at) => `${at}podLabels.own=label,${at}podAnnotations.own=note`,
      ),
      ...extras.flatMap((one) => [one, `hooks.${one}`]),
    ];
    const pods = Object.values(render(values.join())).flatMap(({ spec }) => spec.template ?? []);
    const ca = expect.arrayContaining([{ name: 'ca' }]);
    const container = {
      env: expect.arrayContaining([{ name: 'A' }]),
      volumeMounts: ca,
      securityContext: { readOnlyRootFilesystem: false, allowPrivilegeEscalation: false },
    };
    expect(pods).toHaveLength(7);
    for (const pod of pods) {
      expect(pod).toMatchObject({
        metadata: {
          labels: { team: 'shop', own: 'label' },
          annotations: { mesh: 'none', own: 'note' },
        },
        spec: { containers: [container], volumes: ca },
      });
    }
    expect(podOf(values.join())).toMatchObject({ spec: { initContainers: [container] } });
  });

  test('the Service, the probes, the budget and the image can be set', () => {
    const manifests = template(
      'synod',
      'config/helm',
      'image.repository=own/synod,image.tag=v1,service.type=LoadBalancer,service.annotations.a=b,livenessProbe.periodSeconds=30,podDisruptionBudget.enabled=false',
    );
    const livenessProbe = { periodSeconds: 30, httpGet: { path: '/livez' } };
    expect(manifests).toMatchObject({
      'Service/synod': { metadata: { annotations: { a: 'b' } }, spec: { type: 'LoadBalancer' } },
      'StatefulSet/synod': {
        spec: { template: { spec: { containers: [{ image: 'own/synod:v1', livenessProbe }] } } },
      },
    });
    expect(manifests).not.toHaveProperty('PodDisruptionBudget/synod');
    expect(render(`${EVERYTHING},enabled=false,image=`)).toEqual({});
  });

  test('an alias keeps the names and selectors of 0.6.0, and a second one needs its own', () => {
    const parent = parentOf(['a', 'b']);
    const both = 'a.image=synod,b.image=synod,a.commonLabels.team=shop';
    expect(() => template('shop', parent, both)).toThrow('give each further alias a nameOverride');
    const manifests = template('shop', parent, `${both},b.fullnameOverride=locks`);
    expect(
      ['shop-synod', 'locks'].map((name) => manifests[`StatefulSet/${name}`]?.spec['selector']),
    ).toEqual(
      ['synod', 'locks'].map((name) => ({
        matchLabels: {
          'app.kubernetes.io/name': name,
          'app.kubernetes.io/instance': 'shop',
          'app.kubernetes.io/component': 'replica',
        },
      })),
    );
    const names = ['locks', 'shop-synod'];
    expect(names.map((name) => planOf(manifests, 'before', name).names)).toEqual([names, names]);
    expect(manifests['ConfigMap/shop-synod-names']?.['data']).toEqual({ names: names.join(' ') });
  });

  test("a parent's values remove defaults without null, which Helm 4.2 ignores there", () => {
    const own = { image: 'synod', openShift: true, resources: { limits: { memory: '' } } };
    const values = {
      ...own,
      archive: { to: 's3://a' },
      podSecurityContext: { seccompProfile: '' },
    };
    const manifests = template('synod', parentOf(['a'], { a: values }), 'other=1');
    const pods = Object.values(manifests).flatMap(({ spec }) => spec.template?.spec ?? []);
    expect(pods.map((pod) => pod['securityContext'])).toEqual(
      pods.map(() => ({ runAsNonRoot: true, fsGroupChangePolicy: 'Always' })),
    );
    const [replica] = manifests['StatefulSet/synod']?.spec.template?.spec.containers ?? [];
    expect(replica?.['resources']).toEqual({
      requests: { cpu: '500m', memory: '1Gi' },
      limits: {},
    });
  });

  test.each([
    ['image=', 'name the image'],
    ['replicas=2', 'replicas'],
    ['members.4.priority=1', 'remove members.4'],
    ['tokens.web.read={web/}', 'keys:.|locks:.'],
    ['tokens.web.read={keys:}', 'keys:.|locks:.'],
    ['tokens.web.write={locks:}', 'keys:.|locks:.'],
    ['tokens.web.reads={keys}', 'reads'],
    ['tokens.web.secretName=synod-tls', 'needs the name synod-tls'],
    ['tokens.a.secretName=one,tokens.b.secretName=one', 'the Secret one is used twice'],
    ['tokens.a.serviceAccount=system:serviceaccount:prod:a', 'write NAME, or NAMESPACE/NAME'],
    ['tokens.a.serviceAccount=web,tokens.b.serviceAccount=prod/web', 'sign in as only one'],
    ['podLabels.synod/serving=no', 'podLabels'],
    ['podDisruptionBudget.maxUnavailable=2', 'take the majority'],
    ['replicaCount=5', 'replicaCount'],
    ['archive.to=/backups', 'archive'],
    ['restore.to=10m', 'need restore.from'],
    ['settings.mayFound=true', 'remove settings.mayFound'],
    ['settings.listen.client.port=1', 'remove settings.listen.client.port'],
  ])('%s is refused', (values, message) => {
    expect(() => render(values)).toThrow(message);
  });
});
