/** Gives `render` and `exec` their prefixes: once, or again after each burst of changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SynodError } from '../../client/client.ts';
import type { Item } from '../../client/item.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { NoTokenYet } from '../credentials.ts';
import { parseDuration, parseWait } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Session } from '../session.ts';
import { FollowNotes } from './follow-notes.ts';
import { MirroredPrefixes } from './mirrored-prefixes.ts';
import type { VariableOptions } from './names.ts';
import { checkPrefix, type PrefixesRead, readKey, readPrefixes } from './prefixes.ts';

export interface FollowOptions extends VariableOptions {
  readonly prefix?: readonly string[];
  readonly all?: boolean;
  readonly allowEmpty?: readonly string[];
  readonly quietTime: string;
  readonly maxWait?: string;
}

const QUIET_TIMES = 10;
const FIRST_RETRY_MS = 1_000;
const LAST_RETRY_MS = 30_000;

export class Follower {
  readonly #prefixes: readonly string[];
  readonly #session: Session;
  readonly #mayBeEmpty: readonly string[];
  readonly #quietMs: number;
  readonly #maxWaitMs: number;
  #mirrored: MirroredPrefixes | undefined;
  /** When the first and the last change came that no attempt has seen. */
  #burst: { readonly fromMs: number; readonly lastMs: number } | undefined;
  #wake: () => void = () => undefined;

  /** With `key`, it follows that key in place of the prefixes of `options`. */
  constructor(session: Session, options: FollowOptions, key?: string) {
    refuseBeside(options, 'all', ['prefix']);
    const { all = false, allowEmpty = [], maxWait, prefix = all ? [''] : [], quietTime } = options;
    if (prefix.length === 0 && key === undefined)
      throw new UsageError('say which keys to use, as in:  --prefix app/');
    prefix.forEach(checkPrefix);
    const stray = allowEmpty.find((one) => !prefix.includes(one));
    if (stray !== undefined)
      throw new UsageError(`--allow-empty: "${stray}" is none of the prefixes`);
    this.#prefixes = key === undefined ? prefix : [key];
    this.#session = session;
    this.#mayBeEmpty = allowEmpty;
    this.#quietMs = parseWait('--quiet-time', quietTime);
    this.#maxWaitMs =
      maxWait === undefined ? QUIET_TIMES * this.#quietMs : parseDuration('--max-wait', maxWait);
  }

  /** All prefixes, whole and at one revision. */
  async read(): Promise<PrefixesRead> {
    const read = await (this.#mirrored?.read() ?? readPrefixes(this.#session, this.#prefixes));
    const empty = read.prefixes.find(
      (one) => one.items.length === 0 && !this.#mayBeEmpty.includes(one.prefix),
    );
    if (empty === undefined) return read;
    throw new CommandError(EXIT.noKey, `there are no keys in "${empty.prefix}"`, [
      `if that is meant:  --allow-empty '${empty.prefix}'`,
    ]);
  }

  /** A mirror cannot tell a missing key from one that the token may not read. The cluster can. */
  async readKey(key: string): Promise<Item> {
    return this.#mirrored?.mirrors[0]?.get(key) ?? readKey(this.#session, key);
  }

  /** Counts as a change, for one that is not in the keys. */
  readonly touch = (): void => {
    const nowMs = performance.now();
    this.#burst = { fromMs: this.#burst?.fromMs ?? nowMs, lastMs: nowMs };
    this.#wake();
  };

  /**
   * Calls `attempt` now, after changes, and again after it has thrown, until `signal` aborts. `stays`
   * says what goes on meanwhile, such as "app.conf stays as it is".
   */
  async follow(
    attempt: () => Promise<void>,
    stays: () => string,
    signal?: AbortSignal,
  ): Promise<void> {
    signal?.addEventListener('abort', () => this.#wake());
    const isOver = (): boolean => signal?.aborted === true;
    const notes = new FollowNotes(this.#session, this.#prefixes, stays);
    this.#mirrored = await this.#open(notes);
    for (let retryMs = Infinity; !isOver();) {
      this.#burst = undefined;
      try {
        await attempt();
        notes.worked();
        retryMs = Infinity;
      } catch (error) {
        if (isOver()) return;
        await notes.failed(error);
        retryMs = retryMs === Infinity ? FIRST_RETRY_MS : Math.min(2 * retryMs, LAST_RETRY_MS);
      }
      const retryAtMs = performance.now() + retryMs;
      for (
        let waitMs;
        !isOver() && (waitMs = (this.#dueAtMs ?? retryAtMs) - performance.now()) > 0;
      )
        await this.#pause(waitMs);
    }
  }

  get #dueAtMs(): number | undefined {
    const burst = this.#burst;
    return burst && Math.min(burst.lastMs + this.#quietMs, burst.fromMs + this.#maxWaitMs);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.min(ms, 2 ** 31 - 1));
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Waits for a cluster that is down, and for a token. A wrong token or certificate is refused at once. */
  async #open(notes: FollowNotes): Promise<MirroredPrefixes> {
    const mirrored = new MirroredPrefixes(this.#session);
    const onStatus = (isCurrent: boolean): void => {
      if (isCurrent) this.touch();
      void notes.check(mirrored.mirrors);
    };
    for (let prefix; (prefix = this.#prefixes[mirrored.mirrors.length]) !== undefined;) {
      try {
        await mirrored.add(prefix, this.touch, onStatus);
      } catch (error) {
        const mayPass = error instanceof SynodError ? error.retryable : error instanceof NoTokenYet;
        if (!mayPass) throw error;
        await notes.failed(error);
        await sleep(FIRST_RETRY_MS);
      }
    }
    return mirrored;
  }
}
