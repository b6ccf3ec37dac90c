/** Membership changes of a cluster of real replicas. */
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { statusOf } from './cluster.ts';

const LIMIT_MS = 60_000;

interface Ordered {
  readonly status: number;
  readonly json: unknown;
}

/** Sends the request to this replica, which need not be the leader. */
export async function order(
  cluster: ReplicaCluster,
  at: number,
  method: string,
  path: string,
  body?: object,
): Promise<Ordered> {
  const response = await fetch(`${cluster.replica(at).clientUrl}/v1/cluster/${path}`, {
    method,
    ...(body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
  });
  return { status: response.status, json: await response.json() };
}

export function addressOf(cluster: ReplicaCluster, id: number) {
  const { clientUrl, peerUrl } = cluster.replica(id).plan;
  return { id, peerUrl, clientUrl };
}

/** Repeats a request until it succeeds, because it fails with a 503 during an election. */
export async function done(give: () => Promise<Ordered>): Promise<unknown> {
  const ask = async (): Promise<unknown> => {
    const { json, status } = await give();
    if (status === 503) return undefined;
    if (status >= 300) throw new Error(`${status}: ${JSON.stringify(json)}`);
    return json;
  };
  return waitFor(ask, { what: 'the change', limitMs: LIMIT_MS, everyMs: 50 });
}

export async function votersAt(cluster: ReplicaCluster, at: number): Promise<number[]> {
  const { members } = await statusOf(cluster.replica(at));
  return members
    .flatMap(({ id, role }) => (role === 'voter' ? [id] : []))
    .toSorted((a, b) => a - b);
}

/** Waits until each of these replicas is ready and knows exactly these voters. */
export async function voters(cluster: ReplicaCluster, ids: readonly number[]): Promise<void> {
  for (const at of ids) {
    await waitFor(
      async () => ((await votersAt(cluster, at)).join() === ids.join() ? true : undefined),
      { what: `voters ${ids.join()} at replica ${at}`, limitMs: LIMIT_MS, everyMs: 50 },
    );
    await cluster.replica(at).becomeReady(LIMIT_MS);
  }
}

export async function add(cluster: ReplicaCluster, at: number, id: number): Promise<void> {
  cluster.replica(id).start();
  const give = () => order(cluster, at, 'POST', 'members', addressOf(cluster, id));
  await waitFor(async () => ((await give()).status === 202 ? true : undefined), {
    what: `addition of replica ${id}`,
    limitMs: LIMIT_MS,
    everyMs: 100,
  });
}
