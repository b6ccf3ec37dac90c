/** L2 for the states: in a healthy cluster, every checkpoint and cleaning comes to an end. */
import { check } from '../ghost/invariant.ts';
import { idsOf, isReady } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { HealedWorld } from './healed-world.ts';

/** Worlds with rarer flushes, or with steps of one record, would take too many events. */
const MAX_FLUSH_TICKS = 10;
const MIN_STEP_BYTES = 300;
/** To write a slot's records, and to clean up after them. */
const FLUSHES_PER_SLOT = 4;

export function checkMaintenanceEnds(world: HealedWorld, withinMs: number): void {
  const { ghost, plan, probes, replicas, runWhile, time } = world;
  const { flushMs, tickMs } = plan.limits;
  const isSlow = flushMs > MAX_FLUSH_TICKS * tickMs || plan.engine.workBytes < MIN_STEP_BYTES;
  if (isSlow) return;
  const flushesMs = FLUSHES_PER_SLOT * ghost.chosen.size * (flushMs + tickMs);
  const untilMs = time.nowMs() + withinMs + flushesMs;
  let busy = replicas.filter(isBusy);
  if (busy.length > 0) probes.reached('maintenanceEnded');
  runWhile(() => {
    busy = busy.filter(isBusy);
    return busy.length > 0 && time.nowMs() < untilMs;
  });
  const where = `replicas ${idsOf(busy).join(' ')}`;
  check(busy.length === 0, 'L2: the maintenance of a state ends', where);
}

function isBusy(replica: SimulatedReplica): boolean {
  return replica.host?.replica?.store.hasPendingWork === true && isReady(replica);
}
