/** Merges the event histories of all replicas into one cluster timeline. */
import type { MemberReport, PastEvent } from '../../client/routes/cluster.ts';

export interface Happening extends PastEvent {
  readonly atMs: number;
  /** The replicas that reported the event. */
  readonly by: readonly number[];
}

/** Cluster-wide events, which every replica reports. Other events concern only their reporter. */
const SHARED = new Set([
  'leader',
  'leaderLost',
  'epoch',
  'joined',
  'left',
  'unreachable',
  'reachable',
]);
/** Deduplication window. Replicas notice an event at different times, and their clocks differ. */
const SAME_MS = 5_000;

/** Returns the cluster's events, newest first, merging duplicates from different replicas. */
export function happeningsOf(replicas: readonly MemberReport[]): readonly Happening[] {
  const told = replicas
    .flatMap(({ id, report }) =>
      (report?.events ?? []).map((event) => ({ ...event, atMs: Date.parse(event.at), by: [id] })),
    )
    .toSorted((a, b) => a.atMs - b.atMs);
  const happenings: typeof told = [];
  for (const one of told) {
    if (isKnownLeader(happenings, one)) continue;
    const first = SHARED.has(one.event)
      ? happenings.findLast((other) => isSame(other, one))
      : undefined;
    if (first === undefined) happenings.push(one);
    else first.by = [...first.by, ...one.by].toSorted((a, b) => a - b);
  }
  return happenings.toReversed();
}

/** Detects a redundant `leader` event, as when a starting replica finds the existing leader. */
function isKnownLeader(
  earlier: readonly Happening[],
  { ballot, event, member }: Happening,
): boolean {
  if (event !== 'leader') return false;
  const last = earlier.findLast((one) => ['leader', 'leaderLost', 'epoch'].includes(one.event));
  return last !== undefined && last.member === member && last.ballot?.round === ballot?.round;
}

function isSame(first: Happening, later: Happening): boolean {
  const isAlike = (['event', 'member', 'epoch'] as const).every(
    (name) => first[name] === later[name],
  );
  return (
    isAlike &&
    first.ballot?.round === later.ballot?.round &&
    later.atMs - first.atMs <= SAME_MS &&
    !later.by.some((id) => first.by.includes(id))
  );
}

/** Returns when a member became unreachable according to the event history, or `undefined`. */
export function silentSinceMs(events: readonly PastEvent[], id: number): number | undefined {
  const last = events.findLast(({ event, member }) => member === id && event.endsWith('reachable'));
  return last?.event === 'unreachable' ? Date.parse(last.at) : undefined;
}
