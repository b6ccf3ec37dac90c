/** `synod upgrade` and `synod upgrade finish`. */
import { NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import type { Call } from '../command-tree.ts';
import { viewCluster } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';

export async function upgrade({ session }: Call<object>): Promise<void> {
  const { level, members, warnings } = await viewCluster(session);
  const versions = members.map(({ id, version }) => ({ id, version }));
  if (session.isJson) return session.out.json({ level, members: versions });
  session.out.pairs([
    // Synod's first release does not report a cluster level, so default to 1.
    ['level', `${level ?? 1} of ${Math.max(level ?? 1, NEWEST_LEVEL)}`],
    ...versions.map(({ id, version }) => [`replica ${id}`, version || 'unknown'] as const),
  ]);
  for (const warning of warnings) session.out.note(`Warning: ${warning}`);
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
