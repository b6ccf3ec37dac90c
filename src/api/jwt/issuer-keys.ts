/**
 * The keys of one issuer. They are loaded again regularly, so that a withdrawn key stops working,
 * and sooner for a JWT that none of them has signed. Anybody can send such a JWT, so two loads
 * begin at least `COOLDOWN_MS` apart. After a failed load, the known keys stay.
 */
import type { IssuerSettings } from '../../config/jwt-settings.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import type { Clock } from '../../runtime/clock.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Claims } from './claims.ts';
import type { PublicKey } from './public-keys.ts';

export const COOLDOWN_MS = 5_000;
export const REFRESH_MS = 60_000;
const MAX_WAITING_REQUESTS = 1024;

export interface KeysOptions {
  readonly clock: Clock;
  readonly loadKeys: (settings: IssuerSettings) => Promise<readonly PublicKey[]>;
}

export class IssuerKeys {
  readonly settings: IssuerSettings;
  /** When the last successful load began. The issuer had no other keys at that time. */
  loadedAtMs = -Infinity;
  readonly #options: KeysOptions;
  readonly #onChange: () => void;
  #keys: readonly PublicKey[];
  #triedAtMs = -Infinity;
  #problem: string | undefined;
  #isWanted = false;
  /** Present while a load is running. */
  #waiting: (() => void)[] | undefined;

  constructor(
    { keys, settings }: { readonly settings: IssuerSettings; readonly keys: readonly PublicKey[] },
    options: KeysOptions,
    onChange: () => void,
  ) {
    this.settings = settings;
    this.#keys = keys;
    this.#options = options;
    this.#onChange = onChange;
  }

  get all(): readonly PublicKey[] {
    return this.#keys;
  }

  get warning(): Notice | undefined {
    const [{ issuer }, detail] = [this.settings, this.#problem];
    if (detail === undefined) return undefined;
    return notice('jwt_keys_unavailable', { issuer, detail, keys: this.#keys.length });
  }

  /** The keys that may have signed a JWT. */
  candidatesFor({ algorithm, keyId }: Claims): readonly PublicKey[] {
    const fitsId = ({ id }: PublicKey): boolean => (id ?? keyId) === (keyId ?? id);
    return this.#keys.filter((key) => key.algorithms.includes(algorithm) && fitsId(key));
  }

  /** Whether the key that a JWT names is loaded, but only for other algorithms. */
  forbidsAlgorithm({ algorithm, keyId }: Claims): boolean {
    const named = this.#keys.filter(({ id }) => id !== undefined && id === keyId);
    return named.length > 0 && !named.some(({ algorithms }) => algorithms.includes(algorithm));
  }

  /** Asks for a load. Calls `done` after it if it is running and likely to succeed, else now. */
  want(done: () => void = () => undefined): void {
    this.#isWanted = true;
    this.review();
    const waiting = this.#problem === undefined ? this.#waiting : undefined;
    if (waiting !== undefined && waiting.length < MAX_WAITING_REQUESTS) waiting.push(done);
    else done();
  }

  /** Begins a load if one is due. */
  review(): void {
    const nowMs = this.#options.clock.nowMs();
    const pauseMs = this.#isWanted || this.#problem !== undefined ? COOLDOWN_MS : REFRESH_MS;
    if (this.#waiting === undefined && nowMs - this.#triedAtMs >= pauseMs) void this.#load(nowMs);
  }

  async #load(nowMs: number): Promise<void> {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    this.#triedAtMs = nowMs;
    this.#isWanted = false;
    try {
      const keys = await this.#options.loadKeys(this.settings);
      if (fingerprintOf(keys) !== fingerprintOf(this.#keys)) {
        this.#keys = keys;
        this.#onChange();
      }
      this.loadedAtMs = nowMs;
      this.#problem = keys.length === 0 ? 'it has no usable public key' : undefined;
    } catch (error) {
      this.#problem = messageOf(error);
    }
    this.#waiting = undefined;
    for (const done of waiting) done();
  }
}

function fingerprintOf(keys: readonly PublicKey[]): string {
  return JSON.stringify(keys.map(({ algorithms, id, text }) => [id, algorithms, text]));
}
