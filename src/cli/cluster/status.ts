/** `synod status` and `synod metrics`. */
import type { ClusterStatus, Member } from '../../client/routes/cluster.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { countVoters, viewCluster, votersSentence } from './cluster-view.ts';

const HEAD = ['REPLICA', 'ROLE', 'APPLIED', 'LAG', 'DISK', 'CLIENTS'];

export async function status({ session }: Call<object>): Promise<void> {
  const { out } = session;
  const view = await viewCluster(session);
  if (session.isJson) return out.json(view);
  out.table(
    HEAD,
    view.members.map((member) => rowOf(member, view)),
  );
  out.note(votersSentence(await countVoters(session, view)));
  if (view.leader === null) out.note('No replica leads at the moment.');
}

export async function metrics({ session }: Call<object>): Promise<void> {
  if (session.isJson) throw new UsageError('--json: metrics are not JSON');
  await session.out.bytes(await session.read(({ maintenance }, call) => maintenance.metrics(call)));
}

function rowOf(member: Member, view: ClusterStatus): readonly string[] {
  const { appliedUpTo, clientUrl, disk, id, reachable, lag } = member;
  if (!reachable) return [String(id), '-', '', '', '', clientUrl, 'does not answer'];
  return [String(id), roleOf(member, view), String(appliedUpTo), String(lag), disk, clientUrl];
}

export function roleOf({ id, role }: Member, { leader }: ClusterStatus): string {
  if (id === leader) return 'leader';
  if (role === 'voter') return 'follower';
  return role === 'nonVoting' ? 'non-voting' : role;
}
