/**
 * Clients of one replica that never retry. The status and the `outcome` of a response tell what
 * happened to a request. If the connection breaks or times out, the outcome of a write is unknown,
 * unless no byte of it was sent. An unexpected response throws: it is a bug of the server or of the
 * workload, and ends the run.
 */
import { buildConnector, Client, errors, Pool } from 'undici';
import { z } from 'zod';
import { authorizationOf, type Credentials, trustOf } from '../etcd-wire/credentials.ts';

export interface Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** Includes the query. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The limit for the whole request; by default that of the client. */
  readonly limitMs?: number;
}

export interface HttpResponse {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export type Outcome =
  /** The status is below 300. */
  | ({ readonly type: 'ok' } & HttpResponse)
  /** The state of the store led to a 304, 404, 409, 410, 412 or 422. Nothing was changed. */
  | ({ readonly type: 'refused'; readonly code: string } & HttpResponse)
  /** The request had no effect, and never will. */
  | { readonly type: 'fail'; readonly why: string }
  | { readonly type: 'unknown'; readonly why: string };

/** A response that does not end by itself, such as a watch. */
export interface OpenAnswer {
  readonly type: 'open';
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** Throws if the connection breaks, or after `close`. */
  readonly chunks: AsyncIterable<Uint8Array>;
  close(): void;
}

export type Opened = OpenAnswer | Exclude<Outcome, { type: 'ok' }>;

const CONNECTIONS = 32;
const CONNECT_MS = 1_000;
const DEFAULT_LIMIT_MS = 3_000;
/** A refusal that is a response. */
export const REFUSED: ReadonlySet<number> = new Set([304, 404, 409, 410, 412, 422]);
/** The server is busy, not ready, or full, so a client should try again later. */
const UNAVAILABLE: ReadonlySet<number> = new Set([408, 429, 503, 507]);

const problemSchema = z.looseObject({
  code: z.string(),
  outcome: z.string(),
  /** The outcome of this request alone, if the same write may have been sent before. */
  attempt: z.string().optional(),
});

/** Whatever answers the requests of a workload: a replica, or a client of all of them. */
export interface Respondent {
  /** `undefined` if the requests may go to any replica. */
  readonly replica?: number;
  /** The API of the etcd port that it uses; `undefined` for `/v1`. */
  readonly via?: string;
  ask(request: Request): Promise<Outcome>;
}

export class WrongResponse extends Error {
  override readonly name = 'WrongResponse';
}

interface ClientOptions {
  readonly limitMs?: number;
  readonly connections?: number;
  readonly credentials?: Credentials;
}

export class ReplicaClient implements Respondent {
  readonly replica: number;
  readonly url: string;
  readonly credentials: Credentials;
  /** Sees each successful response. */
  onResponse: ((response: HttpResponse) => void) | undefined;
  readonly #pool: Pool;
  readonly #limitMs: number;

  constructor(
    replica: number,
    url: string,
    { limitMs = DEFAULT_LIMIT_MS, connections = CONNECTIONS, credentials = {} }: ClientOptions = {},
  ) {
    const { ca } = credentials;
    this.credentials = credentials;
    this.replica = replica;
    this.url = url;
    this.#limitMs = limitMs;
    this.#pool = new Pool(url, {
      connections,
      pipelining: 1,
      connect:
        ca === undefined ? { timeout: CONNECT_MS } : { timeout: limitMs, ...trustOf(credentials) },
      factory: (origin, options) => new Client(origin, options),
    });
  }

  async ask(request: Request): Promise<Outcome> {
    const outcome = await askThrough(this.#pool, {
      limitMs: this.#limitMs,
      ...withToken(request, this),
    });
    if (outcome.type === 'ok') this.onResponse?.(outcome);
    return outcome;
  }

  async close(): Promise<void> {
    await this.#pool.destroy();
  }
}

/**
 * A single connection that is never reopened, so all its responses come from the same process.
 * After it breaks, every request fails.
 */
export class Connection {
  readonly replica: ReplicaClient;
  readonly #client: Client;
  #wasOpened = false;

