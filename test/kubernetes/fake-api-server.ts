/** The part of Kubernetes' API that the chart's programs use, with its preconditions. */
import { z } from 'zod';
import type { ApiResponse } from '../../src/kubernetes/api-server.ts';
import type { ModelCluster, ModelPod } from './model-cluster.ts';

const texts = z.record(z.string(), z.string());
const bodySchema = z
  .object({
    metadata: z
      .object({ name: z.string(), resourceVersion: z.string(), labels: texts, annotations: texts })
      .partial(),
    data: texts,
    stringData: texts,
    preconditions: texts,
    deleteOptions: z.object({ preconditions: texts }),
  })
  .partial();
type Body = z.infer<typeof bodySchema>;

/** An object, or the status of a refusal. */
type Result = object | number;

const ANY = { uid: '', resourceVersion: '' };

export class FakeApiServer {
  set: { readonly replicas: number; readonly image: string; readonly checksum: string } | undefined;
  /** Of the StatefulSet and its pods. */
  labels: Record<string, string> = {};
  /** What the last upgrade has recorded as the names of the release's clusters. */
  names: string | undefined;
  readonly secrets = new Map<string, Record<string, string>>();
  /** The destination of the archiver's Deployment, and that of its pod, which follows later. */
  readonly archiver = { wanted: '', running: '' };
  /** A function that ends each Job. */
  readonly jobs = new Map<string, () => void>();
  /** The status with which a request is refused, if it is. */
  refusal: (path: string) => number | undefined = () => undefined;
  readonly #cluster: ModelCluster;
  readonly #annotations = new Map<string, object>();
  #recordData: Record<string, string> | undefined;
  #recordVersion = 0;

  constructor(cluster: ModelCluster) {
    this.#cluster = cluster;
  }

  get record(): Record<string, string> | undefined {
    return this.#recordData;
  }

  set record(next: Record<string, string> | undefined) {
    // As in Kubernetes, a write that changes nothing makes no new version.
    if (JSON.stringify(next) !== JSON.stringify(this.#recordData)) this.#recordVersion += 1;
    this.#recordData = next;
  }

  respond(method: string, path: string, body: object = {}): ApiResponse {
    const [kind = '', name = ''] = path.replace(/.*namespaces\/\w+\/|\?.*/g, '').split('/');
    const result = this.refusal(path) ?? this.#route(method, kind, name, bodySchema.parse(body));
    return { status: typeof result === 'number' ? result : 200, text: JSON.stringify(result) };
  }

  #route(method: string, kind: string, name: string, body: Body): Result {
    const id = Number(name.at(-1));
    switch (kind) {
      case 'configmaps':
        if (name.startsWith('token-')) return { metadata: ANY };
        if (name === 'names')
          return this.names === undefined ? 404 : { metadata: ANY, data: { names: this.names } };
        return name === 'name' ? 404 : this.#record(method, body);
      case 'deployments': {
        const { running, wanted } = this.archiver;
        if (method === 'DELETE') this.archiver.wanted = '';
        return {
          metadata: { ...ANY, annotations: { 'synod/destination': wanted } },
          status: { replicas: running === wanted ? 1 : 2, updatedReplicas: 1 },
        };
      }
      case 'pods':
        return this.#pod(method, this.#cluster.pods.get(id), body);
      case 'secrets':
        return this.#secret(body.metadata?.name ?? name, body);
      case 'persistentvolumeclaims':
        return this.#cluster.volumes.has(id) ? { metadata: ANY } : 404;
      case 'jobs':
        if (method === 'GET') return { status: {} };
        this.jobs.get(name)?.();
        return this.jobs.delete(name) ? {} : 404;
      default:
        if (this.set === undefined || name !== 'synod') return 404;
        return {
          metadata: {
            ...ANY,
            generation: 1,
            labels: this.labels,
            annotations: { 'synod/checksum': this.set.checksum, 'synod/name-record': 'name' },
          },
          spec: {
            ...this.set,
            volumeClaimTemplates: [{ spec: { resources: { requests: { storage: '1536Mi' } } } }],
          },
          status: { observedGeneration: 1, updateRevision: this.set.image },
        };
    }
  }

  #record(method: string, { data, metadata }: Body): Result {
    if (method === 'POST' && this.record !== undefined) return 409;
    if (method !== 'POST' && this.record === undefined) return 404;
    if (Number(metadata?.resourceVersion ?? this.#recordVersion) !== this.#recordVersion)
      return 409;
    const next = { ...this.record, ...data };
    this.record = next;
    return { metadata: { ...ANY, resourceVersion: `${this.#recordVersion}` }, data: next };
  }

  #secret(name: string, { data, metadata, stringData }: Body): Result {
    if (data !== undefined) {
      this.secrets.set(
        name,
        Object.fromEntries(Object.entries(data).map(([key, text]) => [key, atob(text)])),
      );
      this.#annotations.set(name, metadata?.annotations ?? {});
    }
    if (stringData !== undefined)
      this.secrets.set(name, { ...this.secrets.get(name), ...stringData });
    const files = this.secrets.get(name);
    if (files === undefined) return 404;
    const encoded = Object.entries(files).map(([key, text]) => [key, btoa(text)]);
    return {
      metadata: { ...ANY, annotations: this.#annotations.get(name) },
      data: Object.fromEntries(encoded),
    };
  }

  #pod(method: string, pod: ModelPod | undefined, body: Body): Result {
    if (pod === undefined) return 404;
    const version = JSON.stringify(pod);
    const { resourceVersion = version, uid = pod.uid } =
      (body.deleteOptions ?? body).preconditions ?? {};
    if (uid !== pod.uid || resourceVersion !== version) return 409;
    if (method === 'PATCH') pod.isServing = body.metadata?.labels?.['synod/serving'] === 'true';
    // There is no disruption budget here, so that it cannot cover for a mistake of the hook.
    else if (method !== 'GET') this.#terminate(pod);
    const statuses = (name: string, stage: string) => [
      { name, state: pod.stage === stage ? { running: {} } : {} },
    ];
    return {
      metadata: {
        uid,
        resourceVersion,
        labels: {
          ...this.labels,
          'controller-revision-hash': pod.image,
          'synod/serving': `${pod.isServing}`,
        },
        ...(pod.isTerminating && { deletionTimestamp: 'now' }),
      },
      spec: { volumes: [] },
      status: {
        conditions: [{ type: 'Ready', status: pod.isReady ? 'True' : 'False' }],
        initContainerStatuses: statuses('volume', 'preparing'),
        containerStatuses: statuses('synod', 'running'),
      },
    };
  }

  #terminate(pod: ModelPod): void {
    const cluster = this.#cluster;
    const down = [...cluster.members.keys()].filter((id) => !cluster.votes(id));
    // old-cluster.test.ts checks when a cluster below level 9 may stop.
    const mustServe = this.record?.['phase'] === 'running' && cluster.level >= 9;
    if (mustServe && cluster.votes(pod.id) && down.length > 0)
      cluster.violations.push(`${pod.id} was stopped while ${down.join()} was down`);
    pod.isTerminating = true;
  }
}
