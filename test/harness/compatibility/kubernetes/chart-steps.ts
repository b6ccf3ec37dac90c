/** The guide's commands for the chart, as the life of one release. */
import assert from 'node:assert/strict';
import { Counter, COUNTER_KEY } from './counter.ts';
import { DEAF_IMAGE } from './node.ts';
import {
  CLI,
  guide,
  guideImage,
  NEXT_IMAGE,
  onThisNode,
  type Operator,
  type Steps,
  UPGRADE,
} from './operator.ts';

const HOOK_LOG = 'kubectl logs -l app.kubernetes.io/component=hook';

export function chartSteps(operator: Operator): Steps {
  let counter: Counter;
  const run = (commands: string): Promise<string> => operator.run(commands);
  const underLoad = (voters: number, disturb: () => Promise<unknown>): Promise<string> =>
    counter.during(async () => [await disturb(), await operator.untilVoters(voters)]);
  const install = (flags: string): Promise<string> =>
    run(guide('install', { 'config/helm': `config/helm ${onThisNode()} ${flags}` }));
  const clusterId = (): Promise<string> => operator.get('configmap synod-cluster', '.data.cluster');
  const uids = (): Promise<readonly string[]> => operator.ofPods('.metadata.uid');
  const images = (): Promise<readonly string[]> => operator.ofPods('.spec.containers[0].image');
  const resize = (voters: number, command = guide('scale', { '=5': `=${voters}` })) =>
    underLoad(voters, async () => {
      const before = await uids();
      await run(command);
      assert.equal((await operator.status()).members.length, voters);
      assert.deepEqual((await uids()).slice(0, 3), before.slice(0, 3));
    });
  const lose = (...ids: readonly number[]): Promise<string> =>
    run(`kubectl delete ${ids.map((id) => `pvc/data-synod-${id} pod/synod-${id}`).join(' ')}`);
  const untilArchived = async (): Promise<void> => {
    const source = `--from s3://backups/prod/${await clusterId()} --identity backup.key`;
    const read = `env $(cat s3.env) node ${CLI} get ${COUNTER_KEY} ${source}`;
    await operator.until(
      'the sum in the archive',
      async () => Number(await run(read)) === counter.sum,
    );
  };
  const moment = { time: '', sum: 0, cluster: '' };

  return {
    async 'chart: install'() {
      assert.match(await install('--wait'), /leader/);
      const token = (await run(guide('client'))).trim();
      const ca = await run('cat ca.crt');
      counter = new Counter(`https://synod.${operator.namespace}.svc:7600`, { ca, token });
      return underLoad(3, () => assert.rejects(run('kubectl get role synod-hook'), /NotFound/));
    },
    'chart: the archive starts': () => resize(3, guide('archive')),
    'chart: an upgrade changes the image and a setting, and opens the optional ports': () =>
      underLoad(3, async () => {
        for (const kind of ['ServiceMonitor', 'PrometheusRule']) await run(commandToDefine(kind));
        await run(`${guide('upgrade')} --set etcd.enabled=true,serviceMonitor.enabled=true`);
        const metrics = await fetch(
          `http://${await operator.get('pod synod-1', '.status.podIP')}:7603/metrics`,
        );
        assert.match(await metrics.text(), /^synod_ready/m);
        assert.deepEqual(await images(), Array(3).fill(NEXT_IMAGE));
        assert.match((await operator.status()).etcdUrl ?? '', /^https:.*:2379/);
        assert.match(
          await run('kubectl exec synod-2 -- cat /etc/synod/config/config.json'),
          /"listItems": 5000/,
        );
      }),
    'chart: a missing image and a wrong setting reach no pod': () =>
      underLoad(3, async () => {
        const before = await uids();
        await assert.rejects(run(`${UPGRADE} --set image=missing --timeout 10s`), /pre-upgrade/);
        await assert.rejects(run(`${UPGRADE} --set settings.limits.listItem=1`), /pre-upgrade/);
        assert.match(await run(HOOK_LOG), /listItem.*unknown setting/);
        await run(UPGRADE);
        assert.deepEqual(await uids(), before);
      }),
    'chart: a bad image stops at one pod, and a rollback repairs it': () =>
      underLoad(3, async () => {
        const before = await uids();
        await assert.rejects(
          run(`${UPGRADE} --set image=${DEAF_IMAGE} --timeout 2m`),
          /post-upgrade/,
        );
        assert.deepEqual((await images()).toSorted(), [DEAF_IMAGE, NEXT_IMAGE, NEXT_IMAGE]);
        assert.match(await run(guide('rollback')), /waiting for synod-\d to be ready/);
        assert.deepEqual(await images(), Array(3).fill(NEXT_IMAGE));
        assert.equal((await uids()).filter((uid) => before.includes(uid)).length, 2);
      }),
    'chart: from 3 to 5, with --wait': () => resize(5, `${guide('scale')} --wait`),
    'chart: from 5 to 3': () => resize(3),
    'chart: from 3 to 5 on the volumes that were left': () => resize(5),
    'chart: a rollback from 5 to 3': () => resize(3, 'helm rollback synod'),
    async 'chart: a pod whose volume is lost rejoins'() {
      Object.assign(moment, {
        time: new Date().toISOString(),
        sum: counter.sum,
        cluster: await clusterId(),
      });
      return underLoad(3, () => run(guide('lost-volume')));
    },
    async 'chart: with all volumes lost, the pods found nothing, and name the guide'() {
      await untilArchived();
      await lose(1, 2, 3);
      for (const id of [1, 2, 3])
        await operator.untilPrinted(`kubectl logs synod-${id}`, 'docs/guide/backup.md');
      assert.equal(await clusterId(), moment.cluster);
    },
    async 'chart: a restore from S3 has the sum of its moment, and archives to a new path'() {
      await run(guide('restore', { '2026-03-01T14:05:00Z': moment.time }));
      counter.sum = moment.sum;
      const seen = await underLoad(3, async () =>
        assert.notEqual(await clusterId(), moment.cluster),
      );
      await untilArchived();
      return seen;
    },
    'chart: the first pod loses its volume, and rejoins although the restore is still set': () =>
      underLoad(3, () => run(guide('lost-volume', { 'synod-3': 'synod-1' }))),
    async 'chart: a volume of the replaced cluster is set aside'() {
      const seen = await resize(4);
      await run(
        `kubectl exec synod-4 -- sh -c 'ls /data/replaced-${moment.cluster}-*/genesis.json'`,
      );
      return seen;
    },
    async 'chart: with most volumes lost, the cluster is recovered from the rest'() {
      await lose(1, 3, 4);
      await run(guide('recover', { '--timeout 1h': '--timeout 1h --set replicas=3' }));
      return underLoad(3, () => Promise.resolve());
    },
    async 'chart: a reinstall needs all pods and the record, and then continues with the same data'() {
      const cluster = await clusterId();
      await run('helm uninstall synod --cascade foreground --wait');
      await assert.rejects(install('--set replicas=1'), /start it with replicas=3 first/);
      await run('helm uninstall synod; kubectl delete configmap synod-cluster');
      await assert.rejects(install(''), /pre-install/);
      assert.match(await run(HOOK_LOG), /no ConfigMap synod-cluster/);
      await run(`helm uninstall synod; ${guide('record', { CLUSTER_ID: cluster })}`);
      await install('');
      return underLoad(3, async () => assert.equal((await operator.status()).clusterId, cluster));
    },
    async 'chart: a new release with existing Secrets starts from the archive'() {
      await run(`kubectl create secret generic key --from-file=backup.key
        node ${CLI} certs own --name tls --host copy-synod.${operator.namespace}.svc \
          '*.copy-synod-replicas.${operator.namespace}.svc'
        kubectl create secret generic own --from-file=own/ca.crt,own/tls.crt,own/tls.key
        helm install copy config/helm ${onThisNode()} --wait --set image=${guideImage()},replicas=1 \
          --set restore.from=s3://backups/prod/${moment.cluster},restore.to=${moment.time} \
          --set auth.existingSecret=synod-auth,tls.existingSecret=own \
          --set restore.identitySecret=key,s3.existingSecret=synod-s3,archive.to=s3://backups/copy`);
      assert.equal(
        Number(await run(`kubectl exec copy-synod-1 -- synod get ${COUNTER_KEY}`)),
        moment.sum,
      );
    },
  };
}

/** Lets the API server store a kind of the Prometheus operator, which itself does not run. */
function commandToDefine(kind: string): string {
  const [group, plural] = ['monitoring.coreos.com', `${kind.toLowerCase()}s`];
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: { group, names: { kind, plural }, scope: 'Namespaced', versions },
  };
  return `echo '${JSON.stringify(definition)}' | kubectl create -f -
    kubectl wait crd/${plural}.${group} --for 'jsonpath={.status.acceptedNames.kind}=${kind}'`;
}
