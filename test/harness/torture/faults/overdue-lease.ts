/**
 * For a negative control: an isolated leader whose clock is almost stopped, far beyond the
 * configured error. It still believes in its lease while the others elect another leader.
 */
import type { Fault, FaultContext } from '../fault.ts';
import { cut } from './cut-links.ts';
import { shimOf, UNDER_SHIM } from './disk-episode.ts';
import { cutsAround } from './partition.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy } from './recovery.ts';

const RATE = 0.05;
const CUT_MS = 4_000;

export const OVERDUE_LEASE: Fault = {
  name: 'overdue-lease',
  id: 'N13',
  title: 'The clock of an isolated leader is almost stopped',
  ...UNDER_SHIM,
  needs: { ...UNDER_SHIM.needs, settings: { leaseReads: true } },
  episode: outliveLease,
};

async function outliveLease(context: FaultContext): Promise<void> {
  const { cluster, links } = context;
  const leader = await cluster.leader();
  if (leader === undefined) return context.lasts(CUT_MS);
  const end = context.begin(`slow clock of leader ${leader.id}, which is isolated`, [leader.id]);
  const { clocks } = shimOf(leader);
  // Slow down both clocks. If they differ, the replica notices that its lease has expired.
  for (const name of ['wall', 'monotonic'] as const) clocks.rate(name, RATE);
  const mend = cut(links, cutsAround([leader.id], idsOf(cluster.members())));
  await context.lasts(CUT_MS);
  mend();
  clocks.honest();
  end();
  await becomeHealthy(context);
}
