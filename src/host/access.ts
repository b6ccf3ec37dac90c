/**
 * This replica's view of access control, used by its client port. The view remains available while
 * the state is being replaced.
 */
import {
  type AccessState,
  type IssuedToken,
  NO_ACCESS_CONTROL,
} from '../kv/access/access-records.ts';
import { nextExpiryMs } from '../kv/access/token-secrets.ts';
import type { Users } from '../kv/access/users.ts';
import { type Notice, notice } from '../notices/notice.ts';

/** A replica's view of access control. Cheap enough to be read for every request. */
export interface Access extends Users {
  /**
   * Whether requests need a token. Follows the cluster's access control setting. Until that is
   * first set, it is true if this replica has an admin token.
   */
  readonly isOn: boolean;
  /** Whether the configuration of this replica has an admin token. */
  readonly hasAdminToken: boolean;
  /** False until the state has been opened for the first time. */
  readonly knowsTokens: boolean;
  /** Issued tokens, even expired ones, by the hash of their newest secret. Excludes the admin. */
  readonly tokens: ReadonlyMap<string, IssuedToken>;
  /** The cluster time of the last applied slot, by which secrets expire. */
  readonly timeMs: number;
  /**
   * Calls `listener` when this replica applies an access control change or a secret expires, and
   * returns an unsubscribe function. `isOn` and `tokens` can be compared with `===`.
   */
  onChange(listener: () => void): () => void;
}

/** Persists whether access control was on, for use at startup before the state is open. */
export interface AccessMemory {
  readonly wasGuarded?: boolean;
  /** Saves whether access control is on. May not survive a power loss. Throws on disk errors. */
  noteGuarded?(isGuarded: boolean): void;
}

export interface AccessOptions {
  readonly hasAdminToken: boolean;
  readonly memory: AccessMemory;
}

export class KnownAccess implements Access {
  readonly hasAdminToken: boolean;
  readonly #memory: AccessMemory;
  /** Whether tokens are required initially, until the log turns access control on or off. */
  readonly #isOnAtFirst: boolean;
  readonly #listeners = new Set<() => void>();
  #state: AccessState | undefined;
  #isOn: boolean;
  #tokens: ReadonlyMap<string, IssuedToken> = new Map();
  #timeMs = 0;
  #nextExpiryMs = Infinity;

  constructor({ hasAdminToken, memory }: AccessOptions) {
    this.#memory = memory;
    this.hasAdminToken = hasAdminToken;
    this.#isOnAtFirst = hasAdminToken || memory.wasGuarded === true;
    this.#isOn = this.#isOnAtFirst;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Warns the operator if an admin token is configured but access control was turned off. */
  get warning(): Notice | undefined {
    if (!this.hasAdminToken || this.#state?.isOn !== false) return undefined;
    return notice('access_off');
  }

  get knowsTokens(): boolean {
    return this.#state !== undefined;
  }

  get tokens(): ReadonlyMap<string, IssuedToken> {
    return this.#tokens;
  }

  get timeMs(): number {
    return this.#timeMs;
  }

  get users(): Users['users'] {
    return (this.#state ?? NO_ACCESS_CONTROL).users;
  }

  get roles(): Users['roles'] {
    return (this.#state ?? NO_ACCESS_CONTROL).roles;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Updates the access state after each applied slot. Changes are detected by object identity. */
  applied(state: AccessState, timeMs: number): void {
    this.#timeMs = timeMs;
    if (state === this.#state && timeMs < this.#nextExpiryMs) return;
    this.#nextExpiryMs = nextExpiryMs(state.tokens.values(), timeMs);
    const { isOn } = state;
    this.#state = state;
    this.#isOn = isOn ?? this.#isOnAtFirst;
    this.#tokens = new Map(Array.from(state.tokens.values(), (token) => [token.hash, token]));
    if (isOn !== undefined && isOn !== this.#memory.wasGuarded) this.#memory.noteGuarded?.(isOn);
    for (const listener of this.#listeners) listener();
  }
}
