/** Faults for the negative controls that isolate the leader, or the holder of a read lease. */
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { cut } from './cut-links.ts';
import { cutsAround } from './partition.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy } from './recovery.ts';
import { shimOf, UNDER_SHIM } from './disk-episode.ts';

/** Enough time for the others to elect a leader and to choose other commands. */
const CUT_MS = 4_000;

/**
 * Isolates the leader while all other replicas run. Only then is anything
 * lost that a leader has decided alone. `partition` together with `kill` rarely creates this situation.
 */
export const LEADER_APART: Fault = {
  name: 'leader-apart',
  id: 'N5',
  title: 'The leader is isolated from the others, repeatedly',
  episode: isolateLeader,
};

async function isolateLeader(context: FaultContext): Promise<void> {
  const { cluster, links } = context;
  const leader = await cluster.leader();
  if (leader === undefined) return context.lasts(CUT_MS);
  const end = context.begin(`leader ${leader.id} isolated from the others`, [leader.id]);
  const mend = cut(links, cutsAround([leader.id], idsOf(cluster.members())));
  await context.lasts(CUT_MS);
  mend();
  end();
  await becomeHealthy(context);
}

const RATE = 0.05;

/**
 * An isolated leader whose clock is almost stopped, far beyond the
 * configured error. It still believes in its lease while the others elect another leader.
 */
export const OVERDUE_LEASE: Fault = {
  name: 'overdue-lease',
  id: 'N13',
  title: 'The clock of an isolated leader is almost stopped',
  ...UNDER_SHIM,
  needs: { ...UNDER_SHIM.needs, settings: { leaseReads: true } },
  episode: async (context) => outliveLease(context, await context.cluster.leader()),
};

/** The same for a follower, which believes in its lease while the others write without it. */
export const OVERDUE_HOLDER: Fault = {
  name: 'overdue-holder',
  id: 'N13',
  title: 'The clock of an isolated follower with a read lease is almost stopped',
  ...UNDER_SHIM,
  episode: async (context) => {
    const leader = await context.cluster.leader();
    const holder = context.cluster.founders.find((one) => one !== leader);
    await outliveLease(context, holder);
  },
};

async function outliveLease(
  context: FaultContext,
  holder: TortureReplica | undefined,
): Promise<void> {
  const { cluster, links } = context;
  if (holder === undefined) return context.lasts(CUT_MS);
  const end = context.begin(`slow clock of replica ${holder.id}, which is isolated`, [holder.id]);
  const { clocks } = shimOf(holder);
  // Slow down both clocks. If they differ, the replica notices that its lease has expired.
  for (const name of ['wall', 'monotonic'] as const) clocks.rate(name, RATE);
  const mend = cut(links, cutsAround([holder.id], idsOf(cluster.members())));
  await context.lasts(CUT_MS);
  mend();
  clocks.honest();
  end();
  await becomeHealthy(context);
}
