/**
 * The checks after all replicas have healed: each is ready or says why not, replicas that forgot
 * votes rejoin, full disks give up leadership, expired keys are gone, and watches are up to date.
 */
import type { Ghost } from '../ghost/ghost.ts';
import { check } from '../ghost/invariant.ts';
import { epochOf, idsOf, isReady, leadsWithFullDisk } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { HealedWorld } from './healed-world.ts';

/** L4: a healthy member is ready. Any other one says why it is not, or has ended. */
export function checkReadiness({
  ghost,
  replicas,
}: {
  readonly ghost: Ghost;
  readonly replicas: readonly SimulatedReplica[];
}): void {
  for (const { host, id, isDamaged } of replicas) {
    const status = host?.status();
    if (!ghost.epochs.isMember(id)) continue;
    if (isDamaged) {
      check(
        status?.ready !== true,
        'L4: a replica with a damaged disk is not ready',
        `replica ${id}`,
      );
    } else {
      const why = status?.reasons.join('; ') ?? 'it is down';
      check(status?.ready === true, 'L4: a healthy replica is ready', `replica ${id}: ${why}`);
    }
  }
}

/**
 * Whether the epoch may still change by itself, since a replica that rejoined becomes a voter.
 * Until all members know the latest epoch, the replicas that chose it are still needed, although it
 * has begun.
 */
export function isChanging({ epochs }: Ghost, whole: readonly SimulatedReplica[]): boolean {
  const isJoining = epochs.joining().some((id) => whole.some((one) => one.id === id));
  return isJoining || (epochs.latest > 1 && whole.some((one) => epochOf(one) < epochs.latest));
}

type RunningWorld = Pick<HealedWorld, 'ghost' | 'replicas' | 'runWhile' | 'time'>;

/**
 * L4 after changes of the membership: a removed replica reports that it is not ready, or misses its
 * leader because it has not heard of the change.
 */
export function checkRemovedMembers(world: RunningWorld, withinMs: number): void {
  const { ghost, replicas, runWhile, time } = world;
  const untilMs = time.nowMs() + withinMs;
  const ready = (): SimulatedReplica | undefined =>
    replicas.find(({ host, id }) => !ghost.epochs.isMember(id) && host?.status().ready === true);
  runWhile(() => time.nowMs() < untilMs && ready() !== undefined);
  const left = ready();
  check(left === undefined, 'L4: a removed replica is not ready', `replica ${left?.id}`);
}

/** Each epoch begins with an election, and no member is ready until that is over. */
export function awaitLateEpoch(
  { ghost, replicas, runWhile, time }: RunningWorld,
  withinMs: number,
): void {
  const isWell = ({ host, id, isDamaged }: SimulatedReplica): boolean =>
    isDamaged || !ghost.epochs.isMember(id) || host?.status().ready === true;
  const untilMs = time.nowMs() + withinMs;
  runWhile(() => time.nowMs() < untilMs && !replicas.every(isWell));
}

/**
 * L4 for replicas whose logs may have lost votes. When all others are up, they come back. Each
 * finds that nothing important is lost, or rejoins in a new incarnation, and then votes.
 */

/**
 * Lets these replicas start again. One with an empty disk is unknown to the others, and would have
 * to be replaced.
 */
export function releaseSuspects({
  replicas,
  record,
}: Pick<HealedWorld, 'ghost' | 'replicas' | 'record'>): readonly SimulatedReplica[] {
  const damaged = replicas.filter((one) => one.isDamaged && one.isFounded);
  for (const replica of damaged) replica.staysDown = false;
  if (damaged.length > 0) {
    record(
      'phase',
      `replicas ${idsOf(damaged).join(', ')} come back, and may have forgotten votes`,
    );
  }
  return damaged;
}

export function haveRejoined(
  { ghost }: Pick<HealedWorld, 'ghost' | 'replicas' | 'record'>,
  replicas: readonly SimulatedReplica[],
): boolean {
  const joining = ghost.epochs.joining();
  return replicas.every(
    ({ directory, id }) => directory.suspicion === undefined && !joining.includes(id),
  );
}

export function checkRejoined(
  world: Pick<HealedWorld, 'ghost' | 'replicas' | 'record'>,
  replicas: readonly SimulatedReplica[],
): void {
  for (const replica of replicas) {
    const why = replica.host?.status().reasons.join('; ') ?? 'it is down';
    const hasRejoined = isReady(replica) && haveRejoined(world, [replica]);
    check(hasRejoined, 'L4: a replica that forgot votes rejoins', `replica ${replica.id}: ${why}`);
  }
}

/** L1 for leaders whose disks stay nearly full: another replica takes over in the end. */

/**
 * In status intervals. A leader from which no one took over waits for 50 of them before it tries
 * again.
 */
const FULL_STATUSES = 60;

export function checkFullLeaders(
  { plan, runWhile, time }: Pick<HealedWorld, 'plan' | 'time' | 'runWhile'>,
  frozen: readonly SimulatedReplica[],
): void {
  const untilMs = time.nowMs() + FULL_STATUSES * plan.limits.statusMs;
  runWhile(() => time.nowMs() < untilMs && frozen.some(leadsWithFullDisk));
  const full = frozen.find(leadsWithFullDisk);
  check(
    full === undefined,
    'L1: a leader with a full disk transfers its leadership',
    `replica ${full?.id}`,
  );
}

/** L2 for leases and keys with a time to live: a leader deletes them when their time is up. */
export function checkExpired(
  {
    ghost,
    replicas,
    runWhile,
    time,
  }: Pick<HealedWorld, 'ghost' | 'replicas' | 'runWhile' | 'time'>,
  withinMs: number,
): void {
  const leader = replicas.find(({ host }) => host?.status().role === 'leader');
  const dueMs = leader?.host?.clusterTimeMs() ?? 0;
  const untilMs = time.nowMs() + withinMs;
  runWhile(() => time.nowMs() < untilMs && ghost.log.overdue(dueMs) !== undefined);
  const overdue = ghost.log.overdue(dueMs);
  check(overdue === undefined, 'L2: expired keys and leases are deleted', `${overdue} at ${dueMs}`);
}

/**
 * L2 for watches: each learns everything that its replica has applied. The bound is for the
 * cluster, so a watcher that has lost its replica must not use it up with a pause of its own.
 */
export function checkWatches(
  {
    clients: { watchers },
    runWhile,
    time,
  }: Pick<HealedWorld, 'runWhile' | 'time'> & {
    readonly clients: Pick<HealedWorld['clients'], 'watchers'>;
  },
  withinMs: number,
): void {
  const untilMs = time.nowMs() + withinMs;
  const areUpToDate = (): boolean => watchers.every(({ isUpToDate }) => isUpToDate);
  runWhile(() => {
    if (time.nowMs() >= untilMs || areUpToDate()) return false;
    for (const watcher of watchers) watcher.reconnect();
    return true;
  });
  const progress = watchers.map((watcher) => watcher.progress).join('; ');
  check(areUpToDate(), 'L2: a watch receives all changes', progress);
}
