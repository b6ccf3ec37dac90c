/**
 * Helm, the controllers and the kubelet around the real hooks and init containers. Any of these
 * programs may be killed wherever it waits. A request may fail before it takes effect or after, and
 * a write of the record may arrive much later.
 */
import { messageOf } from '../../src/runtime/errors.ts';
import { runAfterHook } from '../../src/kubernetes/after-hook.ts';
import { runApplyJob } from '../../src/kubernetes/apply-job.ts';
import { runBeforeHook } from '../../src/kubernetes/before-hook.ts';
import type { DeclaredToken } from '../../src/kubernetes/declarations.ts';
import type { Hook } from '../../src/kubernetes/hook.ts';
import { ReleaseObjects } from '../../src/kubernetes/release-objects.ts';
import type { Plan } from '../../src/kubernetes/release.ts';
import { type Replicas, unready } from '../../src/kubernetes/replicas.ts';
import { type Pace, repeat } from '../../src/kubernetes/steps.ts';
import { prepareVolume } from '../../src/kubernetes/volume-preparation.ts';
import type { Volume } from '../../src/kubernetes/volume.ts';
import { FakeApiServer } from './fake-api-server.ts';
import { accessCalls } from './model-access.ts';
import { ModelCluster, type ModelPod } from './model-cluster.ts';
import { Scheduler } from './scheduler.ts';

export interface Command extends Partial<Plan['restore']> {
  readonly image?: string;
  readonly replicas?: number;
  readonly isRollback?: boolean;
  /** Helm stops waiting for a hook after this many steps, and leaves its Job running. */
  readonly timeoutSteps?: number;
  /** Or as soon as this holds. */
  readonly endsAt?: () => boolean;
  /** `--wait`, with an application that needs the Service and its tokens. */
  readonly waits?: boolean;
  /** After a refused upgrade, Helm does not know of the archiver, and leaves it running. */
  readonly leavesArchiver?: boolean;
  readonly tokens?: readonly string[];
  /** Those of `tokens` that have a service account, and no Secret. */
  readonly accounts?: readonly string[];
  readonly rules?: DeclaredToken['rules'];
  readonly quotas?: readonly string[];
  readonly members?: Plan['members'];
  readonly archive?: string;
  readonly size?: string;
  readonly pauseFor?: string;
  readonly settings?: Plan['settings'];
}

export const PLAN: Plan = {
  name: 'synod',
  namespace: 'default',
  settings: {},
  replicas: 3,
  checksum: '',
  isRollback: false,
  restore: { from: '', to: '', replaces: '' },
  pauseFor: '',
  auth: { name: 'auth', isGenerated: false },
  tls: { name: 'tls', isGenerated: false, hosts: [] },
  defaultName: 'synod',
  nameRecord: 'name',
  names: ['synod'],
  namesRecord: 'names',
  labels: {},
  storage: { size: '1.5Gi', className: '' },
  archive: { to: '', name: '' },
  tokens: {},
  quotas: [],
  members: {},
  otherJobs: ['synod-apply', 'synod-after'],
  timeoutSeconds: 1,
};
const LARGEST_SIZE = 5;

interface Job {
  outcome: string;
  readonly restart: () => void;
}

const tokenOf = (name: string, { accounts = [], rules = [] }: Command) => ({
  name,
  ...(!accounts.includes(name) && { secretName: `token-${name}` }),
  rules,
  ratePerSecond: undefined,
  bytesPerSecond: undefined,
});

function planOf(command: Command): Plan {
  const {
    archive = '',
    from = '',
    members = {},
    quotas = [],
    replaces = '',
    to = '',
    tokens = [],
  } = command;
  const plan = {
    ...PLAN,
    replicas: command.replicas ?? 3,
    restore: { from, to, replaces },
    pauseFor: command.pauseFor ?? '',
    settings: command.settings ?? {},
    storage: { ...PLAN.storage, size: command.size ?? PLAN.storage.size },
    archive: { to: archive, name: archive && `chart:${archive}` },
    tokens: Object.fromEntries(tokens.map((name) => [name, tokenOf(name, command)])),
    quotas: quotas.map((prefix) => ({ prefix, maxKeys: 1, maxBytes: null })),
    members,
  };
  return { ...plan, checksum: JSON.stringify([plan, command.image]) };
}

