/** `synod status` and `synod metrics`. */
import { type CatchUp, catchUpOf } from '../../client/catch-up.ts';
import { hasHungDisk, type Unready, unreadyMembers } from '../../client/member-readiness.ts';
import type { ClusterStatus, Member } from '../../client/routes/cluster.ts';
import { textsOf } from '../../notices/notice.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { roundedDuration } from '../durations.ts';
import { amount } from '../progress.ts';
import type { Session } from '../session.ts';
import {
  countVoters,
  leadersReports,
  mixedClusters,
  viewCluster,
  viewFrom,
  votersSentence,
  warningsOf,
} from './cluster-view.ts';

type Views = readonly (ClusterStatus | undefined)[];

const HEAD = ['REPLICA', 'ROLE', 'APPLIED', 'LAG', 'DISK', 'CLIENTS'];
const OPTIONAL = [
  { head: 'READ LEASE', field: 'readLeaseMs', cell: readLeaseOf },
  { head: 'PRIORITY', field: 'priority', cell: ({ priority = 0 }: Member) => String(priority) },
] as const;

export async function status({ session }: Call<object>): Promise<void> {
  const { out } = session;
  const view = await viewCluster(session);
  const [reports, views] = await Promise.all([
    session.isJson ? [] : leadersReports(session, view),
    viewsOfAll(session),
  ]);
  const mixed = mixedClusters(session.endpoints, views);
  if (mixed !== undefined) throw new CommandError(EXIT.unhealthy, mixed);
  if (session.isJson) return out.json(view);
  const warnings = findWarnings(view, views);
  const unready = unreadyMembers(view, reports);
  out.table(
    [...HEAD, ...optionalColumns(view).map(({ head }) => head)],
    view.members.map((member) => rowOf(member, view, unready)),
  );
  out.note(votersSentence(countVoters(view, unready), view));
  if (view.leader === null) out.note('No replica leads at the moment.');
  for (const member of view.members) {
    if (member.reachable && member.memory === 'full')
      out.note(`The memory for keys of replica ${member.id} is full.`);
    if (!member.reachable && (member.readLeaseMs ?? 0) > 0) {
      out.note(
        `While replica ${member.id} is down, its read lease slows every failover:  ${out.command('members', 'read-lease', `${member.id}`, 'off')}`,
      );
    }
    const catchUp = catchUpOf(member, view.members, reports);
    if (catchUp !== undefined && !hasHungDisk(unready, member.id))
      out.note(catchUpSentence(member.id, catchUp));
    else if (unready.has(member.id))
      out.note(
        `Replica ${member.id} is not ready: ${out.advice(unready.get(member.id)?.reasons.join('; ') ?? '')}.`,
      );
  }
  out.warnings(warnings);
  if (warnings.length > 0) out.note(`For all checks, run:  ${out.command('health')}`);
}

/** Also asks members that seem down: to its old cluster, a restored replica does not answer. */
function viewsOfAll(session: Session): Promise<Views> {
  const asked = session.endpoints.length === 1 ? [] : session.endpoints;
  return Promise.all(asked.map((endpoint) => viewFrom(session, endpoint).catch(() => undefined)));
}

function findWarnings(view: ClusterStatus, views: Views): readonly string[] {
  const fullDisks = view.members
    .filter(({ disk, reachable, role }) => reachable && role === 'voter' && disk === 'full')
    .map(
      ({ id }) =>
        `the disk of replica ${id} is full: writes that add data fail if a quorum needs it`,
    );
  return [...textsOf(warningsOf(view, views)), ...fullDisks];
}

function catchUpSentence(id: number, catchUp: CatchUp): string {
  if (catchUp.type === 'slots')
    return `Replica ${id} is catching up: at slot ${catchUp.slot} of ${catchUp.goal}.`;
  const { bytes, expectedBytes, from } = catchUp;
  const total =
    expectedBytes === undefined ? 'so far' : `of about ${amount(expectedBytes, 'bytes')}`;
  return `Replica ${id} is fetching a snapshot from replica ${from}: ${amount(bytes, 'bytes')} ${total}.`;
}

export async function metrics({ session }: Call<object>): Promise<void> {
  await session.out.bytes(await session.read(({ maintenance }, call) => maintenance.metrics(call)));
}

function rowOf(member: Member, view: ClusterStatus, unready: Unready): readonly string[] {
  const { appliedUpTo, clientUrl, id, reachable, lag } = member;
  const disk = hasHungDisk(unready, id) ? 'hung' : member.disk;
  const last = [clientUrl, ...optionalColumns(view).map(({ cell }) => cell(member))];
  if (!reachable) return [String(id), '-', '', '', '', ...last, 'does not answer'];
  return [String(id), roleOf(member, view), String(appliedUpTo), String(lag), disk, ...last];
}

/** The columns of the features that some member uses. */
function optionalColumns({ members }: ClusterStatus): readonly (typeof OPTIONAL)[number][] {
  return OPTIONAL.filter(({ field }) => members.some((member) => (member[field] ?? 0) > 0));
}

function readLeaseOf({ holdsReadLease = false, readLeaseMs = 0 }: Member): string {
  if (readLeaseMs === 0) return 'off';
  return `${holdsReadLease ? 'held' : 'not held'} (${roundedDuration(`${readLeaseMs}ms`)})`;
}

export function roleOf({ id, role }: Member, { leader }: ClusterStatus): string {
  if (id === leader) return 'leader';
  if (role === 'voter') return 'follower';
  return role === 'nonVoting' ? 'non-voting' : role;
}
