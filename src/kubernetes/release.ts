/** A release of the chart: its names, and what its templates tell the programs of this folder. */
import { z } from 'zod';
import { UsageError } from '../process/exit-status.ts';
import { DECLARATIONS } from './declarations.ts';

export const MAX_REPLICAS = 9;
export const GUIDE = 'docs/guide/containers.md';

export const releaseSchema = z.object({
  name: z.string(),
  namespace: z.string(),
  /** The configuration of a replica, without its id and the members. */
  settings: z.looseObject({}),
  /** Present if tokens name service accounts. `accounts` has `[NAMESPACE/]NAME` for each token. */
  signIn: z.object({ audience: z.string(), accounts: z.record(z.string(), z.string()) }).optional(),
});
export type Release = z.infer<typeof releaseSchema>;

const secretSchema = z.object({ name: z.string(), isGenerated: z.boolean() });

/** What one install, upgrade or rollback asks for. */
const planSchema = releaseSchema.extend({
  replicas: z.number(),
  /** The StatefulSet has the same checksum once this plan's manifests are applied. */
  checksum: z.string(),
  /** Only the hook `before` knows this. It tells the Job `apply` through the record. */
  isRollback: z.boolean(),
  /** The name without any override. */
  defaultName: z.string(),
  /** A ConfigMap that no override renames, and that holds the name of the last upgrade. */
  nameRecord: z.string(),
  /** The names of all clusters in the release: one for each alias. */
  names: z.array(z.string()),
  /** A ConfigMap that no alias renames either, and that holds the `names` of the last upgrade. */
  namesRecord: z.string(),
  /** For the objects that the Jobs create. */
  labels: z.record(z.string(), z.string()),
  storage: z.object({ size: z.string(), className: z.string() }),
  /** `name` is the one under which the cluster watches the archive. */
  archive: z.object({ to: z.string(), name: z.string() }),
  ...DECLARATIONS,
  restore: z.object({ from: z.string(), to: z.coerce.string(), replaces: z.string() }),
  /** The version for which all replicas may stop at once (old-cluster.ts). */
  pauseFor: z.string(),
  auth: secretSchema,
  tls: secretSchema.extend({ hosts: z.array(z.string()) }),
  /** The names of the release's other Jobs. */
  otherJobs: z.array(z.string()),
  timeoutSeconds: z.number(),
});
export type Plan = z.infer<typeof planSchema>;

export function parsePlan(json: string): Plan {
  const { data, error } = planSchema.safeParse(JSON.parse(json));
  if (data !== undefined) return data;
  const problems = error.issues.map(({ message, path }) => `${z.core.toDotPath(path)}: ${message}`);
  throw new UsageError('the values are wrong:', ...problems);
}

export interface PodMember {
  readonly id: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

export function idsUpTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

export function podMember({ name, namespace }: Release, id: number): PodMember {
  const host = `${name}-${id}.${name}-replicas.${namespace}.svc`;
  return { id, peerUrl: `https://${host}:7601`, clientUrl: `https://${host}:7600` };
}

/** The members are added here, so that the pod template does not depend on their number. */
export function configText(release: Release, replicaId: number, replicas: number): string {
  const members = idsUpTo(Math.max(replicaId, replicas)).map((id) => podMember(release, id));
  return JSON.stringify({ ...release.settings, replicaId, members }, undefined, 2);
}
