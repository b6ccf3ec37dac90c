/**
 * Logs the time of an idle cluster, with an empty command. Replicas judge a token by the time of
 * their last applied slot (kv/access/token-secrets.ts), so the leader proposes one when a token is
 * due. It also does so now and then while a token, a lease or a key is yet to expire.
 */
import type { AccessState } from '../../kv/access/access-records.ts';
import { nextExpiryMs } from '../../kv/access/token-secrets.ts';
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { isSame } from '../../paxos/ballot.ts';
import { peekClusterTimeMs } from '../../paxos/leadership/cluster-time.ts';
import type { State } from '../../storage/state/state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { Expiry } from './expiry.ts';

export interface IdleTimeOptions {
  readonly loop: Pick<Loop, 'core'>;
  readonly store: Pick<State, 'ballot' | 'timeMs'>;
  readonly access: () => AccessState;
  readonly expiry: Pick<Expiry, 'isWaiting'>;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

/** Timeout of an `Expire` command. The leader then checks again what is due. */
const EXPIRE_MS = 5_000;
/**
 * After a restore, or a restart of all replicas, time continues from the last slot. So this is the
 * most idle time that a token, a lease or a key regains.
 */
const SAVE_TIME_MS = 60_000;

export class IdleTime {
  readonly #options: IdleTimeOptions;
  /** The tokens from which `#nextMs` was computed. */
  #tokens: AccessState['tokens'] | undefined;
  #nextMs = Infinity;
  #isBusy = false;

  constructor(options: IdleTimeOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    const { loop, store, write } = this.#options;
    const { role } = loop.core;
    if (this.#isBusy || role.name !== 'leader' || !isSame(store.ballot, role.ballot)) return;
    if (peekClusterTimeMs(loop.core, nowMs) < this.#dueMs()) return;
    this.#isBusy = true;
    const nothing: Expire = { type: 'expire', ballot: role.ballot, leases: [], keys: [] };
    write(nothing, { deadlineMs: EXPIRE_MS }, () => {
      this.#isBusy = false;
    });
  }

  #dueMs(): number {
    const { access, expiry, store } = this.#options;
    const [{ tokens }, { timeMs }] = [access(), store];
    if (tokens !== this.#tokens || this.#nextMs <= timeMs) {
      this.#tokens = tokens;
      this.#nextMs = nextExpiryMs(tokens, timeMs);
    }
    if (this.#nextMs === Infinity && !expiry.isWaiting) return Infinity;
    return Math.min(this.#nextMs, timeMs + SAVE_TIME_MS);
  }
}
