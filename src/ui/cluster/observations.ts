/**
 * What the web UI has seen of the cluster, one status after the other. The server keeps
 * no history of it.
 */
import type { ClusterStatus } from '../../client/routes/cluster.ts';

/** The revision of the store grows by one with each command that changes something. */
export interface Sample {
  readonly atMs: number;
  readonly revision: number;
}

export type Change =
  | { readonly type: 'silent' | 'back' | 'joined' | 'left'; readonly replica: number }
  | { readonly type: 'leads'; readonly replica: number; readonly round: number };

export type TimedChange = Change & { readonly atMs: number };

export interface Observations {
  readonly status: ClusterStatus | undefined;
  /** When the status was told, by `Date.now()`. */
  readonly toldAtMs: number;
  /** Since when members do not answer. Without an entry, since before the web UI looked. */
  readonly silentSinceMs: ReadonlyMap<number, number>;
  /** The newest first. */
  readonly changes: readonly TimedChange[];
  /** The oldest first. */
  readonly samples: readonly Sample[];
}

export const SAMPLED_MS = 5_000;
const MS_PER_S = 1_000;
const MAX_CHANGES = 100;

export const NOTHING_SEEN: Observations = {
  status: undefined,
  toldAtMs: 0,
  silentSinceMs: new Map(),
  changes: [],
  samples: [],
};

export function observe(before: Observations, status: ClusterStatus, atMs: number): Observations {
  const changes = changesBetween(before.status, status).map((change) => ({ ...change, atMs }));
  const silentSinceMs = new Map(before.silentSinceMs);
  for (const change of changes) {
    if (change.type === 'silent') silentSinceMs.set(change.replica, atMs);
    if (change.type === 'back' || change.type === 'left') silentSinceMs.delete(change.replica);
  }
  const recent = before.samples.filter((sample) => atMs - sample.atMs <= SAMPLED_MS);
  return {
    status,
    toldAtMs: atMs,
    silentSinceMs,
    changes: [...changes.toReversed(), ...before.changes].slice(0, MAX_CHANGES),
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

function changesBetween(before: ClusterStatus | undefined, now: ClusterStatus): readonly Change[] {
  // A replica that starts has not heard of the others yet.
  if (before === undefined || before.members.length === 0 || now.members.length === 0) return [];
  const known = new Map(before.members.map((member) => [member.id, member]));
  const present = new Set(now.members.map(({ id }) => id));
  const moved = now.members.flatMap(({ id, reachable }): readonly Change[] => {
    const old = known.get(id);
    if (old === undefined) return [{ type: 'joined', replica: id }];
    if (old.reachable === reachable) return [];
    return [{ type: reachable ? 'back' : 'silent', replica: id }];
  });
  const left = before.members
    .filter(({ id }) => !present.has(id))
    .map(({ id }) => ({ type: 'left', replica: id }) as const);
  return [...moved, ...left, ...leaderChange(before, now)];
}

function leaderChange(before: ClusterStatus, now: ClusterStatus): readonly Change[] {
  const { ballot, leader } = now;
  const isSame = leader === before.leader && ballot.round === before.ballot.round;
  if (leader === null || isSame) return [];
  return [{ type: 'leads', replica: leader, round: ballot.round }];
}
