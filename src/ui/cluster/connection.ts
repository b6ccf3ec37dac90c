/**
 * The connection of this page to the replica that served it. Every request of the page goes through
 * `client`: reads, writes, watches. Requests wait while the reader is asked for a token.
 *
 *     connection.ts   requests and streams
 *     access.ts       the token, and what it may do
 *     live.ts         the state of the cluster, as signals
 *     explain.ts      errors, in words that say what to do
 *     failure.tsx     the same as a component
 */
import { effect, signal } from '@preact/signals';
import { type Client, connect, type Query } from '../../client/client.ts';
import { pause } from '../../client/cutoff.ts';
import { type ServerEvent, serverEventsIn } from '../../client/event-stream.ts';
import { SynodError } from '../../client/errors.ts';
import { type JsonObject, objectOf } from '../../client/json.ts';
import { askForToken, currentToken, loadRights, question } from './access.ts';
import type { ApiRequest } from './api-request.ts';
import { REPLICA_URL } from './replica-url.ts';

/** When the replica last failed to answer; `undefined` as soon as it answers again. By `Date.now()`. */
export const lostAtMs = signal<number | undefined>(undefined);

const AGAIN_MS = 1_000;
/** Longer than the deadline of the server, so that its own answer arrives. */
const CHANGE_MS = 10_000;

export const STATUS_PATH = '/v1/cluster';
/** A replica tells its status from memory. If that takes longer, it is frozen or cut off. */
const STATUS_MS = 1_000;

const ABSENT = new Set(['key_not_found', 'lock_free', 'lease_expired']);

export const client: Client = connect(REPLICA_URL, { fetch: fetchWithToken, token: currentToken });

effect(() => {
  if (question.value === undefined) return;
  void import('./token-dialog.tsx').then(({ showTokenDialog }) => showTokenDialog());
});

async function fetchWithToken(url: string, { headers, ...init }: RequestInit): Promise<Response> {
  const sent = new Headers(headers);
  const token = sent.get('authorization')?.replace(/^Bearer ?/, '') ?? '';
  // A proxy in front of the replica may want the browser's own header.
  if (token === '') sent.delete('authorization');
  // The client tries again very soon, which helps nobody while the replica is away.
  if (lostAtMs.value !== undefined) await pause(AGAIN_MS, init.signal ?? undefined);
  const late = url === `${REPLICA_URL}${STATUS_PATH}` ? setTimeout(noteLost, STATUS_MS) : undefined;
  const response = await fetch(url, { ...init, headers: sent })
    .catch((error: unknown) => {
      if (init.signal?.aborted !== true) noteLost();
      throw error;
    })
    .finally(() => clearTimeout(late));
  lostAtMs.value = undefined;
  // The rules of the token may have changed.
  if (response.status === 403) void loadRights();
  if (response.status !== 401 || !askForToken(token)) return response;
  // Nothing was done. As a temporary problem, the client sends the request again; before that, it
  // waits for the token, and this time counts for none of its limits.
  const problem = { code: 'unauthorized', outcome: 'not_applied', retryable: true };
  return Response.json(problem, { status: 503 });
}

/** The replica did not answer. */
function noteLost(): void {
  lostAtMs.value ??= Date.now();
}

/** `target` is a path with its query. */
export async function readJson(target: string, signal: AbortSignal): Promise<JsonObject> {
  return objectOf((await client.request('GET', target, { signal })).json());
}

/** `undefined` if there is no such key, lock or lease. */
export function readIfPresent(
  target: string,
  signal: AbortSignal,
): Promise<JsonObject | undefined> {
  return readJson(target, signal).catch((error: unknown) => {
    if (error instanceof SynodError && ABSENT.has(error.code)) return undefined;
    throw error;
  });
}

/** Sends a change. The client repeats it only where it cannot take effect twice. */
export async function send({ body, headers, method, target }: ApiRequest): Promise<JsonObject> {
  const answer = await client.request(method, target, { body, headers, attemptMs: CHANGE_MS });
  return objectOf(answer.json());
}

export interface StreamOptions {
  readonly query?: Query;
  /** Ends the stream. */
  readonly signal: AbortSignal;
}

/**
 * The server-sent events of a path such as `/v1/events`, until the signal ends them. Connects again
 * whenever the stream breaks, and throws only if the server refuses it. For changes of keys, use
 * `client.watch`, which misses none.
 */
export async function* streamOf(
  path: string,
  { query, signal: ending }: StreamOptions,
): AsyncGenerator<ServerEvent, void, undefined> {
  while (!ending.aborted) {
    const headers = { accept: 'text/event-stream' };
    const timeoutMs = Number.POSITIVE_INFINITY;
    const answer = await client.open(path, { query, headers, signal: ending, timeoutMs });
    try {
      yield* serverEventsIn(answer);
    } catch {
      // Connects again.
    }
    await pause(AGAIN_MS, ending);
  }
}
