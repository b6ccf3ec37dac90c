// A work queue with delays, retries and dead jobs. docs/guide/recipes.md says what it promises.
//
//   NAME/due/TIME/ATTEMPTS/ID  the payload. Keys sort by time, so the first one is the next job
//   NAME/ids/ID                exists until a day after the job is done, to refuse duplicates
//   NAME/dead/ID               the payload of a job that has no attempts left; `ids` has its error
//
// A worker takes a job by moving it to the time at which the attempt expires. If the worker dies,
// the job becomes due again by itself, so nobody has to search for abandoned jobs.
import { type Action, type Client, UnknownOutcome } from 'synod/client';

export interface Job {
  readonly id: string;
  readonly payload: string;
  /** Counts from 1. */
  readonly attempt: number;
  /** A guard that holds until the job is taken again or ends. `revision` grows with each attempt. */
  readonly fence: { readonly key: string; readonly revision: number };
  /** Aborts after `attemptMs`, when another worker may take the job. */
  readonly signal: AbortSignal;
}

/** Does a job, and returns the writes to commit with it. Throws to have the job retried. */
export type Handler = (job: Job) => Promise<readonly Action[] | undefined>;

/** `late`: the job was taken from this worker, whose writes were discarded. */
export type Outcome = 'idle' | 'done' | 'retry' | 'dead' | 'late';

const DEFAULTS = { attempts: 5, attemptMs: 30_000, backoffMs: 1_000 };
const DAY_MS = 86_400_000;
const CLOCK_MS = 3_650 * DAY_MS;
/** How far the queue's clock may fall behind. A replica tells its time in whole seconds. */
const LAG_MS = 2_000;

export class WorkQueue {
  readonly #store: Client;
  readonly #name: string;
  readonly #options: typeof DEFAULTS;

  constructor(store: Client, name: string, options: Partial<typeof DEFAULTS> = {}) {
    this.#store = store;
    this.#name = name;
    this.#options = { ...DEFAULTS, ...options };
    for (const [option, value] of Object.entries(this.#options))
      if (!Number.isInteger(value) || value < 0)
        throw new RangeError(`${option} must be a whole number`);
  }

  /** Adds a job unless its id is known, so it is safe to call again after any error. */
  async add(id: string, payload: string, delayMs = 0): Promise<void> {
    await this.#store.transaction({ then: [await this.addition(id, payload, delayMs)] });
  }

  /** Like `add`, but returns an action for a transaction of your own. */
  async addition(id: string, payload: string, delayMs = 0): Promise<Action> {
    if (!id) throw new TypeError('a job needs an id');
    const key = `${this.#name}/ids/${id}`;
    const due = `${this.#dueAt((await this.#now()) + delayMs)}/0/${id}`;
    return { op: 'txn', if: [{ key, exists: false }], then: [put(key, ''), put(due, payload)] };
  }

  /** Takes the next job that is due, if there is one, and makes one attempt at it. */
  async runNext(handle: Handler): Promise<Outcome> {
    const { attemptMs, attempts } = this.#options;
    // A worker that loses the race for the first job picks among a few more, to avoid the others.
    for (let limit = 1; ; limit = Math.min(2 * limit, 32)) {
      const now = await this.#now();
      const range = { prefix: `${this.#name}/due/`, end: this.#dueAt(now + 1) };
      const items = await this.#store.list(range, { limit }).toArray();
      const item = items[Math.floor(Math.random() * items.length)];
      if (item === undefined) return 'idle';

      const [, made, ...id] = item.key.slice(range.prefix.length).split('/');
      const job = { id: id.join('/'), payload: item.text, attempt: Number(made) + 1 };
      const fence = { key: item.key, revision: item.revision };
      if (job.attempt > attempts) return this.#bury({ ...job, fence }, 'the last attempt expired');

      // The attempt is counted before it runs, so a job that kills its workers also ends up dead.
      const key = `${this.#dueAt(now + attemptMs)}/${job.attempt}/${job.id}`;
      const signal = AbortSignal.timeout(attemptMs);
      const revision = await this.#replace(fence, [put(key, job.payload)]);
      if (revision) return this.#attempt({ ...job, fence: { key, revision }, signal }, handle);
    }
  }

  async #attempt(job: Job, handle: Handler): Promise<Outcome> {
    const { attempt, fence, id, payload } = job;
    try {
      const done: Action = { op: 'put', key: `${this.#name}/ids/${id}`, value: '', ttlMs: DAY_MS };
      const writes = (await handle(job)) ?? [];
      return (await this.#replace(fence, [done, ...writes])) ? 'done' : 'late';
    } catch (error) {
      // The job may be done. If it is not, its attempt expires.
      if (error instanceof UnknownOutcome) throw error;
      if (attempt >= this.#options.attempts) return this.#bury(job, String(error));
      const backoffMs = Math.min(this.#options.backoffMs * 2 ** (attempt - 1), DAY_MS);
      // The suffix keeps this key distinct from the fence's, even if their times are equal.
      const key = `${this.#dueAt((await this.#now()) + backoffMs)}-retry/${attempt}/${id}`;
      return (await this.#replace(fence, [put(key, payload)])) ? 'retry' : 'late';
    }
  }

  async #bury({ fence, id, payload }: Omit<Job, 'signal'>, error: string): Promise<Outcome> {
    const dead = put(`${this.#name}/dead/${id}`, payload);
    const reason = put(`${this.#name}/ids/${id}`, JSON.stringify(error.slice(0, 1_000)));
    return (await this.#replace(fence, [dead, reason])) ? 'dead' : 'late';
  }

  /** Deletes a job's key and writes, if the fence holds. Resolves to the revision if it did. */
  async #replace(fence: Job['fence'], writes: readonly Action[]): Promise<number | undefined> {
    const then: Action[] = [{ op: 'delete', key: fence.key }, ...writes];
    const { revision, succeeded } = await this.#store.transaction({ if: [fence], then, else: [] });
    return succeeded ? revision : undefined;
  }

  #dueAt(ms: number): string {
    if (!Number.isFinite(ms) || ms < 0 || ms >= 1e15)
      throw new RangeError(`${ms} is not a time: check the delay`);
    return `${this.#name}/due/${String(Math.ceil(ms)).padStart(15, '0')}`;
  }

  /**
   * Workers' clocks disagree, so time is read from a key whose TTL the cluster counts down. That
   * count stops during an outage, so it is set forward if both this worker and a replica are ahead.
   */
  async #now(): Promise<number> {
    const key = `${this.#name}/clock`;
    const mine = Date.now();
    const clock = await this.#store.get(key);
    const now = clock === undefined ? -Infinity : Number(clock.text) - Number(clock.ttlMs);
    if (mine - now < LAG_MS) return now;
    const theirs = Date.parse((await this.#store.request('GET', '/livez')).header('date') ?? '');
    if (Number.isNaN(theirs))
      throw new Error('the queue needs the header Date: let the proxy pass it');
    const agreed = clock === undefined ? theirs : Math.min(mine, theirs);
    if (agreed - now < LAG_MS / 2) return now;
    const same = clock === undefined ? { key, exists: false } : { key, revision: clock.revision };
    const set: Action = { op: 'put', key, value: `${agreed + CLOCK_MS}`, ttlMs: CLOCK_MS };
    const { succeeded } = await this.#store.transaction({ if: [same], then: [set], else: [] });
    return succeeded ? agreed : this.#now();
  }
}

function put(key: string, value: string): Action {
  return { op: 'put', key, value };
}
