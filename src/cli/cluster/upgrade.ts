/** `synod upgrade` and `synod upgrade finish`. */
import { levelOf, NEWEST_LEVEL, OLDEST_SERVED_LEVEL } from '../../paxos/cluster-level.ts';
import type { Call } from '../command-tree.ts';
import { viewCluster } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';

const BOTH_WAYS = `This version cannot join a running cluster below level ${OLDEST_SERVED_LEVEL}. There are two ways:
  With a pause: stop all replicas, and start them all with this version. They convert their data by themselves.
  Without one: upgrade live to 0.8.0, run "synod upgrade finish", wait until no replica warns of its migration, and then upgrade live to this version.`;

export async function upgrade({ session }: Call<object>): Promise<void> {
  const view = await viewCluster(session);
  const { members, warnings } = view;
  const level = levelOf(view);
  const versions = members.map(({ id, version }) => ({ id, version }));
  if (session.isJson) return session.out.json({ level, members: versions });
  session.out.pairs([
    ['level', `${level} of ${Math.max(level, NEWEST_LEVEL)}`],
    ...versions.map(({ id, version }) => [`replica ${id}`, version || 'unknown'] as const),
  ]);
  for (const warning of warnings) session.out.note(`Warning: ${warning}`);
  // A replica that is still starting does not know the level.
  if (members.length > 0 && level < OLDEST_SERVED_LEVEL) session.out.note(BOTH_WAYS);
}

export async function finish(
  call: Call<ChangeOptions & { readonly yes?: boolean }>,
): Promise<void> {
  const { options, session } = call;
  if (options.dryRun !== true) {
    const question = 'Finish the upgrade? After that, downgrading requires restoring a backup.';
    await session.confirm(question, options);
  }
  const write = { undone: 'the upgrade was not finished', check: ['upgrade'] };
  const report = await change(call, write, ({ cluster }, more) => cluster.finishUpgrade(more));
  if (report === undefined) return;
  session.out.line(`the cluster is at level ${report.level}`);
  for (const warning of report.warnings) session.out.note(`Warning: ${warning}`);
}