export class ModelRelease {
  readonly cluster = new ModelCluster();
  readonly api = new FakeApiServer(this.cluster);
  readonly scheduler: Scheduler;
  /** Everything that the programs have said. */
  readonly log: string[] = [];
  /** For each cluster, the secrets that were valid when the Service first had a ready pod. */
  readonly tokensAtOpening = new Map<string, readonly unknown[]>();
  /** All that a Secret has ever held. */
  readonly knownSecrets = new Set<string | undefined>();
  restartsJobs = true;
  /** The clusters that have had a voter for each pod. */
  readonly #complete = new Set<string>();
  readonly #jobs = new Set<Job>();
  readonly #lateWrites: (() => void)[] = [];
  #serial = 0;

  constructor(seed: number) {
    this.scheduler = new Scheduler(seed);
    this.api.secrets.set('auth', {}).set('tls', {});
  }

  /** Resolves with `done`, `timed out`, or the error of a hook. */
  async helm(command: Command = {}): Promise<string> {
    const { api, cluster } = this;
    const { image = 'a', isRollback = false, timeoutSteps = 40_000, tokens = [] } = command;
    const plan = planOf(command);
    const { checksum, replicas } = plan;
    const until = async (outcome: () => string): Promise<string> => {
      for (let step = 0; step < timeoutSteps && !outcome() && !command.endsAt?.(); step += 1)
        await this.pass(1);
      return outcome() || 'timed out';
    };
    const before = this.#startJob('synod-before', runBeforeHook, { ...plan, isRollback });
    const outcome = await until(() => before.outcome);
    if (outcome !== 'done') return outcome;
    const isReplaced = !isRollback && plan.restore.replaces === cluster.id;
    if (!isReplaced && [...cluster.members.keys()].some((id) => id > replicas))
      cluster.violations.push('the pod of a member is stopped');
    if (api.jobs.has('synod-apply')) cluster.violations.push('Helm cannot change a Job');
    api.set = { checksum, image, replicas };
    for (const name of command.accounts ?? [])
      if (tokens.includes(name)) api.secrets.delete(`token-${name}`);
    if (!command.leavesArchiver) api.archiver.wanted = plan.archive.name;
    this.#startJob('synod-apply', runApplyJob, plan);
    const isUp = (): boolean =>
      this.#isOpen && tokens.every((name) => api.secrets.has(`token-${name}`));
    if (command.waits && (await until(() => (isUp() ? 'up' : ''))) !== 'up') return 'timed out';
    const after = this.#startJob('synod-after', runAfterHook, plan);
    return until(() => after.outcome);
  }

  uninstall(): void {
    this.api.set = undefined;
    this.api.jobs.get('synod-apply')?.();
    for (const pod of this.cluster.pods.values()) this.#remove(pod);
  }

  loseVolumes(...ids: readonly number[]): void {
    for (const pod of this.cluster.pods.values()) if (ids.includes(pod.id)) this.#remove(pod);
    for (const id of ids) this.cluster.volumes.delete(id);
  }

