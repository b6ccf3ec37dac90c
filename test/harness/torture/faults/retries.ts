/**
 * Clients that abandon requests and repeat them at other replicas. Each must take effect once.
 */
import { Random } from '../../simulator/random.ts';
import type { Fault, FaultContext } from '../fault.ts';
import { CountingClient } from './counting-client.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, revive } from './recovery.ts';

const CLIENTS = 8;
const SEED_BITS = 31;
const WHAT = 'a repeated request takes effect once, and gets the same response';

export const RETRIES: Fault = {
  name: 'retries',
  id: 'N32',
  title: 'Clients that abandon requests, repeat them at other replicas, and reuse old keys',
  episode: countWildly,
};

async function countWildly(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const end = context.begin(`${CLIENTS} clients that repeat requests`, idsOf(cluster.members()));
  let isDone = false;
  const counting = Array.from({ length: CLIENTS }, () => {
    // Each client has random numbers of its own, which must not depend on the speed of the others.
    const own = new Random(random.integer(SEED_BITS));
    return new CountingClient({
      name: `retries/${random.integer(SEED_BITS)}`,
      random: own,
      clients: () => context.clients(),
      isOver: () => isDone || context.isOver(),
      pause: (ms) => context.lasts(ms),
      onWrong: (finding) => context.expect(WHAT, finding),
    });
  });
  const work = Promise.all(counting.map((client) => client.run()));
  await context.lasts(drawPeriodMs(random));
  await killSome(context);
  await context.lasts(drawPeriodMs(random));
  isDone = true;
  await work;
  const total = counting.reduce((sum, { count }) => sum + count, 0);
  end(`counted to ${total} together`);
  if (total > 0) context.expect(WHAT, undefined);
  await becomeHealthy(context);
}

/** Kills replicas, so that responses are lost and other replicas must know them. */
async function killSome(context: FaultContext): Promise<void> {
  if (context.isOver()) return;
  const affected = await drawTarget(context, ['leader', 'nonLeader', 'all']);
  context.once(`SIGKILL ${namesOf(idsOf(affected))}`, idsOf(affected));
  await Promise.all(affected.map((replica) => replica.kill()));
  revive(affected);
}
