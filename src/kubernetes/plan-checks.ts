/** Refuses a plan that would fail halfway, or do harm. None of these steps changes anything. */
import { z } from 'zod';
import { hasCode } from '../notices/notice.ts';
import { UsageError } from '../process/exit-status.ts';
import { type ClusterRecord, homeOf, mayRun, NO_RECORD, ordersCluster } from './cluster-record.ts';
import { hasSecret } from './declarations.ts';
import { refuseTakenNames } from './declared-access.ts';
import type { Hook } from './hook.ts';
import { INSTANCE } from './object-schemas.ts';
import { mustPause } from './old-cluster.ts';
import { askIfReachable } from './optional-question.ts';
import { GUIDE } from './release.ts';
import { DONE, type Progress } from './steps.ts';

const NAME = 'app.kubernetes.io/name';

/** Under another name, the release would find no volumes, and found an empty cluster. */
export async function checkName({
  objects,
  plan,
}: Pick<Hook, 'objects' | 'plan'>): Promise<Progress> {
  const former = await objects.formerName(plan);
  if (former === undefined || former === plan.name) return DONE;
  throw new UsageError(
    `the cluster ${former} cannot be renamed to ${plan.name}, which would start without its data`,
    'set nameOverride and fullnameOverride back',
    'to replace it with an empty one, remove it in an upgrade of its own',
  );
}

/** The Services would select none of the present pods, whose selector cannot be changed. */
export async function checkSelector({ objects, plan }: Hook): Promise<Progress> {
  const set = await objects.statefulSet();
  // The pods outlive a StatefulSet that is deleted with --cascade=orphan.
  const pods = (await objects.pods()).filter(({ state }) => state !== 'terminating');
  for (const { labels } of set === undefined ? pods : [set]) {
    if (labels[INSTANCE] !== plan.labels[INSTANCE]) {
      throw new UsageError(
        `${plan.name} belongs to the release ${labels[INSTANCE]}, whose name selects its pods`,
        'keep that name, or first uninstall that release and delete its pods, which keeps the data',
      );
    }
    if (labels[NAME] !== plan.labels[NAME]) {
      throw new UsageError(
        `the pods of ${plan.name} are selected by the name ${labels[NAME]}: set nameOverride back`,
      );
    }
  }
  return DONE;
}

/** Helm would learn of this only after members have been removed. */
export async function checkStorage({ objects, plan }: Hook): Promise<Progress> {
  const set = await objects.statefulSet();
  if (set === undefined) return DONE;
  const { className, size } = set.storage;
  if (bytesIn(size) === bytesIn(plan.storage.size) && className === plan.storage.className)
    return DONE;
  throw new UsageError(
    `Kubernetes does not let an upgrade change storage: keep storage.size=${size} and storage.className="${className}"`,
    `to enlarge a volume: kubectl edit pvc data-${plan.name}-1`,
  );
}

/** Kubernetes rewrites a quantity: 1.5Gi comes back as 1536Mi, and 1.2Gi in thousandths of a byte. */
function bytesIn(quantity: string): number {
  const [, number, unit = ' ', binary] = /^([\d.]+)([a-z])?(i)?$/i.exec(quantity) ?? [];
  const power = unit === 'm' ? -1 : ' KMGTP'.indexOf(unit.toUpperCase());
  return Math.round(Number(number) * (binary ? 1024 : 1000) ** power);
}

export async function checkRecord({ objects, plan }: Hook): Promise<Progress> {
  const isInstalled = (await objects.statefulSet()) !== undefined;
  const isUsed = isInstalled || (await objects.hasVolumes());
  const hasRecord = await objects.hasRecord();
  if (isUsed && !hasRecord) {
    throw new UsageError(
      `${plan.name} has pods or volumes, but no ConfigMap ${objects.recordName} names their cluster`,
      `see "The record" in ${GUIDE}`,
    );
  }
  const record = hasRecord ? await objects.record() : NO_RECORD;
  if (ordersCluster(plan, record)) return DONE;
  if (record.home !== '' && record.home !== homeOf(plan)) {
    throw new UsageError(
      `this is a copy of ${record.home}, whose replicas would join the original cluster`,
      `to make it a cluster of its own, see "Volume snapshots and copies" in ${GUIDE}`,
    );
  }
  const isStopped = !isInstalled || !mayRun(record);
  if (isUsed && isStopped && plan.replicas < Number(record.size)) throw tooFewPods(record);
  if (isUsed) return DONE;
  throw new UsageError(
    `all volumes of the cluster ${record.cluster} are gone`,
    `to restore it, set restore.from and restore.replaces=${record.cluster}`,
    `to start without its data: kubectl delete configmap ${objects.recordName}`,
  );
}

