/** Someone who follows docs/guide/containers.md in one namespace. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ClusterStatus } from '../../../../src/client/routes/cluster.ts';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import { outputOf } from '../programs.ts';

export type Steps = Readonly<Record<string, () => Promise<string | void>>>;

export const NEXT_IMAGE = 'registry.example/synod:next';
export const UPGRADE = 'helm upgrade synod config/helm --reset-then-reuse-values';
export const CLI = resolve('dist/src/cli/main.js');
const COMMAND_MS = 600_000;
const ASK_EVERY_MS = 2_000;

/** The guide's block with this tag. Each key of `changes` must be in it, and is replaced. */
export function guide(tag: string, changes: Readonly<Record<string, string>> = {}): string {
  const page = readFileSync('docs/guide/containers.md', 'utf8');
  const [, block] = new RegExp(`^\`\`\`sh ${tag}\n(.*?)\n\`\`\``, 'ms').exec(page) ?? [];
  assert.ok(block !== undefined, `the guide has no block ${tag}`);
  return Object.entries(changes).reduce((text, [from, to]) => {
    assert.ok(text.includes(from), `the block ${tag} lacks ${from}`);
    return text.replaceAll(from, to);
  }, block);
}

export function guideImage(): string {
  return /image=(\S+)/.exec(guide('install'))?.[1] ?? '';
}

/** Lets five replicas fit on a small node, which has no registry. `at` is the prefix of a subchart. */
export function onThisNode(at = ''): string {
  const values = [
    'resources.requests.cpu=50m',
    'resources.requests.memory=256Mi',
    'hooks.resources.requests.cpu=200m',
    'imagePullPolicy=Never',
  ];
  return `--set ${values.map((value) => at + value).join()}`;
}

export class Operator {
  readonly namespace: string;
  readonly #directory: string;
  readonly #kubeconfig: string;

  constructor(directory: string, kubeconfig: string, namespace: string) {
    this.namespace = namespace;
    this.#directory = directory;
    this.#kubeconfig = kubeconfig;
  }

  run(commands: string): Promise<string> {
    const variables = [`KUBECONFIG=${this.#kubeconfig}`, `HOME=${this.#directory}`];
    return outputOf('env', [...variables, 'sh', '-ec', `cd\n${commands}`], '', COMMAND_MS);
  }

  /** The hook `before` must fail this command of Helm, which then prints the hook's log. */
  async expectRefusal(command: string, reason: RegExp): Promise<void> {
    const said = await this.run(`! ${command} 2>&1`);
    assert.match(said, /pre-(install|upgrade)/);
    assert.match(said, reason);
  }

  /** The namespace enforces the strictest of Kubernetes' security standards for pods. */
  async enterNamespace(): Promise<void> {
    await this.run(`kubectl create namespace ${this.namespace}
      kubectl label namespace ${this.namespace} pod-security.kubernetes.io/enforce=restricted
      kubectl config set-context --current --namespace ${this.namespace}`);
  }

  get(objects: string, path: string): Promise<string> {
    return this.run(`kubectl get ${objects} -o 'jsonpath={${path}}'`);
  }

  /** A field of each replica's pod. */
  async ofPods(path: string): Promise<readonly string[]> {
    return (await this.get('pods -l apps.kubernetes.io/pod-index', `.items[*]${path}`)).split(' ');
  }

  async status(name = 'synod'): Promise<ClusterStatus> {
    return JSON.parse(await this.run(`kubectl exec ${name}-1 -- synod status --json`));
  }

  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const options = { what, limitMs: COMMAND_MS / 2, everyMs: ASK_EVERY_MS };
    await waitFor(async () => (await holds()) || undefined, options);
  }

  untilPrinted(command: string, text: string): Promise<void> {
    return this.until(`${text} from ${command}`, async () =>
      (await this.run(command)).includes(text),
    );
  }

  untilVoters(count: number): Promise<void> {
    return this.until(`${count} ready voters`, async () => {
      const ready = await this.ofPods('.status.containerStatuses[0].ready');
      if (ready.length !== count || ready.some((one) => one !== 'true')) return false;
      const { members } = await this.status();
      return (
        members.length === count && members.every((one) => one.role === 'voter' && one.reachable)
      );
    });
  }

  async saveLogs(): Promise<void> {
    await this.run(`exec > ${this.namespace}-pods.log 2>&1
      kubectl get pods,events
      for pod in $(kubectl get pods -o name); do kubectl logs --all-containers --prefix $pod || true; done`);
  }
}
