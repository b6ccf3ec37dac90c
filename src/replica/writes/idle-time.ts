/**
 * Logs the time of an idle cluster, with an empty command. Replicas judge a token by the time of
 * their last applied slot (kv/access/token-secrets.ts), so the leader proposes one when a token is
 * due. After a restore, or a restart of all replicas, time continues from the last slot. So while a
 * token, a lease or a key is yet to expire, the leader also proposes one now and then, and so does
 * any replica that stops.
 */
import type { AccessState } from '../../kv/access/access-records.ts';
import { nextExpiryMs } from '../../kv/access/token-secrets.ts';
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { duesFrom } from '../../kv/leases/lease-records.ts';
import { isSame } from '../../paxos/ballot.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import { peekClusterTimeMs } from '../../paxos/leadership/cluster-time.ts';
import type { State } from '../../storage/state/state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { Expiry } from './expiry.ts';

export interface IdleTimeOptions {
  readonly loop: Pick<Loop, 'core'>;
  readonly store: Pick<State, 'ballot' | 'index' | 'timeMs' | 'timers'>;
  readonly access: () => AccessState;
  readonly expiry: Pick<Expiry, 'nextMs'>;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

/** Timeout of an `Expire` command. The leader then checks again what is due. */
const EXPIRE_MS = 5_000;
/** How long a replica that stops waits for its command. The others may be stopping too. */
const STOPPING_MS = 200;
/** The bounds of the idle time that a crash of all replicas gives back. */
const MIN_UNSAVED_MS = 1_000;
const MAX_UNSAVED_MS = 60_000;
/** Within those, this share of the leader's uptime, so that time advances in a crash loop too. */
const UPTIME_SHARE = 1 / 8;
/** And this share of the shortest time that was left. A lease that is renewed in time needs none. */
const LEFT_SHARE = 1 / 2;

export class IdleTime {
  readonly #options: IdleTimeOptions;
  /** The tokens from which `#nextMs` was computed. */
  #tokens: AccessState['tokens'] | undefined;
  #nextMs = Infinity;
  #isBusy = false;
  #startedAtMs: number | undefined;

  constructor(options: IdleTimeOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    const { loop, store } = this.#options;
    const { role } = loop.core;
    this.#startedAtMs ??= nowMs;
    if (this.#isBusy || role.name !== 'leader' || !isSame(store.ballot, role.ballot)) return;
    const dueMs = this.#dueMs(nowMs - this.#startedAtMs);
    if (peekClusterTimeMs(loop.core, nowMs) >= dueMs) this.#save(EXPIRE_MS);
  }

  saveBeforeStop(): void {
    const { loop, store } = this.#options;
    const { start, end } = duesFrom(0);
    const mayExpire =
      store.timers.size > 0 || store.index.count(start, end) > 0 || this.nextTokenMs() < Infinity;
    if (mayExpire && leaderOf(loop.core) !== undefined) this.#save(STOPPING_MS);
  }

  #save(deadlineMs: number): void {
    const { store, write } = this.#options;
    this.#isBusy = true;
    write({ type: 'expire', ballot: store.ballot, leases: [], keys: [] }, { deadlineMs }, () => {
      this.#isBusy = false;
    });
  }

  #dueMs(uptimeMs: number): number {
    const { expiry, store } = this.#options;
    const tokenMs = this.nextTokenMs();
    const leftMs = Math.min(tokenMs, expiry.nextMs) - store.timeMs;
    if (leftMs === Infinity) return Infinity;
    const unsavedMs = Math.min(MAX_UNSAVED_MS, UPTIME_SHARE * uptimeMs, LEFT_SHARE * leftMs);
    return Math.min(tokenMs, store.timeMs + Math.max(MIN_UNSAVED_MS, unsavedMs));
  }

  /** The cluster time at which the next token expires. */
  nextTokenMs(): number {
    const { access, store } = this.#options;
    const [{ tokens }, { timeMs }] = [access(), store];
    if (tokens !== this.#tokens || this.#nextMs <= timeMs) {
      this.#tokens = tokens;
      this.#nextMs = nextExpiryMs(tokens, timeMs);
    }
    return this.#nextMs;
  }
}
