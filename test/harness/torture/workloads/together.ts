/** Runs several clients at the same time, and ends them together. */
import type { WorkloadContext } from '../workload.ts';

/**
 * Resolves when the last client has ended. If one throws, the others begin no further call. The
 * error is thrown when all of them have ended, so that no client is still working then.
 */
export async function runTogether(
  context: WorkloadContext,
  start: (own: WorkloadContext) => readonly Promise<void>[],
): Promise<void> {
  const { etcd, recorder, random, replicas, sabotage } = context;
  let isBroken = false;
  const own: WorkloadContext = {
    clients: () => context.clients(),
    etcd,
    recorder,
    random,
    isOver: () => isBroken || context.isOver(),
    pause: (ms) => context.pause(ms),
    replicas,
    sabotage,
  };
  const one = async (running: Promise<void>): Promise<void> => {
    try {
      await running;
    } catch (error) {
      isBroken = true;
      throw error;
    }
  };
  const ends = await Promise.allSettled(start(own).map(one));
  const broken = ends.find((end) => end.status === 'rejected');
  if (broken !== undefined) throw broken.reason;
}
