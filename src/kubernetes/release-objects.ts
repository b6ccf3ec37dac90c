/** The Kubernetes objects of a release. Each is requested by its name, which RBAC can restrict. */
import { z } from 'zod';
import { UsageError } from '../process/exit-status.ts';
import { type ApiServer, APPLY } from './api-server.ts';
import { type ClusterRecord, homeOf, recordSchema } from './cluster-record.ts';
import {
  deploymentSchema,
  holds,
  INSTANCE,
  jobSchema,
  type Pod,
  podOf,
  podSchema,
  SERVING,
  setSchema,
  type StatefulSet,
  statefulSetOf,
  withData,
} from './object-schemas.ts';
import { GUIDE, idsUpTo, MAX_REPLICAS, type Plan, type Release } from './release.ts';

export type SecretFiles = Readonly<Record<string, string>>;

/** Where the secret of a token has been valid. */
interface TokenOrigin {
  /** The cluster in which the token was last declared. */
  readonly cluster: string;
  /** The revision at which a cluster first had this secret. */
  readonly since: number;
}

type Labels = Plan['labels'];
type Claimed = 'members' | 'quotas' | 'revoked';

/** The annotations of a token's Secret that hold its `TokenOrigin`. */
const DECLARED_IN = 'synod/declared-in';
const DECLARED_SINCE = 'synod/declared-since';
/** The annotation that names the TLS Secret from which a token's Secret has its CA. */
const CA_FROM = 'synod/ca-from';
const DESTINATION = 'synod/destination';
/**
 * An API server that has just started refuses all requests until it has loaded the accounts and the
 * roles (kubernetes/kubernetes#121635). `repeat` takes a minute or more for this many tries.
 */
const MAX_REFUSALS = 60;
const GROUPS = {
  configmaps: 'api',
  persistentvolumeclaims: 'api',
  pods: 'api',
  secrets: 'api',
  deployments: 'apis/apps',
  statefulsets: 'apis/apps',
  jobs: 'apis/batch',
} as const;
type Kind = keyof typeof GROUPS;

export class ReleaseObjects {
  readonly recordName: string;
  readonly home: string;
  readonly #api: ApiServer;
  readonly #release: Release;
  /** How often each request has been refused since it was last let through. */
  readonly #refusals = new Map<string, number>();

  constructor(api: ApiServer, release: Release) {
    this.recordName = `${release.name}-cluster`;
    this.home = homeOf(release);
    this.#api = api;
    this.#release = release;
  }

