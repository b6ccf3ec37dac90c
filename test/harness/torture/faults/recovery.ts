/** How long faults last, and how the cluster becomes healthy again after one. */
import type { Random } from '../../simulator/random.ts';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { TortureCluster } from '../cluster.ts';
import type { FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';

const MIN_PERIOD_MS = 1_000;
const MAX_PERIOD_MS = 15_000;
/**
 * The longest time from the end of a fault until all replicas have caught up, on a slow machine.
 */
const HEALTHY_LIMIT_MS = 120_000;
const ASK_EVERY_MS = 100;

export function drawPeriodMs(random: Random): number {
  return random.between(MIN_PERIOD_MS, MAX_PERIOD_MS);
}

/** Drawn on a logarithmic scale, so that short times are not rare. */
export function drawScaledMs(random: Random, minMs: number, maxMs: number): number {
  return Math.round(minMs * (maxMs / minMs) ** random.next());
}

/** Starts and resumes those that are still members, since another fault may have removed one. */
export function revive(replicas: readonly TortureReplica[]): void {
  for (const replica of replicas.filter(({ isMember }) => isMember)) {
    replica.resume();
    replica.start();
  }
}

/**
 * Waits until these replicas are ready and have applied everything that any replica had applied at
 * the start of the call. Being ready is not enough: a replica that starts reports that for a
 * moment, before it learns how far the others are. Returns early when the run is over, since the
 * run itself then waits for all replicas.
 */
export async function becomeHealthy(
  context: FaultContext,
  replicas: readonly TortureReplica[] = context.cluster.members(),
): Promise<void> {
  const { cluster } = context;
  const statuses = [...(await cluster.statuses()).values()];
  const target = Math.max(0, ...statuses.map(({ appliedUpTo }) => appliedUpTo));
  const ask = async (): Promise<true | undefined> => {
    const isWhole = context.isOver() || (await lackingOf(cluster, replicas, target)).length === 0;
    return isWhole || undefined;
  };
  const limit = { what: 'wholeness', limitMs: HEALTHY_LIMIT_MS, everyMs: ASK_EVERY_MS };
  const isWhole = await waitFor(ask, limit).catch(() => false);
  const ids = isWhole ? [] : (await lackingOf(cluster, replicas, target)).map(({ id }) => id);
  const finding = `not ready ${HEALTHY_LIMIT_MS} ms after the fault: ${ids.join(', ')}`;
  expectAlone(context, 'replicas are ready after a fault', isWhole ? undefined : finding);
}

/** The members among these that are not ready or have not caught up. */
async function lackingOf(
  cluster: TortureCluster,
  replicas: readonly TortureReplica[],
  target: number,
): Promise<readonly TortureReplica[]> {
  const statuses = await cluster.statuses();
  const asked = await Promise.all(
    replicas.map(async (replica) => {
      const appliedUpTo = statuses.get(replica.id)?.appliedUpTo ?? 0;
      const isWell = appliedUpTo >= target && (await replica.isReady());
      return replica.isMember && !isWell ? replica : [];
    }),
  );
  return asked.flat();
}

/** For expectations that another fault at the same time could break. */
export function expectAlone(
  context: Pick<FaultContext, 'expect' | 'isAlone'>,
  what: string,
  finding: string | undefined,
): void {
  if (context.isAlone !== false) context.expect(what, finding);
}
