/** L2 for the states: in a healthy cluster, every move, checkpoint and cleaning comes to an end. */
import { TICKS_AT_ONCE } from '../../../../src/repair/scrub.ts';
import { check } from '../ghost/invariant.ts';
import { idsOf, isReady } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { HealedWorld } from './healed-world.ts';

/** Worlds with rarer flushes, or with steps of one record, would take too many events. */
const MAX_FLUSH_TICKS = 10;
const MIN_STEP_BYTES = 300;
/** To copy the records of a slot, to delete the old ones, and to clean. */
const FLUSHES_PER_SLOT = 4;
/** A slot's keys, their history and its responses. */
const RECORDS_PER_SLOT = 4;

export function checkMaintenanceEnds(world: HealedWorld, withinMs: number): void {
  const { ghost, plan, probes, replicas, runWhile, time } = world;
  const { flushMs, tickMs } = plan.limits;
  const isSlow =
    flushMs > MAX_FLUSH_TICKS * tickMs ||
    Math.min(plan.moveStepBytes, plan.engine.workBytes) < MIN_STEP_BYTES;
  if (plan.keepsOldState || isSlow) return;
  const flushesMs = FLUSHES_PER_SLOT * ghost.chosen.size * (flushMs + tickMs);
  // A migration waits until the scrub has counted the keys, which may take one record at a time.
  const records = plan.limits.scrub.pieceBytes < MIN_STEP_BYTES ? RECORDS_PER_SLOT : 0;
  const countingMs = records * ghost.chosen.size * TICKS_AT_ONCE * tickMs;
  const untilMs = time.nowMs() + withinMs + countingMs + flushesMs;
  let busy = replicas.filter(isBusy);
  if (busy.length > 0) probes.reached('maintenanceEnded');
  runWhile(() => {
    busy = busy.filter(isBusy);
    return busy.length > 0 && time.nowMs() < untilMs;
  });
  const where = `replicas ${idsOf(busy).join(' ')}`;
  check(busy.length === 0, 'L2: the move and the maintenance of a state end', where);
}

function isBusy(replica: SimulatedReplica): boolean {
  return replica.host?.replica?.store.hasPendingWork === true && isReady(replica);
}
