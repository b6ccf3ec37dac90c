/** The guide's commands for config/kubernetes.yaml. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Counter } from './counter.ts';
import { CLI, guide, NEXT_IMAGE, type Operator, type Steps } from './operator.ts';

export function manifestSteps(operator: Operator): Steps {
  const token = randomBytes(32).toString('hex');
  const service = `synod.${operator.namespace}.svc`;
  let counter: Counter;
  const underLoad = (disturb: () => Promise<unknown>) => () =>
    counter.during(async () => [await disturb(), await operator.untilVoters(3)]);
  return {
    async 'manifest: the pods start, and have a temporary folder'() {
      await operator.run(
        `kubectl create secret generic synod --from-literal=secret=${randomBytes(32).toString('hex')} --from-literal=admin-token=${token}`,
      );
      await operator.run(`node ${CLI} certs plain --name tls --host ${service} $(seq -f 'synod-%g.synod-replicas' 9)
        kubectl create secret generic synod-tls --from-file=plain/ca.crt,plain/tls.crt,plain/tls.key`);
      const ca = await operator.run('cat plain/ca.crt');
      counter = new Counter(`https://${service}:7600`, { ca, token });
      await operator.run(guide('manifest'));
      await operator.untilVoters(3);
      await operator.run('kubectl exec synod-1 -- mktemp; kubectl get configmap synod-founded');
    },
    'manifest: a rolling update': underLoad(async () => {
      await operator.run(
        `kubectl set image statefulset/synod synod=${NEXT_IMAGE}; sh config/kubernetes-update.sh`,
      );
      assert.deepEqual(
        await operator.ofPods('.spec.containers[0].image'),
        Array(3).fill(NEXT_IMAGE),
      );
    }),
    "manifest: the leader's pod is deleted": underLoad(async () => {
      await operator.run(`kubectl delete pod synod-${(await operator.status()).leader}`);
    }),
    'manifest: a lost volume is replaced': underLoad(async () => {
      await operator.run(guide('lost-volume'));
      await operator.untilPrinted('kubectl logs synod-3', 'members replace 3 3');
      await operator.run(guide('replace'));
    }),
  };
}