  constructor(replica: ReplicaClient) {
    this.replica = replica;
    const connect = buildConnector({ timeout: CONNECT_MS, ...trustOf(replica.credentials) });
    this.#client = new Client(replica.url, {
      connect: (options, done) => {
        if (this.#wasOpened) done(new Error('the connection is closed'), null);
        else connect(options, done);
        this.#wasOpened = true;
      },
    });
  }

  ask(request: Request): Promise<Outcome> {
    return askThrough(this.#client, withToken(request, this.replica));
  }

  async close(): Promise<void> {
    await this.#client.destroy();
  }
}

/** Opens a connection of its own for the response. Resolves when the headers have arrived. */
export async function openResponse(replica: ReplicaClient, request: Request): Promise<Opened> {
  const connect = { timeout: CONNECT_MS, ...trustOf(replica.credentials) };
  const connection = new Client(replica.url, { connect, bodyTimeout: 0 });
  const opened = await openThrough(connection, withToken(request, replica));
  if (opened.type !== 'open') await connection.destroy();
  return opened;
}

function withToken(request: Request, { credentials }: ReplicaClient): Request {
  return { ...request, headers: { ...authorizationOf(credentials), ...request.headers } };
}

async function openThrough(connection: Client, request: Request): Promise<Opened> {
  const { method, path, headers, limitMs: headersTimeout = DEFAULT_LIMIT_MS } = request;
  try {
    const options = { method, path, headers: headers ?? {}, headersTimeout };
    const { statusCode: status, headers: received, body } = await connection.request(options);
    const single = singleHeaders(received);
    if (status < 300) {
      const close = () => void connection.destroy();
      return { type: 'open', headers: single, chunks: body, close };
    }
    const outcome = outcomeOf(request, { status, headers: single, body: await body.text() });
    if (outcome.type === 'ok') throw new WrongResponse(`a stream was answered with ${status}`);
    return outcome;
  } catch (error) {
    return failureOf(error);
  }
}

async function askThrough(connection: Pool | Client, request: Request): Promise<Outcome> {
  const { method, path, headers = {}, body = null, limitMs = DEFAULT_LIMIT_MS } = request;
  try {
    const signal = AbortSignal.timeout(limitMs);
    const response = await connection.request({ method, path, headers, body, signal });
    const { statusCode: status, headers: received, body: stream } = response;
    const text = await stream.text();
    return outcomeOf(request, { status, headers: singleHeaders(received), body: text });
  } catch (error) {
    return failureOf(error);
  }
}

function singleHeaders(headers: Readonly<Record<string, string | string[] | undefined>>) {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [
      name.toLowerCase(),
      typeof value === 'string' ? value : (value ?? []).join(', '),
    ]),
  );
}

function outcomeOf(request: Request, response: HttpResponse): Outcome {
  const { status, body } = response;
  if (status < 300) return { type: 'ok', ...response };
  if (status === 304) return { type: 'refused', code: 'not_modified', ...response };
  const problem = problemOf(request, response);
  const { attempt: outcome = problem.outcome, code } = problem;
  const why = `${status} ${code}`;
  if (REFUSED.has(status) && outcome === 'not_applied')
    return { type: 'refused', code, ...response };
  if (outcome === 'unknown') return { type: 'unknown', why };
  if (UNAVAILABLE.has(status) && outcome === 'not_applied') return { type: 'fail', why };
  throw new WrongResponse(`${request.method} ${request.path}: ${status} ${body}`);
}

function problemOf(request: Request, { status, body }: HttpResponse) {
  try {
    return problemSchema.parse(JSON.parse(body));
  } catch (error) {
    const text = `${request.method} ${request.path}: ${status} ${body}`;
    throw new WrongResponse(text, { cause: error });
  }
}

/** A request that was never sent had no effect; otherwise its outcome is unknown. */
function failureOf(error: unknown): Exclude<Outcome, HttpResponse> {
  if (error instanceof WrongResponse) throw error;
  return { type: wasNeverConnected(error) ? 'fail' : 'unknown', why: String(error) };
}

function wasNeverConnected(error: unknown): boolean {
  if (error instanceof errors.ConnectTimeoutError) return true;
  return error instanceof Error && 'syscall' in error && error.syscall === 'connect';
}
