/**
 * The init container of a replica. It ends once the volume has no data but that of the recorded
 * cluster. No replica of the chart may found a cluster: pod 1 builds one here, records it, and only
 * then moves it into place. So a cluster that is not recorded never runs.
 */
import { type ClusterRecord, mayRun, sourceText, wasReplaced } from './cluster-record.ts';
import type { ReleaseObjects } from './release-objects.ts';
import { GUIDE } from './release.ts';
import { DONE, failureText, type Progress } from './steps.ts';
import type { Volume } from './volume.ts';

const FOUNDER = 1;

export async function prepareVolume(
  objects: ReleaseObjects,
  volume: Volume,
  id: number,
): Promise<Progress> {
  const record = await objects.record();
  const held = volume.clusterIn('replica');
  if (held !== undefined && held !== record.cluster) {
    if (wasReplaced(record, held))
      return `the data of the replaced cluster stays in ${volume.setAside()} until you delete it`;
    return `this volume has the cluster ${held}, which the ConfigMap ${objects.recordName} does not name: see "The record" in ${GUIDE}`;
  }
  if (volume.clusterIn('staged') === record.cluster) volume.useStaged();
  if (mayRun(record)) {
    const original = volume.copiedFrom();
    if (original !== undefined)
      return `this volume is a copy from the cluster of ${original}, which its replica would join: see "Volume snapshots and copies" in ${GUIDE}`;
    // Every new pod has the label of the Service, until the Job `apply` takes it away.
    return record.phase === 'growing' && volume.isServing()
      ? 'waiting to leave the Service until the new cluster is complete'
      : DONE;
  }
  if (record.phase !== 'ordered' || id !== FOUNDER)
    return `waiting for a new cluster. If no Helm command is running, see ${GUIDE}`;
  if (volume.lacks(record.from)) return `waiting for the file ${record.from}`;
  return buildCluster(objects, volume, record);
}

async function buildCluster(
  objects: ReleaseObjects,
  volume: Volume,
  order: ClusterRecord,
): Promise<Progress> {
  // An earlier attempt's write may still be on its way. This one makes it fail, before `stage`
  // discards the cluster that it names.
  const record = await objects.writeRecord({ ...order, attempts: `${Number(order.attempts) + 1}` });
  const result = await volume.stage(record).then(
    (staged) =>
      ({
        ...staged,
        phase: 'growing',
        home: objects.home,
        size: String(FOUNDER),
        replaced: `${record.replaced} ${record.cluster}`.trim(),
        restored: sourceText(record),
        from: '',
        to: '',
      }) as const,
    (error: unknown) => ({ phase: 'stopped', failure: failureText(error) }) as const,
  );
  // During a long restore, the Jobs write other fields.
  const now = await objects.record();
  if (
    now.phase !== 'ordered' ||
    now.attempts !== record.attempts ||
    sourceText(now) !== sourceText(record)
  )
    return 'the order has been withdrawn';
  await objects.writeRecord({ ...now, ...result });
  return result.phase === 'stopped' ? result.failure : `the new cluster is ${result.cluster}`;
}
