/** Sends a membership change or leader transfer, or previews it as a dry run. */
import { type Stage, stagesOf, unreadyMembers } from '../../client/member-readiness.ts';
import type { ChangeReport, LeaderMoved } from '../../client/routes/cluster.ts';
import type { Send, Session, Write } from '../session.ts';
import { leadersReports, viewCluster } from './cluster-view.ts';

export interface ChangeOptions {
  readonly dryRun?: boolean;
}

interface Change extends Write {
  /** What a dry run shows for a change that the voters and quorums do not reveal. */
  readonly effect?: string;
}

/** Resolves to the change's result, or `undefined` if it was printed already (JSON or dry run). */
export async function change<Result extends ChangeReport | LeaderMoved>(
  { options, session }: { readonly options: ChangeOptions; readonly session: Session },
  { effect, ...write }: Change,
  send: Send<Result, ChangeOptions>,
): Promise<Result | undefined> {
  const { dryRun = false } = options;
  const result = await session.write(write, (client, call) => send(client, { dryRun, ...call }));
  if (session.isJson) session.out.json(result);
  else if (dryRun) session.out.pairs(await describeDryRun(session, result, effect));
  return session.isJson || dryRun ? undefined : result;
}

async function describeDryRun(
  session: Session,
  report: ChangeReport | LeaderMoved,
  effect: string | undefined,
): Promise<readonly (readonly [string, string])[]> {
  if (!('before' in report)) throw new Error('the replica sent no report of the dry run');
  const view = await viewCluster(session);
  const unready = unreadyMembers(view, await leadersReports(session, view));
  const { after, before, eventually } = stagesOf(report, unready);
  return [
    ['now', describe(before)],
    ['afterwards', describe(after)],
    ...(eventually ? [['once caught up', describe(eventually)] as const] : []),
    ...(effect === undefined ? [] : [['', effect] as const]),
    ...report.warnings.map((warning) => ['warning', warning] as const),
    ['', 'Nothing was changed.'],
  ];
}

function describe({ quorums: { phase1, phase2 }, silent, spare, unready, voters }: Stage): string {
  const missing = Object.entries({ 'no answer': silent, 'not ready': unready })
    .filter(([, ids]) => ids.length > 0)
    .map(([why, ids]) => ` (${why}: ${ids.join(', ')})`);
  return `voters ${voters.join(', ')}; a leader needs ${phase1}, a write ${phase2}; ${spare} may fail${missing.join('')}`;
}
