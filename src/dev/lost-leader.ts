/**
 * The demo `lost-leader`: writes a value, kills the leader, reads and writes through another replica,
 * restarts the killed one, and shows that it caught up. Each step is checked: if one fails, the
 * demo ends with an error.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { KEYS } from '../client/routes/kv.ts';
import { isObject } from '../runtime/json-object.ts';
import type { CalledAs } from './called-as.ts';
import { findMembers } from './faults/members.ts';
import { untilReady } from './faults/readiness.ts';
import { activeFaults } from './faults/status.ts';
import { type ClusterChoice, findCluster } from './local-cluster/cluster-choice.ts';
import { dataFolder } from './local-cluster/data-folder.ts';
import { launcherCluster, type RunningCluster } from './local-cluster/running-cluster.ts';
import { askReplica } from './processes/replica-requests.ts';
import { clusterStatus, findLeader, isReady } from './processes/replica-status.ts';
import { poll, withinMs } from './processes/wait.ts';

const LAUNCHER = fileURLToPath(new URL('../../scripts/cluster.js', import.meta.url));
const STEP_MS = 30_000;
const REQUEST_MS = 10_000;

interface KeyResponse {
  readonly status: number;
  readonly body: string;
  readonly revision: number;
  /** The id of the replica that answered. */
  readonly by: number;
}

