/**
 * For a negative control: isolates the leader while all other replicas run. Only then is anything
 * lost that a leader has decided alone. N5 together with N1 rarely creates this situation.
 */
import type { Fault, FaultContext } from '../fault.ts';
import { cut } from './cut-links.ts';
import { cutsAround } from './partition.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy } from './recovery.ts';

/** Enough time for the others to elect a leader and to choose other commands. */
const CUT_MS = 4_000;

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
