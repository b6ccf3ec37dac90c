/** The hook that runs before Helm applies the manifests. If it fails, Helm applies nothing. */
import { UsageError } from '../process/exit-status.ts';
import { commandText, homeOf, interrupt, mayRun, ordersCluster } from './cluster-record.ts';
import { noteRevokedTokens } from './declared-access.ts';
import type { Hook } from './hook.ts';
import {
  checkAccessControl,
  checkCredentials,
  checkDeclarations,
  checkLevel,
  checkName,
  checkRecord,
  checkSelector,
  checkStorage,
  checkTokenSecrets,
  tooFewPods,
} from './plan-checks.ts';
import { GUIDE } from './release.ts';
import { generateSecrets } from './secrets.ts';
import { DONE, type Progress, repeat } from './steps.ts';

/** The time that the nodes get to notice that a pod has left the Service. */
const DRAIN_MS = 5_000;

const STEPS = [
  checkName,
  checkSelector,
  checkStorage,
  checkRecord,
  checkTokenSecrets,
  provideSecrets,
  checkCredentials,
  checkLevel,
  checkAccessControl,
  checkDeclarations,
  endOtherJobs,
  // They may have changed the record until now.
  checkRecord,
  recordCommand,
  noteRevokedTokens,
  removeMembers,
];

export async function runBeforeHook(hook: Hook): Promise<void> {
  try {
    for (const step of STEPS) await repeat(hook.pace, () => step(hook));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const advice = `before "helm rollback" or "helm uninstall", read "An upgrade fails" in ${GUIDE}`;
    throw new UsageError(error.message, ...error.hints, advice);
  }
}

/**
 * A Job that Helm has stopped waiting for would work towards an older plan. And a Job cannot be
 * changed, so `apply` must be gone for Helm to run it again.
 */
async function endOtherJobs({ objects, plan }: Hook): Promise<Progress> {
  for (const name of plan.otherJobs) {
    // A rollback may be automatic, and the log of a failed hook is all that says why.
    if (plan.isRollback && name !== `${plan.name}-apply` && (await objects.hasJobFailed(name)))
      continue;
    if (!(await objects.deleteJob(name))) return `ending the Job ${name}`;
  }
  return DONE;
}

async function provideSecrets({ objects, plan }: Hook): Promise<Progress> {
  await generateSecrets(objects, plan);
  return DONE;
}

async function recordCommand({ objects, plan }: Hook): Promise<Progress> {
  if (await objects.hasRecord()) await objects.label('configmaps', objects.recordName, plan.labels);
  else await objects.createRecord(plan.labels);
  const record = await objects.record();
  const home = record.home || homeOf(plan);
  // The pods of a reinstall must not start on data that is about to be replaced, such as snapshots.
  const isUninstalled =
    (await objects.statefulSet()) === undefined && (await objects.pods()).length === 0;
  const next =
    isUninstalled && ordersCluster(plan, record)
      ? { ...interrupt(record, 'stopped'), reinstalled: 'true' }
      : record;
  await objects.writeRecord({ ...next, home, command: commandText(plan), outcome: '' });
  return DONE;
}

/** Takes the pods that Helm is about to stop out of the Service, and then out of the cluster. */
async function removeMembers({ connect, objects, pace, plan }: Hook): Promise<Progress> {
  const set = await objects.statefulSet();
  const record = await objects.record();
  if (set === undefined || set.replicas <= plan.replicas) return DONE;
  if (!mayRun(record) || ordersCluster(plan, record)) return DONE;
  const replicas = await connect();
  const pods = await objects.pods();
  const views = await Promise.all(pods.map(({ id }) => replicas.viewOf(id)));
  const members = views.flatMap((view) => (view.ready ? view.members : []));
  if (members.length === 0 && record.phase === 'running')
    return `no replica is ready, so none can be removed: repair the release with replicas=${set.replicas} first`;
  // A cluster that is still growing may need this upgrade to start at all, so it is not awaited.
  if (members.length === 0 && plan.replicas < Number(record.size)) throw tooFewPods(record);
  if (members.every(({ id }) => id <= plan.replicas)) return DONE;
  const leaving = pods.filter(({ id }) => id > plan.replicas);
  await objects.setServing(leaving, false);
  await pace.sleep(DRAIN_MS);
  await replicas.applyMembers(plan.replicas);
  return DONE;
}
