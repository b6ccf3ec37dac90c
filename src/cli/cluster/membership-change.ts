/** Sends a membership change or leader transfer, or previews it as a dry run. */
import type { ChangeReport, LeaderMoved, QuorumReport } from '../../client/routes/cluster.ts';
import type { Send, Session, Write } from '../session.ts';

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
  else if (dryRun) session.out.pairs(describeDryRun(result, effect));
  return session.isJson || dryRun ? undefined : result;
}

function describeDryRun(
  report: ChangeReport | LeaderMoved,
  effect: string | undefined,
): readonly (readonly [string, string])[] {
  if (!('before' in report)) throw new Error('the replica sent no report of the dry run');
  return [
    ['now', describe(report.before)],
    ['afterwards', describe(report.after)],
    ...(report.eventually ? [['once caught up', describe(report.eventually)] as const] : []),
    ...(effect === undefined ? [] : [['', effect] as const]),
    ...report.warnings.map((warning) => ['warning', warning] as const),
    ['', 'Nothing was changed.'],
  ];
}

function describe({ quorums: { phase1, phase2 }, tolerates, voters }: QuorumReport): string {
  return `voters ${voters.join(', ')}; a leader needs ${phase1}, a write ${phase2}; ${tolerates} may fail`;
}
