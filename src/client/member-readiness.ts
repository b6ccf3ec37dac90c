/** Which members cannot serve, as shown by the CLI and the web UI. */
import type { ChangeReport, ClusterStatus, MemberReport, QuorumReport } from './routes/cluster.ts';

/** Why members are not ready, by id. A member that is ready, or silent, has no entry. */
export type Unready = ReadonlyMap<number, Reasons>;

export type Reasons = Pick<ClusterStatus, 'reasons' | 'reasonCodes'>;

const DEAF = 'it is heard, but does not answer its peers; check the network to its peer port';

/** `own` has what replicas have said about themselves, which is newer than a relayed report. */
export function unreadyMembers(
  status: ClusterStatus,
  reports: readonly MemberReport[],
  own: readonly ClusterStatus[] = [status],
): Unready {
  const unready = new Map<number, Reasons>();
  for (const { id } of status.members.filter(({ reachable }) => reachable)) {
    const { missing, report } = reports.find((one) => one.id === id) ?? {};
    // A member that is heard, but does not answer, may not hear the leader either.
    const deaf =
      missing === 'noAnswer'
        ? { reasons: [DEAF], reasonCodes: [{ code: 'report_missing', values: {}, text: DEAF }] }
        : undefined;
    const told = own.find(({ replica }) => replica === id) ?? report ?? deaf;
    const { reasons = [], reasonCodes } = told ?? {};
    if (reasons.length > 0) unready.set(id, { reasons, ...(reasonCodes && { reasonCodes }) });
  }
  return unready;
}

/** Such a member answers its peers, but cannot vote. */
export function hasHungDisk(unready: Unready, id: number): boolean {
  return unready.get(id)?.reasonCodes?.some(({ code }) => code === 'disk_hung') === true;
}

/**
 * Lowers how many voters may fail by those that are not ready. One with a hung disk counts as failed,
 * so the result can be negative. The others still vote, but cannot be relied on.
 */
export function reliableSpare(
  spare: number,
  { members }: Pick<ClusterStatus, 'members'>,
  unready: Unready,
): number {
  const count = members.filter(({ id, role }) => role === 'voter' && unready.has(id)).length;
  return Math.min(spare - hungVoters({ members }, unready), Math.max(0, spare - count));
}

export function hungVoters({ members }: Pick<ClusterStatus, 'members'>, unready: Unready): number {
  return members.filter(({ id, role }) => role === 'voter' && hasHungDisk(unready, id)).length;
}

/** The voters and quorums at one stage of a change, and how many voters can be relied on. */
export interface Stage extends QuorumReport {
  readonly silent: readonly number[];
  /** Voters that answer, but cannot serve. */
  readonly unready: readonly number[];
  /** How many more voters may fail. */
  readonly spare: number;
}

/** Compares the stages of a dry run with the members as they are now. */
export function stagesOf(
  { after, before, eventually }: ChangeReport,
  reasons: Unready,
): { readonly before: Stage; readonly after: Stage; readonly eventually: Stage | undefined } {
  const stageOf = (report: QuorumReport, votingNow = report.voters): Stage => {
    const { reachable, tolerates, voters } = report;
    const silent = voters.filter((id) => !reachable.includes(id));
    const unready = reachable.filter((id) => reasons.has(id) && votingNow.includes(id));
    const spare = Math.max(0, tolerates - silent.length - unready.length);
    return { ...report, silent, unready, spare };
  };
  return {
    before: stageOf(before),
    after: stageOf(after),
    // A replica that is still joining will be ready by the time that it votes.
    eventually: eventually && stageOf(eventually, after.voters),
  };
}
