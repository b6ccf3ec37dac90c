/** A model of a release's pods, volumes and replicas. It notes each broken promise of the chart. */
import { idsUpTo } from '../../src/kubernetes/release.ts';
import type { View } from '../../src/kubernetes/replicas.ts';
import { emptyAccess, type ModelAccess } from './model-access.ts';

export interface ModelPod {
  readonly id: number;
  readonly uid: string;
  /**
   * With the image `deaf`, a replica runs and reaches no peer. With `hidden`, it is ready, but no Job
   * reaches it. With `crashing`, it does not run. `old` is 0.9.0.
   */
  readonly image: string;
  stage: 'pending' | 'preparing' | 'running' | 'crashing';
  isTerminating: boolean;
  isServing: boolean;
  /** The result of the last probe, which may be outdated. */
  isReady: boolean;
}

/** The cluster that each folder belongs to. */
interface ModelVolume {
  replica?: string | undefined;
  staged?: string | undefined;
  readonly aside: string[];
}

export class ModelCluster {
  readonly pods = new Map<number, ModelPod>();
  readonly volumes = new Map<number, ModelVolume>();
  readonly violations: string[] = [];
  /** The clusters that have ever run. `members` are those of the last. */
  readonly started: string[] = [];
  members = new Map<number, 'voter' | 'joining'>();
  /** Below 9, a replica works only with those of its own version, and a new quorum raises it. */
  level = 9;
  isAccessOff = false;
  access = emptyAccess();
  /** What a restore brings back. By default, the last state. */
  archived: ModelAccess | undefined;
  /** What the replicas say to a trial of credentials. */
  objection: string | undefined;

  get id(): string {
    return this.started.at(-1) ?? '';
  }

  volumeOf(id: number): ModelVolume {
    const volume = this.volumes.get(id) ?? { aside: [] };
    this.volumes.set(id, volume);
    return volume;
  }

  start(pod: ModelPod): void {
    const { replica } = this.volumeOf(pod.id);
    if (replica !== undefined && replica !== this.id) {
      if (this.started.includes(replica)) this.violations.push(`${replica} runs again`);
      const isOldRunning = [...this.pods.values()].some(
        ({ id, stage }) => stage === 'running' && this.volumeOf(id).replica !== undefined,
      );
      if (isOldRunning) this.violations.push('two clusters run');
      this.started.push(replica);
      this.access = {
        ...structuredClone(this.archived ?? this.access),
        writes: this.access.writes,
      };
      this.members = new Map([[pod.id, 'voter']]);
    }
    pod.stage = pod.image === 'crashing' ? 'crashing' : 'running';
  }

  votes(id: number): boolean {
    return this.#isUp(id) && this.members.get(id) === 'voter';
  }

  /** What the leader does by itself: it readmits an empty member, and promotes a joining one. */
  advance(id: number): void {
    const upgraded = [...this.members.keys()].filter(
      (one) => this.#answers(one) && !this.#isOld(one),
    );
    if (this.level < 9 && 2 * upgraded.length > this.members.size) this.level = 10;
    if (!this.#hasQuorum() || !this.members.has(id) || !this.#answers(id)) return;
    const volume = this.volumeOf(id);
    this.members.set(id, volume.replica === undefined ? 'joining' : 'voter');
    volume.replica ??= this.id;
  }

  viewOf(replica: number): View {
    const ready = this.votes(replica) && this.#hasQuorum();
    const members = [...this.members].map(([id, role]) => ({
      id,
      role,
      reachable: this.#isUp(id),
      version: this.#isOld(id) ? '0.9.0' : '0.10.0',
    }));
    const quorum = Math.floor(members.length / 2) + 1;
    return {
      replica,
      ready,
      reasons: [],
      warningCodes: this.isAccessOff ? [{ code: 'access_off', values: {}, text: '' }] : [],
      leader: ready ? 2 : null,
      level: this.level,
      quorums: { phase1: quorum, phase2: quorum },
      members,
    };
  }

  /** Adds or removes one member. Returns false if there is nothing left to do. */
  changeMember(count: number): boolean {
    if (!this.#hasQuorum() || !idsUpTo(count).every((id) => this.#answers(id)))
      throw new Error('a replica does not answer');
    const added = idsUpTo(count).find((id) => !this.members.has(id));
    const removed = [...this.members.keys()].find((id) => id > count);
    if (added !== undefined) this.members.set(added, 'joining');
    else if (removed === undefined) return false;
    else {
      if (this.pods.get(removed)?.isServing) this.violations.push(`${removed} still has clients`);
      this.members.delete(removed);
    }
    return true;
  }

  #answers(id: number): boolean {
    const pod = this.pods.get(id);
    return pod?.stage === 'running' && pod.image !== 'deaf' && !pod.isTerminating;
  }

  #isUp(id: number): boolean {
    if (this.level !== 9 && this.#isOld(id) !== this.level < 9) return false;
    return this.#answers(id) && this.members.has(id) && this.volumeOf(id).replica === this.id;
  }

  #isOld(id: number): boolean {
    return this.pods.get(id)?.image === 'old';
  }

  #hasQuorum(): boolean {
    const voters = [...this.members].filter(([, role]) => role === 'voter');
    return 2 * voters.filter(([id]) => this.#isUp(id)).length > voters.length;
  }
}
