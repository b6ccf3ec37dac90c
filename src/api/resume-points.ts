/**
 * Keeps idle watches resumable. A client resumes after the last revision that it received. If only
 * unwatched keys change, that revision eventually drops out of the history, although the client has
 * missed nothing. So the HTTP port sends it a newer revision before that happens. etcd's clients
 * expect no such message, and rely on storage/engine/history-gap.ts instead.
 */
import type { ReplicaApi } from '../host/api.ts';
import type { Steps, Turns } from './admission/turns.ts';

export interface Resumable {
  /** The revision after which the client would resume its watch. */
  readonly resumePoint: number;
  /**
   * Whether the last event had no id. The rest of a large revision may hold nothing for this
   * client, which then needs a bookmark to learn that the revision is complete.
   */
  readonly isMidRevision: boolean;
  /** Sends the client the watch's progress. Called repeatedly while `resumePoint` nears expiry. */
  renewResumePoint(): void;
}

const CHECK_MS = 200;

export class ResumePoints {
  readonly #replica: Pick<ReplicaApi, 'store' | 'clusterTimeMs'>;
  readonly #turns: Turns;
  readonly #watches = new Set<Resumable>();
  #isScheduled = false;

  constructor(replica: Pick<ReplicaApi, 'store' | 'clusterTimeMs'>, turns: Turns) {
    this.#replica = replica;
    this.#turns = turns;
  }

  add(watch: Resumable): void {
    this.#watches.add(watch);
    this.#schedule();
  }

  delete(watch: Resumable): void {
    this.#watches.delete(watch);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#watches.size === 0) return;
    this.#isScheduled = true;
    const again = (): void => {
      this.#isScheduled = false;
      this.#schedule();
    };
    setTimeout(() => this.#turns.run(this.#check(), again), CHECK_MS).unref();
  }

  *#check(): Steps<void> {
    const aging = this.#replica.store?.agingRevision(this.#replica.clusterTimeMs()) ?? 0;
    for (const watch of this.#watches) {
      if (watch.resumePoint >= aging && !watch.isMidRevision) continue;
      watch.renewResumePoint();
      yield;
    }
  }
}
