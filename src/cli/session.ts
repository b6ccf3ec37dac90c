/**
 * State shared by all client commands: the cluster connection, output and error reporting. It is
 * configured from options and environment variables.
 */
import { type Client, connect, LockHeld, pagesOf, SynodError } from '../client/client.ts';
import { unsent } from '../client/attempt.ts';
import { FILE_VARIABLES } from '../client/environment.ts';
import {
  fetchOf,
  type PlainRequest,
  type PlainResponse,
  type Transport,
  transportOf,
} from '../client/transport.ts';
import { hasCode } from '../notices/notice.ts';
import { messageOf } from '../runtime/errors.ts';
import type { Context } from './contexts.ts';
import type { Credentials, Opened } from './credentials.ts';
import { destinationOf, type DestinationOptions } from './destination.ts';
import { onTerminal, printable } from '../process/terminal-text.ts';
import type { NoteOptions } from '../client/authorship.ts';
import { curlCommand } from './curl.ts';
import { parseDuration } from './durations.ts';
import { CommandError, EXIT, UsageError } from '../process/exit-status.ts';
import { backupFailure } from './backup/failures.ts';
import { MAX_NOTE_BYTES } from '../kv/authorship.ts';
import { claimText, refuseLongNote } from './keys/authorship-text.ts';
import { variableWarnings } from './misspelled-variables.ts';
import { Output } from './output.ts';
import { runningDev } from './running-dev.ts';

/** The global options that every client command accepts. */
export interface SessionOptions extends DestinationOptions {
  readonly timeout?: string;
  readonly json?: boolean;
  readonly curl?: boolean;
  /** Only write commands have `--idempotency-key` and `--note`. */
  readonly idempotencyKey?: string;
  readonly note?: string;
}

/** A callback that sends one client request, using `call` as the request options. */
export type Send<Result, More = object> = (
  client: Client,
  call: More & { readonly signal: AbortSignal },
) => Promise<Result>;

export interface Write {
  /** An idempotency key that the user supplied to retry an earlier write. */
  readonly idempotencyKey?: string | undefined;
  /** The prefix of the failure message, such as `not written`. */
  readonly undone: string;
  /** A command to suggest for checking if the write was applied. If unset, we suggest a retry. */
  readonly check?: readonly string[];
}

const DEFAULT_TIMEOUT_MS = 10_000;
/** How long to retry while all replicas refuse connections, in case the cluster is starting. */
const REFUSED_MS = 2_000;
/** Timeout for looking up a replica's id for an error message. */
const NAME_MS = 300;
const SAFE = 'it is safe to repeat this';
const REFUSALS = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH']);

/** Runs a command, explains its errors, and resolves with the exit status. */
export async function openSession(
  options: SessionOptions,
  run: (session: Session) => Promise<number | void>,
): Promise<number> {
  const out = new Output(process.stdout, process.stderr, process.env);
  for (const warning of variableWarnings(process.env)) out.note(warning);
  return runReported(out, async () => {
    const session = new Session(options, out, process.env);
    try {
      return await run(session);
    } finally {
      await session.close();
    }
  });
}

export class Session {
  readonly out: Output;
  readonly options: SessionOptions;
  readonly endpoints: readonly string[];
  /** The context in use, if any. */
  readonly context: Context | undefined;
  readonly timeoutMs: number;
  readonly hasDefaultTimeout: boolean;
  readonly tokenFile: string | undefined;
  readonly #credentials: Credentials;
  readonly #isContextImplied: boolean;
  /** They name the files of another cluster than that of `--context`. */
  readonly #ignoredVariables: readonly string[];
  #client: Client | undefined;
  /** The client for short requests. It gives up early if every replica refuses connections. */
  #asker: Client | undefined;
  /** The endpoint that the last request was sent to. */
  #lastEndpoint = '';
  /** The `Idempotency-Key` of the last write. */
  #lastKey = '';
  /** The endpoints that have refused a connection since the last response. */
  readonly #unreachable = new Set<string>();
  #refusedUntilMs = 0;
  /** A timestamp that identifies the last reported outage, so that each is reported only once. */
  #notedMs = 0;
  /** Whether any attempt of the current request may have reached a replica. */
  #mayHaveArrived = false;
  #wasReached = false;
  isClosed = false;
  /** When to say that the replicas refuse a watch; `undefined` unless they do. */
  #watchNoteAtMs: number | undefined;
  #nobodyAnswers = new AbortController();

