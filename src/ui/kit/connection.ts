/**
 * The web UI's connection to the replica that served it. All reads, writes and watches go through
 * `client`. Requests wait while the user is prompted for a token.
 *
 *     connection.ts   the client
 *     access.ts       the token and its permissions
 *     live.ts         the state of the cluster, as signals
 *     explain.ts      user-facing error explanations
 *     failure.tsx     the component that shows those explanations
 */
import { effect, signal } from '@preact/signals';
import { type Client, connect } from '../../client/client.ts';
import { pause } from '../../client/cutoff.ts';
import { SynodError } from '../../client/errors.ts';
import type { Call } from '../../client/routes/call.ts';
import { CLUSTER } from '../../client/routes/cluster.ts';
import { session } from '../app/session.ts';
import { askForToken, currentToken, loadRights, question, rejectionIn } from './access.ts';
import { REPLICA_URL } from './replica-url.ts';

/** The `Date.now()` at which the replica stopped responding; `undefined` while it responds. */
export const lostAtMs = signal<number | undefined>(undefined);

const AGAIN_MS = 1_000;
/** Timeout for a mutating request. Exceeds the server's deadline, so its response can arrive. */
const CHANGE_MS = 10_000;

const STATUS_URL = `${REPLICA_URL}${CLUSTER.status().path}`;
/** Status is served from memory, so a replica that takes longer than this is frozen or cut off. */
const STATUS_MS = 1_000;

const ABSENT = new Set(['key_not_found', 'lock_free', 'lease_expired']);

export const client: Client = connect(REPLICA_URL, {
  fetch: fetchWithToken,
  token: currentToken,
  tokenTimeoutMs: Infinity,
});

effect(() => {
  if (question.value === undefined) return;
  void import('./token-dialog.tsx').then(({ showTokenDialog }) => showTokenDialog());
});

async function fetchWithToken(url: string, { headers, ...init }: RequestInit): Promise<Response> {
  const sent = new Headers(headers);
  const token = sent.get('authorization')?.replace(/^Bearer ?/, '') ?? '';
  // Leave `Authorization` to the browser: a proxy in front of the replica may need it.
  if (token === '') sent.delete('authorization');
  // Back off while the replica is unreachable, because the client itself retries very quickly.
  if (lostAtMs.value !== undefined) await pause(AGAIN_MS, init.signal ?? undefined);
  const late = url === STATUS_URL ? setTimeout(noteLost, STATUS_MS) : undefined;
  const response = await fetch(url, { ...init, headers: sent })
    .catch((error: unknown) => {
      if (init.signal?.aborted !== true) noteLost();
      throw error;
    })
    .finally(() => clearTimeout(late));
  lostAtMs.value = undefined;
  // Reload the permissions after a 403, because the token's rules may have changed.
  if (response.status === 403) void loadRights();
  if (response.status !== 401) return response;
  const body: unknown = await response
    .clone()
    .json()
    .catch(() => undefined);
  if (!askForToken(token, rejectionIn(body) === 'expired')) return response;
  // A request rejected with 401 had no effect. Report a retryable error, so that the client resends
  // it with the new token. Waiting for that token does not count against the client's retry limits.
  const problem = { code: 'unauthorized', outcome: 'not_applied', retryable: true };
  return Response.json(problem, { status: 503 });
}

/** Marks the replica as unreachable, keeping the time of the first failure. */
function noteLost(): void {
  lostAtMs.value ??= Date.now();
}

/** Turns the error for a missing key, lock or lease into `undefined`. */
export function ifPresent<Result>(read: Promise<Result>): Promise<Result | undefined> {
  return read.catch((error: unknown) => {
    if (error instanceof SynodError && ABSENT.has(error.code)) return undefined;
    throw error;
  });
}

/** Sends a mutating request. The client retries only if the request cannot take effect twice. */
export function send<Result>(call: Call<Result>): Promise<Result> {
  // A write that waits for a token must not go out with the next person's.
  return client.send({
    ...call,
    signal: call.signal ?? session.peek().signal,
    attemptMs: CHANGE_MS,
  });
}
