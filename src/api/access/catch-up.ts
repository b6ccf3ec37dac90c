/**
 * Lets a request wait until this replica has applied everything acknowledged before it arrived. A
 * follower applies a token change just after the admin gets the response, so it must catch up
 * before it denies a request.
 *
 * Unauthenticated requests wait here too. So all waiters share one read, and both their number and
 * their wait are bounded: a replica that cannot reach a leader decides from its own state.
 */
import type { ReplicaApi } from '../../host/api.ts';
import type { FairQueue } from '../admission/fair-queue.ts';

/** Timeout for catching up. Enough for two round trips on a link with 400 ms each way. */
const DEADLINE_MS = 2000;
const READ = {
  consistency: 'linearizable',
  deadlineMs: DEADLINE_MS,
  requiresLeader: true,
} as const;
export const MAX_WAITING_REQUESTS = 1024;

type Done = (hasFailed: boolean) => void;

export class CatchUp {
  readonly #replica: Pick<ReplicaApi, 'read'>;
  readonly #intake: FairQueue;
  #served: Done[] = [];
  /** Requests waiting for the next catch-up read. The one in flight began before they arrived. */
  #next: Done[] = [];

  constructor(replica: Pick<ReplicaApi, 'read'>, intake: FairQueue) {
    this.#replica = replica;
    this.#intake = intake;
  }

  /** Calls `done` once, perhaps synchronously, when this replica has caught up or given up. */
  wait(done: Done): void {
    if (this.#served.length + this.#next.length >= MAX_WAITING_REQUESTS) return done(true);
    this.#next.push(done);
    if (this.#served.length === 0) this.#read();
  }

  #read(): void {
    this.#served = this.#next.splice(0);
    this.#replica.read(READ, (grant) => {
      const over = this.#served.splice(0);
      const hasFailed = grant.type === 'refused';
      if (hasFailed) over.push(...this.#next.splice(0));
      if (this.#next.length > 0) this.#read();
      for (const done of over) this.#intake.run(this, () => done(hasFailed));
    });
  }
}