  constructor(options: SessionOptions, out: Output, environment: NodeJS.ProcessEnv) {
    const { SYNOD_TIMEOUT } = environment;
    const destination = destinationOf(options, environment, (text) => out.note(text));
    refuseLongNote(options.note, MAX_NOTE_BYTES);
    this.options = options;
    this.out = out;
    out.cluster = destination.cluster;
    this.endpoints = destination.endpoints;
    this.context = destination.context;
    this.#isContextImplied = destination.isImplied;
    this.#ignoredVariables = Object.values(FILE_VARIABLES).filter(
      (name) => options.context !== undefined && environment[name],
    );
    const source = options.timeout === undefined ? 'SYNOD_TIMEOUT' : '--timeout';
    const timeout = options.timeout ?? SYNOD_TIMEOUT ?? '';
    this.hasDefaultTimeout = timeout === '';
    this.timeoutMs = this.hasDefaultTimeout ? DEFAULT_TIMEOUT_MS : parseDuration(source, timeout);
    this.#credentials = destination.credentials;
    this.tokenFile = this.#credentials.files.tokenFile;
    const isPlain = !this.endpoints.some((one) => /^https:/i.test(one));
    if (isPlain && (options.cacert ?? options.cert) !== undefined) {
      out.note('synod: --cacert and --cert have no effect on http://; for TLS, write https://');
    }
  }

  get isJson(): boolean {
    return this.options.json === true;
  }

  /** Throws if the command would go to the current context, but may be meant for `synod dev`. */
  refuseUnclearTarget(): void {
    if (!this.#isContextImplied || runningDev() === undefined) return;
    const name = this.context?.name;
    throw new CommandError(
      EXIT.usage,
      `nothing was sent: "synod dev" is running, but the current context is "${name}"`,
      ['for "synod dev":  synod context use local', `for "${name}":  synod context use ${name}`],
    );
  }

  /** Returns the TLS settings and token, for connecting to another port of the cluster. */
  secrets(): { readonly tls: ReturnType<Opened['tls']>; readonly token: string | undefined } {
    const { tls, token } = this.#credentials.open();
    return { tls: tls(), token: token?.() };
  }

  /** Whether `--curl` is set, so the request is printed instead of sent. */
  get isCurl(): boolean {
    return this.options.curl === true;
  }

  /** Whether any request of this command has connected to a replica. */
  get wasReached(): boolean {
    return this.#wasReached || this.#mayHaveArrived;
  }

  /** Whether the user has been told that the cluster is down, and it still is. */
  get hasNotedOutage(): boolean {
    const isNoted = this.#isNobodyThere() && this.#notedMs === this.#refusedUntilMs;
    return isNoted || this.#watchNoteAtMs === Infinity;
  }

  /** The client for long-running work such as watches and locks. It survives a cluster restart. */
  get client(): Client {
    this.#client ??= this.connectTo(this.endpoints);
    return this.#client;
  }

  /** Releases the command's locks and leases, even after a failure, or they would renew forever. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.#client?.close();
  }

  /** Creates a client. With `givesUp`, it fails if all replicas keep refusing connections. */
  connectTo(
    endpoints: readonly string[],
    { givesUp = false, tokenGraceMs = this.timeoutMs } = {},
  ): Client {
    const credentials = this.#credentials.open();
    return connect(endpoints, {
      timeoutMs: this.timeoutMs,
      token: credentials.token,
      tokenGraceMs,
      fetch: fetchOf((url, init) => {
        if (givesUp) this.#endIfNobodyIsThere(init);
        else if (endpoints === this.endpoints) this.#noteIfNobodyIsThere();
        return this.#fetch(transportOf(credentials.fetch), url, init);
      }),
    });
  }

  /** Environment variables for child programs, so their `synod` calls reach the same cluster. */
  get environment(): Readonly<Record<string, string>> {
    return {
      SYNOD_ENDPOINTS: this.endpoints.join(','),
      SYNOD_TIMEOUT: `${this.timeoutMs}ms`,
      ...Object.fromEntries(this.#ignoredVariables.map((name) => [name, ''])),
      ...this.#credentials.environment,
      ...(this.options.context !== undefined && { SYNOD_CONTEXT: this.options.context }),
    };
  }

  /** For a program that may have a cluster of its own: nothing, unless options chose this one. */
  get chosenEnvironment(): Readonly<Record<string, string>> {
    const { context, endpoints } = this.options;
    return (context ?? endpoints) === undefined ? {} : this.environment;
  }

  read<Result>(send: Send<Result>): Promise<Result> {
    return this.reach(() => send(this.#asking(), { signal: this.#nobodyAnswers.signal }));
  }

  /** Iterates over a listing's pages, all at one revision whichever replicas serve them. */
  pages<Page extends { readonly next?: string | null }>(
    send: Send<Page, { readonly cursor: string | undefined }>,
  ): AsyncIterable<Page> {
    return pagesOf((cursor) => this.read((client, call) => send(client, { ...call, cursor })));
  }

  /** Sends a write, with the command's `--note`. On failure, the error says whether the write may have been applied. */
  async write<Result>(
    write: Write,
    send: Send<Result, Pick<Write, 'idempotencyKey'> & NoteOptions>,
  ): Promise<Result> {
    const { check, idempotencyKey, undone } = write;
    const { note } = this.options;
    const given = { idempotencyKey, ...(note !== undefined && { note }) };
    try {
      return await this.reach(
        () => send(this.#asking(), { signal: this.#nobodyAnswers.signal, ...given }),
        idempotencyKey !== undefined,
      );
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      if (error.outcome === 'unknown') {
        throw await this.#unknown(error, { check, takesKey: 'idempotencyKey' in write });
      }
      // The exit status cannot tell such refusals apart.
      if (this.isJson && error.reasonCode !== undefined) this.out.json(error.problem);
      throw failureOf(error, undone);
    }
  }

  #asking(): Client {
    this.#asker ??= this.connectTo(this.endpoints, { givesUp: true });
    return this.#asker;
  }

  /**
   * Runs `send`, and throws a clearer error if no replica is reachable. `hasKey` is true if the
   * user supplied an idempotency key.
   */
  async reach<T>(send: () => Promise<T>, hasKey = false): Promise<T> {
    this.#wasReached = this.wasReached;
    this.#mayHaveArrived = false;
    if (this.#nobodyAnswers.signal.aborted) {
      // Forget the earlier outage: a later request, such as a scheduled backup, may succeed.
      this.#nobodyAnswers = new AbortController();
      this.#unreachable.clear();
    }
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof SynodError) || !this.#isNobodyThere()) throw error;
      // The client reports an unknown outcome for a user-supplied idempotency key, even if this
      // command sent nothing, so check for that case separately.
      const isUndone = error.outcome === 'not_applied' || (hasKey && !this.#mayHaveArrived);
      if (isUndone) throw this.#nobody();
      throw error;
    }
  }

  /** Asks the user to confirm an irreversible action. Throws if they decline. */
  async confirm(
    question: string,
    { yes = false }: { readonly yes?: boolean | undefined },
  ): Promise<void> {
    if (yes || this.isCurl) return;
    if (!process.stdin.isTTY) throw new UsageError(`${question} Confirm it with --yes.`);
    const { createInterface } = await import('node:readline/promises');
    const terminal = createInterface({ input: process.stdin, output: process.stderr });
    const answer = await terminal.question(`${printable(question)} [y/N] `);
    terminal.close();
    if (!/^y(es)?$/i.test(answer.trim()))
      throw new CommandError(EXIT.failed, 'nothing was changed');
  }

  async #fetch(send: Transport, url: string, init: PlainRequest): Promise<PlainResponse> {
    if (this.isCurl) return this.#print(url, init);
    const { origin: endpoint, pathname } = new URL(url);
    // The client's own probes say nothing about the command's request.
    if (url.endsWith('/readyz')) return send(url, init);
    this.#lastEndpoint = endpoint;
    this.#lastKey = init.headers['idempotency-key'] ?? this.#lastKey;
    try {
      const response = await send(url, init);
      this.#unreachable.clear();
      this.#mayHaveArrived = true;
      if (pathname.endsWith('/v1/watch')) this.#noteIfWatchIsRefused(response);
      return response;
    } catch (error) {
      if (!init.signal || !unsent.has(init.signal)) this.#mayHaveArrived = true;
      else if (isRefused(error)) this.#countRefusal(endpoint);
      throw error;
    }
  }

  #countRefusal(endpoint: string): void {
    if (this.#unreachable.size === 0) this.#refusedUntilMs = performance.now() + REFUSED_MS;
    this.#unreachable.add(endpoint);
  }

  /** Aborts before an attempt if all replicas have refused connections for `REFUSED_MS`. */
  #endIfNobodyIsThere({ signal }: PlainRequest): void {
    if (!this.#isNobodyThere() || performance.now() < this.#refusedUntilMs) return;
    if (signal) unsent.add(signal);
    this.#nobodyAnswers.abort();
    throw new Error('every replica refuses connections');
  }

  /** Warns once per outage that no replica is reachable, so endless retries are not silent. */
  #noteIfNobodyIsThere(): void {
    if (!this.#isNobodyThere() || performance.now() < this.#refusedUntilMs) return;
    if (this.#notedMs !== this.#refusedUntilMs)
      this.out.note(`synod: ${this.#nobody().message}; trying again`);
    this.#notedMs = this.#refusedUntilMs;
  }

  /** Warns once per outage, because a watch that retries looks like one without changes. */
  #noteIfWatchIsRefused({ status }: PlainResponse): void {
    const nowMs = performance.now();
    this.#watchNoteAtMs = status === 503 ? (this.#watchNoteAtMs ?? nowMs + REFUSED_MS) : undefined;
    if (nowMs < (this.#watchNoteAtMs ?? Infinity)) return;
    this.#watchNoteAtMs = Infinity;
    this.out.note(
      `synod: no replica at ${this.endpoints.join(', ')} can serve the watch (see "${this.out.command('health')}"); trying again`,
    );
  }

  #isNobodyThere(): boolean {
    return this.endpoints.every((one) => this.#unreachable.has(new URL(one).origin));
  }

  #nobody(): CommandError {
    return new CommandError(
      EXIT.notDone,
      `no replica can be reached at ${this.endpoints.join(', ')}`,
      this.context === undefined
        ? [
            'start a cluster here:  synod dev',
            'or name another one:   --endpoints http://HOST:PORT, or SYNOD_ENDPOINTS',
          ]
        : [
            `start the replicas of the context "${this.context.name}", or choose another:  synod context list`,
          ],
    );
  }

  /** Prints the request as a curl command, then exits. */
  #print(url: string, init: PlainRequest): Promise<never> {
    const { idempotencyKey, timeout } = this.options;
    const text = curlCommand(url, init, { ...this.#credentials.files, idempotencyKey, timeout });
    return new Promise(() => {
      process.stdout.write(`${this.out.isTerminal ? onTerminal(text) : text}\n`, () =>
        process.exit(EXIT.done),
      );
    });
  }

  /** Names an endpoint, such as `replica 2`. Falls back to the URL if the lookup is slow. */
  async #replicaAt(endpoint: string): Promise<string> {
    const ask = async (one: string): Promise<string> => {
      const { members } = await this.connectTo([one]).cluster.status({ timeoutMs: NAME_MS });
      const found = members.find(({ clientUrl }) => clientUrl === endpoint);
      return found === undefined ? endpoint : `replica ${found.id}`;
    };
    return Promise.any(this.endpoints.map(ask)).catch(() => endpoint);
  }

  /**
   * Builds the error for a write whose outcome is unknown. `takesKey` is true if the command
   * accepts `--idempotency-key`.
   */
  async #unknown(
    error: SynodError,
    { check, takesKey }: { check: readonly string[] | undefined; takesKey: boolean },
  ): Promise<CommandError> {
    const where = await this.#replicaAt(this.#lastEndpoint);
    const why =
      error.code === 'no_answer' ? `no response within ${this.timeoutMs} ms` : error.detail;
    const key = takesKey ? ['--idempotency-key', this.#lastKey] : [];
    const words = process.argv.slice(2);
    const repeat = words.toSpliced(
      words.includes('--') ? words.indexOf('--') : Infinity,
      0,
      ...key,
    );
    return new CommandError(
      EXIT.unknown,
      `unknown: sent to ${where}, ${why}; the write may have happened`,
      [
        check === undefined
          ? `repeat it safely:  ${this.out.command(...repeat)}`
          : `check it:  ${this.out.command(...check)}`,
      ],
    );
  }
}

/** Runs a command, prints any error, and resolves to the exit status. */
export async function runReported(out: Output, run: () => Promise<number | void>): Promise<number> {
  try {
    return (await run()) ?? EXIT.done;
  } catch (error) {
    const failure =
      error instanceof SynodError ? failureOf(error, 'not done') : backupFailure(error);
    const isExpected = failure instanceof CommandError;
    const message = messageOf(failure);
    out.note(`synod: ${isFromCluster(failure) ? out.advice(message) : message}`);
    if (isExpected) for (const hint of failure.hints) out.note(`  ${out.advice(hint)}`);
    return isExpected ? failure.status : EXIT.failed;
  }
}

/** A replica's message may have advice. The CLI's own have theirs in hints, and quote the user. */
function isFromCluster(error: unknown): boolean {
  return error instanceof SynodError || (error instanceof Error && isFromCluster(error.cause));
}

/** Returns the code of a `SynodError`, even one wrapped in a `CommandError`. */
export function codeOf(error: unknown): string | undefined {
  const reason = error instanceof CommandError ? error.cause : error;
  return reason instanceof SynodError ? reason.code : undefined;
}

function isRefused(error: unknown): boolean {
  const reason = error instanceof Error ? error.cause : undefined;
  return reason instanceof Error && 'code' in reason && REFUSALS.has(String(reason.code));
}

/** Maps a client error to a message and exit status. `undone` is the message's prefix. */
export function failureOf(error: SynodError, undone: string): CommandError {
  const { code, outcome, retryable, status } = error;
  const reason = error.reasonCode;
  const detail = hasCode(reason, 'right_missing')
    ? error.detail.replace('GET /v1/access/self', '"synod access self"')
    : error.detail
        .replace(': send it as `Authorization: Bearer TOKEN`', '')
        .replace('POST /v1/access/tokens/NAME/renew', '"synod access renew NAME"');
  const failed = (exit: number, text = `${undone}: ${detail}`, hints: readonly string[] = []) =>
    new CommandError(exit, text, hints, error);
  if (code === 'key_not_found') return failed(EXIT.noKey);
  if (code === 'wrong_type') {
    const hint = 'to make the key a string:  synod put KEY VALUE --type text/plain';
    return failed(EXIT.failed, `${undone}: ${detail.replace(/: to make [^"]*$/, '')}`, [hint]);
  }
  if (outcome === 'unknown') return failed(EXIT.unknown, `unknown: ${detail}`);
  if (outcome === 'applied') return failed(EXIT.failed, detail);
  if (isFromOtherPort(error)) {
    return failed(EXIT.failed, `${undone}: ${detail}: this is not a client port of a replica`, [
      'this may be a peer port; specify the client port:  --endpoints URL',
    ]);
  }
  if (status === 401) {
    const hint =
      'name a file with a token that is still valid:  --token-file FILE, or SYNOD_TOKEN_FILE';
    const hasExpired = hasCode(reason, 'token_expired', 'old_secret_expired');
    return failed(EXIT.notAllowed, `not allowed: ${detail}`, hasExpired ? [] : [hint]);
  }
  if (status === 403) return failed(EXIT.notAllowed, `not allowed: ${detail}`);
  const holder = error instanceof LockHeld ? claimText(error) : '';
  if (holder !== '') return failed(EXIT.conditionFailed, `${undone}: ${detail}: ${holder}`);
  if (status === 412 || code === 'lock_held') return failed(EXIT.conditionFailed);
  if (status === 400) return failed(EXIT.usage);
  if (code === 'certificate') {
    const hint =
      error.problem['certificateOf'] === 'client'
        ? 'name yours:  --cert FILE --key FILE, or SYNOD_CERT and SYNOD_CERT_KEY'
        : 'name the CA that signed it:  --cacert FILE, or SYNOD_CACERT';
    return failed(EXIT.failed, undefined, [hint]);
  }
  return retryable ? failed(EXIT.notDone, undefined, [SAFE]) : failed(EXIT.failed);
}

/** Detects a wrong port: peer port errors have a `reason`, and API errors always have a `code`. */
function isFromOtherPort({ code, problem, status }: SynodError): boolean {
  return code === `status_${status}` && (status === 404 || 'reason' in problem);
}
