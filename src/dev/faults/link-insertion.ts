/**
 * Inserts and removes the links (fault-injecting proxies) between running replicas. It changes each
 * member's peer address with the same request that an operator uses to move a replica
 * (docs/guide/operations.md). This needs no restart, and a cluster without faults has no proxy
 * overhead.
 */
import { hasCode } from '../../notices/notice.ts';
import type { PeerAddress, RunningCluster } from '../local-cluster/running-cluster.ts';
import { sendOnce } from '../processes/replica-requests.ts';
import { CLUSTER, type ClusterStatus } from '../../client/routes/cluster.ts';
import { clusterStatus, findLeader } from '../processes/replica-status.ts';
import { poll, withinMs } from '../processes/wait.ts';
import { findMembers, type Member, namesOf } from './members.ts';

const LEADER_MS = 5_000;
const MOVE_MS = 30_000;
const KNOWN_MS = 10_000;
const REQUEST_MS = 8_000;
/** Statuses to retry: there is no leader, or the server does not know the outcome. */
const RETRIED_STATUSES = new Set([503, 504]);

/** The cluster's replicas and addresses, cached because querying Docker is slow. */
interface Site {
  /** The current members. Removed replicas are excluded, since they keep their old addresses. */
  readonly replicas: readonly Member[];
  readonly addresses: readonly PeerAddress[];
}

type Route = 'direct' | 'link';

/** Routes peer traffic through the link proxies if needed. Returns messages for the user. */
export async function insertLinks(cluster: RunningCluster): Promise<readonly string[]> {
  const site = await siteOf(cluster);
  const isOpen = (await cluster.links()) !== undefined;
  if (isOpen && areInserted(site)) return [];
  checkAllRun(site, cluster);
  await waitForLeader(site, 'put in place');
  await cluster.openLinks();
  await moveMembers(site, 'link');
  await untilKnown(site, 'link');
  return ['the replicas reach each other through links now'];
}

/**
 * Whether all peer traffic goes through the link proxies. Unresponsive replicas are ignored,
 * because inserting the proxies requires every replica to be running.
 */
function areInserted(site: Site): boolean {
  const statuses = site.replicas.flatMap(({ status }) => (status === undefined ? [] : [status]));
  return statuses.length > 0 && statuses.every((one) => misplaced(one, site, 'link').length === 0);
}

/**
 * Throws unless all replicas are running. A stopped replica could miss the new peer addresses, and
 * bypass the link proxies when it comes back.
 */
function checkAllRun({ replicas }: Site, cluster: RunningCluster): void {
  const down = replicas.find(({ state }) => state !== 'running');
  if (down === undefined) return;
  const { id, state } = down;
  const action = state === 'paused' ? 'resume' : 'restart';
  throw new Error(
    `replica ${id} is ${state}, and the links can only be put in place while all replicas run. ` +
      `Run this first: ${cluster.faultCommand(`${action} ${id}`)}. Once the links are there, it may be down`,
  );
}

/** Whether any responding replica still reaches a peer through a link proxy. */
export async function usesLinks(cluster: RunningCluster): Promise<boolean> {
  const site = await siteOf(cluster);
  const statuses = await Promise.all(
    site.replicas.map(({ clientUrl }) => clusterStatus(clientUrl)),
  );
  return statuses.some((one) => one !== undefined && misplaced(one, site, 'direct').length > 0);
}

/** Restores direct peer connections, or throws with the reason. Clear all link rules first. */
export async function removeLinks(cluster: RunningCluster): Promise<void> {
  const site = await siteOf(cluster);
  await waitForLeader(site, 'removed');
  await moveMembers(site, 'direct');
  await untilKnown(site, 'direct');
  await cluster.closeLinks();
}

async function siteOf(cluster: RunningCluster): Promise<Site> {
  const { members } = await findMembers(cluster);
  return { replicas: members, addresses: await cluster.peerAddresses() };
}

function leaderOf({ replicas }: Site): Promise<number | undefined> {
  return findLeader(replicas.map(({ clientUrl }) => clientUrl));
}

async function waitForLeader(site: Site, done: string): Promise<void> {
  if ((await poll(LEADER_MS, () => leaderOf(site))) !== undefined) return;
  throw new Error(
    `there is no leader: the links can only be ${done} while a majority of the replicas is connected`,
  );
}

/** Updates the members' peer addresses one at a time, until the leader reports all the new ones. */
async function moveMembers(site: Site, route: Route): Promise<void> {
  let last = 'there is no leader';
  const isDone = await poll(MOVE_MS, async () => {
    const leader = await leaderOf(site);
    const leaderUrl = site.replicas.find(({ id }) => id === leader)?.clientUrl;
    const status = leaderUrl === undefined ? undefined : await clusterStatus(leaderUrl);
    if (leaderUrl === undefined || status === undefined) return false;
    const moves = misplaced(status, site, route);
    for (const next of moves) last = await requestMove(leaderUrl, next);
    return moves.length === 0;
  });
  if (isDone !== true) throw new Error(`the replicas could not get other addresses: ${last}`);
}

interface Move {
  readonly id: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** Returns the address changes still needed to put every member on `route` (direct or proxied). */
function misplaced({ members }: ClusterStatus, { addresses }: Site, route: Route): readonly Move[] {
  return members.flatMap(({ id, peerUrl, clientUrl }) => {
    const to = addresses.find((address) => address.id === id)?.[route];
    return to === undefined || to === peerUrl ? [] : [{ id, peerUrl: to, clientUrl }];
  });
}

async function requestMove(leaderUrl: string, { id, ...address }: Move): Promise<string> {
  const response = await withinMs(REQUEST_MS, async (signal) => {
    const response = await sendOnce(leaderUrl, CLUSTER.memberUpdate(id, address), signal);
    return { status: response.status, text: await response.text() };
  }).catch((error: unknown) => ({ status: undefined, text: String(error) }));
  const { status, text } = response;
  const isOvertaken = status === 409 && hasCode(JSON.parse(text).reasonCode, 'change_overtaken');
  const isDone = status === undefined || status < 300;
  if (isDone || RETRIED_STATUSES.has(status) || isOvertaken) return text;
  throw new Error(`replica ${id} could not be moved: ${status} ${text}`);
}

/** Waits until every replica has learned the new peer addresses. */
async function untilKnown(site: Site, route: Route): Promise<void> {
  let late: readonly number[] = [];
  const areKnown = await poll(KNOWN_MS, async () => {
    const statuses = await Promise.all(
      site.replicas.map(({ clientUrl }) => clusterStatus(clientUrl)),
    );
    const knows = (status: ClusterStatus | undefined): boolean =>
      status !== undefined &&
      status.members.length > 0 &&
      misplaced(status, site, route).length === 0;
    late = site.replicas.flatMap(({ id }, index) => (knows(statuses[index]) ? [] : [id]));
    return late.length === 0;
  });
  if (areKnown === true) return;
  throw new Error(`${namesOf(late)} did not learn the new addresses in time: try again`);
}
