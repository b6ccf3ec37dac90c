/**
 * One step towards the plan's members and pods. New members come before restarts, so that a bad
 * image stops at pods that the cluster does not need yet.
 */
import { applyAccess } from './declared-access.ts';
import type { Hook } from './hook.ts';
import { applyMemberSettings } from './member-settings.ts';
import type { Pod } from './object-schemas.ts';
import { mustPause } from './old-cluster.ts';
import { GUIDE, MAX_REPLICAS } from './release.ts';
import { type Replicas, unready, type View } from './replicas.ts';
import { DONE, type Progress } from './steps.ts';

interface Replica extends Pod {
  readonly view: View;
}

type Task = (hook: Hook, replicas: Replicas) => Promise<void>;

/** `revision` is that of the plan's pod template. */
export function rolloutSteps(hook: Hook, revision: string): () => Promise<Progress> {
  const done = new Set<Task>();
  const once = async (task: Task): Promise<void> => {
    if (!done.has(task)) await task(hook, await hook.connect());
    done.add(task);
  };
  return () => rollOut(hook, revision, once);
}

async function rollOut(
  hook: Hook,
  revision: string,
  once: (task: Task) => Promise<void>,
): Promise<Progress> {
  const { connect, objects, plan } = hook;
  const record = await objects.record();
  const isGrowing = record.phase === 'growing';
  const pods = (await objects.pods()).filter(
    ({ id, state }) => id <= plan.replicas && state !== 'terminating',
  );
  await objects.setServing(pods, !isGrowing);
  const replicas = await connect();
  const all = await Promise.all(
    pods.map(async (pod) => ({
      ...pod,
      view: runs(pod) ? await replicas.viewOf(pod.id) : notRunning(pod),
    })),
  );
  const outdated = all.filter((one) => one.revision !== revision);
  // This comes before any wait for a pod, so that a dead node does not keep the others stopped.
  if (
    mustPause(
      plan,
      all.map(({ view }) => view),
    )
  ) {
    for (const pod of outdated) await objects.deletePod(pod);
    return 'stopping all replicas, which start again with the new version';
  }
  if (pods.length < plan.replicas) return 'waiting for pods to be created';
  const idle = outdated.find((one) => isGrowing || isDispensable(one, all));
  if (idle !== undefined) {
    await (idle.state === 'ready' && !isGrowing ? objects.evict(idle) : objects.deletePod(idle));
    return `replacing ${idle.name}, which is out of service`;
  }
  const cluster = all.find(({ view }) => view.ready)?.view;
  if (cluster === undefined) {
    const needed = Math.max(...all.map(({ view }) => lastPodOf(view)));
    if (needed > plan.replicas)
      return `${problemOf(all)}. If the cluster lacks its majority, start it with replicas=${needed} first`;
    const mayBeLost = !isGrowing && all.length > 1 && all.every(({ state }) => state !== 'ready');
    return `${problemOf(all)}${mayBeLost ? `. No replica is ready; if volumes are lost, see ${GUIDE}` : ''}`;
  }
  // Members are added only while all pods run, and only after this write.
  const size = String(Math.max(lastPodOf(cluster), all.every(runs) ? plan.replicas : 0));
  if (record.size !== size) await objects.writeRecord({ ...record, size });
  // Revoking a token must not wait for a pod that is down.
  if (!isGrowing) await once(applyAccess);
  if (!hasMembers(cluster, plan.replicas)) {
    const stopped = problemOf(all.filter((one) => !runs(one)));
    if (stopped !== undefined) return stopped;
    await replicas.applyMembers(plan.replicas);
    return `the cluster has ${plan.replicas} members`;
  }
  const problem = problemOf(all);
  if (problem !== undefined) return problem;
  await once(applyMemberSettings);
  if (isGrowing) {
    await once(applyAccess);
    // The tasks write to the record too, so its version alone cannot guard this decision.
    const now = await objects.record();
    if (now.phase !== 'growing' || now.cluster !== record.cluster) return 'the record has changed';
    await objects.writeRecord({ ...now, phase: 'running' });
    return `opening the cluster ${record.cluster} to clients`;
  }
  const next = outdated.findLast(({ id }) => id !== cluster.leader) ?? outdated[0];
  if (next === undefined) return DONE;
  await objects.evict(next);
  return `restarting ${next.name}`;
}

function runs({ state }: Pod): boolean {
  return state === 'running' || state === 'ready';
}

function notRunning({ name }: Pod): View {
  return unready(`it is not running: kubectl logs ${name} --all-containers`);
}

/** The highest number of a pod that is a member. */
function lastPodOf({ members }: View): number {
  return Math.max(0, ...members.map(({ id }) => id).filter((id) => id <= MAX_REPLICAS));
}

function hasMembers({ members }: View, count: number): boolean {
  const wanted = members.filter(({ id, role }) => id <= count && role !== 'nonVoting');
  return members.length === count && wanted.length === count;
}

/**
 * Whether the cluster loses nothing with this pod. The disruption budget cannot tell, because it
 * counts pods that are no members. That a pod is not ready is not enough: in an election, none is.
 * One that only the kubelet finds ready, as after a wrong setting, goes once all others are well.
 */
function isDispensable(pod: Replica, all: readonly Replica[]): boolean {
  if (!runs(pod)) return true;
  if (pod.view.ready) return false;
  const members = all.flatMap(({ view }) => (view.ready ? view.members : []));
  if (members.length === 0) return all.length === 1;
  const isMember = ({ id }: Pod): boolean => members.some((member) => member.id === id);
  const isHeard = members.some(({ id, reachable }) => id === pod.id && reachable);
  if (!isHeard && pod.state !== 'ready') return true;
  return problemOf(all.filter((one) => one !== pod && isMember(one))) === undefined;
}

/**
 * Why these replicas are not all ready voters that hear each other. A follower may know only
 * the former address of a pod that has restarted.
 */
function problemOf(replicas: readonly Replica[]): string | undefined {
  const late = replicas.find(({ state, view }) => state !== 'ready' || !view.ready);
  if (late !== undefined)
    return [`waiting for ${late.name} to be ready`, ...late.view.reasons].join(': ');
  for (const { name, view } of replicas) {
    const heard = view.members.filter(({ reachable, role }) => reachable && role === 'voter');
    const missing = replicas.find(({ id }) => !heard.some((member) => member.id === id));
    if (missing !== undefined) return `waiting for ${name} to hear ${missing.name} as a voter`;
  }
  return undefined;
}
