/** The leader proposes deleting stored responses when they expire, even in an idle cluster. */
import type { IdempotencyLimits } from '../../kv/idempotency.ts';
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { QUEUE_COUNTERS, queueDueMs } from '../../kv/responses/expiry-queue.ts';
import {
  GENERATION_LIST,
  generationDueMs,
  generationEndMs,
} from '../../kv/responses/generations.ts';
import { isSame } from '../../paxos/ballot.ts';
import { peekClusterTimeMs } from '../../paxos/leadership/cluster-time.ts';
import type { State } from '../../storage/state/state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';

export interface ResponseExpiryOptions {
  readonly loop: Pick<Loop, 'core' | 'fail' | 'post'>;
  readonly store: Pick<State, 'ballot' | 'item' | 'load' | 'waiting'>;
  readonly limits: { readonly idempotency: IdempotencyLimits };
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

/** Timeout of an `Expire` command. The leader then checks again what is due. */
const EXPIRE_MS = 5_000;

export class ResponseExpiry {
  readonly #options: ResponseExpiryOptions;
  /** The cluster time of the next check for expired responses. */
  #nextMs = 0;
  #isBusy = false;

  constructor(options: ResponseExpiryOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    const { loop, store } = this.#options;
    const { role } = loop.core;
    if (this.#isBusy || role.name !== 'leader' || !isSame(store.ballot, role.ballot)) return;
    const timeMs = peekClusterTimeMs(loop.core, nowMs);
    if (timeMs < this.#nextMs) return;
    this.#isBusy = true;
    store.load([GENERATION_LIST, QUEUE_COUNTERS], (error) => {
      if (error === undefined) loop.post(() => this.#expire(timeMs));
      else loop.fail(error);
    });
  }

  #expire(timeMs: number): void {
    const { limits, loop, write } = this.#options;
    const { keepMs } = limits.idempotency;
    const { role } = loop.core;
    const view = { item: (key: Key) => this.#item(key) };
    // Round up the expiry time of responses in the expiry queue, to delete them in bulk.
    const dueMs = Math.min(generationDueMs(view), generationEndMs(queueDueMs(view), keepMs));
    this.#nextMs = Math.min(dueMs, timeMs + keepMs);
    if (role.name !== 'leader' || dueMs > timeMs) {
      this.#isBusy = false;
      return;
    }
    const { ballot } = role;
    const expire = { type: 'expire', ballot, leases: [], keys: [], responses: true } as const;
    write(expire, { deadlineMs: EXPIRE_MS }, () => {
      this.#isBusy = false;
    });
  }

  #item(key: Key): Item | undefined {
    const { store } = this.#options;
    return store.waiting.writes.get(key) ?? store.item(key);
  }
}
