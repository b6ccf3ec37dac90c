/** Measures how soon a write is acknowledged, with clients that have no other open requests. */
import type { Credentials } from '../etcd-wire/credentials.ts';
import { ReplicaClient } from './client.ts';
import type { TortureReplica } from './replica.ts';

export type Probed = Pick<TortureReplica, 'id' | 'clientUrl'>;

const KEY = '/v1/kv/torture/is-served';
const ATTEMPT_MS = 500;
const GIVE_UP_MS = 60_000;
const PAUSE_MS = 20;

/**
 * Tries one replica after another. Returns the time in ms, or `undefined` if no write was
 * acknowledged in time.
 */
export async function untilServed(
  replicas: readonly Probed[],
  limitMs = GIVE_UP_MS,
  credentials: Credentials = {},
): Promise<number | undefined> {
  const clients = replicas.map(
    ({ id, clientUrl }) => new ReplicaClient(id, clientUrl, { limitMs: ATTEMPT_MS, credentials }),
  );
  const startedAt = performance.now();
  try {
    for (let turn = 0; performance.now() - startedAt < limitMs; turn += 1) {
      const client = clients[turn % clients.length];
      const outcome = await client?.ask({ method: 'PUT', path: KEY, body: String(turn) });
      if (outcome?.type === 'ok') return Math.round(performance.now() - startedAt);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    return undefined;
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
