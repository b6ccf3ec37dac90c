/** Queries the status and readiness of replicas over HTTP. */
import { z } from 'zod';
import { isObject } from '../../client/json.ts';
import { AUTH } from '../../client/routes/auth.ts';
import { CLUSTER, type ClusterStatus } from '../../client/routes/cluster.ts';
import { REASON_CODES } from '../../notices/notice-schema.ts';
import { hasCode, type Notice, notice } from '../../notices/notice.ts';
import { askReplica } from './replica-requests.ts';
import { withinMs } from './wait.ts';

const LIMIT_MS = 1_000;

/** The `members` field distinguishes a cluster status from an error response. */
const statusSchema = z.custom<ClusterStatus>((json) => isObject(json) && 'members' in json);
const readinessSchema = z.looseObject({ reasons: z.array(z.string()), reasonCodes: REASON_CODES });
const accessSchema = z.looseObject({ enabled: z.boolean(), code: z.string() }).partial();

/** Fetches a replica's cluster status; `undefined` if it does not respond within a second. */
export async function clusterStatus(clientUrl: string): Promise<ClusterStatus | undefined> {
  return askJson(clientUrl + CLUSTER.status().path, statusSchema);
}

/**
 * Why the replica is not ready: empty if it is, `undefined` if it does not answer within a second,
 * or within `patienceMs` if that is longer.
 */
export async function notReadyReasons(
  clientUrl: string,
  patienceMs = 0,
): Promise<readonly Notice[] | undefined> {
  const limitMs = Math.max(LIMIT_MS, patienceMs);
  const readiness = await askJson(`${clientUrl}/readyz?verbose`, readinessSchema, limitMs);
  return readiness?.reasonCodes ?? readiness?.reasons.map((detail) => notice('other', { detail }));
}

export async function isReady(clientUrl: string): Promise<boolean> {
  return (await notReadyReasons(clientUrl))?.length === 0;
}

/** Whether the replica is ready. This needs no token, and no TLS even if the port speaks it. */
export function passesProbe(clientUrl: string): Promise<boolean> {
  return withinMs(LIMIT_MS, async (signal) => {
    const response = await fetch(`${clientUrl.replace(/^https/, 'http')}/readyz`, { signal });
    await response.arrayBuffer();
    return response.ok;
  }).catch(() => false);
}

/** Whether access control is on; `undefined` if the replica does not answer. */
export async function needsToken(clientUrl: string): Promise<boolean | undefined> {
  const response = await askJson(clientUrl + AUTH.status().path, accessSchema);
  return response && (response.enabled ?? (response.code === 'unauthorized' || undefined));
}

/** Whether a replica has finished starting: it is ready, or is only waiting for a leader. */
export function hasStarted(reasons: readonly Notice[] | undefined): boolean {
  return reasons?.every((reason) => hasCode(reason, 'no_leader')) === true;
}

/** Whether the replica is ready, or never will be because it was removed from the cluster. */
export async function isReadyOrRemoved(clientUrl: string): Promise<boolean> {
  const reasons = await notReadyReasons(clientUrl);
  if (reasons === undefined) return false;
  return reasons.length === 0 || hasCode(reasons, 'removed');
}

/** Returns the peers that a replica reports as reachable. */
export function reachablePeers(status: ClusterStatus | undefined, own: number): readonly number[] {
  const peers = status?.members.filter(({ id, reachable }) => id !== own && reachable) ?? [];
  return peers.map(({ id }) => id);
}

/** Returns the leader reported by the most replicas. */
export function leaderByVotes(statuses: Iterable<ClusterStatus | undefined>): number | undefined {
  const votes = new Map<number, number>();
  for (const status of statuses) {
    const leader = status?.leader ?? undefined;
    if (leader !== undefined) votes.set(leader, (votes.get(leader) ?? 0) + 1);
  }
  return [...votes].toSorted(([, a], [, b]) => b - a)[0]?.[0];
}

export async function findLeader(clientUrls: readonly string[]): Promise<number | undefined> {
  return leaderByVotes(await Promise.all(clientUrls.map(clusterStatus)));
}

async function askJson<T>(
  url: string,
  schema: z.ZodType<T>,
  limitMs = LIMIT_MS,
): Promise<T | undefined> {
  try {
    return await withinMs(limitMs, async (signal) => {
      return schema.parse(await (await askReplica(url, { signal })).json());
    });
  } catch {
    return undefined;
  }
}
