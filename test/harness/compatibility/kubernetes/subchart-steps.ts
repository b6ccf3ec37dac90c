/** The life of examples/helm, whose application is ready only once it has read from Synod. */
import assert from 'node:assert/strict';
import { CLI, guide, guideImage, onThisNode, type Operator, type Steps } from './operator.ts';

const UPGRADE = 'helm upgrade shop examples/helm --reset-then-reuse-values';
const SYNOD = 'kubectl exec shop-synod-1 -- synod';

const installAlone = (release: string, values: string): string =>
  `helm install ${release} config/helm ${onThisNode()} --set image=${guideImage()},replicas=1,${values}`;

export function subchartSteps(operator: Operator): Steps {
  const run = (commands: string): Promise<string> => operator.run(commands);
  const clusterId = (): Promise<string> =>
    operator.get('configmap shop-synod-cluster', '.data.cluster');
  const tokenOf = async (name: string): Promise<string> =>
    atob(await operator.get(`secret shop-synod-token-${name}`, '.data.token'));
  const rightsOf = (token: string): Promise<string> =>
    run(
      `echo ${token} | kubectl exec -i shop-synod-1 -- sh -c 'cat > /tmp/token; synod access self --token-file /tmp/token'`,
    );
  const untilPage = (text: string): Promise<void> =>
    operator.until(`"${text}" on the shop's page`, async () =>
      (await (await fetch(`http://shop-web.${operator.namespace}.svc`)).text()).includes(text),
    );
  const untilArchived = async (sale: string): Promise<void> =>
    operator.untilPrinted(
      `env $(cat s3.env) node ${CLI} get flags/sale --from s3://backups/shop/${await clusterId()}`,
      sale,
    );
  const destinations = async (): Promise<readonly string[]> =>
    ((await operator.status('shop-synod')).backupDestinations ?? []).map(({ name }) => name);
  const state = async (): Promise<unknown> => [
    await operator.get(
      'secrets -l app.kubernetes.io/instance=shop',
      '.items[*].metadata.resourceVersion',
    ),
    await operator.ofPods('.metadata.uid'),
    (await operator.status('shop-synod')).epoch,
  ];

  const revision = async (): Promise<number> =>
    JSON.parse(await run('helm get metadata shop -o json')).revision;

  let firstCluster = '';

  return {
    async 'subchart: one install with --wait starts an application that follows a flag'() {
      await run(guide('subchart', { '--wait': `--wait ${onThisNode('synod.')}` }));
      await untilPage('half price');
      await run(`${SYNOD} put flags/sale off`);
      await untilPage('Welcome');
      firstCluster = await clusterId();
    },
    async 'subchart: an upgrade with --wait adds a token, settings of members and the archive'() {
      await run(`${SYNOD} access add own --read keys:own/; ${SYNOD} quota set own/ --keys 5
        kubectl create secret generic s3 --from-env-file=s3.env
        ${UPGRADE} --wait --set 'synod.tokens.report.read={keys:app/$$},synod.tokens.leaked.read={keys}' \
          --set synod.members.2.priority=3,synod.members.3.readLeaseMs=2000 \
          --set synod.archive.to=s3://backups/shop,synod.s3.existingSecret=s3,synod.networkPolicy.enabled=true`);
      assert.match(await rightsOf(await tokenOf('report')), /read keys:app\/\$\$/);
      const { members } = await operator.status('shop-synod');
      assert.deepEqual([members[1]?.priority, members[2]?.readLeaseMs], [3, 2000]);
    },
    async 'subchart: the same values change nothing'() {
      const before = await state();
      await run(`${UPGRADE} --wait --wait-for-jobs`);
      assert.deepEqual(await state(), before);
      assert.doesNotMatch(await run('kubectl logs job/shop-synod-apply'), /token|quota/);
    },
    async 'subchart: a taken name, a new name and a new storage size are refused in time'() {
      await operator.expectRefusal(
        `${UPGRADE} --set 'synod.tokens.own.read={keys}'`,
        /made by hand/,
      );
      await assert.rejects(run(`${UPGRADE} --set synod.nameOverride=kv`), /cannot be renamed/);
      await assert.rejects(
        run(`${UPGRADE} --set synod.replicas=1,synod.members=null,synod.storage.size=10Gi`),
        /keep storage.size=20Gi/,
      );
      assert.equal(await revision(), 4, 'only a refusal by the hook makes a revision');
      await run('helm rollback shop 3 --wait');
      assert.match(await run('kubectl logs job/shop-synod-before'), /made by hand/);
      assert.equal((await operator.status('shop-synod')).members.length, 3);
    },
    async 'subchart: --wait fails if S3 is unreachable'() {
      const closed = 'synod.s3.env.AWS_ENDPOINT_URL=http://127.0.0.1:9';
      await assert.rejects(
        run(`${UPGRADE} --wait --timeout 45s --set ${closed}`),
        /shop-synod-archive/,
      );
    },
    async 'subchart: an upgrade with --wait restores a dead cluster, with the tokens of the values'() {
      const [report, shop] = [await tokenOf('report'), await tokenOf('shop')];
      const leaked = await tokenOf('leaked');
      await run(`${SYNOD} access remove leaked --yes; ${SYNOD} put flags/sale over`);
      await untilArchived('over');
      await run(`kubectl delete pvc,pods -l app.kubernetes.io/component=replica
        kubectl delete pods -l app=shop-web; kubectl delete pods -l app.kubernetes.io/component=archive
        ${UPGRADE} --wait --timeout 9m --set synod.tokens.report=null \
          --set synod.restore.from=s3://backups/shop/${firstCluster},synod.restore.replaces=${firstCluster}`);
      assert.notEqual(await clusterId(), firstCluster);
      assert.equal(await tokenOf('shop'), shop);
      for (const token of [report, leaked]) await assert.rejects(rightsOf(token), /exit code 7/);
      assert.match(await rightsOf(await tokenOf('leaked')), /^leaked\sread keys/);
      await assert.rejects(tokenOf('report'), /NotFound/);
      assert.match(
        await run(`${SYNOD} access; ${SYNOD} quota; ${SYNOD} get flags/sale`),
        /^own\s.*^own\/.*^over/ms,
      );
      assert.equal((await operator.status('shop-synod')).members[1]?.priority, 3);
      await run(`${SYNOD} put flags/sale on`);
      await untilPage('half price');
      await untilArchived('on');
    },
    async 'subchart: an old order is refused in a new release, and an old source gets a warning'() {
      const old = `restore.from=s3://backups/shop/${firstCluster},archive.to=s3://backups/shop,s3.existingSecret=s3`;
      await operator.expectRefusal(
        installAlone('again', `${old},restore.replaces=${firstCluster}`),
        /left from an old restore/,
      );
      const said = await run(`helm uninstall again; ${installAlone('again', old)} 2>&1`);
      assert.match(said, new RegExp(`newer archive: s3://backups/shop/${await clusterId()}`));
      await run('helm uninstall again');
    },
    async 'subchart: a copy by label has the record and the Secrets, and stays away from the original'() {
      const kinds = 'configmaps,secrets,serviceaccounts,deployments';
      await run(`kubectl create namespace copy
        kubectl -n copy create secret generic s3 --from-env-file=s3.env
        kubectl get ${kinds} -l app.kubernetes.io/instance=shop -o yaml |
          sed 's/namespace: ${operator.namespace}$/namespace: copy/' | kubectl create -f -`);
      await operator.untilPrinted(
        'kubectl -n copy logs deployment/shop-synod-archive',
        'shop-synod.copy.svc',
      );
      await operator.expectRefusal(
        `${installAlone('shop', 'enabled=true')} -n copy`,
        /this is a copy of/,
      );
      await run('kubectl delete namespace copy --wait=false');
    },
    async 'subchart: a dropped destination is retired'() {
      assert.deepEqual(await destinations(), ['chart:s3://backups/shop']);
      await run(`${UPGRADE} --wait --set synod.archive.to=`);
      assert.deepEqual(await destinations(), []);
    },
    async 'subchart: a rollback after a refused upgrade leaves no archiver'() {
      const without = await revision();
      await run(`${UPGRADE} --wait --set synod.archive.to=s3://backups/shop`);
      await operator.expectRefusal(
        `${UPGRADE} --set 'synod.archive.to=,synod.tokens.own.read={keys}'`,
        /made by hand/,
      );
      await run(`helm rollback shop ${without} --wait`);
      await assert.rejects(run('kubectl get deployment shop-synod-archive'), /NotFound/);
      assert.deepEqual(await destinations(), []);
    },
    async 'subchart: two aliases start side by side, with a Secret of their own release'() {
      const dependencies = ['a', 'b'].map((alias) => ({ name: 'synod', version: '*', alias }));
      const chart = { apiVersion: 'v2', name: 'two', version: '1.0.0', dependencies };
      const values = ['a.', 'b.'].map(
        (at) => `${onThisNode(at)} --set ${at}image=${guideImage()},${at}replicas=1`,
      );
      await run(`helm uninstall shop; mkdir -p two/charts two/templates; cp -r config/helm two/charts/synod
        echo '${JSON.stringify(chart)}' > two/Chart.yaml
        kubectl create secret generic late --dry-run=client -o yaml > two/templates/secret.yaml \
          --from-literal=secret=the-secret-of-alias-b --from-literal=admin-token=the-admin-of-alias-b
        helm install two ./two --wait ${values.join(' ')} --set b.nameOverride=b,b.auth.existingSecret=late`);
      for (const name of ['two-synod', 'two-b']) {
        const selected = await operator.get(
          `endpointslices -l kubernetes.io/service-name=${name}`,
          '..targetRef.name',
        );
        assert.deepEqual([selected, (await operator.status(name)).ready], [`${name}-1`, true]);
      }
    },
  };
}
