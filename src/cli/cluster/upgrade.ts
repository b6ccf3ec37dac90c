/** `synod upgrade`, `synod upgrade check` and `synod upgrade finish`. */
import { levelOf, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { countVoters, viewCluster, viewFrom, votersSentence } from './cluster-view.ts';
import { type ChangeOptions, change } from './membership-change.ts';
import { upgradeObstacle } from './upgrade-obstacle.ts';

const BOTH_WAYS = [
  'with a pause: stop all replicas, and start them all with this version',
  'without a pause: upgrade by way of each release up to 0.9.0, and run "synod upgrade finish" after each',
];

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
  // A replica that waits for the others to be upgraded does not tell them its new version.
  for (const { id } of members.filter(({ reachable }) => !reachable))
    session.out.note(
      `Replica ${id} is silent, and may run another version now: see "${session.out.command('health')}".`,
    );
  if (members.length === 0) session.out.note(votersSentence(countVoters(view), view));
  session.out.warnings(warnings);
  const obstacle = upgradeObstacle([view]);
  if (obstacle !== undefined) session.out.warnings([[obstacle, ...BOTH_WAYS].join('\n  ')]);
}

/** Asks every endpoint, because a replica that is behind may still be at an old level. */
export async function check({ session }: Call<object>): Promise<void> {
  const asked = await Promise.allSettled(session.endpoints.map((one) => viewFrom(session, one)));
  const views = asked.flatMap((one) => (one.status === 'fulfilled' && one.value) || []);
  if (views.every(({ members }) => members.length === 0)) {
    throw (
      asked.find((one) => one.status === 'rejected')?.reason ??
      new CommandError(EXIT.notDone, 'every replica that answers is still starting', [
        'see why:  synod health',
      ])
    );
  }
  const obstacle = upgradeObstacle(views);
  if (obstacle !== undefined) throw new CommandError(EXIT.unhealthy, obstacle, BOTH_WAYS);
  if (session.isJson) session.out.json({ rolling: true });
  else session.out.line('this version can replace the replicas one after the other');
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
  session.out.warnings(report.warnings);
}
