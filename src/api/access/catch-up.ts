/**
 * Lets a request wait until this replica has applied all that was acknowledged before it came. A
 * follower applies a change of a token a moment after its admin has got the response, so it must catch
 * up before it refuses anybody.
 *
 * Strangers wait here too. So all who wait share one read, their number is bounded, and so is their
 * time: a replica that cannot reach a leader judges by what it knows.
 */
import type { ReplicaApi } from '../../host/api.ts';
import type { Intake } from '../intake.ts';

/** Two round trips on a link with 400 ms each way fit in this time. */
const DEADLINE_MS = 2000;
const READ = {
  consistency: 'linearizable',
  deadlineMs: DEADLINE_MS,
  requiresLeader: true,
} as const;
export const MAX_WAITING_REQUESTS = 1024;

export class CatchUp {
  readonly #replica: Pick<ReplicaApi, 'read'>;
  readonly #intake: Intake;
  #served: (() => void)[] = [];
  /** They came after the current read began, so it may be too old for them. */
  #next: (() => void)[] = [];

  constructor(replica: Pick<ReplicaApi, 'read'>, intake: Intake) {
    this.#replica = replica;
    this.#intake = intake;
  }

  /** Calls `done` once, perhaps at once. */
  wait(done: () => void): void {
    if (this.#served.length + this.#next.length >= MAX_WAITING_REQUESTS) return done();
    this.#next.push(done);
    if (this.#served.length === 0) this.#read();
  }

  #read(): void {
    this.#served = this.#next.splice(0);
    this.#replica.read(READ, (grant) => {
      const over = this.#served.splice(0);
      if (grant.type === 'refused') over.push(...this.#next.splice(0));
      if (this.#next.length > 0) this.#read();
      for (const done of over) this.#intake.run(this, done);
    });
  }
}