interface RequestParts {
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

function check(holds: boolean, expectation: string): void {
  if (!holds) throw new Error(`failed: ${expectation}`);
}

async function request(method: string, url: string, parts: RequestParts): Promise<KeyResponse> {
  return withinMs(REQUEST_MS, async (signal) => {
    const response = await askReplica(url, {
      method,
      signal,
      ...(parts.body === undefined ? {} : { body: parts.body }),
      headers: { 'content-type': 'text/plain', ...parts.headers },
    });
    return {
      status: response.status,
      body: await response.text(),
      revision: Number(response.headers.get('synod-revision')),
      by: Number(response.headers.get('synod-replica')),
    };
  });
}

/**
 * Retries until the request succeeds. That is safe because repeating these requests changes
 * nothing.
 */
async function requestUntilDone(
  method: string,
  url: string,
  parts: RequestParts = {},
): Promise<KeyResponse> {
  let last = 'no response';
  const response = await poll(STEP_MS, async () => {
    try {
      const received = await request(method, url, parts);
      last = `${received.status} ${received.body}`;
      return received.status < 300 ? received : undefined;
    } catch (error) {
      last = String(error);
      return undefined;
    }
  });
  if (response === undefined) throw new Error(`${method} ${url}: ${last}`);
  return response;
}

async function demo(cluster: RunningCluster): Promise<void> {
  const { members } = await findMembers(cluster);
  const active = activeFaults(members, (await cluster.links())?.links ?? []);
  if (active.length > 0) {
    const heal = cluster.faultCommand('heal');
    throw new Error(`this cluster has active faults (${active.join('; ')}): run ${heal} first`);
  }
  await untilReady(cluster, 'all');
  const urls = new Map(members.map(({ id, clientUrl }) => [id, clientUrl]));
  if (urls.size < 3) {
    throw new Error(`the demo needs at least three replicas, and this cluster has ${urls.size}`);
  }
  const key = `demo/${Date.now()}`;
  const urlOf = (id: number) => `${urls.get(id)}${KEYS}/${key}`;
  const currentLeader = () => poll(STEP_MS, () => findLeader([...urls.values()]));

  const leader = await currentLeader();
  if (leader === undefined) throw new Error('there is no leader');
  console.log(`1. Replica ${leader} is the leader. Writing "before" to ${urlOf(leader)}`);
  const before = await requestUntilDone('PUT', urlOf(leader), { body: 'before' });
  console.log(`   ${before.status}, revision ${before.revision}`);

  console.log('2. Killing the leader');
  const killedAtMs = performance.now();
  console.log(`   ${await cluster.execute('kill', leader)}`);

  const restart = () => cluster.execute('restart', leader);
  const onInterrupt = () => void restart().finally(() => process.exit(1));
  process.once('SIGINT', onInterrupt);
  let revision: number;
  try {
    const killed = leader;
    revision = await showService({ urls, urlOf, currentLeader, killed, killedAtMs, before });
  } catch (error) {
    console.log(`   ${await restart()}`);
    throw error;
  } finally {
    process.off('SIGINT', onInterrupt);
  }

  console.log(`5. Restarting replica ${leader}`);
  console.log(`   ${await restart()}`);
  await showCaughtUp(leader, urls.get(leader) ?? '', urlOf(leader), revision);
}

interface Service {
  readonly urls: ReadonlyMap<number, string>;
  readonly urlOf: (id: number) => string;
  readonly currentLeader: () => Promise<number | undefined>;
  readonly killed: number;
  readonly killedAtMs: number;
  /** The response to the write that was made before the leader was killed. */
  readonly before: KeyResponse;
}

/** Reads and writes through another replica. Returns the revision of the write. */
async function showService(service: Service): Promise<number> {
  const { urls, urlOf, currentLeader, killed, killedAtMs, before } = service;
  const other = [...urls.keys()].find((id) => id !== killed) ?? 0;
  console.log(`3. Reading from replica ${other}`);
  const read = await requestUntilDone('GET', urlOf(other));
  const afterMs = Math.round(performance.now() - killedAtMs);
  check(read.body === 'before', `replica ${other} should return "before", not "${read.body}"`);
  check(read.by === other, `replica ${other} should answer itself, not replica ${read.by}`);
  check(read.revision >= before.revision, 'the revision should not go back');
  console.log(`   "${read.body}", revision ${read.revision}, ${afterMs} ms after the kill`);

  console.log(`4. Writing "after" while replica ${killed} is down`);
  const after = await requestUntilDone('PUT', urlOf(other), { body: 'after' });
  check(after.revision > before.revision, 'the write should get a higher revision');
  const next = await currentLeader();
  check(next !== undefined && next !== killed, `another replica should lead, not ${next}`);
  console.log(`   ${after.status}, revision ${after.revision}; replica ${next} is the leader now`);
  return after.revision;
}

/** Shows that a restarted replica has caught up, using a local read that waits for `revision`. */
async function showCaughtUp(id: number, url: string, keyUrl: string, revision: number) {
  check((await poll(STEP_MS, () => isReady(url))) === true, `replica ${id} should become ready`);
  const headers = { 'min-revision': String(revision) };
  const local = await requestUntilDone('GET', `${keyUrl}?consistency=local`, { headers });
  check(local.body === 'after', `replica ${id} should have "after", not "${local.body}"`);
  const isCurrent = local.by === id && local.revision >= revision;
  check(isCurrent, `replica ${id} should have revision ${revision}`);
  const appliedUpTo = (await clusterStatus(url))?.appliedUpTo;
  console.log(`   it caught up: "${local.body}", revision ${local.revision}, slot ${appliedUpTo}`);
  console.log('No acknowledged write was lost.');
}

/** Starts a cluster. Once all replicas are ready, resolves to a function that stops it. */
function startCluster(folder: string): Promise<() => Promise<void>> {
  const launcher = spawn(process.execPath, [LAUNCHER, '--data', folder], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const ended = new Promise<void>((resolve) => launcher.once('close', () => resolve()));
  const stop = async () => {
    launcher.kill('SIGTERM');
    await ended;
  };
  process.once('exit', () => launcher.kill('SIGTERM'));
  return new Promise((resolve, reject) => {
    launcher.once('error', reject);
    launcher.once('close', (code) => reject(new Error(`the launcher ended with status ${code}`)));
    launcher.once('message', (message) => {
      if (isObject(message) && message['isReady'] === true) return resolve(stop);
      reject(new Error(`not all replicas became ready; their logs are in ${folder}`));
      void stop();
    });
  });
}

/** Runs the demo, starting its own cluster if none is running. */
export async function showLostLeader(choice: ClusterChoice, calledAs: CalledAs): Promise<void> {
  const running = await findCluster(choice, calledAs);
  if (running !== undefined) return demo(running);
  const folder = dataFolder(choice.data, calledAs);
  console.log(`No cluster is running in ${folder}: starting one for the demo.`);
  const stop = await startCluster(folder);
  try {
    await demo(launcherCluster(choice.data, calledAs));
  } finally {
    await stop();
  }
}