  async pass(steps: number): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      this.#advancePod(1 + this.scheduler.below(LARGEST_SIZE));
      if (this.scheduler.oneIn(20)) this.#lateWrites.shift()?.();
      for (const job of this.#jobs)
        if (this.scheduler.oneIn(150) && this.restartsJobs) job.restart();
      this.#advanceArchiver();
      this.#watchService();
      await this.scheduler.step();
      for (const files of this.api.secrets.values()) this.knownSecrets.add(files['token']);
    }
  }

  get #isOpen(): boolean {
    return [...this.cluster.pods.values()].some(
      (pod) => pod.isServing && pod.isReady && !pod.isTerminating,
    );
  }

  #watchService(): void {
    const { access, id, members, violations } = this.cluster;
    const voters = [...members.values()].filter((role) => role === 'voter');
    if (voters.length === this.api.set?.replicas) this.#complete.add(id);
    if (!this.#isOpen || this.tokensAtOpening.has(id)) return;
    if (this.api.record?.['phase'] === 'growing') violations.push('a growing cluster has clients');
    if (!this.#complete.has(id)) violations.push('the Service opens before all voters have joined');
    this.tokensAtOpening.set(
      id,
      [...access.tokens.values()].map((one) => one.declaredSecret),
    );
  }

  #advanceArchiver(): void {
    const { archiver } = this.api;
    if (archiver.running !== '') this.cluster.access.destinations.add(archiver.running);
    if (this.scheduler.oneIn(100)) archiver.running = archiver.wanted;
  }

  #startJob(name: string, program: (hook: Hook) => Promise<void>, plan: Plan): Job {
    const connect = (): Promise<Replicas> => Promise.resolve(this.#replicas(job));
    const end = (): void => {
      this.scheduler.kill(job);
      this.#jobs.delete(job);
    };
    const job: Job = {
      outcome: '',
      restart: () => {
        this.scheduler.kill(job);
        void program({ plan, connect, objects: this.#objects(job), pace: this.#pace(job) })
          .then(() => 'done', messageOf)
          .then((outcome) => (job.outcome = outcome))
          .then(end);
      },
    };
    this.api.jobs.get(name)?.();
    this.api.jobs.set(name, end);
    this.#jobs.add(job);
    job.restart();
    return job;
  }

  #advancePod(id: number): void {
    const { api, cluster, scheduler } = this;
    const pod = cluster.pods.get(id);
    const { image = '', replicas = 0 } = api.set ?? {};
    if (pod === undefined) {
      const flags = { isReady: false, isServing: true, isTerminating: false };
      if (id <= replicas)
        cluster.pods.set(id, { id, image, uid: `${this.#serial++}`, stage: 'pending', ...flags });
    } else if (pod.isTerminating) {
      if (scheduler.oneIn(4)) this.#remove(pod);
    } else if (id > replicas) pod.isTerminating = true;
    else if (pod.stage === 'pending' || (pod.stage === 'preparing' && scheduler.oneIn(15)))
      this.#prepare(pod);
    else if (scheduler.oneIn(4)) cluster.advance(id);
    else pod.isReady = cluster.viewOf(id).ready;
  }

  #remove(pod: ModelPod): void {
    this.scheduler.kill(pod);
    this.cluster.pods.delete(pod.id);
  }

  #prepare(pod: ModelPod): void {
    this.scheduler.kill(pod);
    pod.stage = 'preparing';
    const [objects, volume] = [this.#objects(pod), this.#volume(pod)];
    void repeat(this.#pace(pod), () => prepareVolume(objects, volume, pod.id))
      .then(() => this.scheduler.turnOf(pod))
      .then(() => this.cluster.start(pod));
  }

  #pace(owner: object): Pace {
    return {
      say: (line) => this.log.push(line),
      sleep: () => this.scheduler.turnOf(owner),
      isOverdue: () => false,
    };
  }

  #objects(owner: object): ReleaseObjects {
    const { scheduler } = this;
    return new ReleaseObjects(async (method, path, body) => {
      const respond = () => this.api.respond(method, path, body);
      const isWrite = method !== 'GET';
      if (isWrite || scheduler.oneIn(4)) await scheduler.turnOf(owner);
      if (!scheduler.oneIn(isWrite ? 4 : 100)) return respond();
      if (isWrite && path.includes('configmaps')) this.#lateWrites.push(respond);
      else if (scheduler.oneIn(2)) respond();
      throw new Error('no response');
    }, PLAN);
  }

  #replicas(owner: object): Replicas {
    const { cluster, scheduler } = this;
    const viewOf = (id: number) =>
      cluster.pods.get(id)?.image === 'hidden' ? unready('no response') : cluster.viewOf(id);
    return {
      ...accessCalls(async (use) => {
        await scheduler.turnOf(owner);
        if (![...cluster.pods.keys()].some((id) => viewOf(id).ready)) throw new Error('no leader');
        const result = use(cluster.access);
        if (scheduler.oneIn(20)) throw new Error('no response');
        return result;
      }),
      viewOf: (id) => Promise.resolve(viewOf(id)),
      tryCredentials: () => Promise.resolve(cluster.objection),
      applyMembers: async (count, settings) => {
        while (cluster.changeMember(count)) await scheduler.turnOf(owner);
        const { members } = cluster.access;
        for (const [id, own] of Object.entries(settings ?? {}))
          members[id] = { ...members[id], ...own };
      },
    };
  }

  #volume(pod: ModelPod): Volume {
    const folders = this.cluster.volumeOf(pod.id);
    return {
      clusterIn: (folder) => folders[folder],
      lacks: () => false,
      copiedFrom: () => undefined,
      isServing: () => pod.isServing,
      setAside: () => {
        folders.aside.push(folders.replica ?? '');
        folders.replica = undefined;
        return 'aside';
      },
      useStaged: () => Object.assign(folders, { replica: folders.staged, staged: undefined }),
      stage: async ({ from }) => {
        folders.staged = undefined;
        if (pod.isServing) this.log.push('staged while serving');
        await this.scheduler.turnOf(pod);
        if (from === 'missing') throw new Error('not restored');
        folders.staged = `${from || 'empty'}-${this.#serial++}`;
        const { access, archived = access, id } = this.cluster;
        const source = { sourceCluster: id, sourceRevision: `${archived.writes}` };
        return { cluster: folders.staged, warning: '', ...source };
      },
    };
  }
}
