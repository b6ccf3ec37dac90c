/** A release of the chart of 0.6.0 is upgraded with a pause, and then gets other Secrets and another user. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { Counter } from './counter.ts';
import { RELEASED_IMAGE } from './node.ts';
import {
  CLI,
  guide,
  guideImage,
  onThisNode,
  type Operator,
  type Steps,
  UPGRADE,
} from './operator.ts';

const COMMIT = '7c04b8f4';
const TOKEN = `--set 'tokens.web.read={keys:app/}'`;

export function releasedSteps(operator: Operator): Steps {
  const { namespace } = operator;
  let counter: Counter;
  const run = (commands: string): Promise<string> => operator.run(commands);
  const underLoad = (disturb: () => Promise<unknown>) => () =>
    counter.during(async () => [await disturb(), await operator.untilVoters(3)]);
  const identity = async (): Promise<unknown> => [
    await operator.get('statefulsets,deployments,services,pvc', '.items[*].metadata.uid'),
    await operator.get('statefulsets,deployments,services', '.items[*].spec.selector'),
    (await operator.status()).clusterId,
  ];

  return {
    async 'released: the chart of 0.6.0 is installed'() {
      await run(`mkdir released; git -C ${resolve()} archive ${COMMIT}:config/helm | tar -x -C released
        kubectl create secret generic s3 --from-env-file=s3.env
        helm install synod ./released ${onThisNode()} --wait --set image=${RELEASED_IMAGE} \
          --set archive.to=s3://backups/released,s3.existingSecret=s3,podAnnotations.team=shop
        node ${CLI} certs next --name tls --host synod synod.${namespace}.svc '*.synod-replicas.${namespace}.svc'
        kubectl create secret generic own-tls --from-file=next/ca.crt,next/tls.crt,next/tls.key`);
      const token = (await run(guide('client'))).trim();
      counter = new Counter(`https://synod.${namespace}.svc:7600`, {
        ca: await run('cat ca.crt next/ca.crt'),
        token,
      });
    },
    async 'released: it upgrades with a pause, and keeps its values, names and data'() {
      const before = await identity();
      const upgrade = `helm upgrade synod config/helm --reuse-values --wait --timeout 9m --set image=${guideImage()}`;
      await assert.rejects(run(`${upgrade},fullnameOverride=kv`), /cannot be renamed/);
      const pods = await operator.ofPods('.metadata.uid');
      await assert.rejects(run(upgrade), /no replica was stopped/);
      assert.deepEqual(await operator.ofPods('.metadata.uid'), pods);
      await run(`${upgrade},pauseFor=0.10.0`);
      await operator.untilVoters(3);
      assert.deepEqual(await identity(), before);
      assert.deepEqual(
        await operator.ofPods('.spec.containers[0].image'),
        Array(3).fill(guideImage()),
      );
      assert.match(
        await operator.get(
          'configmaps,secrets -l app.kubernetes.io/instance=synod',
          '..metadata.name',
        ),
        /synod-cluster.* synod-auth synod-tls/,
      );
    },
    'released: a token can be declared': underLoad(async () => {
      await run(
        `helm upgrade synod config/helm --reuse-values ${TOKEN}; kubectl get secret synod-token-web`,
      );
    }),
    'released: Secrets that the replicas would refuse reach no pod': underLoad(async () => {
      const before = await operator.ofPods('.metadata.uid');
      const admin = atob(await operator.get('secret synod-auth', '.data.admin-token'));
      await run(`create='kubectl create secret generic'; other=--from-literal=secret=not-the-former-secret
        $create other-admin $other --from-literal=admin-token=not-the-former-admin
        $create other-secret $other --from-literal=admin-token=${admin}
        cat ca.crt next/ca.crt > early.crt
        $create early --from-file=ca.crt=early.crt,next/tls.crt,next/tls.key`);
      for (const [value, refusal] of Object.entries({
        'auth.existingSecret=other-admin': /another admin-token/,
        'auth.existingSecret=other-secret': /another secret/,
        'tls.existingSecret=own-tls': /ca.crt of the TLS Secret does not accept/,
        'tls.existingSecret=early': /does not trust the CA/,
      }))
        await operator.expectRefusal(`${UPGRADE} --set ${value}`, refusal);
      assert.deepEqual(await operator.ofPods('.metadata.uid'), before);
    }),
    'released: the replicas trust a second CA, and get another user and auth Secret': underLoad(
      async () => {
        await run(`${guide('own-auth')}
        ${guide('both-cas')} --set auth.existingSecret=own-auth,podSecurityContext.runAsUser=2000`);
        assert.equal(await run('kubectl exec synod-1 -- id -u'), '2000\n');
      },
    ),
    'released: the new CA replaces the old one, and the archive goes on': underLoad(async () => {
      await run(
        `${guide('new-ca')} --set podSecurityContext.runAsUser=3000,podSecurityContext.fsGroup=3000`,
      );
      assert.equal(
        atob(await operator.get('secret synod-token-web', '.data.ca\\.crt')),
        await run('cat next/ca.crt'),
      );
      await run('kubectl exec synod-1 -- synod put last written');
      const source = `s3://backups/released/${(await operator.status()).clusterId}`;
      await operator.untilPrinted(
        `env $(cat s3.env) node ${CLI} get last --from ${source}`,
        'written',
      );
    }),
  };
}
