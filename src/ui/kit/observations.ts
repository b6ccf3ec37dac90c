/** Keeps the latest cluster status, and revision samples from recent polls. */
import type { ClusterStatus } from '../../client/routes/cluster.ts';

/** The store's revision at one time. Each command that changes something increments it. */
export interface Sample {
  readonly atMs: number;
  readonly revision: number;
}

export interface Observations {
  readonly status: ClusterStatus | undefined;
  /** The `Date.now()` at which the status was received. */
  readonly toldAtMs: number;
  /** Recent revision samples, oldest first. */
  readonly samples: readonly Sample[];
  /** The ids of the clusters that have answered, the latest last. */
  readonly clusters: readonly string[];
  /** When one of them last answered again after another. A restore never goes back like that. */
  readonly returnedAtMs: number | undefined;
}

export const SAMPLED_MS = 5_000;
export const MIXED_MS = 600_000;
const MS_PER_S = 1_000;

const MAX_STEP = 1_000_000;

export const NOTHING_SEEN: Observations = {
  status: undefined,
  toldAtMs: 0,
  samples: [],
  clusters: [],
  returnedAtMs: undefined,
};

export function observe(before: Observations, status: ClusterStatus, atMs: number): Observations {
  const recent = before.samples.filter((sample) => atMs - sample.atMs <= SAMPLED_MS);
  // A restore or a raised revision is no number of changes.
  const step = status.revision - (recent.at(-1)?.revision ?? 0);
  const { clusterId } = status;
  const others = before.clusters.filter((id) => id !== clusterId);
  const hasReturned =
    others.length < before.clusters.length && before.clusters.at(-1) !== clusterId;
  return {
    status,
    toldAtMs: atMs,
    clusters: clusterId === null ? others : [...others, clusterId],
    returnedAtMs: hasReturned ? atMs : before.returnedAtMs,
    samples: [...(step < 0 || step > MAX_STEP ? [] : recent), { atMs, revision: status.revision }],
  };
}

/** Whether the web UI's address leads to several clusters in turn, as a load balancer's may. */
export function isMixed({ returnedAtMs, toldAtMs }: Observations): boolean {
  return returnedAtMs !== undefined && toldAtMs - returnedAtMs <= MIXED_MS;
}

/** The cluster-wide rate of changes over the last few seconds. */
export function changesPerSecond({ samples }: Observations): number | undefined {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || last.atMs <= first.atMs) return undefined;
  return ((last.revision - first.revision) * MS_PER_S) / (last.atMs - first.atMs);
}
