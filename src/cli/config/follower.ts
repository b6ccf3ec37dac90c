/** Gives `render` and `exec` their prefixes: once, or again after each burst of changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Mirror, SynodError } from '../../client/client.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { messageOf } from '../../runtime/errors.ts';
import { parseDuration, parseWait } from '../durations.ts';
import { partlyReadable } from '../keys/partial-lists.ts';
import { refuseBeside } from '../option-pairs.ts';
import type { Session } from '../session.ts';
import type { VariableOptions } from './names.ts';
import { checkPrefix, type PrefixesRead, readPrefixes } from './prefixes.ts';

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
  readonly prefixes: readonly string[];
  readonly #session: Session;
  readonly #mayBeEmpty: readonly string[];
  readonly #quietMs: number;
  readonly #maxWaitMs: number;
  readonly #mirrors: Mirror[] = [];
  /** When the first and the last change came that no attempt has seen. */
  #burst: { readonly fromMs: number; readonly lastMs: number } | undefined;
  #wake: () => void = () => undefined;
  #problem: string | undefined;

  constructor(session: Session, options: FollowOptions) {
    refuseBeside(options, 'all', ['prefix']);
    const { all = false, allowEmpty = [], maxWait, prefix = all ? [''] : [], quietTime } = options;
    if (session.isCurl || session.isJson)
      throw new UsageError(
        `${session.isCurl ? '--curl' : '--json'} has no effect here: leave it out`,
      );
    if (prefix.length === 0) throw new UsageError('say which keys to use, as in:  --prefix app/');
    prefix.forEach(checkPrefix);
    const stray = allowEmpty.find((one) => !prefix.includes(one));
    if (stray !== undefined)
      throw new UsageError(`--allow-empty: "${stray}" is none of the prefixes`);
    this.prefixes = prefix;
    this.#session = session;
    this.#mayBeEmpty = allowEmpty;
    this.#quietMs = parseWait('--quiet-time', quietTime);
    this.#maxWaitMs =
      maxWait === undefined ? QUIET_TIMES * this.#quietMs : parseDuration('--max-wait', maxWait);
  }

  /** All prefixes, whole and at one revision. */
  async read(): Promise<PrefixesRead> {
    const [mirror] = this.#mirrors;
    const [prefix = ''] = this.prefixes;
    // Two mirrors are seldom at the same revision, so for several they only say when to read.
    const isMirrored = mirror !== undefined && this.prefixes.length === 1;
    if (isMirrored && !mirror.isWhole) throw partlyReadable(prefix);
    const read = isMirrored
      ? { revision: mirror.revision, prefixes: [{ prefix, items: mirror.values() }] }
      : await readPrefixes(this.#session, this.prefixes);
    const empty = read.prefixes.find(
      (one) => one.items.length === 0 && !this.#mayBeEmpty.includes(one.prefix),
    );
    if (empty === undefined) return read;
    throw new CommandError(EXIT.noKey, `there are no keys in "${empty.prefix}"`, [
      `if that is meant:  --allow-empty '${empty.prefix}'`,
    ]);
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
    for (const prefix of this.prefixes) this.#mirrors.push(await this.#open(prefix, stays));
    for (let retryMs = Infinity; !isOver();) {
      this.#burst = undefined;
      try {
        await attempt();
        if (this.#problem !== undefined) this.#session.out.note('it works again');
        [this.#problem, retryMs] = [undefined, Infinity];
      } catch (error) {
        this.#report(error, stays());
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

  /** Waits for a cluster that is down. A wrong token or certificate is refused at once. */
  async #open(prefix: string, stays: () => string): Promise<Mirror> {
    const { client, out } = this.#session;
    let mirror: Mirror | undefined;
    let [said, poll]: [string, NodeJS.Timeout?] = [''];
    const say = (error: unknown): void => {
      if (said === messageOf(error)) return;
      said = messageOf(error);
      out.note(`synod: cannot follow "${prefix}": ${said}; ${stays()}`);
    };
    const onStatus = (isCurrent: boolean, error: Error | undefined): void => {
      clearInterval(poll);
      said = '';
      if (isCurrent) {
        this.touch();
        return out.note(`following "${prefix}" again`);
      }
      say(error);
      // A removed token first shows as a lost connection. The refusal comes with the next try.
      poll = setInterval(() => {
        const now = mirror?.error;
        if (now instanceof SynodError && !now.retryable) say(now);
      }, FIRST_RETRY_MS).unref();
    };
    for (;;) {
      try {
        // `read` refuses a part, in the CLI's own words.
        mirror = await client.mirror(prefix, {
          allowPartial: true,
          onChange: this.touch,
          onStatus,
        });
        return mirror;
      } catch (error) {
        if (!(error instanceof SynodError && error.retryable)) throw error;
        this.#report(error, stays());
        await sleep(FIRST_RETRY_MS);
      }
    }
  }

  #report(error: unknown, stays: string): void {
    const problem = messageOf(error);
    if (problem === this.#problem) return;
    this.#problem = problem;
    const hints = error instanceof CommandError ? error.hints : [];
    this.#session.out.note([`synod: ${printable(problem)}; ${stays}`, ...hints].join('\n  '));
  }
}
