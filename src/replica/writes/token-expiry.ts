/**
 * Makes tokens expire in an idle cluster. Replicas judge a token by the time of their last applied
 * slot (kv/access/token-secrets.ts), so the leader proposes an empty command when one is due.
 */
import type { AccessState } from '../../kv/access/access-records.ts';
import { nextExpiryMs } from '../../kv/access/token-secrets.ts';
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { isSame } from '../../paxos/ballot.ts';
import { peekClusterTimeMs } from '../../paxos/leadership/cluster-time.ts';
import type { State } from '../../storage/state/state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';

export interface TokenExpiryOptions {
  readonly loop: Pick<Loop, 'core'>;
  readonly store: Pick<State, 'ballot' | 'timeMs'>;
  readonly access: () => AccessState;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

/** Timeout of an `Expire` command. The leader then checks again what is due. */
const EXPIRE_MS = 5_000;
/**
 * How often an idle cluster logs its time while a token is yet to expire. After a restart of all
 * replicas, time continues from the last slot, so a token would regain all the idle time.
 */
const SAVE_TIME_MS = 60_000;

export class TokenExpiry {
  readonly #options: TokenExpiryOptions;
  /** The tokens from which `#nextMs` was computed. */
  #tokens: AccessState['tokens'] | undefined;
  #nextMs = Infinity;
  #isBusy = false;

  constructor(options: TokenExpiryOptions) {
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
    const { tokens } = this.#options.access();
    const { timeMs } = this.#options.store;
    if (tokens !== this.#tokens || this.#nextMs <= timeMs) {
      this.#tokens = tokens;
      this.#nextMs = nextExpiryMs(tokens, timeMs);
    }
    return this.#nextMs === Infinity ? Infinity : Math.min(this.#nextMs, timeMs + SAVE_TIME_MS);
  }
}
