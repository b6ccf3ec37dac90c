/**
 * The record of a release's cluster. It is a ConfigMap that Helm does not own, so it outlives the
 * volumes, a rollback and an uninstall. Every write is a compare-and-swap.
 *
 *   running ──> stopping ──> stopped ──> ordered ──> growing ──> running
 *
 *   stopping   the operator has ordered a restore. Pods that start now wait
 *   stopped    no replica runs. A new release begins here
 *   ordered    pod 1 builds a cluster of one, beside its data directory
 *   growing    pod 1 has recorded that cluster. The others join it, and the Service has no pods
 *
 * Only pod 1 goes from `ordered` to `growing`, and only that write changes `cluster`. Until then
 * the volumes keep their data in place, and the order can be withdrawn.
 */
import { z } from 'zod';
import { UsageError } from '../process/exit-status.ts';
import type { Plan, Release } from './release.ts';

const text = z.string().default('');

export const recordSchema = z
  .object({
    phase: z.enum(['stopping', 'stopped', 'ordered', 'growing', 'running']).optional(),
    /** The id of the release's cluster; empty until there is one. */
    cluster: text,
    /** The ids of the clusters that restores have replaced, with spaces between them. */
    replaced: text,
    /** The source of `cluster`, as `sourceText` gives it. */
    restored: text,
    /** The cluster and the revision whose data that source held. */
    sourceCluster: text,
    sourceRevision: text,
    /** The source of the ordered cluster. Without one, it starts empty. */
    from: text,
    to: text,
    /** The phase that the order has interrupted. Withdrawing the order returns to it. */
    interrupted: text,
    /** `true` if an install gave the order, so that the volumes may be made from snapshots. */
    reinstalled: text,
    /** How often pod 1 has begun to build a cluster. */
    attempts: text,
    /** Why pod 1 could not build it. */
    failure: text,
    /** For a first restore: where pod 1 looks for a newer archive, and what it has found. */
    archive: text,
    warning: text,
    /** The release for which `cluster` was built, as `homeOf` gives it. A copy keeps it. */
    home: text,
    /** How many pods may be members of `cluster`, which cannot be asked while it is stopped. */
    size: text,
    /** What the hook `before` has last let through, as `commandText` gives it. */
    command: text,
    /** `SUCCEEDED`, or why the Job `apply` has failed at that command. Empty while it works. */
    outcome: text,
    /** JSON lists of the quotas and the members' settings that came from the values. */
    quotas: text,
    members: text,
    /**
     * A JSON list of the declared tokens that the cluster refused when a restore was ordered, and
     * of `NAME@CLUSTER` for those whose secret there nobody knows.
     */
    revoked: text,
    /** JSON pairs: the prefix of a quota that has left the values, and a revision without it. */
    dropped: text,
  })
  // An operator who recreates a lost record names only the cluster.
  .transform(({ phase, ...rest }) => ({
    phase: phase ?? (rest.cluster === '' ? 'stopped' : 'running'),
    ...rest,
  }));

export type ClusterRecord = Readonly<z.infer<typeof recordSchema> & { version: string }>;
type RestoreSource = Pick<ClusterRecord, 'from' | 'to'>;

export const NO_RECORD: ClusterRecord = { ...recordSchema.parse({}), version: '' };
export const SUCCEEDED = 'succeeded';

export function homeOf({ name, namespace }: Release): string {
  return `${namespace}/${name}`;
}

export function commandText({ checksum, isRollback }: Plan): string {
  return `${isRollback ? 'rollback' : 'upgrade'} ${checksum}`;
}

export function sourceText({ from, to }: RestoreSource): string {
  return to === '' ? from : `${from} at ${to}`;
}

export function mayRun({ phase }: ClusterRecord): boolean {
  return phase === 'growing' || phase === 'running';
}

/** The record with an order that stops `cluster`. */
export function interrupt(record: ClusterRecord, phase: 'stopped' | 'stopping'): ClusterRecord {
  if (!mayRun(record)) return { ...record, phase };
  return { ...record, phase, interrupted: record.phase, reinstalled: '' };
}

export function withdraw(record: ClusterRecord): ClusterRecord {
  const phase = record.interrupted === 'growing' ? 'growing' : 'running';
  return { ...record, phase, from: '', to: '', failure: '' };
}

/** How to get the former cluster back, which an order has stopped. */
export function withdrawalAdvice({ reinstalled }: ClusterRecord): string {
  return reinstalled === ''
    ? 'or roll back, which starts the former cluster'
    : 'clearing the values of restore starts the volumes as they are, so never do that with snapshots';
}

/**
 * The revision of the release's own past to which `cluster` was restored, if it was. The revisions
 * of all its clusters can be compared, because each restore continues above the earlier ones.
 */
export function restoredRevision(record: ClusterRecord): number | undefined {
  const isOwn = record.sourceCluster !== '' && wasReplaced(record, record.sourceCluster);
  return isOwn ? Number(record.sourceRevision) : undefined;
}

export function wasReplaced({ replaced }: ClusterRecord, cluster: string): boolean {
  return replaced.split(' ').includes(cluster);
}

/**
 * Whether the plan orders a new cluster. An order names the cluster that it replaces, so it is void
 * once it has been carried out. Throws if the plan has a restore that would be ignored by surprise.
 */
export function ordersCluster({ isRollback, restore }: Plan, record: ClusterRecord): boolean {
  if (record.cluster === '') {
    if (isRollback)
      throw new UsageError(
        'this release has no cluster yet, and a rollback makes none: upgrade it',
      );
    if (restore.replaces === '') return true;
    throw new UsageError(
      `restore.replaces names the cluster ${restore.replaces}, but this release has none, so these values may be left from an old restore`,
      'point restore.from at the newest archive, and clear restore.to and restore.replaces',
    );
  }
  if (isRollback && !mayRun(record) && record.reinstalled !== '') {
    throw new UsageError(
      'a rollback would start the volumes that the install was to replace, which may be snapshots',
      'correct the values and upgrade the release',
      withdrawalAdvice(record),
    );
  }
  if (isRollback || restore.from === '') return false;
  if (restore.replaces === record.cluster) return true;
  const isVoid = restore.replaces === '' || wasReplaced(record, restore.replaces);
  if (isVoid && sourceText(restore) === record.restored) return false;
  throw new UsageError(
    `nothing is restored, because this release already has the cluster ${record.cluster}`,
    `to replace all of its data, set restore.replaces=${record.cluster}`,
    'to keep it, clear restore.from, restore.to and restore.replaces',
  );
}
