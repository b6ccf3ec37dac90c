/**
 * Deletes expired leases and keys. The leader finds those that are due in cluster time, and
 * proposes `Expire` commands for them. Expiry is rechecked when a command is applied: a lease
 * renewed or a key written in the meantime survives. Nothing expires if the leader has changed.
 */
import { valueLength } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { type Expire, MAX_EXPIRED } from '../../kv/leases/lease-operations.ts';
import { timedLease } from '../../kv/leases/lease-draft.ts';
import { dueOf, duesFrom, isDueKey, leaseDueKey, leaseKey } from '../../kv/leases/lease-records.ts';
import { isSame } from '../../paxos/ballot.ts';
import { peekClusterTimeMs } from '../../paxos/leadership/cluster-time.ts';
import type { State } from '../../storage/state/state.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { Loop } from '../loop.ts';
import type { Clock } from '../../runtime/clock.ts';
import { ExpiryBatches } from './expiry-batches.ts';

export type DueStore = Pick<State, 'ballot' | 'itemToReplace' | 'keys' | 'load' | 'timers'>;

export interface ExpiryOptions {
  readonly loop: Pick<Loop, 'core' | 'fail' | 'post'>;
  readonly store: DueStore;
  readonly clock: Clock;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

/** Timeout of an `Expire` command. The leader then checks again what is due. */
const EXPIRE_MS = 5_000;
const AT_ONCE = 0;
const NEVER = Number.POSITIVE_INFINITY;

export class Expiry {
  readonly #options: ExpiryOptions;
  /** The earliest cluster time at which a key or lease may expire. */
  #nextMs = AT_ONCE;
  #isBusy = false;

  constructor(options: ExpiryOptions) {
    this.#options = options;
  }

  /** At the leader: the earliest cluster time at which a key or a lease may expire. */
  get nextMs(): number {
    return Math.min(this.#nextMs, this.#options.store.timers.nextMs);
  }

  /** Brings the next expiry time forward if the written system key schedules an earlier one. */
  wrote(key: Key): void {
    if (!isDueKey(key) || this.#options.store.itemToReplace(key) === undefined) return;
    this.#nextMs = Math.min(this.#nextMs, dueOf(key).untilMs);
  }

  /**
   * Expires the keys and leases that are due. Does nothing until this leader's initial no-op is
   * applied, because until then another replica may be the leader.
   */
  tick(nowMs: number): void {
    const { loop, store } = this.#options;
    const { role } = loop.core;
    if (this.#isBusy || role.name !== 'leader' || !isSame(store.ballot, role.ballot)) return;
    const timeMs = peekClusterTimeMs(loop.core, nowMs);
    if (this.nextMs > timeMs) return;
    this.#isBusy = true;
    // Scan the expiry index from the next due time. This skips the entries already handled, and their
    // tombstones. Timers that have ended join them in the same form.
    const range = duesFrom(this.nextMs);
    const timers = store.timers.due(timeMs, MAX_EXPIRED + 1);
    const ended = timers.map(({ lease, untilMs }) => leaseDueKey(untilMs, lease));
    this.#nextMs = NEVER;
    store.keys({ ...range, limit: MAX_EXPIRED + 1 }, (error, keys) => {
      if (error === undefined) this.#loadLeases([...keys, ...ended].toSorted());
      else loop.fail(error);
    });
  }

  #loadLeases(keys: readonly Key[]): void {
    const { loop, store } = this.#options;
    const leases = keys.map(dueOf).filter((due) => due.type === 'lease');
    store.load(
      leases.map(({ lease }) => leaseKey(lease)),
      (error) => {
        if (error === undefined) loop.post(() => this.#expire(keys));
        else loop.fail(error);
      },
    );
  }

  #expire(keys: readonly Key[]): void {
    const { clock, loop, write } = this.#options;
    const { role } = loop.core;
    this.#isBusy = false;
    if (role.name !== 'leader') {
      this.#nextMs = AT_ONCE;
      return;
    }
    const timeMs = peekClusterTimeMs(loop.core, clock.nowMs());
    const due = this.#due(keys.slice(0, MAX_EXPIRED), timeMs);
    const left = keys
      .map((key) => dueOf(key).untilMs)
      .find((untilMs, at) => at >= MAX_EXPIRED || untilMs > timeMs);
    this.#nextMs = Math.min(this.#nextMs, left ?? NEVER);
    let pending = due.all.length;
    this.#isBusy = pending > 0;
    const [first] = keys;
    const firstMs = first === undefined ? NEVER : dueOf(first).untilMs;
    for (const batch of due.all) {
      write({ type: 'expire', ballot: role.ballot, ...batch }, { deadlineMs: EXPIRE_MS }, () => {
        pending -= 1;
        this.#isBusy = pending > 0;
        this.#nextMs = Math.min(this.#nextMs, firstMs);
      });
    }
  }

  #due(keys: readonly Key[], timeMs: number): ExpiryBatches {
    const { store } = this.#options;
    const due = new ExpiryBatches();
    for (const key of keys) {
      const one = dueOf(key);
      if (one.untilMs > timeMs || due.isFull) break;
      if (one.type === 'key') {
        const item = store.itemToReplace(one.key);
        if (item === undefined) continue;
        due.addKey({ key: one.key, revision: item.revision }, valueLength(item));
      } else {
        const item = store.itemToReplace(leaseKey(one.lease));
        const lease = item && timedLease(store, one.lease, item.value);
        const { renewals } = lease ?? store.timers.get(one.lease) ?? {};
        if (renewals !== undefined) due.addLease({ lease: one.lease, renewals }, lease?.keys ?? 0);
      }
    }
    return due;
  }
}
