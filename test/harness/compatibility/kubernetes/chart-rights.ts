/**
 * What the chart needs a real API server for, but no kubelet: Helm's lookups, and the rights of its
 * accounts. The steps of its programs run in this process, with the tokens of those accounts.
 */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ownApiServer } from '../../../../src/kubernetes/api-server.ts';
import { checkName } from '../../../../src/kubernetes/plan-checks.ts';
import { ReleaseObjects } from '../../../../src/kubernetes/release-objects.ts';
import { parsePlan } from '../../../../src/kubernetes/release.ts';
import { copyCa } from '../../../../src/kubernetes/secrets.ts';
import { eventually, type Sandbox } from '../sandbox.ts';
import type { ApiServer } from './api-server.ts';
import { CLI, Operator, type Steps } from './operator.ts';

const NAMESPACE = 'chart';
const UPGRADE = 'helm upgrade shop ./shop --dry-run=server';

export function chartRightsSteps({ directory }: Sandbox, api: ApiServer): Steps {
  const operator = new Operator(directory, api.kubeconfig, NAMESPACE);
  const run = (commands: string): Promise<string> => operator.run(commands);
  const write = (file: string, json: object): void =>
    writeFileSync(join(directory, 'shop', file), JSON.stringify(json));
  const dependOn = (aliases: Readonly<Record<string, object>>): void => {
    const dependencies = Object.keys(aliases).map((alias) => ({
      name: 'synod',
      version: '*',
      alias,
    }));
    write('Chart.yaml', { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies });
    write('values.yaml', aliases);
  };
  const objectsOf = async (account: string, name: string): Promise<ReleaseObjects> => {
    const server = await run(`mkdir -p ${account}; cp ${api.caFile} ${account}/ca.crt
      kubectl create token ${account} | tr -d '\n' > ${account}/token
      kubectl config view -o 'jsonpath={..server}'`);
    const { hostname, port } = new URL(server);
    const env = { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port };
    const release = { name, namespace: NAMESPACE, settings: {} };
    return new ReleaseObjects(ownApiServer(env, join(directory, account)), release);
  };
  const issue = async (folder: string): Promise<string> => {
    await run(`node ${CLI} certs ${folder} --name tls --host kv
      kubectl create secret generic own --from-file=${folder}/ca.crt,${folder}/tls.crt,${folder}/tls.key \
        --dry-run=client -o yaml | kubectl apply -f -`);
    return readFileSync(join(directory, folder, 'ca.crt'), 'utf8');
  };
  const kv = {
    image: 'synod',
    fullnameOverride: 'kv',
    tls: { existingSecret: 'own' },
    tokens: { web: { read: ['keys'] } },
  };
  const flags = { image: 'synod', fullnameOverride: 'flags' };

  return {
    async 'chart: Helm refuses to rename a cluster or its release, and adds an alias'() {
      await operator.enterNamespace();
      cpSync('config/helm', join(directory, 'shop/charts/synod'), { recursive: true });
      dependOn({ a: kv });
      await run('helm install shop ./shop --no-hooks');
      await assert.rejects(
        run('helm install other ./shop --take-ownership --dry-run=server'),
        /kv belongs to the release shop/,
      );
      dependOn({ b: kv, c: flags });
      await run(UPGRADE);
      dependOn({ b: flags });
      await assert.rejects(run(UPGRADE), /kv cannot be renamed to flags/);
    },
    async 'chart: without lookups, as in Argo CD, the hook refuses that'() {
      const job = await run(`render='helm template shop ./shop -s charts/b/templates'
        $render/job-rights.yaml | kubectl apply -f - > /dev/null; $render/jobs.yaml`);
      const plan = parsePlan(
        parse(job.split('---\n').at(-1) ?? '').spec.template.spec.containers[0].args[0],
      );
      const objects = await objectsOf('flags-hook', 'flags');
      await eventually('the rights of the hook', () => objects.formerName(plan));
      await assert.rejects(checkName({ objects, plan }), /kv cannot be renamed to flags/);
    },
    async "chart: a renewed CA reaches a token's Secret, and an upgrade can still write it"() {
      const [job, copier] = [await objectsOf('kv-apply', 'kv'), await objectsOf('kv-ca', 'kv')];
      const files = { token: 'secret', 'ca.crt': await issue('first') };
      const declare = (): Promise<void> =>
        job.applyTokenSecret('kv-token-web', files, { cluster: 'a', since: 1, tls: 'own' }, {});
      await declare();
      const renewed = await issue('renewed');
      assert.match(await copyCa(copier, 'own', ['kv-token-web']), /^copied/);
      assert.match(await copyCa(copier, 'own', ['kv-token-web']), /^watching/);
      assert.deepEqual(await job.secret('kv-token-web'), { ...files, 'ca.crt': renewed });
      await declare();
      assert.deepEqual(await job.secret('kv-token-web'), files);
    },
  };
}
