/** Tells the user of `render --follow` or `exec --restart` what is wrong, once for each cause. */
import { type Client, type Mirror, SynodError } from '../../client/client.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { messageOf } from '../../runtime/errors.ts';
import { failureOf, type Session } from '../session.ts';

const PROBE_MS = 1_000;
const OUTAGE = 'outage';

export class FollowNotes {
  readonly #session: Session;
  readonly #prefixes: readonly string[];
  readonly #stays: () => string;
  #prober: Client | undefined;
  /** What was last said about the attempts, and about the mirrors. */
  readonly #said: Record<'attempt' | 'mirrors', string | undefined> = {
    attempt: undefined,
    mirrors: undefined,
  };
  #isProbing = false;

  /** `stays` says what goes on meanwhile, such as "app.conf stays as it is". */
  constructor(session: Session, prefixes: readonly string[], stays: () => string) {
    this.#session = session;
    this.#prefixes = prefixes;
    this.#stays = stays;
  }

  async failed(error: unknown): Promise<void> {
    const [, refused] =
      error instanceof SynodError && error.status === 403 ? await this.#refusals() : [];
    this.#say('attempt', error, refused?.length ? refused : this.#prefixes);
  }

  worked(): void {
    if (this.#said.attempt !== undefined) this.#session.out.note('it works again');
    this.#said.attempt = undefined;
  }

  /** Says why a mirror is not current, and looks again until all of them are. */
  async check(mirrors: readonly Mirror[]): Promise<void> {
    if (this.#isProbing) return;
    const staleError = () => mirrors.find(({ isCurrent }) => !isCurrent)?.error;
    if (staleError() === undefined) {
      if (this.#said.mirrors !== undefined) this.#session.out.note('following the keys again');
      this.#said.mirrors = undefined;
      return;
    }
    this.#isProbing = true;
    const [refusal, refused] = await this.#refusals();
    const error = staleError();
    if (refusal !== undefined) this.#say('mirrors', refusal, refused);
    // Once the token is accepted again, its mirrors need a moment.
    else if (error !== undefined && this.#said.mirrors === undefined)
      this.#say('mirrors', error, this.#prefixes);
    setTimeout(() => {
      this.#isProbing = false;
      if (!this.#session.isClosed) void this.check(mirrors);
    }, PROBE_MS).unref();
  }

  /** The first refusal, and all prefixes that are refused. */
  async #refusals(): Promise<readonly [SynodError | undefined, readonly string[]]> {
    const refusals = await Promise.all(this.#prefixes.map((prefix) => this.#refusalOf(prefix)));
    const refused = this.#prefixes.filter((_, at) => refusals[at] !== undefined);
    return [refusals.find((one) => one !== undefined), refused];
  }

  /** A mirror waits for a new token before it reports a refusal, and blames the connection so long. */
  async #refusalOf(prefix: string): Promise<SynodError | undefined> {
    try {
      this.#prober ??= this.#session.connectTo([...this.#session.endpoints], { tokenGraceMs: 0 });
      await this.#prober.kv.range({ prefix }, { limit: 1, timeoutMs: PROBE_MS });
      return undefined;
    } catch (error) {
      return error instanceof SynodError && !error.retryable ? error : undefined;
    }
  }

  #say(about: 'attempt' | 'mirrors', error: unknown, prefixes: readonly string[]): void {
    if (this.#session.isClosed) return;
    const failure = error instanceof SynodError ? this.#explained(error, prefixes) : error;
    const problem = messageOf(failure);
    // The words for an outage differ from try to try.
    const cause =
      failure instanceof CommandError && failure.status === EXIT.notDone ? OUTAGE : problem;
    const isKnown = Object.values(this.#said).includes(cause);
    this.#said[about] = cause;
    if (isKnown || (cause === OUTAGE && this.#session.hasNotedOutage)) return;
    const hints = failure instanceof CommandError ? failure.hints : [];
    const first = `synod: ${printable(problem)}; ${this.#stays()}`;
    this.#session.out.note([first, ...hints].join('\n  '));
  }

  #explained(error: SynodError, prefixes: readonly string[]): CommandError {
    const names = prefixes.map((prefix) => (prefix === '' ? 'the keys' : `"${prefix}"`));
    const cannot = `cannot follow ${names.join(', ')}`;
    const failure = (why: string, ...hints: readonly string[]) =>
      new CommandError(EXIT.failed, `${cannot}: ${why}`, hints);
    if (error.retryable) {
      const why = error.code === 'mirror_behind' ? 'the cluster does not respond' : error.detail;
      return new CommandError(EXIT.notDone, `${cannot}: ${why}`, ['to see why:  synod health']);
    }
    if (error.status === 403)
      return failure(
        'the token has lost the right to read there',
        'to see its rights:  synod access self',
        'an admin can give them back:  synod access change NAME',
      );
    if (error.status !== 401) return failureOf(error, cannot);
    const { tokenFile } = this.#session;
    return failure(
      error.reasonCode === undefined
        ? 'the cluster asks for a valid token; if there was one, it has been revoked or replaced'
        : error.detail,
      tokenFile === undefined
        ? 'start again with a valid token:  --token-file FILE'
        : `write a valid token into ${tokenFile}; no restart is needed`,
    );
  }
}
