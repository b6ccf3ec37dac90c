/** Fetches and summarizes the cluster status that the replicas report. */
import { hungVoters, reliableSpare, type Unready } from '../../client/member-readiness.ts';
import type { ClusterStatus, MemberReport } from '../../client/routes/cluster.ts';
import { SynodError } from '../../client/client.ts';
import { type Notice, textsOf } from '../../notices/notice.ts';
import { CommandError } from '../../process/exit-status.ts';
import type { Session } from '../session.ts';

/** Maximum healthy lag, in slots. Beyond it a replica is slow to serve reads or to take over. */
export const MAX_LAG = 1000;
const ASK_MS = 1_000;
/** Exceeds the time that a replica waits for the reports of its peers. */
const REPORTS_MS = 3_000;

/**
 * Fetches the cluster status from the leader. If the leader does not respond quickly, falls back to
 * any replica that knows of a leader.
 */
export async function viewCluster(session: Session): Promise<ClusterStatus> {
  const askAny = () => session.read(({ cluster }, call) => cluster.status(call));
  if (session.isCurl || session.endpoints.length === 1) return askAny();
  const found = new AbortController();
  const views = session.endpoints.map((endpoint) =>
    viewFrom(session, endpoint, found.signal).catch(() => undefined),
  );
  const leading = views.map(async (asked) => {
    const view = await asked;
    if (view === undefined || !isFromLeader(view)) throw new Error('this replica does not lead');
    return view;
  });
  const first = await Promise.any(leading).catch(() => undefined);
  found.abort();
  if (first !== undefined) return first;
  const best = bestOf(await Promise.all(views));
  return best === undefined || best.leader === null ? askAny() : best;
}

/**
 * Picks the most reliable of the replicas' status reports. The leader's is preferred, to keep
 * results consistent: replicas detect a failed peer at different times. A replica without a leader
 * ranks last, because it may be partitioned and report healthy peers as down.
 */
export function bestOf(views: readonly (ClusterStatus | undefined)[]): ClusterStatus | undefined {
  const known = views.filter((view) => view !== undefined);
  return (
    known.find(isFromLeader) ??
    known.find(({ leader }) => leader !== null) ??
    known.find(({ members }) => members.length > 0) ??
    known[0]
  );
}

function isFromLeader({ leader, replica }: ClusterStatus): boolean {
  return leader === replica;
}

/** Fetches the cluster status from one replica; `undefined` if it does not respond quickly. */
export async function viewFrom(
  session: Session,
  endpoint: string,
  signal?: AbortSignal,
): Promise<ClusterStatus | undefined> {
  const timeoutMs = Math.min(ASK_MS, session.timeoutMs);
  try {
    return await session.connectTo([endpoint]).cluster.status({ timeoutMs, signal });
  } catch (error) {
    const isRefusal = error instanceof SynodError && error.status !== undefined;
    if (isRefusal || error instanceof CommandError) throw error;
    return undefined;
  }
}

/** What to tell the operator if the views, one for each endpoint, are of different clusters. */
export function mixedClusters(
  endpoints: readonly string[],
  views: readonly (ClusterStatus | undefined)[],
): string | undefined {
  const ids = new Set(views.flatMap((view) => view?.clusterId ?? []));
  if (ids.size <= 1) return undefined;
  const groups = [...ids].map(
    (id) => `${endpoints.filter((_, at) => views[at]?.clusterId === id).join(', ')} in ${id}`,
  );
  return `the endpoints belong to different clusters (${groups.join('; ')}): give clients the endpoints of a single cluster`;
}

/** Asks a replica for all members' reports. Empty if that fails. */
export async function reportsFrom(
  session: Session,
  endpoint: string | undefined,
): Promise<readonly MemberReport[]> {
  const { cluster } = endpoint === undefined ? session.client : session.connectTo([endpoint]);
  const told = await cluster.reports({ timeoutMs: REPORTS_MS }).catch(() => undefined);
  return told?.replicas ?? [];
}

/** Asks the leader of `view` if it is among the endpoints, and otherwise any replica. */
export function leadersReports(
  session: Session,
  { leaderUrl }: ClusterStatus,
): Promise<readonly MemberReport[]> {
  const leader = session.endpoints.find((one) => one === leaderUrl);
  return reportsFrom(session, leader);
}

/** Merges all replicas' warnings, since some, such as a slow disk, are only known locally. */
export function warningsOf(
  best: ClusterStatus | undefined,
  views: readonly (ClusterStatus | undefined)[],
): readonly Notice[] {
  const known = best?.warningCodes ?? [];
  const others = views
    .filter((view) => view !== undefined)
    .flatMap((view) =>
      (view.warningCodes ?? [])
        .filter(({ text }) => !textsOf(known).includes(text))
        .map(({ code, text, values }) => ({
          code,
          values: { ...values, reportedBy: view.replica },
          text: `replica ${view.replica} says: ${text}`,
        })),
    );
  return [...known, ...distinct(others)];
}

/** Several endpoints may lead to the same replica. */
export function distinct(notices: readonly Notice[]): readonly Notice[] {
  return [...new Map(notices.map((one) => [one.text, one])).values()];
}

export interface Voters {
  readonly all: number;
  readonly answering: number;
  /** How many of those have a hung disk. */
  readonly hung: number;
  /** How many more voters can fail. Negative when the cluster has lost its quorum. */
  readonly spare: number;
  /** Whether they are enough for writes, if not for an election. */
  readonly canWrite: boolean;
}

/** Counts voters against the cluster's configured quorums, which need not be majorities. */
export function countVoters(view: ClusterStatus, unready: Unready = new Map()): Voters {
  const voters = view.members.filter(({ role }) => role === 'voter' || role === 'suspect');
  const answering = voters.filter(({ reachable, role }) => reachable && role === 'voter').length;
  const majority = Math.floor(voters.length / 2) + 1;
  const { phase1 = majority, phase2 = majority } = view.quorums ?? {};
  const spare = reliableSpare(answering - Math.max(phase1, phase2), view, unready);
  const hung = hungVoters(view, unready);
  return { all: voters.length, answering, hung, spare, canWrite: answering - hung >= phase2 };
}

export function votersSentence(
  { all, answering, canWrite, hung, spare }: Voters,
  view: ClusterStatus,
): string {
  // A starting replica has no member list yet, so report what it is waiting for.
  if (all === 0) return `Replica ${view.replica} does not serve: ${view.reasons.join('; ')}.`;
  const disks = hung === 1 ? ', but the disk of one hangs' : `, but the disks of ${hung} hang`;
  const count = `${answering} of ${all} ${all === 1 ? 'voter answers' : 'voters answer'}${hung > 0 ? disks : ''}`;
  if (spare < 0) {
    const missing = spare === -1 ? 'one more voter' : `${-spare} more voters`;
    const state =
      canWrite && view.leader !== null ? 'serves, but can elect no new leader' : 'does not serve';
    const back = hung === 0 ? 'can be reached' : `${spare === -1 ? 'is' : 'are'} back`;
    return `${count}: the cluster ${state} until ${missing} ${back}.`;
  }
  if (view.leader === null) return `${count}: the cluster does not serve until it has a leader.`;
  if (all === 1) return `${count}: the cluster serves, without a copy of its data.`;
  if (spare === 0) return `${count}: the cluster serves, and can lose no more.`;
  return `${count}: the cluster serves, and can lose ${spare === 1 ? 'one' : spare} more.`;
}
