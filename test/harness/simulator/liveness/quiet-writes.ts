/**
 * L2 in quiet times. If all replicas are healthy, one leads, and no message is lost, a write must
 * be applied whichever replica receives it. None may be dropped on its way to the leader.
 */
import { check } from '../ghost/invariant.ts';
import { isChanging } from './final-checks.ts';
import {
  followOneLeader,
  haveAppliedTheSame,
  isLeading,
  isReady,
} from '../replica/replica-status.ts';
import type { HealedWorld } from './healed-world.ts';

/** A leader can fill a queue of this length with its own commands. */
const SHORT_QUEUE_REQUESTS = 2;

/** Sends one write after the other, each to another replica. */
export function checkQuietWrites(world: HealedWorld): void {
  const { choices, clients, ghost, probes, replicas, runWhile } = world;
  const isQuiet = replicas.every(isReady) && replicas.some(isLeading);
  if (!isQuiet || isChanging(ghost, replicas) || !choices.makes('quietWrites')) return;
  for (const replica of replicas) {
    // A replica that misses a trimmed slot restarts with a peer's state, and drops the requests
    // that wait in it.
    runWhile(() => !haveAppliedTheSame(replicas));
    if (!replicas.every(isReady) || !followOneLeader(replicas)) return;
    const { highestApplied, leaders } = ghost;
    const epoch = ghost.epochs.latest;
    const isForwarded = !isLeading(replica);
    let outcome = '';
    clients.write(replica, (answered) => {
      outcome =
        answered.type === 'applied' ? answered.type : `${answered.type}, ${answered.reason}`;
    });
    runWhile(() => outcome === '');
    // An earlier membership order may end the epoch only now.
    if (ghost.leaders !== leaders || ghost.epochs.latest !== epoch) return;
    // A replica may notice only now that its state was damaged earlier.
    if (replicas.some((one) => ghost.hasDamagedState(one.id) && !isReady(one))) return;
    if (isForwarded) probes.reached('quietForward');
    // Refused openly, as required.
    if (outcome === 'notApplied, diskFull') return;
    const isQueueShort = world.plan.limits.pendingRequests <= SHORT_QUEUE_REQUESTS;
    if (isQueueShort && outcome === 'notApplied, overloaded') {
      // The commands that filled the queue must be applied.
      runWhile(() => ghost.highestApplied === highestApplied);
      return;
    }
    check(
      outcome === 'applied',
      'L2: a healthy cluster drops no write',
      `${replica.id}: ${outcome}`,
    );
  }
}
