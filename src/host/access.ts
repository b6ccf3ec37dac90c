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
import { USER_MARK, type Users } from '../kv/access/users.ts';
import { type Notice, notice } from '../notices/notice.ts';

/** A replica's view of access control. Cheap enough to be read for every request. */
export interface Access extends Users {
  /**
   * Whether requests need a token. Follows the cluster's access control setting. Until that is
   * first set, it is true if this replica has an admin token. Always true if `isExposed`.
   */
  readonly isOn: boolean;
  /** Whether other machines can reach this replica, and may not use it without a token. */
  readonly isExposed: boolean;
  /** Why this replica cannot serve: it is exposed, and its cluster has no access control. */
  readonly obstacle: Notice | undefined;
  /** Whether the configuration of this replica has an admin token. */
  readonly hasAdminToken: boolean;
  /** False until the state has been opened for the first time. */
  readonly knowsTokens: boolean;
  /** Issued tokens, even expired ones, by the hash of their newest secret. Excludes the admin. */
  readonly tokens: ReadonlyMap<string, IssuedToken>;
  /** The same tokens by name. */
  readonly named: AccessState['tokens'];
  /** Tokens by the hash of each secret that a renewal has replaced. */
  readonly replaced: ReadonlyMap<string, IssuedToken>;
  /** Users by the hash of their token. */
  readonly signIns: ReadonlyMap<string, Holder>;
  /** The cluster time of the last applied slot, by which secrets expire. */
  readonly timeMs: number;
  /**
   * Calls `listener` when this replica applies an access control change or a secret expires, and
   * returns an unsubscribe function.
   */
  onChange(listener: (change: AccessChange) => void): () => void;
}

export interface AccessChange {
  /** The tokens and users that are gone, the latter with `USER_MARK`. */
  readonly removed: readonly string[];
  /** Whether tokens, users or roles were added, and nothing else has happened. */
  readonly onlyAdds: boolean;
}

interface Holder {
  readonly name: string;
  readonly createdRevision: number;
}

/** Persists whether access control was on, for use at startup before the state is open. */
export interface AccessMemory {
  readonly wasGuarded?: boolean | undefined;
  /** Saves whether access control is on. Throws on disk errors. */
  noteGuarded?(isGuarded: boolean): void;
}

export interface AccessOptions {
  readonly hasAdminToken: boolean;
  readonly isExposed?: boolean | undefined;
  readonly memory: AccessMemory;
}

export class KnownAccess implements Access {
  readonly hasAdminToken: boolean;
  readonly isExposed: boolean;
  readonly #memory: AccessMemory;
  /** Whether tokens are required initially, until the log turns access control on or off. */
  readonly #isOnAtFirst: boolean;
  readonly #listeners = new Set<(change: AccessChange) => void>();
  #state: AccessState | undefined;
  #isOn: boolean;
  readonly #tokens = new Holders<IssuedToken>();
  readonly #replaced = new Holders<IssuedToken>();
  readonly #signIns = new Holders<Holder>();
  #timeMs = 0;
  #nextExpiryMs = Infinity;

  constructor({ hasAdminToken, isExposed = false, memory }: AccessOptions) {
    this.isExposed = isExposed;
    this.#memory = memory;
    this.hasAdminToken = hasAdminToken;
    this.#isOnAtFirst = hasAdminToken || memory.wasGuarded === true;
    this.#isOn = this.#isOnAtFirst;
  }

  get isOn(): boolean {
    return this.#isOn || this.isExposed;
  }

  get obstacle(): Notice | undefined {
    const isClosed = this.isExposed && this.knowsTokens && !this.#isOn;
    return isClosed ? notice('access_required') : undefined;
  }

  /** Warns the operator if an admin token is configured but access control was turned off. */
  get warning(): Notice | undefined {
    if (!this.hasAdminToken || this.isExposed || this.#state?.isOn !== false) return undefined;
    return notice('access_off');
  }

  get knowsTokens(): boolean {
    return this.#state !== undefined;
  }

  get tokens(): ReadonlyMap<string, IssuedToken> {
    return this.#tokens.byHash;
  }

  get named(): Access['named'] {
    return (this.#state ?? NO_ACCESS_CONTROL).tokens;
  }

  get replaced(): Access['replaced'] {
    return this.#replaced.byHash;
  }

  get signIns(): Access['signIns'] {
    return this.#signIns.byHash;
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

  onChange(listener: (change: AccessChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Updates the access state after each applied slot. Changes are detected by object identity. */
  applied(state: AccessState, timeMs: number): void {
    this.#timeMs = timeMs;
    if (state === this.#state && timeMs < this.#nextExpiryMs) return;
    const { isOn } = state;
    const isCalm = this.knowsTokens && isOn === this.#state?.isOn && timeMs < this.#nextExpiryMs;
    const { onlyAdds, removed } = this.#follow(this.#state ?? NO_ACCESS_CONTROL, state);
    this.#nextExpiryMs = nextExpiryMs(state.tokens, timeMs);
    this.#state = state;
    this.#isOn = isOn ?? this.#isOnAtFirst;
    if (isOn !== undefined && isOn !== this.#memory.wasGuarded) this.#memory.noteGuarded?.(isOn);
    for (const listener of this.#listeners) listener({ removed, onlyAdds: onlyAdds && isCalm });
  }

  /** Updates the tables of secrets with what differs between the two states. */
  #follow(old: AccessState, state: AccessState): AccessChange {
    const tokens = [...state.tokens.changesSince(old.tokens)];
    const users = [...state.users.changesSince(old.users)];
    for (const { after, before, name } of tokens) {
      if (before !== undefined) this.#tokens.remove(before.hash, name);
      for (const { hash } of before?.replaced ?? []) this.#replaced.remove(hash, name);
      if (after === undefined) continue;
      this.#tokens.add(after.hash, after);
      for (const { hash } of after.replaced ?? []) this.#replaced.add(hash, after);
    }
    for (const { after, before, name } of users) {
      if (before?.password !== undefined) this.#signIns.remove(before.password.hash, name);
      if (after?.password !== undefined)
        this.#signIns.add(after.password.hash, { name, createdRevision: after.issuedRevision });
    }
    const all = [...tokens, ...users, ...state.roles.changesSince(old.roles)];
    return {
      removed: [
        ...tokens.filter(({ after }) => after === undefined).map(({ name }) => name),
        ...users.filter(({ after }) => after === undefined).map(({ name }) => USER_MARK + name),
      ],
      onlyAdds: all.every(({ before }) => before === undefined),
    };
  }
}

/** Who has each secret. Declared tokens can share one, which then stands for the newest of them. */
class Holders<Value extends Holder> {
  readonly byHash = new Map<string, Value>();
  /** The other holders of shared secrets, newest first. */
  readonly #hidden = new Map<string, readonly Value[]>();

  add(hash: string, holder: Value): void {
    const all = [holder, ...this.#all(hash)];
    this.#set(
      hash,
      all.toSorted((a, b) => b.createdRevision - a.createdRevision),
    );
  }

  remove(hash: string, name: string): void {
    this.#set(
      hash,
      this.#all(hash).filter((holder) => holder.name !== name),
    );
  }

  #all(hash: string): readonly Value[] {
    const newest = this.byHash.get(hash);
    return newest === undefined ? [] : [newest, ...(this.#hidden.get(hash) ?? [])];
  }

  #set(hash: string, [newest, ...others]: readonly Value[]): void {
    if (newest === undefined) this.byHash.delete(hash);
    else this.byHash.set(hash, newest);
    if (others.length === 0) this.#hidden.delete(hash);
    else this.#hidden.set(hash, others);
  }
}