  async hasRecord(): Promise<boolean> {
    return (await this.#get('configmaps', this.recordName, withData)) !== undefined;
  }

  async record(): Promise<ClusterRecord> {
    const found = await this.#get('configmaps', this.recordName, withData);
    if (found === undefined)
      throw new Error(`the ConfigMap ${this.recordName} is missing: see "The record" in ${GUIDE}`);
    return { ...recordSchema.parse(found.data), version: found.metadata.resourceVersion };
  }

  async createRecord(labels: Labels): Promise<void> {
    await this.#change('POST', this.#path('configmaps'), {
      metadata: { name: this.recordName, ...keptMetadata(labels) },
    });
  }

  /** Rejects if the record has changed since this version of it was read. */
  async writeRecord({ version, ...data }: ClusterRecord): Promise<ClusterRecord> {
    const body = { metadata: { resourceVersion: version }, data };
    const written = await this.#change('PATCH', this.#path('configmaps', this.recordName), body);
    return { ...data, version: withData.parse(written).metadata.resourceVersion };
  }

  /** Adds names to a list in the record, and resolves with the whole list. */
  async claim(list: Claimed, names: readonly string[]): Promise<readonly string[]> {
    const record = await this.record();
    const former = z.array(z.string()).parse(JSON.parse(record[list] || '[]'));
    const all = [...new Set([...former, ...names])];
    if (all.length > former.length)
      await this.writeRecord({ ...record, [list]: JSON.stringify(all) });
    return all;
  }

  async keepClaims(list: Claimed, names: readonly string[]): Promise<void> {
    await this.writeRecord({ ...(await this.record()), [list]: JSON.stringify(names) });
  }

  async label(kind: 'configmaps' | 'secrets', name: string, labels: Labels): Promise<void> {
    await this.#change('PATCH', this.#path(kind, name), { metadata: keptMetadata(labels) });
  }

  /**
   * The name that this instance of the chart has had so far. Under a new alias, that is the name
   * which leaves the release as this one enters it.
   */
  async formerName(plan: Plan): Promise<string | undefined> {
    const { defaultName, labels, name, names } = plan;
    const recorded = await this.#get('configmaps', plan.nameRecord, withData);
    if (recorded !== undefined) return recorded.data['name'];
    if ((await this.statefulSet()) !== undefined) return name;
    const all = (await this.#get('configmaps', plan.namesRecord, withData))?.data['names'];
    if (all !== undefined) return all.split(' ').find((one) => !names.includes(one));
    // An old chart has recorded no names, or not all.
    const { metadata } = (await this.#get('statefulsets', defaultName, withData)) ?? {};
    if (metadata === undefined || metadata.labels[INSTANCE] !== labels[INSTANCE]) return undefined;
    const { annotations } = metadata;
    const stays = 'synod/name-record' in annotations && names.includes(defaultName);
    return 'synod/checksum' in annotations && !stays ? defaultName : undefined;
  }

  /** Throws if the name is that of a Secret which the chart has not made for a token. */
  async tokenSecret(name: string): Promise<(TokenOrigin & { token: string }) | undefined> {
    const found = await this.#get('secrets', name, withData);
    if (found === undefined) return undefined;
    const { [DECLARED_IN]: cluster, [DECLARED_SINCE]: since = 0 } = found.metadata.annotations;
    if (cluster !== undefined)
      return { token: atob(found.data['token'] ?? ''), cluster, since: Number(since) };
    throw new UsageError(
      `the Secret ${name} exists, and is not from this chart: give the token another secretName`,
    );
  }

  /**
   * Unlike a POST, a server-side apply can be restricted to a name. The Secret belongs to Helm's
   * ConfigMap of the same name, so Kubernetes deletes it when no Role names it any more.
   */
  async applyTokenSecret(
    name: string,
    files: SecretFiles,
    { cluster, since, tls }: TokenOrigin & { readonly tls: string },
    labels: Labels,
  ): Promise<void> {
    const owner = await this.#get('configmaps', name, withData);
    if (owner === undefined) throw new Error(`the ConfigMap ${name} does not exist`);
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata.uid },
    ];
    const annotations = { [DECLARED_IN]: cluster, [DECLARED_SINCE]: String(since), [CA_FROM]: tls };
    await this.#change('PATCH', this.#path('secrets', name) + APPLY, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, labels, annotations, ownerReferences },
      data: Object.fromEntries(
        Object.entries(files).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
      ),
    });
  }

  /**
   * Resolves with whether a token's Secret has changed. One that an upgrade has switched to another
   * TLS Secret stays as it is.
   */
  async renewCa(name: string, tls: string, ca: string): Promise<boolean> {
    const found = await this.#get('secrets', name, withData);
    if (found === undefined || found.data['ca.crt'] === Buffer.from(ca).toString('base64'))
      return false;
    const { annotations, resourceVersion } = found.metadata;
    if (!(DECLARED_IN in annotations) || (annotations[CA_FROM] ?? tls) !== tls) return false;
    const body = { metadata: { resourceVersion }, stringData: { 'ca.crt': ca } };
    await this.#change('PATCH', this.#path('secrets', name), body);
    return true;
  }

  /** The files have one character for each byte. */
  async secret(name: string): Promise<SecretFiles | undefined> {
    const found = await this.#get('secrets', name, withData);
    if (found === undefined) return undefined;
    return Object.fromEntries(Object.entries(found.data).map(([key, data]) => [key, atob(data)]));
  }

  async createSecret(name: string, stringData: SecretFiles, labels: Labels): Promise<void> {
    await this.#change('POST', this.#path('secrets'), {
      metadata: { name, ...keptMetadata(labels) },
      stringData,
    });
  }

  async updateSecret(name: string, stringData: SecretFiles): Promise<void> {
    await this.#change('PATCH', this.#path('secrets', name), { stringData });
  }

  async statefulSet(): Promise<StatefulSet | undefined> {
    const found = await this.#get('statefulsets', this.#release.name, setSchema);
    return found && statefulSetOf(found);
  }

  /** Empty without an archiver, and `undefined` while a former one may still run. */
  async archiverDestination(): Promise<string | undefined> {
    const found = await this.#get('deployments', `${this.#release.name}-archive`, deploymentSchema);
    if (found === undefined) return '';
    const { metadata, status } = found;
    const isSettled =
      status.observedGeneration === metadata.generation &&
      status.replicas === status.updatedReplicas;
    return isSettled ? metadata.annotations[DESTINATION] : undefined;
  }

  /** Leaves a Deployment of that name alone if it is not from this chart. */
  async deleteArchiver(): Promise<void> {
    const name = `${this.#release.name}-archive`;
    const found = await this.#get('deployments', name, deploymentSchema);
    if (found === undefined || !(DESTINATION in found.metadata.annotations)) return;
    const preconditions = { uid: found.metadata.uid };
    await this.#request('DELETE', this.#path('deployments', name), { preconditions });
  }

  async hasVolumes(): Promise<boolean> {
    for (const id of idsUpTo(MAX_REPLICAS)) {
      const name = `data-${this.#release.name}-${id}`;
      if ((await this.#get('persistentvolumeclaims', name, withData)) !== undefined) return true;
    }
    return false;
  }

  async pods(): Promise<readonly Pod[]> {
    const pods: Pod[] = [];
    for (const id of idsUpTo(MAX_REPLICAS)) {
      const name = `${this.#release.name}-${id}`;
      const found = await this.#get('pods', name, podSchema);
      if (found !== undefined) pods.push(podOf(id, name, found));
    }
    return pods;
  }

  async setServing(pods: readonly Pod[], isServing: boolean): Promise<void> {
    const body = { metadata: { labels: { [SERVING]: String(isServing) } } };
    for (const pod of pods) {
      if (pod.isServing !== isServing)
        await this.#change('PATCH', this.#path('pods', pod.name), body);
    }
  }

  /** Rejects if the disruption budget forbids it. */
  async evict({ name, uid }: Pod): Promise<void> {
    await this.#change('POST', this.#path('pods', name, 'eviction'), {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
      deleteOptions: { preconditions: { uid } },
    });
  }

  /** Ignores the disruption budget. Rejects if the pod has changed, as by becoming ready. */
  async deletePod({ name, uid, version }: Pod): Promise<void> {
    const preconditions = { uid, resourceVersion: version };
    await this.#change('DELETE', this.#path('pods', name), { preconditions });
  }

  async hasJobFailed(name: string): Promise<boolean> {
    const found = await this.#get('jobs', name, jobSchema);
    return found !== undefined && holds(found, 'Failed');
  }

  /** Begins to delete a Job. Resolves with whether the Job and its pods are gone. */
  async deleteJob(name: string): Promise<boolean> {
    const options = { propagationPolicy: 'Foreground' };
    return (await this.#request('DELETE', this.#path('jobs', name), options)) === undefined;
  }

  #path(kind: Kind, ...rest: readonly string[]): string {
    return ['', GROUPS[kind], 'v1/namespaces', this.#release.namespace, kind, ...rest].join('/');
  }

  async #get<T>(kind: Kind, name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const found = await this.#request('GET', this.#path(kind, name));
    return found === undefined ? undefined : schema.parse(found);
  }

  async #change(method: string, path: string, body: object): Promise<unknown> {
    const changed = await this.#request(method, path, body);
    if (changed === undefined) throw new Error(`${method} ${path}: not found`);
    return changed;
  }

  /** Resolves with `undefined` if there is no such object. */
  async #request(method: string, path: string, body?: object): Promise<unknown> {
    const { status, text } = await this.#api(method, path, body);
    const request = `${method} ${path}`;
    const isRefused = status === 401 || status === 403;
    if (isRefused) this.#refusals.set(request, (this.#refusals.get(request) ?? 0) + 1);
    else this.#refusals.delete(request);
    if (status === 404) return undefined;
    if (status < 300) return JSON.parse(text);
    const problem = `${request}: ${status} ${text.trim()}`;
    if (!isRefused || Math.max(...this.#refusals.values()) < MAX_REFUSALS) throw new Error(problem);
    throw new UsageError(
      `the API server keeps refusing ${problem}`,
      'a Job loses its rights when Helm stops waiting, or begins another command',
    );
  }
}

/** Argo CD takes an object with a release's labels for one that has left its manifests. */
function keptMetadata(labels: Labels) {
  const annotations = {
    'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  };
  return { labels, annotations };
}
