/** What the web UI has seen of the cluster, one status after the other. */
import type { ClusterStatus } from '../../client/routes/cluster.ts';

/** The revision of the store grows by one with each command that changes something. */
export interface Sample {
  readonly atMs: number;
  readonly revision: number;
}

export interface Observations {
  readonly status: ClusterStatus | undefined;
  /** When the status was told, by `Date.now()`. */
  readonly toldAtMs: number;
  /** The oldest first. */
  readonly samples: readonly Sample[];
}

export const SAMPLED_MS = 5_000;
const MS_PER_S = 1_000;

export const NOTHING_SEEN: Observations = {
  status: undefined,
  toldAtMs: 0,
  samples: [],
};

export function observe(before: Observations, status: ClusterStatus, atMs: number): Observations {
  const recent = before.samples.filter((sample) => atMs - sample.atMs <= SAMPLED_MS);
  return {
    status,
    toldAtMs: atMs,
    // After a restore, the revision begins elsewhere, and so does the history.
    samples: [
      ...((recent.at(-1)?.revision ?? 0) > status.revision ? [] : recent),
      { atMs, revision: status.revision },
    ],
  };
}

/** In the whole cluster, over the last few seconds. */
export function changesPerSecond({ samples }: Observations): number | undefined {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || last.atMs <= first.atMs) return undefined;
  return ((last.revision - first.revision) * MS_PER_S) / (last.atMs - first.atMs);
}
