/** `synod leader` and `synod leader transfer`. */
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { MAX_LAG, viewCluster } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';

export async function leader({ session }: Call<object>): Promise<void> {
  const view = await viewCluster(session);
  const { leader: id } = view;
  const clientUrl = view.members.find((member) => member.id === id)?.clientUrl;
  if (id === null) throw new CommandError(EXIT.notDone, 'no replica leads at the moment');
  if (session.isJson) session.out.json({ leader: id, leaderUrl: clientUrl });
  else session.out.fields(String(id), clientUrl ?? '');
}

export async function transfer({ args, options, session }: Call<ChangeOptions>): Promise<void> {
  if (args[0] === undefined && session.isCurl)
    throw new UsageError('--curl requires the id of the new leader');
  const to =
    args[0] === undefined
      ? successorIn(await viewCluster(session))
      : parseWhole('the replica', args[0], 1);
  const write = { undone: 'leadership was not transferred', check: ['leader'] };
  const moved = await change({ options, session }, write, ({ cluster }, call) =>
    cluster.moveLeader(to, call),
  );
  if (moved === undefined) return;
  session.out.line(`replica ${moved.leader} leads`);
  session.out.warnings(moved.warnings ?? []);
}

/** Picks the next leader: another reachable voter, by priority and then by applied slots. */
function successorIn({ leader: id, members }: ClusterStatus): number {
  const rank = ({ lag, priority = 0 }: (typeof members)[number]): number =>
    lag <= MAX_LAG ? priority : 0;
  const [successor] = members
    .filter((member) => member.id !== id && member.role === 'voter' && member.reachable)
    .toSorted((one, other) => rank(other) - rank(one) || other.appliedUpTo - one.appliedUpTo);
  if (successor !== undefined) return successor.id;
  throw new CommandError(EXIT.failed, 'no other voter can be reached, so none can lead');
}