export function tooFewPods({ size }: ClusterRecord): UsageError {
  return new UsageError(
    `the cluster is not running, so it cannot lose members: start it with replicas=${size} first`,
  );
}

export async function checkTokenSecrets({ objects, plan }: Hook): Promise<Progress> {
  for (const { secretName } of Object.values(plan.tokens).filter(hasSecret))
    await objects.tokenSecret(secretName);
  return DONE;
}

/** Pods restart one at a time, so those with the plan's Secrets must get along with the others. */
export async function checkCredentials(hook: Hook): Promise<Progress> {
  const { connect, objects, plan } = hook;
  const names = [plan.auth.name, plan.tls.name];
  const ready = (await objects.pods()).filter(({ state }) => state === 'ready');
  for (const name of names) {
    if ((await objects.secret(name)) !== undefined) continue;
    // The release itself may create it, which it can do only after this hook.
    if (ready.length === 0) return DONE;
    throw new UsageError(
      `the Secret ${name} does not exist, so it cannot be tried on the running replicas`,
      'create it first, and name it in a later upgrade',
    );
  }
  const replicas = await connect();
  if (!(await keepsCluster(hook))) return DONE;
  for (const { id, name, secrets } of ready) {
    const isSwitched = names.some((one) => !secrets.includes(one));
    const refusal = await replicas.tryCredentials(id, isSwitched);
    if (refusal !== undefined)
      throw new UsageError(`${name} ${refusal}`, `see "Use your own Secrets" in ${GUIDE}`);
  }
  return DONE;
}

/** If no replica answers here, the Job `apply` asks again before it stops one. */
export async function checkLevel(hook: Hook): Promise<Progress> {
  const ready = (await hook.objects.pods()).filter(({ state }) => state === 'ready');
  if (ready.length === 0 || !(await keepsCluster(hook))) return DONE;
  const replicas = await hook.connect();
  mustPause(hook.plan, await Promise.all(ready.map(({ id }) => replicas.viewOf(id))));
  return DONE;
}

const openSchema = z.object({ listen: z.object({ client: z.object({ open: z.literal(true) }) }) });

/** While access control is off, a pod starts only with the setting that allows it. */
export async function checkAccessControl(hook: Hook): Promise<Progress> {
  const ready = (await hook.objects.pods()).filter(({ state }) => state === 'ready');
  const isOpen = openSchema.safeParse(hook.plan.settings).success;
  if (isOpen || ready.length === 0 || !(await keepsCluster(hook))) return DONE;
  const replicas = await hook.connect();
  const views = await Promise.all(ready.map(({ id }) => replicas.viewOf(id)));
  if (!views.some(({ warningCodes = [] }) => hasCode(warningCodes, 'access_off'))) return DONE;
  throw new UsageError(
    'no replica was stopped, because an admin has turned access control off, and other pods can reach the replicas',
    'turn it on with PUT /v1/access and {"enabled":true}',
    'or, if they may read and change all data, add --set settings.listen.client.open=true',
  );
}

export async function checkDeclarations(hook: Hook): Promise<Progress> {
  const { plan } = hook;
  if (![plan.tokens, plan.quotas, plan.members].some(declares) || !(await keepsCluster(hook)))
    return DONE;
  return askIfReachable(hook, 'whether it accepts the declared values', async (replicas, views) => {
    refuseTakenNames(plan, await replicas.tokens());
    const members = Math.max(...views.map((view) => view.members.length));
    if (declares(plan.members))
      await replicas.checkMembers(Math.min(members, plan.replicas), plan.members);
  });
}

function declares(values: object): boolean {
  return Object.keys(values).length > 0;
}

async function keepsCluster({ objects, plan }: Hook): Promise<boolean> {
  if (!(await objects.hasRecord())) return false;
  const record = await objects.record();
  return mayRun(record) && !ordersCluster(plan, record);
}
