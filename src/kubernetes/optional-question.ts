/**
 * What the hook `before` asks the cluster only if it can. A cluster that is down, or out of the
 * hook's reach, may need this very upgrade to be repaired.
 */
import { UsageError } from '../process/exit-status.ts';
import { messageOf } from '../runtime/errors.ts';
import type { Hook } from './hook.ts';
import type { Replicas, View } from './replicas.ts';
import { DONE, PAUSE_MS, type Progress } from './steps.ts';

/** Enough to outlast an election. */
const MAX_TRIES = 10;

/** `ask` runs only while a replica is ready, and may run again. Its `UsageError` is passed on. */
export async function askIfReachable(
  { connect, objects, pace, plan }: Hook,
  question: string,
  ask: (replicas: Replicas, views: readonly View[]) => Promise<void>,
): Promise<Progress> {
  const pods = await objects.pods();
  const ready = pods.filter(({ id, state }) => id <= plan.replicas && state === 'ready');
  let problem = 'no pod is ready';
  for (let tries = 0; ready.length > 0 && tries < MAX_TRIES; tries += 1) {
    const replicas = await connect();
    const views = await Promise.all(ready.map(({ id }) => replicas.viewOf(id)));
    try {
      if (!views.some((view) => view.ready)) throw new Error(views[0]?.reasons.join());
      await ask(replicas, views);
      return DONE;
    } catch (error) {
      if (error instanceof UsageError) throw error;
      problem = messageOf(error);
    }
    await pace.sleep(PAUSE_MS);
  }
  pace.say(`warning: going on without asking the cluster ${question}: ${problem}`);
  return DONE;
}
