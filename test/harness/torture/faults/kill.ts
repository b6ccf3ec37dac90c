/** Kills processes at any moment, and starts them again at once or later. */
import type { Fault, FaultContext } from '../fault.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, revive } from './recovery.ts';

export const KILL: Fault = {
  name: 'kill',
  id: 'N1',
  title: 'SIGKILL of one, some or all replicas; restart at once or later',
  episode: killAndRestart,
};

async function killAndRestart(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context);
  const isDelayed = context.random.chance(0.5);
  const downMs = isDelayed ? drawPeriodMs(context.random) : 0;
  const end = context.begin(`SIGKILL ${namesOf(idsOf(affected))}`, idsOf(affected));
  await Promise.all(affected.map((replica) => replica.kill()));
  await context.lasts(downMs);
  revive(affected);
  // The fault lasts until the replicas serve clients again.
  await becomeHealthy(context, affected);
  end(`started again after ${downMs} ms`);
}
