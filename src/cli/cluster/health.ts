/** `synod health`: exit status 8 if a check fails, for monitoring and scripts. */
import { type Reasons, type Unready, unreadyMembers } from '../../client/member-readiness.ts';
import type { BackupAge, ClusterStatus } from '../../client/routes/cluster.ts';
import { type Notice, notice, textsOf, warningFields } from '../../notices/notice.ts';
import type { Call } from '../command-tree.ts';
import type { Session } from '../session.ts';
import { roundedDuration } from '../durations.ts';
import { EXIT } from '../../process/exit-status.ts';
import {
  bestOf,
  countVoters,
  distinct,
  MAX_LAG,
  mixedClusters,
  reportsFrom,
  viewFrom,
  votersSentence,
  warningsOf,
} from './cluster-view.ts';

interface Check {
  readonly check: string;
  readonly ok: boolean;
  readonly detail: string;
}

export async function health({ session }: Call<object>): Promise<number> {
  const { endpoints, out } = session;
  const views = await Promise.all(endpoints.map((endpoint) => viewFrom(session, endpoint)));
  const view = bestOf(views);
  const checks = endpoints.map((endpoint, at) => endpointCheck(endpoint, views[at]));
  const mixed = mixedClusters(endpoints, views);
  if (mixed !== undefined) checks.push({ check: 'cluster', ok: false, detail: mixed });
  else if (view !== undefined) {
    const own = views
      .filter((one) => one !== undefined)
      .filter(({ clusterId }) => clusterId === view.clusterId);
    const unready = await findUnready(session, {
      endpoint: endpoints[views.indexOf(view)],
      own,
      view,
    });
    const voters = countVoters(view, unready);
    const isServing = view.leader !== null && voters.spare >= 0;
    checks.push(
      { check: 'leader', ok: view.leader !== null, detail: leaderOf(view) },
      { check: 'quorum', ok: isServing, detail: votersSentence(voters, view) },
      ...memberChecks(view, unready),
      ...backupChecks(view),
    );
  }
  const isHealthy = checks.every(({ ok }) => ok);
  const warnings = [...warningsOf(view, views), ...distinct(unreadyWarnings(views))];
  if (session.isJson) {
    out.json({ healthy: isHealthy, checks, ...warningFields(warnings) });
  } else {
    for (const { check, detail, ok } of checks) out.verdict(ok, check, out.advice(detail));
    // The checks have said why a replica is not ready.
    out.warnings(textsOf(warningsOf(view, views)));
  }
  return isHealthy ? EXIT.done : EXIT.unhealthy;
}

interface Views {
  /** The most reliable status, and where it came from. */
  readonly view: ClusterStatus;
  readonly endpoint: string | undefined;
  /** The status of each member that was asked directly. */
  readonly own: readonly ClusterStatus[];
}

/** Only a member itself knows whether it can serve, so the others are asked through a peer. */
async function findUnready(session: Session, { endpoint, own, view }: Views): Promise<Unready> {
  const unasked = view.members.filter(
    ({ id, reachable }) => reachable && !own.some(({ replica }) => replica === id),
  );
  const reports = unasked.length === 0 ? [] : await reportsFrom(session, endpoint);
  const mute = unasked
    .filter(({ id }) => !reports.some((one) => one.id === id && one.report !== null))
    .map(
      ({ id }) =>
        [
          id,
          { reasons: [`its report could not be fetched through replica ${view.replica}`] },
        ] as const,
    );
  return new Map<number, Reasons>([...mute, ...unreadyMembers(view, reports, own)]);
}

function endpointCheck(check: string, view: ClusterStatus | undefined): Check {
  if (view === undefined) return { check, ok: false, detail: 'does not answer' };
  const state = view.ready ? 'answers' : `is not ready: ${view.reasons.join('; ')}`;
  return { check, ok: view.ready, detail: `replica ${view.replica} ${state}` };
}

function unreadyWarnings(views: readonly (ClusterStatus | undefined)[]): readonly Notice[] {
  return views.flatMap((view) => {
    if (view?.ready !== false) return [];
    const text = `replica ${view.replica} is not ready: ${view.reasons.join('; ')}`;
    const causes = view.reasonCodes ?? [];
    return notice('replica_not_ready', { replica: view.replica, causes }, text);
  });
}

function backupChecks({ backup, backupDestinations = [] }: ClusterStatus): readonly Check[] {
  return [
    ...(backup === undefined ? [] : [backupCheck('backup', backup, true)]),
    ...backupDestinations.map((one) => backupCheck(`backup to ${one.name}`, one, one.hasBackup)),
  ];
}

function backupCheck(check: string, { ageMs, overdue }: BackupAge, hasBackup: boolean): Check {
  const age = roundedDuration(`${Math.ceil(ageMs / 1000)}s`);
  const when = overdue && ageMs === 0 ? 'dated in the future' : `${age} old`;
  const what = hasBackup ? 'the last good one' : 'none yet; the first attempt';
  return { check, ok: !overdue, detail: `${what} is ${when}` };
}

function leaderOf({ leader }: ClusterStatus): string {
  return leader === null ? 'no replica leads' : `replica ${leader} leads`;
}

function memberChecks({ members }: ClusterStatus, unready: Unready): readonly Check[] {
  return members.map(({ disk, id, memory, reachable, lag, role }) => {
    const isShort = memory === 'low' || memory === 'full';
    const problems = [
      ...(reachable ? [] : ['does not answer its peers']),
      ...(reachable && disk !== 'ok' ? [`its disk is ${disk}`] : []),
      ...(reachable && isShort ? [`its memory for keys is ${memory}`] : []),
      ...(reachable && lag > MAX_LAG ? [`is ${lag} slots behind`] : []),
      ...(unready.has(id) && role !== 'suspect'
        ? [`is not ready: ${unready.get(id)?.reasons.join('; ')}`]
        : []),
      ...(role === 'suspect' ? ['may have lost votes, and has to rejoin'] : []),
    ];
    return {
      check: `replica ${id}`,
      ok: problems.length === 0,
      detail: problems.length === 0 ? 'up to date' : problems.join(', '),
    };
  });
}
