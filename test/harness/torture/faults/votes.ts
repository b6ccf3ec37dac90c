/**
 * Faults after which a replica may have forgotten votes. It does not vote until it has been
 * readmitted. If a majority does not vote, the cluster stops for ever. So such faults may affect
 * only a minority at any time, whichever faults are active.
 */
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { TortureCluster } from '../cluster.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { drawTarget, idsOf, type Target } from './targets.ts';
import { becomeHealthy, expectAlone, revive } from './recovery.ts';

/** The time from being ready to being a voter again after a readmission, on a slow machine. */
const VOTERS_LIMIT_MS = 60_000;
const ASK_EVERY_MS = 100;
/** One of two replicas is not a minority. */
const FEWEST_VOTERS = 3;
const BUSY_MS = 1_000;

/** Clusters in which a replica may have forgotten votes now, so that no other may lose its disk. */
const atStake = new WeakSet<TortureCluster>();

/** Targets that may safely forget votes. */
const MINORITIES: readonly Target[] = ['one', 'minority', 'leader', 'nonLeader'];

export function drawMinority(context: FaultContext): Promise<readonly TortureReplica[]> {
  return drawTarget(context, MINORITIES);
}

/** Skips an episode if another one of this kind is active, or if some member does not vote. */
export function stakingVotes(episode: Fault['episode']): Fault['episode'] {
  return async (context) => {
    const { cluster } = context;
    if (atStake.has(cluster)) return context.lasts(BUSY_MS);
    atStake.add(cluster);
    try {
      await (isSafe(context, await votelessOf(context))
        ? episode(context)
        : context.lasts(BUSY_MS));
    } finally {
      atStake.delete(cluster);
    }
  };
}

function isSafe({ cluster }: FaultContext, voteless: readonly number[]): boolean {
  return voteless.length === 0 && cluster.members().length >= FEWEST_VOTERS;
}

/**
 * Waits until these are ready and all replicas report all members as voters, or the run is over.
 */
export async function becomeVoters(
  context: FaultContext,
  replicas: readonly TortureReplica[],
): Promise<void> {
  revive(replicas);
  await becomeHealthy(context, replicas);
  const ask = async (): Promise<true | undefined> => {
    if (context.isOver()) return true;
    return (await votelessOf(context)).length === 0 ? true : undefined;
  };
  try {
    await waitFor(ask, { what: 'votes', limitMs: VOTERS_LIMIT_MS, everyMs: ASK_EVERY_MS });
  } catch {
    const ids = (await votelessOf(context)).join(', ');
    const finding = `not voters again ${VOTERS_LIMIT_MS} ms after they were ready: ${ids}`;
    expectAlone(context, 'a replica that lost its vote becomes a voter again', finding);
  }
}

async function votelessOf({ cluster }: FaultContext): Promise<readonly number[]> {
  const ids = idsOf(cluster.members());
  const statuses = [...(await cluster.statuses()).values()];
  return ids.filter(
    (id) =>
      statuses.length < ids.length ||
      statuses.some(({ members }) => members.find((one) => one.id === id)?.role !== 'voter'),
  );
}
